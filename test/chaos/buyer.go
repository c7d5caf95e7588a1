package chaos

import (
	"context"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"ticketrush/client/shop"
)

// buyer is one simulated client. It makes its calls sequentially.
type buyer struct {
	crowd    *crowd
	endpoint *endpoint
	rng      *rand.Rand
}

// heldSeats is a hold that the API has acknowledged.
type heldSeats struct {
	shop.Hold
	uuid     uuid.UUID
	segment  int // its calls count towards this segment's gaps; 0 for multi-segment holds and orders
	segments []int
}

func (h *heldSeats) labels() []string { return shop.Labels(h.Items) }

// Probabilities of a buyer's actions on a hold, in parts per thousand.
const (
	extendPerMille = 300
	orderPerMille  = 60 // half pay; a third cancel; a sixth cancel after a declined payment
	keepPerMille   = 2  // stay held, to be checked at the end
)

// wideOneIn sets how often a seated hold spans two segments: with probability 1/wideOneIn.
const wideOneIn = 8

// visit creates one hold, may extend it, and then releases, orders or keeps it.
func (b *buyer) visit(ctx context.Context) {
	segments, items := b.choose()
	h, ok := b.hold(ctx, segments, items)
	if !ok {
		return
	}
	if b.rng.IntN(1000) < extendPerMille &&
		!b.callOnHold(ctx, h, verbKeep, func(c *shop.Client) error { return c.Extend(ctx, h.Hold) }) {
		return
	}
	switch n := b.rng.IntN(1000); {
	case n < keepPerMille:
	case n < keepPerMille+orderPerMille:
		b.order(ctx, h)
	default:
		b.release(ctx, h)
	}
}

func (b *buyer) release(ctx context.Context, h heldSeats) {
	b.callOnHold(ctx, h, verbDrop, func(c *shop.Client) error { return c.Release(ctx, h.Hold) })
}

// choose picks the items of a hold: usually seats of one section, and sometimes standing tickets, seats of a second
// section, or a mix.
func (b *buyer) choose() (segments []int, items []shop.HoldItem) {
	for {
		segment, labels := b.crowd.pick(b.rng)
		switch {
		case slices.Contains(segments, segment):
			continue
		case b.rng.IntN(sections) == 0 || len(labels) == 0:
			return append(segments, b.crowd.seats.standing),
				append(items, shop.HoldItem{Area: standing, Quantity: 1 + b.rng.IntN(3)})
		}
		segments = append(segments, segment)
		for _, label := range labels {
			items = append(items, shop.HoldItem{Seat: label})
		}
		if len(segments) == 2 || b.rng.IntN(wideOneIn) > 0 {
			return segments, items
		}
	}
}

// rejectedAfterRetry names the counter of hold requests that were rejected and may have been sent more than once. The
// other copy may still succeed, so the final check tolerates one unacknowledged hold in the ledger for each.
const rejectedAfterRetry = "refused, perhaps with a copy on its way"

// hold requests a hold on items and records it in the history. It reports whether the hold was granted.
func (b *buyer) hold(ctx context.Context, segments []int, items []shop.HoldItem) (h heldSeats, ok bool) {
	h = heldSeats{segment: segments[0], segments: segments}
	if len(segments) > 1 {
		h.segment = 0
		b.crowd.tally.note("holds over several segments")
	}
	from := time.Now()
	err := b.endpoint.call(ctx, h.segment, func(c *shop.Client) (err error) {
		h.Hold, err = c.Hold(ctx, eventSlug, shop.HoldRequest{Items: items})
		return err
	})
	p := problemOf(err)
	if err != nil && p == nil {
		b.crowd.tally.failed("a hold request got no response: %v", err)
		return h, false
	}
	b.crowd.ops.Add(1)
	if p != nil {
		if p.Tries > 1 || time.Since(from) > time.Second { // the edge may have retried it
			b.crowd.tally.note(rejectedAfterRetry)
		}
		if b.crowd.tally.note("refused: " + p.Kind()); p.Status == http.StatusForbidden {
			b.crowd.tally.failed("%s: a hold was forbidden: %v", b.endpoint.name, err)
		}
		return h, false
	}
	if h.uuid, err = uuid.Parse(strings.TrimPrefix(h.ID, "hold_")); err != nil {
		b.crowd.tally.failed("invalid hold ID %q: %v", h.ID, err)
		return h, false
	}
	b.crowd.history.add(h.labels(), op{verb: verbHold, hold: h.uuid}, from, time.Now())
	return h, true
}

