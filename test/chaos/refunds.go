package chaos

import (
	"context"
	"slices"
	"sync"
	"time"

	"ticketrush/client/shop"
)

// refundLog records refunds, late payments and disputes during a run.
type refundLog struct {
	mu      sync.Mutex // guards the fields below
	Refunds Refunds
	returns []seatReturn
}

// Refunds counts refunds, late payments and disputes.
type Refunds struct {
	Asked      int // refunds requested by buyers or by the event's cancellation
	Sent       int // refunds that the provider sent
	Seats      int // seats returned to sale
	Again      int // returned seats that were resold
	Late       int // payments that succeeded after their order expired
	LateSeats  int // late payments that got their original seats
	LateOthers int // late payments that got other seats; the rest were refunded
	Disputes   int
	Lost       int
	Cancelled  int // orders of the cancelled event
	CancelSent int // refunds sent for those orders
}

// add adds the counts of another deployment to r.
func (r *Refunds) add(of *Refunds) {
	for _, n := range []struct{ all, of *int }{
		{&r.Asked, &of.Asked}, {&r.Sent, &of.Sent}, {&r.Seats, &of.Seats}, {&r.Again, &of.Again}, {&r.Late, &of.Late},
		{&r.LateSeats, &of.LateSeats}, {&r.LateOthers, &of.LateOthers},
		{&r.Disputes, &of.Disputes}, {&r.Lost, &of.Lost}, {&r.Cancelled, &of.Cancelled}, {&r.CancelSent, &of.CancelSent},
	} {
		*n.all += *n.of
	}
}

// seatReturn is a refund of seats. Clients cannot observe when the seats go back on sale, so the history treats the
// refund as one operation that lasts until the end of the run.
type seatReturn struct {
	h    heldSeats
	from time.Time
}

func (m *refundLog) count(f func(*Refunds)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f(&m.Refunds)
}

// recordReturn records a refund of seats and lets buyers pick them again.
func (c *crowd) recordReturn(h heldSeats, from time.Time) {
	c.refunds.mu.Lock()
	c.refunds.returns = append(c.refunds.returns, seatReturn{h, from})
	c.refunds.Refunds.Seats += len(h.Items)
	c.refunds.mu.Unlock()
	c.markSold(h.labels(), false)
}

// recordSale counts sold seats and stops buyers from picking them.
func (c *crowd) recordSale(labels []string) {
	c.markSold(labels, true)
	c.sales.Add(int64(len(labels)))
}

// flushReturns adds all recorded seat refunds to the history. Call it only when the deployment is idle, so that every
// refund has completed.
func (c *crowd) flushReturns() {
	c.refunds.mu.Lock()
	defer c.refunds.mu.Unlock()
	now := time.Now()
	for _, r := range c.refunds.returns {
		c.history.add(r.h.labels(), op{verb: verbReturn, hold: r.h.uuid}, r.from, now)
	}
	c.refunds.Refunds.Again = c.history.resales()
}

// purchase is an order whose tickets were issued.
type purchase struct {
	heldSeats
	order   shop.Order
	payment shop.Payment
}

// Percentages of purchases that buyers refund or dispute.
const (
	refundPercent        = 25 // refund the whole order
	partialRefundPercent = 15 // refund one seat
	disputePercent       = 10 // open a dispute; half end in a chargeback
)

