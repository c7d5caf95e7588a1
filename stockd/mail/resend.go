package mail

import (
	"context"
	"strings"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/stock"
)

// Requester is the kind of caller that requests a resend of an order's tickets. Each kind has its own rate limits, so
// anonymous requests cannot use up the buyer's quota.
type Requester struct {
	name       string
	orderMax   int32 // maximum mails per order in the time window below
	within     time.Duration
	mailboxMax int32 // maximum mails per address and day
}

// The callers that can request a resend of tickets, with their rate limits: the buyer, staff, and an anonymous user of
// the "lost tickets" form.
var (
	Buyer    = Requester{"buyer", 3, time.Hour, 10}
	Staff    = Requester{"staff", 5, time.Hour, 30}
	stranger = Requester{"stranger", 2, 24 * time.Hour, 10}
)

// Answer is the result of a resend request.
type Answer int32

// Results of a resend request, as returned by the SQL function ledger.mail_again. A positive value means that the
// request was rate limited; see Answer.Wait.
const (
	Accepted Answer = -iota
	Repeated
	NoAddress
	NoTickets
	Withheld // the order was paid externally, and its event asks for no mail
)

// Wait returns the time until a rate-limited request may be retried, or 0 if it was not rate limited.
func (a Answer) Wait() time.Duration { return time.Duration(max(a, 0)) * time.Second }

// Again queues a resend of an order's tickets ahead of other emails. The request ID is an idempotency key.
func (o *Outbox) Again(ctx context.Context, request, order uuid.UUID, by Requester) (Answer, error) {
	code, err := o.ledger.MailAgain(ctx, ledger.MailRequest{ID: mailID(request, order), OrderID: order,
		Asker: by.name, OrderMax: by.orderMax, WithinSeconds: by.within.Seconds(), MailboxMax: by.mailboxMax})
	return Answer(code), err
}

// Queued reports whether a resend with this request ID has already been accepted by [Outbox.Again].
func (o *Outbox) Queued(ctx context.Context, request, order uuid.UUID) (bool, error) {
	return o.ledger.MailKnown(ctx, mailID(request, order))
}

func mailID(request, order uuid.UUID) uuid.UUID { return uuid.NewSHA1(order, request[:]) }

const (
	lostMax    = 1024 // capacity of the queue of lost-ticket requests (Outbox.Lost)
	lostEvery  = 20 * time.Millisecond
	lostOrders = 50 // how many of an address's newest orders are checked, paid or not
)

type lostTickets struct {
	request uuid.UUID
	event   stock.EventID
	email   string
}

// Lost handles a "lost tickets" request by resending all tickets that an e-mail address has for an event. It returns
// false if the request queue is full. The lookup is asynchronous, so that the response time does not reveal whether the
// address has tickets; a crash loses the request.
func (o *Outbox) Lost(request uuid.UUID, event stock.EventID, email string) bool {
	select {
	case o.lost <- lostTickets{request, event, email}:
		return true
	default:
		return false
	}
}

// findLost waits for the next lost-ticket request, looks up the address's orders and queues their emails.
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

// Status is the delivery status of an order's latest ticket mail.
type Status struct {
	State  string `json:"state,omitempty"` // empty if the outbox has no such mail
	To     string `json:"to"`              // the masked address, such as a•••@example.org
	Reason string `json:"reason,omitempty"`
}

// Status returns the delivery status of an order's tickets, or nil if the order has no e-mail address.
func (o *Outbox) Status(ctx context.Context, order uuid.UUID) (status *Status, err error) {
	last, err := o.ledger.MailOfOrder(ctx, order)
	if err != nil {
		return nil, err
	}
	buyer, _ := o.config.Contacts.Open(order, last.Sealed) // a contact that cannot be decrypted has no address
	if at := strings.LastIndexByte(buyer.Email, '@'); at > 0 {
		status = &Status{last.State, string([]rune(buyer.Email)[0]) + "•••" + buyer.Email[at:], last.Reason}
	}
	return status, nil
}