// callOnHold makes an API call on a hold or its order, records it in the history as an operation of kind v, and reports
// whether it succeeded.
func (b *buyer) callOnHold(ctx context.Context, h heldSeats, v verb, call func(*shop.Client) error) bool {
	from := time.Now()
	err := b.endpoint.call(ctx, h.segment, call)
	o, p := op{verb: v, hold: h.uuid}, problemOf(err)
	switch {
	case err != nil && p == nil:
		o.open = true
		b.crowd.tally.failed("a call got no response: %v", err)
	case p != nil && (p.Status == http.StatusNotFound || p.Status == http.StatusGone || p.Kind() == "hold-not-yours"):
		o.verb = verbGone
		b.crowd.tally.failed("%s: an acknowledged hold was lost: %v", b.endpoint.name, err)
	case p != nil && expiredDuringCall(p, time.Since(from)):
		o.verb = verbDrop
		b.crowd.tally.note("orders that expired during an outage")
	case p != nil:
		b.crowd.tally.failed("%s: %v", b.endpoint.name, err)
		return false
	}
	b.crowd.ops.Add(1)
	if o.verb != verbKeep || !o.open { // a read with an unknown result proves nothing
		b.crowd.history.add(h.labels(), o, from, time.Now())
	}
	return err == nil
}

// expiredDuringCall reports whether an order expired because an outage delayed the response to its payment request
// until after the payment deadline. That is correct, whereas an earlier expiry is a failure.
func expiredDuringCall(p *shop.Problem, took time.Duration) bool {
	return took >= paymentDeadline && p.Kind() == "illegal-transition" && p.Detail == "The order is expired."
}

// lateOneIn sets how often a payment succeeds only after its order has expired: with probability 1/lateOneIn.
const lateOneIn = 16

// order opens an order on a hold, and then cancels or pays it.
func (b *buyer) order(ctx context.Context, h heldSeats) {
	o, ok := b.openOrder(ctx, h)
	if !ok {
		return
	}
	h.segment = 0
	n := b.rng.IntN(6)
	if n < 2 || n == 2 && b.decline(ctx, h, o) {
		b.callOnHold(ctx, h, verbDrop, func(c *shop.Client) error { return c.Cancel(ctx, o) })
	}
	if n <= 2 {
		return
	}
	button := "success"
	if b.rng.IntN(lateOneIn) == 0 {
		button = "late"
	}
	if x, ok := b.pay(ctx, h, o, button); ok {
		b.afterPurchase(ctx, x)
	}
}

func (b *buyer) openOrder(ctx context.Context, h heldSeats) (o shop.Order, ok bool) {
	ok = b.callOnHold(ctx, h, verbKeep, func(c *shop.Client) (err error) {
		o, err = c.Order(ctx, h.Hold, shop.Buyer{})
		return err
	})
	return o, ok
}

// startPayment starts a sandbox payment for an order.
func (b *buyer) startPayment(ctx context.Context, h heldSeats, o shop.Order) (p shop.Payment, ok bool) {
	ok = b.callOnHold(ctx, h, verbKeep, func(c *shop.Client) (err error) {
		p, err = c.Pay(ctx, o, "sandbox", "/tickets")
		return err
	})
	return p, ok
}

// decline starts a payment, has the sandbox decline it, and waits until the order is pending again or has expired.
func (b *buyer) decline(ctx context.Context, h heldSeats, o shop.Order) bool {
	p, ok := b.startPayment(ctx, h, o)
	if !ok {
		return false
	}
	if _, ok = b.press(ctx, p, "decline"); ok {
		_, ok = b.awaitState(ctx, o, "pending_payment", "expired")
	}
	return ok
}