// awaitOutcome polls an order until its outcome is final. After a late payment the buyer gets the original seats,
// accepts or declines other seats, or is refunded. An expired order is final only once the provider has reversed its
// payment.
func (b *buyer) awaitOutcome(ctx context.Context, h heldSeats, o shop.Order, p shop.Payment) (shop.Order, bool) {
	o, ok := b.awaitState(ctx, o, "issued", "expired")
	if !ok || o.State == "issued" {
		return o, ok
	}
	var seats []shop.HoldItem
	for _, line := range h.Items {
		if line.Seat != "" {
			seats = append(seats, shop.HoldItem{Seat: line.Seat})
		}
	}
	if len(seats) > 0 && b.rng.IntN(2) == 0 { // compete for the seats with another hold
		if rival, ok := b.hold(ctx, h.segments, seats); ok {
			defer b.release(ctx, rival)
		}
	}
	takes := b.rng.IntN(3) > 0
	o, ok = b.pollOrder(ctx, o, func(o shop.Order) bool {
		switch {
		case o.Offer != nil:
			// This fails harmlessly if the offer has expired.
			_ = b.endpoint.call(ctx, 0, func(c *shop.Client) error { return c.AnswerOffer(ctx, o, takes) })
			return false
		case o.State == "issued" || o.State == "refunded":
			return true
		case o.State != "expired":
			return false
		}
		now, ok := b.press(ctx, p, "send-refunds") // only to read the payment's state; refunds are sent anyway
		return ok && slices.Contains([]string{"voided", "failed", "refunded"}, now.State)
	})
	b.crowd.refunds.count(func(r *Refunds) {
		r.Late++
		switch {
		case !ok || o.State != "issued":
		case o.Hold == h.ID || slices.Equal(slices.Sorted(slices.Values(shop.Labels(o.Lines))),
			slices.Sorted(slices.Values(h.labels()))):
			r.LateSeats++
		default:
			r.LateOthers++
		}
	})
	return o, ok
}

// afterPurchase randomly refunds, disputes or keeps a purchase.
func (b *buyer) afterPurchase(ctx context.Context, x purchase) {
	switch n := b.rng.IntN(100); {
	case n < refundPercent:
		b.refund(ctx, x, x.Items)
	case n < refundPercent+partialRefundPercent:
		i := b.rng.IntN(len(x.Items))
		b.refund(ctx, x, x.Items[i:i+1])
	case n < refundPercent+partialRefundPercent+disputePercent:
		b.dispute(ctx, x)
	}
}

// refund requests a refund of some order lines and waits until it is sent.
func (b *buyer) refund(ctx context.Context, x purchase, lines []shop.Line) {
	left := heldSeats{Hold: shop.Hold{ID: x.ID, Items: lines}, uuid: x.uuid}
	from := time.Now()
	b.crowd.tickets.markReturned(x.order.ID, left.labels(), from)
	if err := b.endpoint.call(ctx, 0, func(c *shop.Client) error { return c.Refund(ctx, x.order, lines) }); err != nil {
		b.crowd.tally.failed("%s: %v", b.endpoint.name, err)
		if problemOf(err) == nil {
			b.crowd.history.add(left.labels(), op{verb: verbReturn, hold: x.uuid, open: true}, from, time.Now())
		}
		return
	}
	b.crowd.ops.Add(1)
	b.crowd.refunds.count(func(r *Refunds) { r.Asked++ })
	b.crowd.recordReturn(left, from)
	end := "issued"
	if len(lines) == len(x.Items) {
		end = "refunded"
	}
	o, ok := b.awaitState(ctx, x.order, end)
	if !ok {
		return
	}
	if len(o.Refunds) != 1 || o.Refunds[0].State != "sent" {
		b.crowd.tally.failed("order %s is %s, and its refunds are %+v", o.ID, o.State, o.Refunds)
		return
	}
	b.crowd.refunds.count(func(r *Refunds) { r.Sent++ })
}

// dispute opens a dispute on a purchase and resolves it at random.
func (b *buyer) dispute(ctx context.Context, x purchase) {
	if _, ok := b.press(ctx, x.payment, "dispute"); !ok {
		return
	}
	b.crowd.refunds.count(func(r *Refunds) { r.Disputes++ })
	if _, ok := b.awaitState(ctx, x.order, "disputed"); !ok {
		return
	}
	button, end := "dispute-won", "issued"
	if b.rng.IntN(2) == 0 {
		button, end = "dispute-lost", "refunded"
	}
	from := time.Now()
	if end == "refunded" {
		b.crowd.tickets.markReturned(x.order.ID, x.labels(), from)
	}
	if _, ok := b.press(ctx, x.payment, button); !ok {
		return
	}
	if end == "refunded" {
		b.crowd.refunds.count(func(r *Refunds) { r.Lost++ })
		b.crowd.recordReturn(x.heldSeats, from)
	}
	b.awaitState(ctx, x.order, end)
}
