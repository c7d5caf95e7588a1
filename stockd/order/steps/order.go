package steps

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// Order is an order as stored in the ledger.
type Order struct {
	ID          uuid.UUID
	Event       stock.EventID
	Segment     stock.SegmentNo // 0 for a multi-segment hold
	Part        int32
	Hold        uuid.UUID
	State       State
	Ver         int32
	Attempt     int32
	Buyer       string
	Total       int64 // minor units of Currency
	Currency    string
	HoldUntil   time.Time
	PayingUntil time.Time // zero unless paying
	CreatedAt   time.Time
	Lines       []Line // sorted by seat
	Payments    []Payment

	HoldMaxUntil time.Time // the latest deadline that its hold can have, with all extensions; zero: unknown
	UpdatedAt    time.Time // when its state last changed

	Reference string          // the shop's own identifier
	Metadata  json.RawMessage // the shop's data: an object of strings, or nil

	Consent Consent
}

// Consent records that a buyer accepted the seller's terms. It is zero if the buyer gave none.
type Consent struct {
	Version int32 // of the seller's profile
	At      time.Time
}

// Line is one seat of an order, with its price and display label.
type Line struct {
	stock.OrderLine
	Refund   uuid.UUID // the refund or dispute that ended the line; zero while the line is active
	Label    string
	Category int16
}

// Wide reports whether the order has a multi-segment hold.
func (o *Order) Wide() bool { return o.Segment == 0 }

// Segments returns the segments of the order's seats in ascending order.
func (o *Order) Segments() (all []stock.SegmentNo) {
	if !o.Wide() {
		return []stock.SegmentNo{o.Segment}
	}
	for _, l := range o.Lines {
		all = append(all, l.Seat.Segment())
	}
	return slices.Compact(all)
}

// Payment is one attempt to pay an order at a provider.
type Payment struct {
	ID          uuid.UUID
	OrderID     uuid.UUID
	Attempt     int32
	Provider    string
	ProviderRef string
	PayUrl      string
	Key         uuid.UUID // the idempotency key of the request that created the payment
	Amount      int64
	Currency    string
	State       string
	Placed      bool // this is the payment that paid the order
	Captured    int64
	Refunded    int64
	External    bool // the shop takes the payment at its own provider, and reports the outcome
}

// States of a payment. PaymentRefunded means fully refunded.
const (
	PaymentCreated    = "created"
	PaymentAuthorized = "authorized"
	PaymentCaptured   = "captured"
	PaymentFailed     = "failed"
	PaymentVoided     = "voided"
	PaymentRefunded   = "refunded"
)

// Status is the state of a payment as reported by its provider.
type Status struct {
	State    string // one of the payment states, such as PaymentCreated
	Amount   int64  // minor units of Currency
	Currency string
	Also     string // an optional second reference that the provider uses for this payment
	// Processing is set if the buyer has submitted the payment and its outcome is still unknown.
	Processing bool
}

// Outcomes of applying a payment event (a "fact") to the ledger.
const (
	FactPaid         int16 = iota // the event paid the order
	FactAlready                   // this payment had already paid the order
	FactNotPinned                 // a seat is not pinned to this attempt; the payment is reversed
	FactNotPaying                 // the order is not waiting for this attempt; the payment is reversed
	FactOther                     // another payment paid the order; this one is reversed
	FactFailed                    // the attempt failed; the order awaits another, or expired with its hold
	FactNothing                   // the event has no effect
	FactOrphan                    // the ledger has no payment with this reference; it is reversed
	FactMismatch                  // the amount or currency differs from the order's; the payment is reversed
	FactRefundFailed              // a refund failed; it raises an alarm and is retried
	FactDisputed                  // a dispute was opened
	FactDisputeWon                // the disputed amount was returned to the operator
	FactDisputeLost               // the amount was charged back and the tickets are void
	FactRefundSent                // a refund was sent
	// FactRefundUnknown is a refund that this service did not initiate. It raises an alarm, and the amount stays in the
	// suspense account until an operator assigns it.
	FactRefundUnknown
	FactLate // the order had already ended; see Steps.Late
)

// currentPayment returns the current attempt's payment at the named provider, or at any provider if the name is empty.
func (o *Order) currentPayment(provider string) (Payment, bool) {
	i := slices.IndexFunc(o.Payments, func(p Payment) bool {
		return p.Attempt == o.Attempt && (provider == "" || p.Provider == provider)
	})
	if i < 0 {
		return Payment{}, false
	}
	return o.Payments[i], true
}

// openPayments returns the payments of the current attempt that have not failed or been voided.
func (o *Order) openPayments() (all []*Payment) {
	for i := range o.Payments {
		if p := &o.Payments[i]; p.Attempt == o.Attempt && p.State != PaymentFailed && p.State != PaymentVoided {
			all = append(all, p)
		}
	}
	return all
}
