package problem

import (
	"context"
	"database/sql/driver"
	"errors"

	"ticketrush/ledger"
	"ticketrush/ledger/money"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/node"
	"ticketrush/stockd/order"
	"ticketrush/stockd/order/steps"
)

// From converts err to a problem. An unknown error becomes an Internal problem, and its message is not sent.
func From(err error) *Problem {
	var p *Problem
	if errors.As(err, &p) {
		return p
	}
	// checked first, because it may be joined with errors that cause an immediate retry
	if errors.Is(err, ledger.ErrHalted) {
		return SalesHalted().WithCause(err)
	}
	for _, of := range []func(error) *Problem{orderProblem, paymentProblem, externalProblem, ticketProblem,
		chartProblem} {
		if p := of(err); p != nil {
			return p.WithCause(err)
		}
	}
	var moving *node.ErrMoving
	advice := "Retry the request with the same key."
	switch {
	case errors.Is(err, ledger.ErrNotFinalized):
		p = New(UpgradePending, "Older nodes would mishandle this feature. The operator enables it by upgrading all nodes "+
			"and running `stockd migrate --finalize`.")
	case errors.As(err, &moving), errors.Is(err, node.ErrFailed),
		errors.Is(err, node.ErrStopped), errors.Is(err, order.ErrBusy):
		p = New(SegmentMoving, advice).WithRetryAfter(movingRetry)
	case errors.Is(err, node.ErrLedgerAway), errors.Is(err, ledger.ErrUnavailable), errors.Is(err, driver.ErrBadConn):
		p = New(LedgerUnavailable, "The request was not confirmed and no data was lost. "+advice).
			WithRetryAfter(Jitter(UnavailableRetry))
	case errors.Is(err, node.ErrOverloaded), errors.Is(err, context.DeadlineExceeded):
		p = New(Overloaded, advice).WithRetryAfter(Jitter(OverloadRetry))
	case errors.Is(err, context.Canceled):
		p = New(Overloaded, "The request was cancelled.").WithRetryAfter(movingRetry)
	default:
		p = New(Internal, "Quote the instance ID to the operator.")
	}
	return p.WithCause(err)
}

// orderProblem converts an error from an order operation. It returns nil for other errors.
func orderProblem(err error) *Problem {
	var illegal *order.IllegalTransition
	var rejected *order.Refused
	conflict := func(detail, from, event string, allowed ...string) *Problem {
		return New(IllegalTransition, detail).With("from", from).With("event", event).
			With("allowed", append([]string{}, allowed...))
	}
	switch {
	case errors.As(err, &illegal):
		return conflict("The order is "+illegal.From.String()+".", illegal.From.String(), illegal.Event, illegal.Allowed...)
	case errors.As(err, &rejected): // the seats could not be pinned because the hold, and so the order, has expired
		return conflict("The order is expired.", order.Expired.String(), order.EventPayStart)
	case errors.Is(err, order.ErrNotFound):
		return New(NotFound, "There is no such order.")
	case errors.Is(err, order.ErrNoOffer):
		return conflict("The order has no open seat offer. Reload the order.", "none", "offer")
	case errors.Is(err, order.ErrNoLine):
		return InvalidField("/items", "An item is not part of the order, or was already refunded.")
	case errors.Is(err, order.ErrKeyReused):
		return New(KeyReused, "Use a new key for a different refund.")
	case errors.Is(err, order.ErrPassedOn):
		return New(TicketRefused, "The ticket was transferred to another holder. You can request a refund once they have "+
			"transferred it back.").With("reason", "passed-on")
	case errors.Is(err, order.ErrEventCancelled):
		return conflict("The event was cancelled, so the order cannot be paid.", order.PendingPayment.String(),
			order.EventPayStart, order.EventDeadline, order.EventCancel)
	}
	return nil
}

// paymentProblem converts an error from starting a payment or handling a webhook. It returns nil for other errors.
func paymentProblem(err error) *Problem {
	var tooSmall *order.TooLittle
	switch {
	case errors.As(err, &tooSmall):
		amount := func(n int64) string { return money.Format(n, tooSmall.Currency) + " " + tooSmall.Currency }
		return New(PaymentMismatch, tooSmall.Provider+" takes payments of "+amount(tooSmall.Least)+
			" or more, and this order is "+amount(tooSmall.Total)+". Choose another way to pay, or order more tickets at "+
			"once.").With("least", tooSmall.Least)
	case errors.Is(err, order.ErrNoProvider):
		return InvalidField("/provider", "Unknown payment provider.")
	case errors.Is(err, order.ErrSignature):
		return New(Unauthorized, "The signature does not match.")
	case errors.Is(err, order.ErrMessage):
		return New(Malformed, "The webhook event cannot be parsed.")
	case errors.Is(err, order.ErrDeclined):
		return New(PaymentMismatch, "The payment does not match the order.")
	case errors.Is(err, order.ErrAttempts):
		return New(TooManyAttempts,
			"All payment attempts for this order have failed. Cancel it, then hold these or other seats again.")
	case errors.Is(err, order.ErrNoPayments):
		return New(Overloaded, "The payment provider is unavailable. Your seats remain held: retry shortly with the same "+
			"key.").WithRetryAfter(Jitter(paymentRetry))
	}
	return nil
}

