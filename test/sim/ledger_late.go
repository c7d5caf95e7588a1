package sim

import (
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// This file handles late payments, which succeed after their order has expired or been cancelled.

// Results of LateAdopt and LateAccept. The values match the real ledger.
const (
	adopted       int32 = iota // the order adopted the hold
	adoptedBefore              // it had already done so
	adoptNot                   // the attempt is not looking for seats, or there is no offer
	adoptNoHold                // the hold has ended, has an order or has other seats, or the offer expired
)

// The real ledger's time limits for finding seats and for completing an accepted offer.
const (
	lateSearchMs = int64(120_000)
	lateAcceptMs = int64(600_000)
)

// lateBegin reopens an expired or cancelled order for a late payment. It returns false if the order is not eligible.
func (l *Ledger) lateBegin(o *Order, p *Payment, captured bool, now int64) (bool, error) {
	s := l.events[o.Event]
	if o.State != steps.Expired && o.State != steps.Cancelled || l.lates[p.ID] != nil || l.refunded(p.ID) ||
		s.cancelled || s.begins <= now {
		return false, nil
	}
	for _, line := range o.Lines { // seats from a declined capture must be released first
		if seat := l.segments[segmentKey{o.Event, line.Seat.Segment()}].seats[line.Seat.Index()]; seat != nil &&
			seat.sold != nil && seat.sold.order == o.ID && l.mutant != LateBeforeUnsold {
			return false, nil
		}
	}
	for _, other := range l.orders {
		if other.Hold == o.Hold && other.State != steps.Expired && other.State != steps.Cancelled {
			return false, nil
		}
	}
	if l.hasPayment(o.ID, func(other *Payment) bool { return other != p && other.Attempt > o.Attempt }) {
		return false, nil // another late payment has reserved the next attempt
	}
	until := now + l.LateLooks
	if err := l.move(o, steps.Paying, steps.EventPayOK, o.Attempt+1, until, now); err != nil {
		return false, err
	}
	p.Attempt = o.Attempt
	if job := l.outbox["void:"+p.ID.String()]; job != nil && l.mutant != LateStillVoided {
		job.Done = true
	}
	l.lates[p.ID] = &steps.LatePayment{Order: o.ID, Attempt: o.Attempt, Payment: p.ID, Captured: captured,
		State: steps.LateIsLooking, Until: time.UnixMilli(until)}
	return true, nil
}

// applyLateFact applies a provider event to a payment whose order is looking for seats. Its second result is false for
// any other payment.
func (l *Ledger) applyLateFact(o *Order, p *Payment, kind string, now int64) (code int16, handled bool, err error) {
	r := l.lates[p.ID]
	if r == nil || !r.Open() {
		return 0, false, nil
	}
	if kind == steps.PaymentCaptured {
		r.Captured = true
	}
	if kind != steps.PaymentFailed && kind != steps.PaymentVoided {
		return steps.FactNothing, true, nil
	}
	r.State, p.State = steps.LateIsReturned, kind
	if o.State == steps.Paying && o.Attempt <= r.Attempt {
		err = l.move(o, steps.Expired, steps.EventPayFail, r.Attempt, 0, now)
	}
	return steps.FactFailed, true, err
}

// LateGet returns the late payment of an order's current attempt, and whether there is one.
func (l *Ledger) LateGet(id uuid.UUID) (steps.LatePayment, bool) {
	for _, r := range l.lates {
		if r.Order == id && r.Attempt == l.orders[id].Attempt {
			return *r, true
		}
	}
	return steps.LatePayment{}, false
}

// latePayment returns the late payment of an order's attempt, or nil.
func (l *Ledger) latePayment(id uuid.UUID, attempt int32) *steps.LatePayment {
	for _, r := range l.lates {
		if r.Order == id && r.Attempt == attempt {
			return r
		}
	}
	return nil
}

// LateOpen returns the orders whose late payment (one that succeeded after the order ended) needs processing. It omits
// an order while the buyer has an unexpired offer of other seats.
func (l *Ledger) LateOpen(now int64) []uuid.UUID {
	var ids []uuid.UUID
	for _, r := range l.lates {
		if r.Open() && (r.State != steps.LateIsOffered || r.Until.UnixMilli() <= now) {
			ids = append(ids, r.Order)
		}
	}
	slices.SortFunc(ids, byID)
	return ids
}

// LateAdopt attaches a new hold to an order and reassigns the order's lines to the hold's seats.
func (l *Ledger) LateAdopt(id uuid.UUID, attempt int32, hold uuid.UUID, seats []stock.SeatID) int32 {
	o := l.orders[id]
	switch {
	case o == nil || o.State != steps.Paying || o.Attempt != attempt:
		return adoptNot
	case o.Hold == hold:
		return adoptedBefore
	}
	h := l.holds[hold]
	if h == nil || h.state != holdHeld || h.Order != noID || h.Deadline*1000 <= l.Clock() {
		return adoptNoHold
	}
	had, its := make([]stock.SeatID, 0, len(o.Lines)), int32(0)
	for _, line := range o.Lines {
		had = append(had, line.Seat)
	}
	slices.Sort(had)
	for _, seat := range slices.Compact(slices.Sorted(slices.Values(seats))) {
		s := l.segments[segmentKey{h.segment.event, seat.Segment()}]
		if s != nil && s.seats[seat.Index()] != nil && s.seats[seat.Index()].Hold == hold &&
			s.seats[seat.Index()].State == stock.Held {
			its++
		}
	}
	if its != h.Quantity || int(its) != len(seats) || len(seats) != len(had) {
		return adoptNoHold
	}
	lines := slices.Clone(o.Lines)
	for i := range lines {
		lines[i].Seat = seats[slices.Index(had, lines[i].Seat)]
	}
	o.Lines, o.Hold, h.Order = lines, hold, id
	if h.wide() {
		h.Attempt = attempt
	}
	return adopted
}

// LateOffer offers the buyer the seats of a hold until a deadline. It returns false if the order is no longer looking
// for seats.
func (l *Ledger) LateOffer(id uuid.UUID, attempt int32, hold uuid.UUID, seats []stock.SeatID, until int64) bool {
	r := l.latePayment(id, attempt)
	if r == nil || r.State != steps.LateIsLooking {
		return false
	}
	r.State, r.Hold, r.Seats, r.Until = steps.LateIsOffered, hold, seats, time.UnixMilli(until)
	l.orders[id].PayingUntil = until
	return true
}

// LateAccept records the buyer's acceptance of an offer and attaches the offered hold to the order.
func (l *Ledger) LateAccept(id uuid.UUID, now int64) int32 {
	o := l.orders[id]
	if o == nil {
		return adoptNot
	}
	r := l.latePayment(id, o.Attempt)
	switch {
	case r == nil || r.Hold == noID:
		return adoptNot
	case r.State == steps.LateIsAccepted || r.State == steps.LateIsPlaced:
		return adoptedBefore
	case r.State != steps.LateIsOffered || r.Until.UnixMilli() <= now:
		return adoptNoHold
	}
	if code := l.LateAdopt(id, r.Attempt, r.Hold, r.Seats); code > adoptedBefore {
		return adoptNoHold
	}
	o.PayingUntil = now + l.LateAccepts
	r.State, r.Until = steps.LateIsAccepted, time.UnixMilli(o.PayingUntil)
	return adopted
}

// LateDecide marks an order with a late payment as paid if its hold is live and all its seats are pinned.
func (l *Ledger) LateDecide(id uuid.UUID, attempt int32, payment uuid.UUID, now int64) (int16, error) {
	o, p := l.orders[id], l.payments[payment]
	if h := l.holds[o.Hold]; o.State == steps.Paying && h.state != holdHeld {
		return steps.FactNotPinned, nil
	}
	code, err := l.decide(o, p, attempt, l.pinned(o, attempt), now)
	if r := l.latePayment(id, attempt); err == nil && code <= steps.FactAlready && r != nil {
		r.State = steps.LateIsPlaced
	}
	return code, err
}

// LateReturn refunds a late payment. It returns false if the order is no longer looking for seats.
func (l *Ledger) LateReturn(id uuid.UUID, attempt int32, now int64) (bool, error) {
	o, r := l.orders[id], l.latePayment(id, attempt)
	if r == nil || !r.Open() || o.State != steps.Paying || o.Attempt != attempt {
		return false, nil
	}
	p := l.payments[r.Payment]
	refund := l.newRefund()
	r.State = steps.LateIsReturned
	l.refunds[refund] = &Refund{ID: refund, Payment: p.ID, Order: id, Lines: true, Amount: p.Amount}
	var all []stock.SeatID
	for _, line := range o.Lines {
		all = append(all, line.Seat)
	}
	l.endLines(o, refund, all, now)
	if err := l.move(o, steps.Refunding, steps.EventNoSeats, o.Attempt, 0, now); err != nil {
		return false, err
	}
	if r.Captured {
		p.State, p.Captured = steps.PaymentCaptured, p.Amount
	}
	if l.mutant != LateKeepsMoney {
		l.enqueueRefund(refund, now)
	}
	return true, nil
}
