package steps

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
)

// Outcomes that a shop reports for an external payment.
const (
	OutcomePaid        = "paid"
	OutcomeFailed      = "failed"
	OutcomeRefunded    = "refunded"
	OutcomeChargedBack = "charged_back"
)

// Errors of external payments. Each means that nothing was changed.
var (
	ErrReferenceTaken   = errors.New("another payment at this provider has the reference")
	ErrHoldEnded        = errors.New("the hold has ended")
	ErrPaymentKeyReused = errors.New("the idempotency key was used for a different payment of the order")
	ErrNoPayment        = errors.New("no external payment has the reference")
	ErrNoRefund         = errors.New("the payment has no such refund")
	ErrWrongAmount      = errors.New("the amount differs from the ledger's")
)

// OutcomeConflict is the error for an outcome that was reported before, or that contradicts the payment's state.
type OutcomeConflict struct {
	Order    uuid.UUID
	Repeated bool
}

func (e *OutcomeConflict) Error() string {
	if e.Repeated {
		return "the outcome was already reported"
	}
	return "the outcome contradicts the payment's state"
}

// ExternalRequest is a request to record a payment that the shop takes at its own provider.
type ExternalRequest struct {
	ID       uuid.UUID // of the payment; derived from the idempotency key and the request's content
	Key      uuid.UUID // the idempotency key
	Provider string
	Ref      string // unique at the provider
	Paid     bool   // the buyer has already paid
	Amount   *int64 // if set, it must equal the order's total
}

// Report is an outcome of an external payment.
type Report struct {
	Provider, Ref string
	Outcome       string
	Request       uuid.UUID // equal for retries of one request
	Refund        uuid.UUID // for OutcomeRefunded: the refund that was sent, or zero for the whole payment
	Amount        *int64    // of a chargeback; for other outcomes it is only checked
	Organiser     string    // if set, only payments for this organiser's events are found
	Pinned        bool      // the caller has just pinned the order's seats
}

// OpenCode is the result of ExternalLedger.ExternalOpen.
type OpenCode int

// The ledger defines these values. Only OpenPaying and OpenExpired write anything.
const (
	OpenPaying   OpenCode = iota
	OpenExpired           // the hold had ended, so the order is stored as expired
	OpenHasOrder          // the hold already has an order
	OpenBusy
	OpenReferenceTaken
	OpenHoldEnded
	OpenEventCancelled
)

// Opened is the result of opening an order with an external payment.
type Opened struct {
	Code      OpenCode
	Order     uuid.UUID // the hold's order
	Reference string
	Metadata  json.RawMessage
}

// ReportCode is the result of ExternalLedger.ExternalReport.
type ReportCode int

// The ledger defines these values. Only ReportAccepted writes anything.
const (
	ReportAccepted ReportCode = iota
	ReportNoPayment
	ReportReplay
	ReportRepeated
	ReportContradicts
	ReportNotPinned // the request that started the payment was interrupted
	ReportBusy
	ReportNoRefund
	ReportWrongAmount
)

// Reported is the result of a Report.
type Reported struct {
	Code  ReportCode
	Order uuid.UUID
	Fact  int16 // for ReportAccepted: one of the Fact constants
}

// ExternalLedger is the set of atomic database operations on external payments.
type ExternalLedger interface {
	// ExternalOpen stores a new order together with its payment.
	ExternalOpen(ctx context.Context, o *Order, req *ExternalRequest) (Opened, error)
	// ExternalBegin adds a payment to an order, as its next attempt. It returns an error of Ledger.PaymentBegin, or
	// ErrReferenceTaken. If late is set, the order must have ended, and stays in its state.
	ExternalBegin(ctx context.Context, p *Payment, late bool, until, now time.Time) error
	// ExternalReport commits an outcome as a payment event, and calls Steps.AfterPaymentEvent.
	ExternalReport(ctx context.Context, r *Report) (Reported, error)
}

