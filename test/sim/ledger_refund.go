package sim

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/google/uuid"

	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// This file implements refunds and event cancellation.

// eventRow holds an event's start time and cancellation state.
type eventRow struct {
	begins    int64 // Unix ms
	cancelled bool
	mass      uuid.UUID // ID of the mass refund
	returned  bool      // the mass refund has finished
}

// Refund is a refund of a payment. If the Lines field is true, it refunds tickets of an order. Otherwise it returns a
// captured payment that bought no tickets.
type Refund struct {
	ID, Payment, Order uuid.UUID
	Fingerprint        uuid.UUID // of the request
	Lines              bool
	Amount             int64
	Sent               bool
}

// Results of RefundDecide. The values match the real ledger.
const (
	refundDecided int32 = iota
	refundReplay
	refundState
	refundNoLine
	refundTooSoon
	refundNothing
	refundIDReused
	refundNoOrder int32 = -1
)

// activeLines returns the number of order lines that have not been refunded.
func (o *Order) activeLines() (n int) {
	for i := range o.Lines {
		if !o.ended(i) {
			n++
		}
	}
	return n
}

// ended reports whether a line has been refunded.
func (o *Order) ended(line int) bool { return o.Ended != nil && o.Ended[line] }

// endedSeat reports whether seat belongs to a refunded line.
func (o *Order) endedSeat(seat stock.SeatID) bool {
	i := slices.IndexFunc(o.Lines, func(l stock.OrderLine) bool { return l.Seat == seat })
	return i >= 0 && o.ended(i)
}

// placed returns the payment that paid for an order, or nil.
func (l *Ledger) placed(id uuid.UUID) *Payment {
	for _, p := range l.payments {
		if p.OrderID == id && p.Placed {
			return p
		}
	}
	return nil
}

// RefundDecide records a refund of the given seats of an order, or of all remaining seats if none are given. It rejects
// a different request that reuses a refund ID.
func (l *Ledger) RefundDecide(id, refund, fingerprint uuid.UUID, seats []stock.SeatID, now int64) (int32, error) {
	o := l.orders[id]
	if o == nil {
		return refundNoOrder, nil
	}
	if known := l.refunds[refund]; known != nil {
		if known.Order == id && known.Fingerprint == fingerprint {
			return refundReplay, nil
		}
		return refundIDReused, nil
	}
	p := l.placed(id)
	if p == nil || o.State != steps.Paid && o.State != steps.Issued && o.State != steps.Refunding {
		return refundState, nil
	}
	if o.activeLines() == 0 {
		return refundNothing, nil
	}
	var ends []stock.SeatID
	var amount int64
	for i, line := range o.Lines {
		if !o.ended(i) && (len(seats) == 0 || slices.Contains(seats, line.Seat)) {
			ends = append(ends, line.Seat)
			amount += line.Face + line.Fee + line.Tax
		}
	}
	switch {
	case len(seats) > 0 && len(ends) != len(seats):
		return refundNoLine, nil
	case o.State == steps.Paid && len(ends) != o.activeLines():
		return refundTooSoon, nil
	}
	l.refunds[refund] = &Refund{ID: refund, Payment: p.ID, Order: id, Fingerprint: fingerprint,
		Lines: true, Amount: amount}
	l.endLines(o, refund, ends, now)
	if err := l.move(o, steps.Refunding, steps.EventCancel, o.Attempt, 0, now); err != nil {
		return 0, err
	}
	l.enqueueRefund(refund, now)
	return refundDecided, nil
}

// endLines marks order lines as refunded and enqueues a job to release their seats.
func (l *Ledger) endLines(o *Order, by uuid.UUID, seats []stock.SeatID, now int64) {
	ended := make([]bool, len(o.Lines)) // copies of the order share the old slice
	copy(ended, o.Ended)
	for i, line := range o.Lines {
		if slices.Contains(seats, line.Seat) && (l.mutant != RefundEndsOneLine || !slices.Contains(ended, true)) {
			ended[i] = true
		}
	}
	o.Ended = ended
	l.enqueueJob(Job{Dedup: "unsell:" + by.String(), Topic: steps.TopicUnsell, Due: now,
		Reversal: steps.Reversal{Order: o.ID}})
}

