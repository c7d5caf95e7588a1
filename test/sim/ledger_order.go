package sim

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/google/uuid"

	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// Order is an order's row. Times are Unix ms.
type Order struct {
	ID          uuid.UUID
	Event       stock.EventID
	Hold        uuid.UUID
	State       steps.State
	Ver         int32
	Attempt     int32
	Total       int64
	PayingUntil int64
	UpdatedAt   int64
	Lines       []stock.OrderLine
	Ended       []bool // per line: refunded; nil before the first refund
}

// Payment is one attempt to pay an order at the provider.
type Payment = steps.Payment

// Fact is a payment event reported by the provider.
type Fact struct {
	ID, Ref, Kind string
	Amount        int64
}

// Verdict is the result of applying a payment provider's event. The Again field is set if the event was a duplicate.
type Verdict struct {
	Code  int16
	Again bool
	Order uuid.UUID
}

// move applies a state transition to an order. An illegal transition is a ConstraintError.
func (l *Ledger) move(o *Order, to steps.State, event string, attempt int32, until, now int64) error {
	if !steps.May(o.State, event, to) {
		return constraintError("order %v cannot go from %v to %v by %s", o.ID, o.State, to, event)
	}
	from := o.State
	o.State, o.Attempt, o.PayingUntil, o.UpdatedAt = to, attempt, until, now
	o.Ver++
	if l.Moved != nil {
		l.Moved(o, from, event)
	}
	return nil
}

// OrderMove changes an order's state. It returns false if the order is not in the expected state (the from parameter)
// or has begun a later payment attempt.
func (l *Ledger) OrderMove(id uuid.UUID, from, to steps.State, event string, attempt int32,
	until, now int64) (bool, error) {
	o := l.orders[id]
	if o == nil || o.State != from || o.Attempt > attempt {
		return false, nil
	}
	return true, l.move(o, to, event, attempt, until, now)
}

// OrderExpire expires an unpaid order and enqueues a job to void the attempt's payment, unless that is external.
func (l *Ledger) OrderExpire(id uuid.UUID, from steps.State, attempt int32, now int64) (bool, error) {
	moved, err := l.OrderMove(id, from, steps.Expired, steps.EventDeadline, attempt, 0, now)
	if err != nil || !moved {
		return false, err
	}
	_, payments, _ := l.OrderGet(id)
	for i := range payments {
		if p := &payments[i]; p.Attempt == attempt && p.State == steps.PaymentCreated && !p.External {
			l.reversePayment(p, false, 0, now)
		}
	}
	return true, nil
}

// beginGrace is how long after its hold's maximum deadline an order may still start a payment, in milliseconds. The
// grace period exists because a new owner may have extended the hold.
const beginGrace = 3000

// PaymentBegin moves a pending order to the paying state and returns the new attempt number.
func (l *Ledger) PaymentBegin(id uuid.UUID, attempts int32, until, now int64) (int32, error) {
	o := l.orders[id]
	if err := l.checkBegin(o, attempts, now); err != nil {
		return 0, err
	}
	attempt := o.Attempt + 1
	if h := l.holds[o.Hold]; h.wide() {
		h.Attempt = attempt
	}
	return attempt, l.move(o, steps.Paying, steps.EventPayStart, attempt, until, now)
}

// checkBegin returns the reason why an order, which may be nil, cannot begin a payment attempt.
func (l *Ledger) checkBegin(o *Order, attempts int32, now int64) error {
	switch {
	case o == nil:
		return steps.ErrNotFound
	case o.State != steps.PendingPayment:
		return steps.ErrBusy
	case o.Attempt >= attempts:
		return steps.ErrAttempts
	case l.events[o.Event].cancelled:
		return steps.ErrEventCancelled
	}
	if h := l.holds[o.Hold]; h.state != holdHeld || h.MaxExpires+beginGrace <= now {
		return steps.Illegal(steps.Expired, steps.EventPayStart)
	}
	return nil
}

// hasPayment reports whether one of an order's payments satisfies match.
func (l *Ledger) hasPayment(order uuid.UUID, match func(*Payment) bool) bool {
	for _, p := range l.payments {
		if p.OrderID == order && match(p) {
			return true
		}
	}
	return false
}

// attemptTaken reports whether another payment of p's order has the given attempt and the same provider.
func (l *Ledger) attemptTaken(p *Payment, attempt int32) bool {
	return l.hasPayment(p.OrderID, func(other *Payment) bool {
		return other != p && other.Attempt == attempt && other.Provider == p.Provider
	})
}