// External runs the workflows of payments that a shop takes at its own provider. No provider is called: the shop
// reports each outcome, and sends each refund.
type External struct {
	Steps
	ExternalLedger
}

// PayHold opens the order o on its hold, and records a payment for it. If the hold already has an order, that order
// gets the payment instead. On return, o is the order in its new state. See PayOrder for the rest. A further error is
// ErrHoldEnded, unless req.Paid is set.
func (x External) PayHold(ctx context.Context, o *Order, req *ExternalRequest) (again bool, err error) {
	if req.Amount != nil && *req.Amount != o.Total && len(o.Lines) > 0 {
		// o lacks lines while the hold is being freed, and after a partial refund. The ledger opens no such order.
		if hold, err := x.Hold(ctx, o.Hold); err != nil {
			return false, err
		} else if len(o.Lines) == hold.Quantity {
			return false, ErrWrongAmount
		}
	}
	o.PayingUntil = x.payDeadline(o, x.Now().Add(x.PayFor))
	opened, err := x.ExternalOpen(ctx, o, req)
	for try := 0; err == nil && opened.Code == OpenBusy && try < busyTries-1; try++ {
		if err = x.Wait(ctx, busyBackoff<<try); err == nil {
			opened, err = x.ExternalOpen(ctx, o, req)
		}
	}
	if err != nil {
		return false, err
	}
	switch opened.Code {
	case OpenPaying:
		o.State, o.Ver, o.Attempt, o.Reference, o.Metadata = Paying, 2, 1, opened.Reference, opened.Metadata
		o.Payments = []Payment{req.payment(o, 1)}
		return false, x.complete(ctx, o, req)
	case OpenExpired, OpenHasOrder:
		if *o, err = x.Get(ctx, opened.Order); err != nil {
			return false, err
		}
		again, err = x.PayOrder(ctx, o, req)
		return again && opened.Code == OpenHasOrder, err
	case OpenReferenceTaken:
		return false, ErrReferenceTaken
	case OpenHoldEnded:
		return false, ErrHoldEnded
	case OpenEventCancelled:
		return false, ErrEventCancelled
	case OpenBusy:
	}
	return false, ErrBusy
}

// PayOrder records an external payment for an order and pins its seats. If req.Paid is set, it also reports the payment
// as paid; if the order has ended, that makes it a late payment. On return, o is the order in its new state. A retry
// completes the earlier request, and the "again" result is then true.
//
// Errors: ErrReferenceTaken, ErrPaymentKeyReused, ErrWrongAmount, and those of Pay and Report.
func (x External) PayOrder(ctx context.Context, o *Order, req *ExternalRequest) (again bool, err error) {
	for _, p := range o.Payments {
		switch {
		case p.ID == req.ID:
			return true, x.complete(ctx, o, req)
		case p.Key == req.Key:
			return false, ErrPaymentKeyReused
		case p.Provider == req.Provider && p.ProviderRef == req.Ref:
			return false, ErrReferenceTaken
		}
	}
	p := req.payment(o, o.Attempt+1)
	late := req.Paid && (o.State == Expired || o.State == Cancelled) &&
		!slices.ContainsFunc(o.Payments, func(other Payment) bool { return other.Attempt == p.Attempt })
	switch {
	case o.State != PendingPayment && !late:
		return false, Illegal(o.State, EventPayStart)
	case req.Amount != nil && *req.Amount != o.Total:
		return false, ErrWrongAmount
	case o.Attempt >= x.Attempts && !req.Paid:
		return false, ErrAttempts
	}
	now := x.Now()
	until := x.payDeadline(o, now.Add(x.PayFor))
	err = x.ExternalBegin(ctx, &p, late, until, now)
	if _, ended := errors.AsType[*IllegalTransition](err); ended && req.Paid {
		return false, ErrBusy // the order is about to expire; the retry is a late payment
	} else if err != nil {
		return false, err
	}
	if o.Payments = append(o.Payments, p); !late {
		o.State, o.Ver, o.Attempt, o.PayingUntil = Paying, o.Ver+1, p.Attempt, until
	}
	return false, x.complete(ctx, o, req)
}