// enqueueRefund enqueues the job that sends a refund. The shop sends that of an external payment, which it has captured
// even if the order was not issued.
func (l *Ledger) enqueueRefund(id uuid.UUID, now int64) {
	r := l.refunds[id]
	if p := l.payments[r.Payment]; p.External {
		if p.Placed && p.Captured == 0 {
			p.State, p.Captured = steps.PaymentCaptured, p.Amount
		}
		return
	}
	l.enqueueJob(Job{Dedup: "refund:" + id.String(), Topic: steps.TopicRefund, Due: now,
		Reversal: steps.Reversal{Ref: l.payments[r.Payment].ProviderRef, Payment: r.Payment, Refund: id, Amount: r.Amount}})
}

// newRefund returns an ID for an automatic refund.
func (l *Ledger) newRefund() uuid.UUID {
	l.returns++
	return makeID(9, l.returns)
}

// RefundSent records that the provider has sent a refund. It returns false if the refund is unknown or already sent.
func (l *Ledger) RefundSent(id uuid.UUID, now int64) (bool, error) {
	r := l.refunds[id]
	if r == nil || r.Sent {
		return false, nil
	}
	p := l.payments[r.Payment]
	if p.Captured == 0 {
		p.State, p.Captured = steps.PaymentCaptured, p.Amount
	}
	r.Sent = true
	p.State = steps.PaymentCaptured
	if p.Refunded+r.Amount >= p.Captured {
		p.State = steps.PaymentRefunded
	}
	p.Refunded = min(p.Captured, p.Refunded+r.Amount)
	return true, l.finishRefunding(r.Order, now)
}

// RefundVoided records that a refund was completed by voiding the authorisation. It returns false if the refund is
// unknown or already sent, or if the payment was captured.
func (l *Ledger) RefundVoided(id uuid.UUID, now int64) (bool, error) {
	r := l.refunds[id]
	if r == nil || r.Sent || l.payments[r.Payment].Captured > 0 {
		return false, nil
	}
	r.Sent = true
	l.payments[r.Payment].State = steps.PaymentVoided
	return true, l.finishRefunding(r.Order, now)
}

// RefundGet returns a refund and its payment.
func (l *Ledger) RefundGet(id uuid.UUID) (Refund, Payment) {
	r := l.refunds[id]
	return *r, *l.payments[r.Payment]
}

// finishRefunding moves an order out of the refunding state once all its refunds have been sent.
func (l *Ledger) finishRefunding(id uuid.UUID, now int64) error {
	o := l.orders[id]
	if o.State != steps.Refunding {
		return nil
	}
	for _, r := range l.refunds {
		if r.Order == id && r.Lines && !r.Sent && l.mutant != RefundedTooSoon {
			return nil
		}
	}
	to := steps.Refunded
	if o.activeLines() > 0 {
		to = steps.Issued
	}
	return l.move(o, to, steps.EventRefundOK, o.Attempt, 0, now)
}

// refunded reports whether a payment has a refund, sent or not.
func (l *Ledger) refunded(payment uuid.UUID) bool {
	for _, r := range l.refunds {
		if r.Payment == payment {
			return true
		}
	}
	return false
}

// SeatsToUnsell returns the seats still pinned or sold to an order although their lines are refunded or the order is
// cancelled.
func (l *Ledger) SeatsToUnsell(id uuid.UUID) (seats []stock.SeatRow) {
	o := l.orders[id]
	if o == nil {
		return nil
	}
	for i, line := range o.Lines {
		seat := l.segments[segmentKey{o.Event, line.Seat.Segment()}].seats[line.Seat.Index()]
		if seat != nil && seat.Order == id && seat.State >= stock.Paying && (o.ended(i) || o.State == steps.Cancelled) {
			seats = append(seats, seat.SeatRow)
		}
	}
	slices.SortFunc(seats, func(a, b stock.SeatRow) int { return int(a.Seat - b.Seat) })
	return seats
}