// pay starts a payment, presses a button at the sandbox bank, and waits for the order's outcome. It reports whether the
// buyer received tickets.
func (b *buyer) pay(ctx context.Context, h heldSeats, o shop.Order, button string) (purchase, bool) {
	p, ok := b.startPayment(ctx, h, o)
	if !ok {
		return purchase{}, false
	}
	from := time.Now()
	if _, ok := b.press(ctx, p, button); !ok {
		return purchase{}, false
	}
	o, ok = b.awaitOutcome(ctx, h, o, p)
	now := time.Now()
	note := func(v verb, open bool) {
		b.crowd.history.add(h.labels(), op{verb: v, hold: h.uuid, open: open}, from, now)
	}
	if !ok { // the outcome is unknown
		note(verbSell, true)
		return purchase{}, false
	}
	if o.State != "issued" {
		b.crowd.tally.note("paid too late")
		note(verbDrop, false)
		return purchase{}, false
	}
	if o.Hold != h.ID { // paid late: the order has a new hold, possibly on other seats
		note(verbDrop, false)
		h.ID, h.Items = o.Hold, o.Lines
		h.uuid, _ = uuid.Parse(strings.TrimPrefix(o.Hold, "hold_")) // an invalid ID fails the history check
		note(verbHold, false)
	}
	note(verbSell, false)
	b.crowd.recordSale(h.labels())
	return purchase{heldSeats: h, order: o, payment: p}, b.fetchTickets(ctx, o)
}

// fetchTickets reads the tickets of an issued order and records them.
func (b *buyer) fetchTickets(ctx context.Context, o shop.Order) bool {
	var tickets []shop.Ticket
	if !b.callExpectingSuccess(ctx, func(c *shop.Client) (err error) {
		tickets, err = c.AwaitTickets(ctx, o)
		return err
	}) {
		return false
	}
	b.crowd.tickets.add(o.ID, tickets, time.Now())
	if len(tickets) != len(o.Lines) {
		b.crowd.tally.failed("order %s has %d lines and %d tickets", o.ID, len(o.Lines), len(tickets))
	}
	return true
}

// holdSpare holds a seat that the other simulated buyers do not compete for.
func (b *buyer) holdSpare(ctx context.Context) (heldSeats, bool) {
	segment, label := b.crowd.spareSeat()
	return b.hold(ctx, []int{segment}, []shop.HoldItem{{Seat: label}})
}

// buy orders a hold, pays, and fetches the tickets.
func (b *buyer) buy(ctx context.Context, h heldSeats) (purchase, bool) {
	o, ok := b.openOrder(ctx, h)
	if !ok {
		return purchase{}, false
	}
	h.segment = 0
	return b.pay(ctx, h, o, "success")
}

// press presses a button on the sandbox bank's page and returns the updated payment.
func (b *buyer) press(ctx context.Context, p shop.Payment, button string) (now shop.Payment, ok bool) {
	ok = b.callExpectingSuccess(ctx, func(c *shop.Client) (err error) {
		now, err = c.Press(ctx, p, button)
		return err
	})
	return now, ok
}

// callExpectingSuccess makes a call, records any error as a failure of the run, and reports whether it succeeded.
func (b *buyer) callExpectingSuccess(ctx context.Context, call func(*shop.Client) error) bool {
	if err := b.endpoint.call(ctx, 0, call); err != nil {
		b.crowd.tally.failed("%s: %v", b.endpoint.name, err)
		return false
	}
	b.crowd.ops.Add(1)
	return true
}

// readOrder returns the order's current state.
func (b *buyer) readOrder(ctx context.Context, o shop.Order) (now shop.Order, ok bool) {
	if !b.callExpectingSuccess(ctx, func(c *shop.Client) (err error) {
		now, err = c.ReadOrder(ctx, o.ID, o.Token)
		return err
	}) {
		return o, false
	}
	now.Token = o.Token
	return now, true
}

// awaitState polls the order until it is in one of the given states.
func (b *buyer) awaitState(ctx context.Context, o shop.Order, until ...string) (shop.Order, bool) {
	return b.pollOrder(ctx, o, func(o shop.Order) bool { return slices.Contains(until, o.State) })
}

// pollOrder polls the order with backoff until the given condition is true. It records a failure if that takes longer
// than payMax.
func (b *buyer) pollOrder(ctx context.Context, o shop.Order, until func(shop.Order) bool) (shop.Order, bool) {
	begin := time.Now()
	for pause := 20 * time.Millisecond; time.Since(begin) < payMax; pause = min(2*pause, 500*time.Millisecond) {
		now, ok := b.readOrder(ctx, o)
		if !ok || until(now) {
			return now, ok
		}
		o = now
		if shop.Sleep(ctx, pause) != nil {
			return o, false
		}
	}
	b.crowd.tally.failed("order %s is still %s after %v", o.ID, o.State, payMax)
	return o, false
}
