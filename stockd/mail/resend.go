package mail

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/contact"
	"ticketrush/stockd/stock"
)

// Asker is who wants an order's tickets mailed again. Each has its own limits, so strangers cannot use up a buyer's.
type Asker struct {
	name       string
	orderMax   int32 // mails for one order
	within     time.Duration
	mailboxMax int32 // mails a day for one address
}

// The askers.
var (
	Buyer    = Asker{"buyer", 3, time.Hour, 10}
	Staff    = Asker{"staff", 5, time.Hour, 30}
	stranger = Asker{"stranger", 2, 24 * time.Hour, 10}
)

// Answer says what became of a wish to send again.
type Answer int32

// The answers of ledger.mail_again. One above Accepted is a number of seconds: see Wait.
const (
	Accepted Answer = -iota
	Repeated
	NoAddress
	NoTickets
)

// Wait is how long a limit refuses the wish, or 0.
func (a Answer) Wait() time.Duration { return time.Duration(max(a, 0)) * time.Second }

// Again queues an order's tickets ahead of other mails. The same request twice is one mail.
func (o *Outbox) Again(ctx context.Context, request, order uuid.UUID, by Asker) (Answer, error) {
	code, err := o.config.Ledger.MailAgain(ctx, ledger.MailWish{ID: mailID(request, order), OrderID: order,
		Asker: by.name, OrderMax: by.orderMax, WithinSeconds: by.within.Seconds(), MailboxMax: by.mailboxMax})
	return Answer(code), err
}

// Queued reports whether Again has accepted this request before.
func (o *Outbox) Queued(ctx context.Context, request, order uuid.UUID) (bool, error) {
	return o.config.Ledger.MailKnown(ctx, mailID(request, order))
}

func mailID(request, order uuid.UUID) uuid.UUID { return uuid.NewSHA1(order, request[:]) }

const (
	lostMax    = 1024 // requests that wait
	lostEvery  = 20 * time.Millisecond
	lostOrders = 50 // the newest of an address, paid or not
)

type lostTickets struct {
	request uuid.UUID
	event   stock.EventID
	email   string
}

// Lost mails an address the tickets that it has for an event. It returns before it looks, so that not even its time
// tells whether there are any; a crash loses the request. False: too many requests wait.
func (o *Outbox) Lost(request uuid.UUID, event stock.EventID, email string) bool {
	select {
	case o.lost <- lostTickets{request, event, email}:
		return true
	default:
		return false
	}
}

// findLost waits for one request of Lost, and serves it.
func (o *Outbox) findLost(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return nil
	case l := <-o.lost:
		orders, err := o.config.Contacts.OrdersOf(ctx, l.email, l.event, lostOrders)
		for i := 0; err == nil && i < len(orders); i++ {
			_, err = o.Again(ctx, l.request, orders[i], stranger)
		}
		return err
	}
}

// Status is how far the latest mail with an order's tickets is.
type Status struct {
	State  string `json:"state,omitempty"` // empty: the outbox has none
	To     string `json:"to"`              // such as a•••@example.org
	Reason string `json:"reason,omitempty"`
}

// Status returns nil for an order without an address.
func (o *Outbox) Status(ctx context.Context, order uuid.UUID) (status *Status, err error) {
	buyer, err := o.config.Contacts.Get(ctx, order)
	if err != nil && !errors.Is(err, contact.ErrNoKey) {
		return nil, err
	}
	if at := strings.LastIndexByte(buyer.Email, '@'); at > 0 {
		last, err := o.config.Ledger.MailOfOrder(ctx, order)
		if err != nil && !errors.Is(err, ledger.ErrNotFound) {
			return nil, err
		}
		status = &Status{last.State, string([]rune(buyer.Email)[0]) + "•••" + buyer.Email[at:], last.Reason}
	}
	return status, nil
}