// EventCancel cancels an event and starts its mass refund. It returns 0 on success, 1 if the event was already
// cancelled, and -1 if it does not exist.
func (l *Ledger) EventCancel(event stock.EventID, mass uuid.UUID) int32 {
	s := l.events[event]
	switch {
	case s == nil:
		return -1
	case s.cancelled:
		return 1
	}
	s.cancelled, s.mass = true, mass
	return 0
}

// MassRefundsOpen returns the events whose mass refund has not finished.
func (l *Ledger) MassRefundsOpen() (open []stock.EventID) {
	for event, s := range l.events {
		if s.cancelled && !s.returned {
			open = append(open, event)
		}
	}
	slices.Sort(open)
	return open
}

// MassRefundStep refunds the next batch of a cancelled event's orders: at most the given number, starting after the
// given order ID. It returns the last order's ID, or the zero ID if none are left.
func (l *Ledger) MassRefundStep(event stock.EventID, after uuid.UUID, limit int, now int64) (uuid.UUID, error) {
	s := l.events[event]
	if !s.cancelled || s.returned {
		return noID, nil
	}
	ids := l.sortedOrders(func(o *Order) bool {
		open := o.State == steps.Paid || o.State == steps.Issued || o.State == steps.Refunding
		return o.Event == event && byID(o.ID, after) > 0 && open && o.activeLines() > 0 &&
			(l.mutant != MassSkipsWide || !l.holds[o.Hold].wide())
	})
	if len(ids) == 0 {
		under := l.sortedOrders(func(o *Order) bool {
			return o.Event == event && o.State != steps.Expired && o.State != steps.Cancelled && o.State != steps.Refunded
		})
		s.returned = len(under) == 0 || l.mutant == MassEndsEarly
		return noID, nil
	}
	ids = ids[:min(limit, len(ids))]
	for _, id := range ids {
		if _, err := l.RefundDecide(id, massRefundID(s.mass, id), s.mass, nil, now); err != nil {
			return noID, err
		}
	}
	return ids[len(ids)-1], nil
}

// massRefundID derives an order's refund ID from the mass refund, so that every node computes the same ID.
func massRefundID(mass, ordered uuid.UUID) uuid.UUID {
	sum := sha256.Sum256(fmt.Append(nil, mass.String(), ordered.String()))
	return uuid.UUID(sum[:16])
}

// Job is an outbox entry: a call to make after a commit. Due is in Unix milliseconds.
type Job struct {
	steps.Reversal
	Dedup, Topic string
	Due          int64
	Done         bool
	no           int
}

// enqueueJob adds a job to the outbox. If its deduplication key exists, it only reactivates a completed job.
func (l *Ledger) enqueueJob(j Job) {
	if old := l.outbox[j.Dedup]; old != nil {
		if old.Done {
			old.Done, old.Due = false, j.Due
		}
		return
	}
	l.jobs++
	j.no = l.jobs
	l.outbox[j.Dedup] = &j
}

// OutboxTake returns the jobs that are due and leases them until the given time.
func (l *Ledger) OutboxTake(lease, now int64) []Job {
	var jobs []Job
	for _, j := range l.outbox {
		if !j.Done && j.Due <= now {
			j.Due = lease
			jobs = append(jobs, *j)
		}
	}
	slices.SortFunc(jobs, func(a, b Job) int { return cmp.Compare(a.no, b.no) })
	return jobs
}

// OutboxDone marks a job as completed.
func (l *Ledger) OutboxDone(dedup string) {
	if job := l.outbox[dedup]; job != nil {
		job.Done = true
	}
}
