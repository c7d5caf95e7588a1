package order

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/google/uuid"
	"golang.org/x/sync/errgroup"

	"ticketrush/ledger"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// GuestHold is the TTL to use for the holds of a guest list.
const GuestHold = steps.DeskFor

// guestConcurrency limits the concurrent calls of EachGuest. It is high enough to fill the ledger's batches and low
// enough to leave capacity for buyers.
const guestConcurrency = 128

// EachGuest calls do(i) for each i in [0, n) with bounded concurrency. It starts no more calls after the first error.
func EachGuest(ctx context.Context, n int, do func(i int) error) error {
	g, going := errgroup.WithContext(ctx)
	g.SetLimit(guestConcurrency)
	for i := 0; i < n && going.Err() == nil; i++ {
		g.Go(func() error { return do(i) })
	}
	if err := g.Wait(); err != nil {
		return err
	}
	return ctx.Err()
}

// Invite converts holds to free orders, one per guest. It pins all seats and then pays all orders in one commit. After
// a crash before that commit, all orders expire; after it, the workers issue the tickets. If Invite fails, the caller
// must pass each order to Withdraw.
func (s *Service) Invite(ctx context.Context, list *ledger.GuestList, open []OpenRequest, person string) error {
	n := len(open)
	orders := make([]ledger.Order, n)
	sale := &ledger.DeskSale{Taking: ledger.Taking{Person: person, Method: MethodFree}, Guests: list,
		Payments: make([]ledger.Payment, n), Waived: make([]int64, n)}
	if err := EachGuest(ctx, n, func(i int) error {
		o, err := s.openGuest(ctx, &open[i])
		if err == nil && o.ID == uuid.Nil {
			return ErrBusy
		}
		orders[i], sale.Payments[i], sale.Waived[i] = o, boxOfficePayment(&o, list.ID, MethodFree), o.Total
		return err
	}); err != nil {
		return err
	}
	now := s.config.Now()
	err := s.ledger.PaymentsWithhold(ctx, sale.Payments, now.Add(steps.DeskFor), now)
	if err == nil {
		err = EachGuest(ctx, n, func(i int) error {
			orders[i].Attempt = 1
			return s.steps.Pin(ctx, &orders[i])
		})
	}
	if err == nil {
		err = s.ledger.DeskSell(ctx, sale, s.config.Now())
	}
	if errors.Is(err, ledger.ErrNotPaid) || errors.Is(err, ledger.ErrExists) {
		return errors.Join(ErrBusy, err)
	}
	return err
}

// openGuest is like Open, but does not read the new order back from the ledger if its hold is in a single segment. It
// returns a zero order if the segment's owner rejects the request.
func (s *Service) openGuest(ctx context.Context, r *OpenRequest) (o ledger.Order, err error) {
	if r.Hold.Wide() {
		o, _, err = s.Open(ctx, *r)
		return o, err
	}
	a, err := s.stock.Do(ctx, r.command(s.config.Pseudonyms.Buyer(r.Email, r.Name)))
	if err != nil || a.Code != stock.CodeOK && a.Code != stock.CodeReplay {
		return o, err
	}
	o = ledger.Order{ID: r.ID, Event: r.Hold.Event, Segment: r.Hold.Segment, Hold: r.Hold.ID, State: PendingPayment,
		Currency: r.Currency, HoldMaxUntil: time.UnixMilli(r.Hold.MaxExpires)}
	for _, l := range r.Lines {
		o.Total += l.Face + l.Fee + l.Tax
	}
	return o, s.contacts.Put(ctx, o.ID, r.contact())
}

// Withdraw cancels an order of a failed Invite and releases its seats. It does not cancel a paid order, because that
// means the guest list was committed despite the error. It returns ErrNotFound if the order was never opened.
func (s *Service) Withdraw(ctx context.Context, id uuid.UUID, request stock.Request) error {
	o, err := s.Get(ctx, id)
	if err == nil && o.State == Paying {
		err = s.steps.Unreserve(ctx, &o)
	}
	if err == nil {
		_, err = s.Cancel(ctx, id, request)
	}
	return err
}

// IssueGuest issues the tickets of an invited guest. If the named parameter is true, it binds the first ticket to the
// guest's name. It is idempotent.
func (s *Service) IssueGuest(ctx context.Context, g *ledger.Guest, named bool) error {
	if err := s.Follow(ctx, g.OrderID); err != nil || !named || g.Name == "" {
		return err
	}
	tickets, err := s.Tickets(ctx, g.OrderID)
	changed := func(t ledger.Ticket) bool { return t.Named || t.Transferred || !t.VoidedAt.IsZero() }
	if err != nil || len(tickets) == 0 || slices.ContainsFunc(tickets, changed) {
		return err
	}
	_, _, err = s.NameTicket(ctx, NameRequest{Ticket: tickets[0].ID, Request: g.List, Fingerprint: g.List, Name: g.Name,
		Force: true})
	return err
}