// PaymentInsert stores a payment created at the provider. It ignores a second one for the same attempt.
func (l *Ledger) PaymentInsert(p Payment) {
	if l.orders[p.OrderID] == nil || l.attemptTaken(&p, p.Attempt) { // the foreign key and the unique index
		return
	}
	p.State = steps.PaymentCreated
	l.payments[p.ID] = &p
	l.byRef[p.ProviderRef] = p.ID
}

// PaymentState sets the state of a payment that is not final yet.
func (l *Ledger) PaymentState(id uuid.UUID, state string) {
	if p := l.payments[id]; p != nil && (p.State == steps.PaymentCreated || p.State == steps.PaymentAuthorized) {
		p.State = state
	}
}

// OrderGet returns an order and its payments, sorted by attempt and provider.
func (l *Ledger) OrderGet(id uuid.UUID) (Order, []Payment, bool) {
	o := l.orders[id]
	if o == nil {
		return Order{}, nil, false
	}
	var payments []Payment
	for _, p := range l.payments {
		if p.OrderID == id {
			payments = append(payments, *p)
		}
	}
	slices.SortFunc(payments, func(a, b Payment) int { return comparePayments(&a, &b) })
	return *o, payments, true
}

func comparePayments(a, b *Payment) int {
	return cmp.Or(cmp.Compare(a.Attempt, b.Attempt), cmp.Compare(a.Provider, b.Provider))
}

// Take stores provider events and applies each at most once. This is the transaction that marks an order as paid.
func (l *Ledger) Take(facts []Fact, now int64) ([]Verdict, error) {
	pins := map[uuid.UUID]int{}
	for _, f := range facts {
		if p := l.payments[l.byRef[f.Ref]]; p != nil {
			pins[p.OrderID] = l.pinned(l.orders[p.OrderID], p.Attempt)
		}
	}
	return l.take(facts, pins, now)
}

// take is like Ledger.Take but uses precomputed pin counts, so that a mutant can supply stale ones.
func (l *Ledger) take(facts []Fact, pins map[uuid.UUID]int, now int64) ([]Verdict, error) {
	out := make([]Verdict, len(facts))
	for i, f := range facts {
		p := l.payments[l.byRef[f.Ref]]
		if p != nil {
			out[i].Order = p.OrderID
		}
		if code, known := l.facts[f.ID]; known {
			out[i].Code, out[i].Again = code, true
			continue
		}
		if p == nil {
			out[i].Code = steps.FactOrphan
			if f.Kind == steps.PaymentAuthorized || f.Kind == steps.PaymentCaptured {
				l.enqueueJob(Job{Dedup: "orphan:" + f.Ref, Topic: steps.TopicOrphan, Due: now + l.OrphanGrace,
					Reversal: steps.Reversal{Ref: f.Ref, Amount: f.Amount, Posted: f.Kind == steps.PaymentCaptured}})
			}
		} else {
			code, err := l.apply(p, f, pins[p.OrderID], now)
			if err != nil {
				return nil, err
			}
			out[i].Code = code
		}
		l.facts[f.ID] = out[i].Code
	}
	return out, nil
}

// apply applies a provider event to a known payment.
func (l *Ledger) apply(p *Payment, f Fact, pins int, now int64) (int16, error) {
	o := l.orders[p.OrderID]
	if code, handled, err := l.applyLateFact(o, p, f.Kind, now); handled || err != nil {
		return code, err
	}
	switch {
	case f.Kind == steps.PaymentFailed:
		return l.applyFailed(p, o, now)
	case f.Kind != steps.PaymentAuthorized && f.Kind != steps.PaymentCaptured:
		return steps.FactNothing, nil
	}
	if p.State == steps.PaymentCreated || p.State == steps.PaymentFailed || p.State == steps.PaymentVoided {
		p.State = steps.PaymentAuthorized
	}
	code, err := steps.FactMismatch, error(nil)
	if f.Amount == p.Amount {
		code, err = l.decide(o, p, p.Attempt, pins, now)
	}
	if code == steps.FactNotPaying && err == nil {
		late, err := l.lateBegin(o, p, f.Kind == steps.PaymentCaptured, now)
		if late || err != nil {
			return steps.FactLate, err
		}
	}
	if code > steps.FactAlready && !p.Placed {
		l.reversePayment(p, f.Kind == steps.PaymentCaptured, f.Amount, now)
	}
	return code, err
}

