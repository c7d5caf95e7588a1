package order

import "ticketrush/stockd/order/steps"

// State is the state of an order.
type State = steps.State

// States and events of an order. Package steps defines the transitions.
const (
	PendingPayment = steps.PendingPayment
	Paying         = steps.Paying
	Paid           = steps.Paid
	Issued         = steps.Issued
	Expired        = steps.Expired
	Cancelled      = steps.Cancelled
	Refunding      = steps.Refunding
	Refunded       = steps.Refunded
	Disputed       = steps.Disputed
	Stuck          = steps.Stuck

	EventPayStart = steps.EventPayStart
	EventDeadline = steps.EventDeadline
	EventCancel   = steps.EventCancel
)

// IllegalTransition is the error for an operation that the order's current state does not allow.
type IllegalTransition = steps.IllegalTransition

// Refused is the error for a stock command that the owner rejected.
type Refused = steps.Refused

// Errors of the order workflows; see package steps.
var (
	ErrNotFound       = steps.ErrNotFound
	ErrBusy           = steps.ErrBusy
	ErrNoPayments     = steps.ErrNoPayments
	ErrAttempts       = steps.ErrAttempts
	ErrEventCancelled = steps.ErrEventCancelled
	ErrNoOffer        = steps.ErrNoOffer
)