func (r *ExternalRequest) payment(o *Order, attempt int32) Payment {
	return Payment{ID: r.ID, OrderID: o.ID, Attempt: attempt, Provider: r.Provider, ProviderRef: r.Ref, Key: r.Key,
		Amount: o.Total, Currency: o.Currency, State: PaymentCreated, External: true}
}

// complete pins the seats for the request's stored payment and, if it is paid, reports that. It updates o.
func (x External) complete(ctx context.Context, o *Order, req *ExternalRequest) (err error) {
	p := &o.Payments[slices.IndexFunc(o.Payments, func(p Payment) bool { return p.ID == req.ID })]
	report := Report{Provider: req.Provider, Ref: req.Ref, Outcome: OutcomePaid, Request: req.ID}
	if o.State == Paying && o.Attempt == p.Attempt && p.State == PaymentCreated {
		switch err := x.Pin(ctx, o); {
		case err == nil:
			report.Pinned = true
		case isRefused(err) && !req.Paid: // a concurrent report may have sold the seats
			now, readErr := x.Get(ctx, o.ID)
			if readErr != nil {
				return readErr
			}
			if !slices.ContainsFunc(now.Payments, func(p Payment) bool { return p.ID == req.ID && p.Placed }) {
				return err
			}
			*o = now
		case !isRefused(err):
			return err
		}
	}
	if !req.Paid {
		return nil
	}
	r, err := x.Report(ctx, &report)
	switch {
	case err != nil && r.Code != ReportRepeated:
		return err
	case r.Code == ReportAccepted && r.Fact == FactPaid:
		o.State, o.Ver, o.PayingUntil = Paid, o.Ver+1, time.Time{}
		p.State, p.Placed = PaymentAuthorized, true
		return nil
	}
	*o, err = x.Get(ctx, o.ID)
	return err
}

func isRefused(err error) bool {
	_, refused := errors.AsType[*Refused](err)
	return refused
}

// Report applies an outcome of an external payment. The result's code is ReportReplay for a retry.
//
// Errors: ErrNoPayment, ErrNoRefund, ErrWrongAmount, ErrBusy, OutcomeConflict.
func (x External) Report(ctx context.Context, report *Report) (Reported, error) {
	r, err := x.ExternalReport(ctx, report)
	if err == nil && r.Code == ReportNotPinned {
		if err = x.pinInterrupted(ctx, r.Order, report); err == nil {
			r, err = x.ExternalReport(ctx, report)
		}
	}
	if err != nil {
		return Reported{}, err
	}
	switch r.Code {
	case ReportAccepted, ReportReplay:
		return r, nil
	case ReportNoPayment:
		return r, ErrNoPayment
	case ReportRepeated, ReportContradicts:
		return r, &OutcomeConflict{Order: r.Order, Repeated: r.Code == ReportRepeated}
	case ReportNotPinned, ReportBusy:
		return r, ErrBusy
	case ReportNoRefund:
		return r, ErrNoRefund
	case ReportWrongAmount:
		return r, ErrWrongAmount
	}
	return r, fmt.Errorf("unknown result %d of reporting an outcome", r.Code)
}

// pinInterrupted pins the seats of a payment whose start was interrupted. If the owner rejects that, the attempt ends,
// and the payment becomes a late one.
func (x External) pinInterrupted(ctx context.Context, order uuid.UUID, report *Report) error {
	o, err := x.Get(ctx, order)
	if p, current := o.currentPayment(report.Provider); err == nil && o.State == Paying && current &&
		p.ProviderRef == report.Ref && p.State == PaymentCreated {
		err = x.Pin(ctx, &o)
	}
	if isRefused(err) {
		return nil
	}
	return err
}

// HasExternalPayment reports whether one of the order's payments is external.
func (o *Order) HasExternalPayment() bool {
	return slices.ContainsFunc(o.Payments, func(p Payment) bool { return p.External })
}
