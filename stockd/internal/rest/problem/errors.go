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
)

// From converts err to a problem. An unknown error becomes an Internal problem, and its message is not sent.
func From(err error) *Problem {
	var p *Problem
	if errors.As(err, &p) {
		return p
	}
	if errors.Is(err, ledger.ErrHalted) { // first, because it may be joined with errors that ask for a prompt retry
		return SalesHalted().WithCause(err)
	}
	for _, of := range []func(error) *Problem{orderProblem, paymentProblem, ticketProblem, chartProblem} {
		if p := of(err); p != nil {
			return p.WithCause(err)
		}
	}
	var moving *node.ErrMoving
	again := "Repeat the request with the same key."
	switch {
	case errors.As(err, &moving), errors.Is(err, node.ErrFailed),
		errors.Is(err, node.ErrStopped), errors.Is(err, order.ErrBusy):
		p = New(SegmentMoving, again).WithRetryAfter(movingRetry)
	case errors.Is(err, node.ErrLedgerAway), errors.Is(err, ledger.ErrUnavailable), errors.Is(err, driver.ErrBadConn):
		p = New(LedgerUnavailable, "Nothing was promised and nothing is lost. "+again).
			WithRetryAfter(Jitter(UnavailableRetry))
	case errors.Is(err, node.ErrOverloaded), errors.Is(err, context.DeadlineExceeded):
		p = New(Overloaded, again).WithRetryAfter(Jitter(OverloadRetry))
	case errors.Is(err, context.Canceled):
		p = New(Overloaded, "The request was given up.").WithRetryAfter(movingRetry)
	default:
		p = New(Internal, "Tell the instance to those who run this.")
	}
	return p.WithCause(err)
}

// orderProblem is why an order stays as it is; nil for other errors.
func orderProblem(err error) *Problem {
	var illegal *order.IllegalTransition
	var refused *order.Refused
	stays := func(detail, from, event string, allowed ...string) *Problem {
		return New(IllegalTransition, detail).With("from", from).With("event", event).
			With("allowed", append([]string{}, allowed...))
	}
	switch {
	case errors.As(err, &illegal):
		return stays("The order is "+illegal.From.String()+".", illegal.From.String(), illegal.Event, illegal.Allowed...)
	case errors.As(err, &refused): // the seats could not be pinned: the hold has ended, and the order with it
		return stays("The order is expired.", order.Expired.String(), order.EventPayStart)
	case errors.Is(err, order.ErrNotFound):
		return New(NotFound, "There is no such order.")
	case errors.Is(err, order.ErrNoOffer):
		return stays("Nothing is offered, or not any more. Read the order again.", "none", "offer")
	case errors.Is(err, order.ErrNoLine):
		return InvalidField("/items", "One of them is not the order's, or not any more.")
	case errors.Is(err, order.ErrKeyReused):
		return New(KeyReused, "Use a fresh key for another refund.")
	case errors.Is(err, order.ErrPassedOn):
		return New(TicketRefused, "The ticket was passed on, and is its holder's. Once they have given it back "+
			"to you, you can ask for the money.").With("reason", "passed-on")
	case errors.Is(err, order.ErrEventCancelled):
		return stays("The event does not take place, so nobody can pay for it.", order.PendingPayment.String(),
			order.EventPayStart, order.EventDeadline, order.EventCancel)
	}
	return nil
}

// paymentProblem is why a payment does not begin, or why a provider's message is not taken; nil for other errors.
func paymentProblem(err error) *Problem {
	var little *order.TooLittle
	switch {
	case errors.As(err, &little):
		amount := func(n int64) string { return money.Format(n, little.Currency) + " " + little.Currency }
		return New(PaymentMismatch, little.Provider+" takes payments of "+amount(little.Least)+
			" or more, and this order is "+amount(little.Total)+". Choose another way to pay, or order more tickets at "+
			"once.").With("least", little.Least)
	case errors.Is(err, order.ErrNoProvider):
		return InvalidField("/provider", "There is no such payment provider here.")
	case errors.Is(err, order.ErrSignature):
		return New(Unauthorized, "The signature does not match.")
	case errors.Is(err, order.ErrMessage):
		return New(Malformed, "The event cannot be read.")
	case errors.Is(err, order.ErrDeclined):
		return New(PaymentMismatch, "The payment does not fit the order.")
	case errors.Is(err, order.ErrAttempts):
		return New(TooManyAttempts, "No payment of this order has succeeded, and it may not be tried again. Cancel it and "+
			"take the seats anew, or choose others.")
	case errors.Is(err, order.ErrNoPayments):
		return New(Overloaded, "The payment service takes no payments just now. The seats stay yours: "+
			"try again in a moment, with the same key.").WithRetryAfter(Jitter(paymentRetry))
	}
	return nil
}

// ReasonCheckedIn is the reason of a TicketRefused problem for a ticket that was used at the gate.
const ReasonCheckedIn = "checked-in"

// TicketRejections maps the outcome of a rejected ticket change to the reason and detail of its TicketRefused problem.
var TicketRejections = map[ledger.TicketChange]struct{ Reason, Detail string }{
	ledger.ChangeVoid: {"void", "The ticket is void: it was given away, replaced or refunded. Look at the order's " +
		"tickets for the one in its place."},
	ledger.ChangeOrder:   {"order", "The order is under dispute, or has ended; its tickets stay as they are."},
	ledger.ChangeNoNames: {"no-names", "The tickets of this event carry no names."},
	ledger.ChangeTooLate: {"too-late", "It is too late: the event's deadline for changes of tickets is over. Ask the " +
		"organiser."},
	ledger.ChangeTooOften: {"too-often", "The ticket was changed as often as the event allows. Ask the organiser."},
	ledger.ChangeDocument: {"document-limit", "There are as many tickets of this event for this document as it may " +
		"have."},
	ledger.ChangeCheckedIn: {ReasonCheckedIn, "The ticket is checked in, so it cannot be transferred or renamed. " +
		"Another person needs a ticket of their own."},
	ledger.ChangeOfferOpen:     {"offer-open", "The ticket is offered already. Take that offer back first."},
	ledger.ChangeOfferAccepted: {"offer-accepted", "The offer was accepted; its code works once."},
	ledger.ChangeOfferOver: {"offer-over", "The offer has ended: its time is over, or it was taken back. Ask for a " +
		"new one."},
}

// ticketProblem is why a ticket stays as it is; nil for other errors.
func ticketProblem(err error) *Problem {
	var refused *order.TicketRefused
	if !errors.As(err, &refused) {
		return nil
	}
	if refused.Why == ledger.ChangeOtherWish {
		return New(KeyReused, "Use a fresh key for another wish.")
	}
	why, known := TicketRejections[refused.Why]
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

// chartProblem is everything that is wrong with a chart; nil for other errors.
func chartProblem(err error) *Problem {
	var broken *chart.Error
	switch {
	case errors.As(err, &broken):
		f := FieldErrors{}
		for _, p := range broken.Problems {
			f.Add(p.Pointer, "%s", p.Detail)
		}
		return Validation(f...)
	case errors.Is(err, node.ErrBadChart):
		return InvalidField("", err.Error())
	}
	return nil
}