func (l *Ledger) applyFailed(p *Payment, o *Order, now int64) (int16, error) {
	if p.Placed {
		return steps.FactNothing, nil
	}
	if p.State == steps.PaymentCreated || p.State == steps.PaymentAuthorized {
		p.State = steps.PaymentFailed
	}
	if o.State != steps.Paying && o.State != steps.Stuck || o.Attempt != p.Attempt {
		return steps.FactNothing, nil
	}
	if l.hasPayment(o.ID, func(other *Payment) bool { // another payment of the attempt may still succeed
		return other.Attempt == o.Attempt && (other.State == steps.PaymentCreated || other.State == steps.PaymentAuthorized)
	}) {
		return steps.FactNothing, nil
	}
	to := steps.Expired
	if o.State == steps.Paying && l.holds[o.Hold].Deadline > now {
		to = steps.PendingPayment
	}
	return steps.FactFailed, l.move(o, to, steps.EventPayFail, o.Attempt, 0, now)
}

// decide marks an order as paid if it is waiting for this attempt and all its seats are pinned to it.
func (l *Ledger) decide(o *Order, p *Payment, attempt int32, pins int, now int64) (int16, error) {
	if other := l.placed(o.ID); other != nil {
		if other.ID == p.ID {
			return steps.FactAlready, nil
		}
		return steps.FactOther, nil
	}
	if o.State != steps.Paying && o.State != steps.Stuck || o.Attempt != attempt || l.events[o.Event].cancelled {
		return steps.FactNotPaying, nil
	}
	if l.refunded(p.ID) { // already being refunded
		return steps.FactNotPaying, nil
	}
	if (pins != len(o.Lines) || int32(pins) != l.holds[o.Hold].Quantity) && l.mutant != DecideWithoutPins {
		return steps.FactNotPinned, nil
	}
	p.Placed = true
	return steps.FactPaid, l.move(o, steps.Paid, steps.EventPayOK, attempt, 0, now)
}

// pinned returns the number of the order's seats that are pinned to the given payment attempt.
func (l *Ledger) pinned(o *Order, attempt int32) (n int) {
	for _, line := range o.Lines {
		seat := l.segments[segmentKey{o.Event, line.Seat.Segment()}].seats[line.Seat.Index()]
		if seat != nil && seat.State == stock.Paying && seat.Order == o.ID && seat.Attempt == attempt && seat.Hold == o.Hold {
			n++
		}
	}
	return n
}

// reversePayment enqueues the reversal of a payment that paid for no order. A payment that is only authorised is
// voided; a captured one gets a single refund of the given amount.
func (l *Ledger) reversePayment(p *Payment, captured bool, amount, now int64) {
	if !captured {
		l.enqueueJob(Job{Dedup: "void:" + p.ID.String(), Topic: steps.TopicVoid, Due: now,
			Reversal: steps.Reversal{Ref: p.ProviderRef, Payment: p.ID}})
		return
	}
	if l.refunded(p.ID) {
		return
	}
	p.State, p.Captured = steps.PaymentCaptured, min(amount, p.Amount)
	refund := l.newRefund()
	l.refunds[refund] = &Refund{ID: refund, Payment: p.ID, Order: p.OrderID, Amount: amount}
	l.enqueueRefund(refund, now)
}

// CaptureFail cancels a paid order whose capture was declined. It returns false if the order is not in the paid state.
func (l *Ledger) CaptureFail(id, payment uuid.UUID, now int64) (bool, error) {
	o := l.orders[id]
	if o == nil || o.State != steps.Paid {
		return false, nil
	}
	if p := l.payments[payment]; p != nil && p.Placed {
		p.Placed, p.State = false, steps.PaymentFailed
	}
	l.enqueueJob(Job{Dedup: "unsell:" + id.String(), Topic: steps.TopicUnsell, Due: now,
		Reversal: steps.Reversal{Order: id}})
	if p := l.payments[payment]; p != nil {
		l.enqueueJob(Job{Dedup: "void:" + p.ID.String(), Topic: steps.TopicVoid, Due: now,
			Reversal: steps.Reversal{Ref: p.ProviderRef, Payment: p.ID}})
	}
	return true, l.move(o, steps.Cancelled, steps.EventCaptureFail, o.Attempt, 0, now)
}

// Results of Issue.
const (
	issuedNow int32 = iota
	issuedAlready
	issuedNotSold
	issuedNotPaid
)

// Issue records the capture and issues the tickets of an order whose seats are all sold.
func (l *Ledger) Issue(id, payment uuid.UUID, now int64) (int32, error) {
	o, p := l.orders[id], l.payments[payment]
	switch {
	case o != nil && o.State == steps.Issued:
		return issuedAlready, nil
	case o == nil || o.State != steps.Paid:
		return issuedNotPaid, nil
	}
	for _, line := range o.Lines {
		seat := l.segments[segmentKey{o.Event, line.Seat.Segment()}].seats[line.Seat.Index()]
		if seat == nil || seat.sold == nil || seat.sold.order != id {
			return issuedNotSold, nil
		}
	}
	if p == nil || !p.Placed {
		return issuedNotPaid, nil
	}
	p.State, p.Captured = steps.PaymentCaptured, p.Amount
	return issuedNow, l.move(o, steps.Issued, steps.EventIssue, o.Attempt, 0, now)
}

