package sim

import (
	"context"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// This file simulates buyers' refunds and event cancellation, following stockd/order step by step.

// massBatch is the number of orders that a mass refund processes per transaction.
const massBatch = 2

// requestRefund requests a full or partial refund of an order. In every other seed, a partial refund is followed at
// once by one for the other seats, so that two refunds of the order are in flight.
func (c *client) requestRefund(o *Order) {
	w := c.w
	var seats, others []stock.SeatID
	if w.chance(2) {
		for i, line := range o.Lines {
			switch {
			case o.ended(i):
			case len(seats) == 0 || w.chance(3):
				seats = append(seats, line.Seat)
			default:
				others = append(others, line.Seat)
			}
		}
	}
	c.sendRefund(o, seats)
	if len(others) > 0 && w.seed%2 == 0 {
		c.sendRefund(o, others)
	}
}

// sendRefund sends one refund request to a random node, sometimes twice. No seats means the whole order.
func (c *client) sendRefund(o *Order, seats []stock.SeatID) {
	w := c.w
	refund := c.request().Key
	for range 1 + w.rng.IntN(2) {
		p := w.randomProcess()
		if p == nil {
			continue
		}
		w.after(w.between(0, 100*time.Millisecond), func() { p.deliver(func() { p.refundOrder(o.ID, refund, seats) }) })
	}
}

// refundOrder runs the refund workflow. A partial refund requires that the order's tickets are issued.
func (p *process) refundOrder(id, refund uuid.UUID, seats []stock.SeatID) {
	p.run(func(ctx context.Context, t *task) {
		_, _ = t.Refund(ctx, id, func() (int32, error) {
			return write(t, id, func() (int32, error) {
				code, err := p.w.ledger.RefundDecide(id, refund, noID, seats, p.wall())
				if code == refundDecided && err == nil {
					p.w.check.refunded(id, seats)
					p.w.seen[SawReturned]++
					if len(seats) > 0 {
						p.w.seen[SawReturnedInPart]++
					}
				}
				return code, err
			})
		})
	})
}

// cancelEvent cancels the first event through a random node. The workers of all nodes then run its mass refund.
func (w *World) cancelEvent() {
	p := w.randomProcess()
	if p == nil || w.healed {
		return
	}
	p.deliver(func() {
		p.query(func() {
			if w.ledger.EventCancel(1, makeID(8, 1)) == 0 {
				w.seen[SawCancelled]++
				w.tracef("ledger", "event 1 is cancelled")
			}
		}, func(bool) {})
	})
}

// massRefund refunds a cancelled event's orders in batches, starting after the given order ID.
func (p *process) massRefund(event stock.EventID, after uuid.UUID) {
	var last uuid.UUID
	p.query(func() {
		l := p.w.ledger
		before := map[uuid.UUID]steps.State{}
		for id, o := range l.orders {
			if l.locked[id] > 0 { // the real call would block; retry in the next round
				return
			}
			before[id] = o.State
		}
		var err error
		if last, err = l.MassRefundStep(event, after, massBatch, p.wall()); err != nil {
			p.w.fail("ledger constraint violated by a mass refund of %s: %v", p.name, err)
		}
		for _, id := range l.sortedOrders(func(o *Order) bool { return o.Event == event && o.State == steps.Refunding }) {
			p.w.check.refunded(id, nil)
			if before[id] != steps.Refunding {
				p.w.seen[SawMassRefund]++
			}
		}
		p.w.check.massRefunded(event)
	}, func(ok bool) {
		if ok && last != noID {
			p.massRefund(event, last)
		}
	})
}
