package sim

import (
	"github.com/google/uuid"

	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// refunded records a refund of the given seats of an order, or of all its seats if none are given. The seats may then
// be resold.
func (c *checker) refunded(id uuid.UUID, seats []stock.SeatID) {
	c.ended[id] = true
	if len(seats) == 0 {
		for _, line := range c.w.ledger.orders[id].Lines {
			seats = append(seats, line.Seat)
		}
	}
	for _, seat := range seats {
		c.refundedSeats[orderSeat{id, seat}] = true
	}
}

// captureFailed records that a paid order was cancelled because its capture was declined.
func (c *checker) captureFailed(id uuid.UUID) { c.refunded(id, nil) }

// stillPaid checks that an order reported as paid is still paid, unless it was refunded (I2).
func (c *checker) stillPaid(id uuid.UUID) {
	o := c.w.ledger.orders[id]
	if !c.w.loss.diverged && !c.ended[id] && o.State != steps.Paid && o.State != steps.Issued {
		c.failUnlessLost("I2: order %.8v was reported as paid but is %v", id, o.State)
	}
}

// latePaid checks that an order completed by a late payment has its seats pinned (I6) and that its event is not
// cancelled (M3).
func (c *checker) latePaid(id uuid.UUID, truth pinState) {
	c.w.seen[SawPaid]++
	if !truth.pinned || !truth.waits {
		c.w.fail("I6: order %.8v, which was paid late, is paid while its seats are not pinned to the attempt", id)
	}
	if c.w.ledger.events[c.w.ledger.orders[id].Event].cancelled {
		c.w.fail("M3: order %.8v is paid although its event is cancelled", id)
	}
}

// checkCapture checks that a payment is captured only after the order's seats are sold (M1).
func (c *checker) checkCapture(id uuid.UUID) {
	if c.w.loss.diverged {
		return
	}
	l := c.w.ledger
	o := l.orders[id]
	for _, line := range o.Lines {
		seat := l.segments[segmentKey{o.Event, line.Seat.Segment()}].seats[line.Seat.Index()]
		if o.State == steps.Paid && (seat == nil || seat.sold == nil || seat.sold.order != id) {
			c.w.fail("M1: the payment of order %.8v is captured before seat %d is sold", id, line.Seat)
		}
	}
}

// paymentClosed runs when a node records a payment as failed. It checks that the payment is also failed or voided at
// the provider. The failure releases the order's seats, so the buyer must no longer be able to pay for them.
func (c *checker) paymentClosed(p *steps.Payment) {
	if state := c.w.provider.payments[p.ProviderRef].state; state != steps.PaymentFailed && state != steps.PaymentVoided {
		c.w.fail("M4: a payment of order %.8v is recorded as failed while it is %s at the provider", p.OrderID, state)
	}
}

// seeksSeats reports whether an order was paid late and needs new seats because its hold has ended.
func (c *checker) seeksSeats(o *Order) bool {
	r := c.w.ledger.latePayment(o.ID, o.Attempt)
	return r != nil && r.Open() && c.w.ledger.holds[o.Hold].state != holdHeld
}

// adopted checks that the replacement hold of an order that was paid late contains the seat of each order line (M2).
func (c *checker) adopted(id uuid.UUID, code int32) {
	if code > adoptedBefore {
		return
	}
	l := c.w.ledger
	o := l.orders[id]
	for _, line := range o.Lines {
		if seat := l.segments[segmentKey{o.Event, line.Seat.Segment()}].seats[line.Seat.Index()]; code == adopted &&
			(seat == nil || seat.Hold != o.Hold) {
			c.w.fail("M2: order %.8v adopted hold %.8v, which does not contain seat %d", id, o.Hold, line.Seat)
		}
	}
	if pr := c.promises[o.Hold]; pr != nil {
		pr.waived = true
	}
}

// checkSameStock checks that a late payment has taken, without an offer, only its original seats or units of the same
// areas (M2). The lines are the order's previous ones, sorted by seat.
func (c *checker) checkSameStock(id uuid.UUID, lines []stock.OrderLine) {
	l := c.w.ledger
	o := l.orders[id]
	for i, line := range sortedLines(o) {
		had := l.segments[segmentKey{o.Event, lines[i].Seat.Segment()}]
		has := l.segments[segmentKey{o.Event, line.Seat.Segment()}]
		if had.area && had.home == has.home {
			c.w.seen[SawLateUnit]++
		} else if line.Seat != lines[i].Seat {
			c.w.fail("M2: order %.8v, which was paid late, gets seat %d instead of %d", id, line.Seat, lines[i].Seat)
		}
	}
}

// checkRefundsSent checks that an order leaves the refunding state only after the provider has sent all of its refunds
// (M1).
func (c *checker) checkRefundsSent(id uuid.UUID) {
	l := c.w.ledger
	if l.orders[id].State == steps.Refunding {
		return
	}
	for _, r := range l.refunds {
		if pay := l.payments[r.Payment]; r.Order == id && r.Lines && !r.Sent &&
			c.w.provider.payments[pay.ProviderRef].refunds[r.ID] == 0 {
			c.w.fail("M1: order %.8v is %v, but its refund of %d was never sent", id, l.orders[id].State, r.Amount)
		}
	}
}

// checkJobs checks that no outbox job voids a late payment while its order is still looking for seats (M2), and that
// none calls an external provider (X1).
func (c *checker) checkJobs(jobs []Job) {
	for _, job := range jobs {
		if p := c.w.ledger.payments[job.Payment]; p != nil && p.External {
			c.w.fail("X1: job %s would call the shop's provider", job.Dedup)
		}
		if r := c.w.ledger.lates[job.Payment]; job.Topic == steps.TopicVoid && r != nil && r.Open() {
			c.w.fail("M2: the payment of order %.8v is being voided while it needs seats", r.Order)
		}
	}
}

// massRefunded checks that a finished mass refund has left no order paid or in progress (M3). Pending orders are
// allowed, because they can no longer be paid.
func (c *checker) massRefunded(event stock.EventID) {
	l := c.w.ledger
	if !l.events[event].returned {
		return
	}
	for _, id := range l.sortedOrders(func(o *Order) bool { return o.Event == event }) {
		if o := l.orders[id]; o.State != steps.PendingPayment && o.State != steps.Expired && o.State != steps.Cancelled &&
			o.State != steps.Refunded {
			c.w.fail("M3: the mass refund has finished, but order %.8v is %v", id, o.State)
		}
	}
}

// pendingPayments describes an unfinished payment or refund, or returns "" if there is none.
func (c *checker) pendingPayments() string {
	l := c.w.ledger
	for _, event := range l.MassRefundsOpen() {
		return "the mass refund of event " + string(rune('0'+event)) + " is in progress"
	}
	if ids := l.LateOpen(c.w.clock() / 1000); len(ids) > 0 {
		return "order " + ids[0].String()[:8] + " was paid late"
	}
	for _, ref := range c.w.provider.order {
		if p := c.w.provider.payments[ref]; p.state == steps.PaymentAuthorized && l.byRef[ref] != noID {
			return "payment " + ref[:8] + " is authorized"
		}
	}
	for id, due := range c.overpayments() {
		if due > 0 {
			return "the provider has collected more for order " + id.String()[:8] + " than its seats cost"
		}
	}
	for _, job := range l.outbox {
		if !job.Done && (job.Topic == steps.TopicUnsell || job.Topic == steps.TopicRefund) {
			return "outbox job " + job.Dedup[:16] + " is in progress"
		}
	}
	return c.pendingShopWork()
}

// overpayments returns, for each order, the balance at the provider and the shop minus the price of the order's
// unrefunded tickets. A negative value is an underpayment.
func (c *checker) overpayments() map[uuid.UUID]int64 {
	l := c.w.ledger
	due := map[uuid.UUID]int64{}
	for _, ref := range c.w.provider.order {
		if p := c.w.provider.payments[ref]; l.byRef[ref] != noID {
			due[p.OrderID] += p.balance()
		}
	}
	c.addShopBalances(due)
	for id, o := range l.orders {
		for i, line := range o.Lines {
			if o.State == steps.Issued && !o.ended(i) {
				due[id] -= line.Face + line.Fee + line.Tax
			}
		}
	}
	return due
}

// checkPaymentsMatchSeats checks, at the end of a run, that each order has paid exactly the price of the seats sold to
// it (M1).
func (c *checker) checkPaymentsMatchSeats() {
	l := c.w.ledger
	due := c.overpayments()
	for _, id := range l.sortedOrders(func(*Order) bool { return true }) {
		o := l.orders[id]
		if due[id] != 0 {
			c.w.fail("M1: order %.8v is %v and is overpaid by %d", id, o.State, due[id])
		}
		if o.State == steps.Issued && l.events[o.Event].cancelled {
			c.w.fail("M3: order %.8v is issued, and its event is cancelled", id)
		}
		for i, line := range o.Lines {
			seat := l.segments[segmentKey{o.Event, line.Seat.Segment()}].seats[line.Seat.Index()]
			its := seat != nil && seat.sold != nil && seat.sold.order == id
			if has := o.State == steps.Issued && !o.ended(i); its != has {
				c.w.fail("I6: order %.8v is %v, but seat %d has sold=%v for it", id, o.State, line.Seat, its)
			}
		}
	}
}

// paymentBounded checks that a payment cannot block seats indefinitely (M5). When an order begins a payment attempt or
// becomes stuck, its payment deadline must be at most PayGrace after its hold's maximum deadline.
func (c *checker) paymentBounded(o *Order, event string) {
	if event != steps.EventPayStart && o.State != steps.Stuck {
		return
	}
	if over := o.PayingUntil - c.w.ledger.holds[o.Hold].MaxExpires; over > rules.PayGrace.Milliseconds() {
		c.w.fail("M5: order %.8v keeps its seats for %d ms beyond its hold's maximum", o.ID, over)
	}
}