// externalProblem converts an error from recording an external payment or its outcome. It returns nil for other errors.
func externalProblem(err error) *Problem {
	switch {
	case errors.Is(err, steps.ErrReferenceTaken):
		return New(ReferenceTaken, "A payment at this provider already has this reference. Nothing was changed. To retry a "+
			"request, send its Idempotency-Key again; to report that payment's outcome, use POST /v1/payment-outcomes.")
	case errors.Is(err, steps.ErrHoldEnded):
		return New(HoldExpired, "The hold has expired or was released.")
	case errors.Is(err, steps.ErrPaymentKeyReused):
		return New(KeyReused, "This key was used for a different payment of the order.")
	case errors.Is(err, steps.ErrNoPayment):
		return New(NotFound, "No external payment at this provider has this reference.")
	case errors.Is(err, steps.ErrNoRefund):
		return InvalidField("/refund", "The payment has no such refund.")
	case errors.Is(err, steps.ErrWrongAmount):
		return New(PaymentMismatch, "Nothing was changed, because the amount is wrong or ambiguous. To report a "+
			"partial refund, create it if necessary, and name it in refund. To report the whole payment as refunded "+
			"while a partial refund is open, send the amount that was not yet reported.")
	}
	return nil
}

// ReasonCheckedIn is the reason of a TicketRefused problem for a ticket that was used at the gate.
const ReasonCheckedIn = "checked-in"

// TicketRejections maps the outcome of a rejected ticket change to the reason and detail of its TicketRefused problem.
var TicketRejections = map[ledger.TicketChange]struct{ Reason, Detail string }{
	ledger.ChangeVoid: {"void",
		"The ticket is void: it was transferred, replaced or refunded. See the order's tickets for its replacement."},
	ledger.ChangeOrder:    {"order", "The order is disputed or has ended, so its tickets cannot be changed."},
	ledger.ChangeNoNames:  {"no-names", "The tickets of this event carry no names."},
	ledger.ChangeTooLate:  {"too-late", "The event's deadline for ticket changes has passed. Ask the organiser."},
	ledger.ChangeTooOften: {"too-often", "The ticket was changed as often as the event allows. Ask the organiser."},
	ledger.ChangeDocument: {"document-limit", "This document has reached its ticket limit for the event."},
	ledger.ChangeCheckedIn: {ReasonCheckedIn, "The ticket is checked in, so it cannot be transferred or renamed. " +
		"Another person needs a ticket of their own."},
	ledger.ChangeOfferOpen:     {"offer-open", "The ticket already has an open offer. Cancel that offer first."},
	ledger.ChangeOfferAccepted: {"offer-accepted", "The offer was already accepted; its code works only once."},
	ledger.ChangeOfferOver:     {"offer-over", "The offer has expired or was cancelled. Ask for a new one."},
}

// ticketProblem converts a rejected ticket change. It returns nil for other errors.
func ticketProblem(err error) *Problem {
	var rejected *order.TicketRefused
	if !errors.As(err, &rejected) {
		return nil
	}
	if rejected.Why == ledger.ChangeIDReused {
		return New(KeyReused, "Use a new key for a different request.")
	}
	why, known := TicketRejections[rejected.Why]
	if !known {
		return nil
	}
	return New(TicketRefused, why.Detail).With("reason", why.Reason)
}

// NameNotFound converts order.ErrNotFound to a NotFound problem that names the resource. It returns other errors
// unchanged.
func NameNotFound(err error, what string) error {
	if errors.Is(err, order.ErrNotFound) {
		return New(NotFound, "There is no such "+what+".").WithCause(err)
	}
	return err
}

// chartProblem converts a chart's validation errors. It returns nil for other errors.
func chartProblem(err error) *Problem {
	var invalid *chart.Error
	switch {
	case errors.As(err, &invalid):
		f := FieldErrors{}
		for _, p := range invalid.Problems {
			f.Add(p.Pointer, "%s", p.Detail)
		}
		return Validation(f...)
	case errors.Is(err, node.ErrBadChart):
		return InvalidField("", err.Error())
	}
	return nil
}