func (l *Ledger) sortedOrders(fit func(*Order) bool) []uuid.UUID {
	var ids []uuid.UUID
	for id, o := range l.orders {
		if fit(o) {
			ids = append(ids, id)
		}
	}
	slices.SortFunc(ids, byID)
	return ids
}

// OrdersToFollow returns the paid, unissued orders that were last updated at or before the given time.
func (l *Ledger) OrdersToFollow(before int64) []uuid.UUID {
	return l.sortedOrders(func(o *Order) bool { return o.State == steps.Paid && o.UpdatedAt <= before })
}

// OrdersOverdue returns the orders that are past their payment deadline or stuck.
func (l *Ledger) OrdersOverdue(now int64) []uuid.UUID {
	return l.sortedOrders(func(o *Order) bool {
		return o.State == steps.Paying && o.PayingUntil <= now || o.State == steps.Stuck
	})
}

// LoosePins returns the orders that still have pinned seats but no payment in progress.
func (l *Ledger) LoosePins() (pins []steps.Order) {
	for _, id := range slices.SortedFunc(maps.Keys(l.holds), byID) {
		h := l.holds[id]
		o := l.orders[h.Order]
		if h.state != holdHeld || h.Attempt == 0 || o == nil {
			continue
		}
		switch o.State {
		case steps.PendingPayment, steps.Expired, steps.Cancelled, steps.Refunding, steps.Refunded:
		default:
			continue
		}
		for _, line := range o.Lines {
			seat := l.segments[segmentKey{o.Event, line.Seat.Segment()}].seats[line.Seat.Index()]
			if seat != nil && seat.Hold == id && seat.State == stock.Paying {
				pins = append(pins, steps.Order{ID: o.ID, Hold: id, Attempt: h.Attempt, Event: o.Event, Segment: h.segment.no,
					State: o.State})
				break
			}
		}
	}
	return pins
}

// linesText formats the order's seats in sorted order, marking refunded lines with "x".
func (o *Order) linesText() string {
	var all []string
	for i, line := range o.Lines {
		text := fmt.Sprintf("%012d", line.Seat)
		if o.ended(i) {
			text += "x"
		}
		all = append(all, text)
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

// Dump returns the ledger's stock and orders in a canonical text form, for comparison.
func (l *Ledger) Dump() string {
	var b []byte
	for _, s := range l.sortedSegments() {
		b = fmt.Appendf(b, "segment %d/%d held %d paying %d sold %d\n", s.ref.Event, s.ref.Segment, s.held, s.paying, s.sold)
		for _, i := range slices.Sorted(maps.Keys(s.seats)) {
			if seat := s.seats[i]; seat.Ver > 0 {
				b = fmt.Appendf(b, "seat %d state %d ver %d type %d hold %v/%d order %v/%d sale %v\n", seat.Seat, seat.State,
					seat.Ver, seat.Type, seat.Hold,
					seat.Generation, seat.Order, seat.Attempt, seat.sold != nil)
			}
		}
	}
	for _, id := range slices.SortedFunc(maps.Keys(l.holds), byID) {
		h := l.holds[id]
		documents := []stock.SeatID{} // the seat of each document; 0 for other quotas
		for _, q := range h.Quotas {
			documents = append(documents, q.Seat)
		}
		deadline, last := h.Deadline, h.MaxExpires
		if h.state == holdTrying || h.state == holdDropped { // these depend on each ledger's own clock
			deadline, last = 0, 0
		}
		b = fmt.Appendf(b, "hold %v state %d try %d legs %v gen %d quantity %d deadline %d max %d left %d order %v/%d "+
			"documents %v ended %v\n", id, h.state, h.try, h.legs, h.Generation,
			h.Quantity, deadline, last, h.remaining, h.Order, h.Attempt, documents, slices.Sorted(slices.Values(h.endedSeats)))
	}
	for _, id := range l.sortedOrders(func(*Order) bool { return true }) {
		o := l.orders[id]
		b = fmt.Appendf(b, "order %v hold %v state %v ver %d attempt %d total %d lines %v until %d\n", id, o.Hold, o.State,
			o.Ver, o.Attempt, o.Total, o.linesText(), o.PayingUntil)
		_, payments, _ := l.OrderGet(id)
		for _, p := range payments {
			b = fmt.Appendf(b, "payment %d %s amount %d placed %v captured %d refunded %d external %v\n", p.Attempt,
				p.State, p.Amount, p.Placed, p.Captured, p.Refunded, p.External)
		}
	}
	return string(b)
}
