package sim

import (
	"slices"

	"github.com/google/uuid"

	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// This file implements external payments, following ledger/functions/payment_external.sql.

// segmentsFreedWithin is how many milliseconds the ledger waits for the seats of an ended multi-segment hold.
const segmentsFreedWithin = 60_000

// recordEndedSeats stores the freed seats of a hold that has ended without an order, for a payment reported later.
func (f *flush) recordEndedSeats() error {
	for i := range f.ops {
		op := &f.ops[i]
		h := f.holds[op.Hold]
		if !f.pending(i) || h == nil || h.state != holdEnded || h.Order != noID {
			continue
		}
		if op.Kind == stock.KindRelease || op.Kind == stock.KindExpire ||
			op.Kind == stock.KindUnleg && op.Generation == h.try {
			for _, m := range op.Moves {
				h.endedSeats = append(slices.Clip(h.endedSeats), m.Seat) // copies of the ledger share the old slice
			}
		}
	}
	return nil
}

// ExternalOpen stores a new order together with its external payment, or nothing. The order's hold must exist.
func (l *Ledger) ExternalOpen(o *steps.Order, req *steps.ExternalRequest, now int64) (steps.Opened, error) {
	h := l.holds[o.Hold]
	if h.Order != noID {
		return steps.Opened{Code: steps.OpenHasOrder, Order: h.Order}, nil
	}
	opened := steps.Opened{Code: l.openCode(h, len(o.Lines), req.Paid, now), Order: o.ID}
	if opened.Code > steps.OpenExpired {
		return opened, nil
	}
	if l.byRef[req.Ref] != noID && l.mutant != ReferenceReused {
		opened.Code = steps.OpenReferenceTaken
		return opened, nil
	}
	open := &stock.NewOrder{ID: o.ID}
	for _, line := range o.Lines {
		open.Lines = append(open.Lines, line.OrderLine)
	}
	l.insertOrder(open, h, now)
	row := l.orders[o.ID]
	l.insertExternal(Payment{ID: req.ID, Attempt: 1, Provider: req.Provider, ProviderRef: req.Ref, Key: req.Key}, row)
	if opened.Code == steps.OpenExpired {
		return opened, l.move(row, steps.Expired, steps.EventDeadline, 0, 0, now)
	}
	if h.wide() {
		h.Attempt = 1
	}
	return opened, l.move(row, steps.Paying, steps.EventPayStart, 1, o.PayingUntil.UnixMilli(), now)
}

// openCode decides whether an order with the given number of lines may be opened on a hold that has none.
func (l *Ledger) openCode(h *holdRow, lines int, paid bool, now int64) steps.OpenCode {
	code := steps.OpenPaying
	switch {
	case l.events[h.segment.event].cancelled:
		return steps.OpenEventCancelled
	case h.state == holdHeld:
	case !paid || h.state != holdEnded:
		return steps.OpenHoldEnded
	case len(h.endedSeats) == int(h.Quantity):
		code = steps.OpenExpired
	case h.wide() && h.endedAt > now-segmentsFreedWithin:
		return steps.OpenBusy
	default:
		return steps.OpenHoldEnded
	}
	if lines != int(h.Quantity) {
		return steps.OpenBusy
	}
	return code
}

func (l *Ledger) insertExternal(p Payment, o *Order) {
	p.OrderID, p.Amount, p.State, p.External = o.ID, o.Total, steps.PaymentCreated, true
	l.payments[p.ID], l.byRef[p.ProviderRef] = &p, p.ID
}

// ExternalBegin adds an external payment to an order, as its next attempt. If late is set, the order must have ended,
// and keeps its state.
func (l *Ledger) ExternalBegin(p *Payment, late bool, until, now int64) error {
	o := l.orders[p.OrderID]
	if o == nil || o.Attempt != p.Attempt-1 {
		return steps.ErrBusy
	}
	switch {
	case !late:
		if err := l.checkBegin(o, p.Attempt, now); err != nil {
			return err
		}
	case o.State != steps.Expired && o.State != steps.Cancelled ||
		l.hasPayment(o.ID, func(other *Payment) bool { return other.Attempt == p.Attempt }):
		return steps.ErrBusy
	case l.events[o.Event].cancelled:
		return steps.ErrEventCancelled
	}
	if l.byRef[p.ProviderRef] != noID {
		return steps.ErrReferenceTaken
	}
	l.insertExternal(*p, o)
	if late {
		return nil
	}
	_, err := l.PaymentBegin(o.ID, p.Attempt, until, now)
	return err
}

// outcomeID returns the ID of the payment event that stores an outcome of a payment, or of one of its refunds.
func outcomeID(outcome string, payment, refund uuid.UUID) string {
	if refund != noID {
		payment = refund
	}
	return outcome + ":" + payment.String()
}

// ExternalReport applies the outcome paid, failed or refunded to an external payment. Unless it accepts the outcome, it
// changes nothing.
func (l *Ledger) ExternalReport(r *steps.Report, now int64) (result steps.Reported, err error) {
	p := l.payments[l.byRef[r.Ref]]
	if p == nil || !p.External {
		return steps.Reported{Code: steps.ReportNoPayment}, nil
	}
	o := l.orders[p.OrderID]
	if result = (steps.Reported{Code: l.reportCode(r, p, o), Order: o.ID}); result.Code != steps.ReportAccepted {
		return result, nil
	}
	l.outcomes[outcomeID(r.Outcome, p.ID, r.Refund)] = r.Request
	fact := Fact{Kind: steps.PaymentCaptured, Amount: p.Amount}
	switch {
	case r.Outcome == steps.OutcomeRefunded:
		result.Fact = steps.FactRefundSent
		return result, l.applyRefunded(p, r.Refund, now)
	case r.Outcome == steps.OutcomeFailed:
		fact.Kind = steps.PaymentFailed
	case o.State == steps.PendingPayment: // ending the order makes the payment a late one
		if err := l.move(o, steps.Expired, steps.EventDeadline, o.Attempt, 0, now); err != nil {
			return result, err
		}
	}
	result.Fact, err = l.apply(p, fact, l.pinned(o, p.Attempt), now)
	return result, err
}

// reportCode decides whether an outcome of the payment p of order o is accepted.
func (l *Ledger) reportCode(r *steps.Report, p *Payment, o *Order) steps.ReportCode {
	refund := l.refunds[r.Refund]
	if r.Refund != noID && (refund == nil || refund.Payment != p.ID) {
		return steps.ReportNoRefund
	}
	if request, known := l.outcomes[outcomeID(r.Outcome, p.ID, r.Refund)]; known && request == r.Request {
		return steps.ReportReplay
	} else if known {
		return steps.ReportRepeated
	}
	amount, opposite := p.Amount, steps.OutcomePaid
	if r.Outcome == steps.OutcomePaid {
		opposite = steps.OutcomeFailed
	}
	_, contradicts := l.outcomes[outcomeID(opposite, p.ID, noID)]
	ambiguous := false
	switch {
	case refund != nil && refund.Sent:
		return steps.ReportRepeated
	case refund != nil:
		amount, contradicts = refund.Amount, false
	case r.Outcome == steps.OutcomeRefunded:
		amount -= p.Refunded
		open, sold := len(l.unsentRefunds(p.ID)) > 0, p.Placed && o.activeLines() > 0
		contradicts, ambiguous = !open && !sold, open && sold && r.Amount == nil
	}
	switch {
	case contradicts:
		return steps.ReportContradicts
	case ambiguous, r.Amount != nil && *r.Amount != amount:
		return steps.ReportWrongAmount
	case r.Outcome == steps.OutcomePaid && o.State == steps.Paying && o.Attempt == p.Attempt &&
		!r.Pinned && l.pinned(o, p.Attempt) < len(o.Lines):
		return steps.ReportNotPinned
	}
	return steps.ReportAccepted
}

// applyRefunded records that the shop has sent one refund or, if the refund is zero, the payment's whole balance.
func (l *Ledger) applyRefunded(p *Payment, refund uuid.UUID, now int64) error {
	if refund != noID {
		_, err := l.RefundSent(refund, now)
		return err
	}
	for _, r := range l.unsentRefunds(p.ID) {
		if _, err := l.RefundSent(r.ID, now); err != nil {
			return err
		}
	}
	if !p.Placed {
		return nil
	}
	refund = l.newRefund()
	if code, err := l.RefundDecide(p.OrderID, refund, noID, nil, now); err != nil || code != refundDecided {
		return err
	}
	return l.applyRefunded(p, refund, now)
}

// unsentRefunds returns the refunds of a payment that have not been sent, sorted by ID.
func (l *Ledger) unsentRefunds(payment uuid.UUID) []Refund {
	return slices.DeleteFunc(l.ExternalRefundsDue(), func(r Refund) bool { return r.Payment != payment })
}

// ExternalRefundsDue returns the refunds that the shop has to send, sorted by ID.
func (l *Ledger) ExternalRefundsDue() (due []Refund) {
	for _, r := range l.refunds {
		if !r.Sent && l.payments[r.Payment].External {
			due = append(due, *r)
		}
	}
	slices.SortFunc(due, func(a, b Refund) int { return byID(a.ID, b.ID) })
	return due
}
