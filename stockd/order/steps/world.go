package steps

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// Hold summarises the ledger's record of an order's hold.
type Hold struct {
	Held     bool             // the seats are held or pinned, not released or sold
	Quantity int              // the number of seats that it was created with
	Sold     int              // the number of sold seats
	Quotas   []stock.Quota    // the purchase limits that the hold counts against; per-document limits include the seat
	Seats    []stock.HeldSeat // the seats that it still has, in ascending order

	allocations uint64 // mask of the allocations from which a late payment may take seats
}

// Deed identifies a completed action. It is passed to World.Did, which updates metrics and wakes workers.
type Deed int

// Actions reported to World.Did.
const (
	OrderExpired Deed = iota
	OrderStuck
	OrderUnsold // the provider declined the capture
	PaymentSentBack
	PaymentVoid
	LatePlaced
	LateOffered
	LateReturned
)

// Provider is the part of a payment provider that the workflows use. All methods are idempotent.
type Provider interface {
	Void(ctx context.Context, ref string) error
	Refund(ctx context.Context, ref string, id uuid.UUID, amount int64) error
	Status(ctx context.Context, ref string) (Status, error)
}

// World provides all I/O for the workflows. Its methods are synchronous, except FollowSoon.
type World interface {
	Ledger
	Now() time.Time
	Wait(ctx context.Context, d time.Duration) error
	Did(what Deed)
	// Warn logs a failure that the background workers will retry.
	Warn(what string, order uuid.UUID, err error)

	// Do runs a command at the owner of its segment, without retrying.
	Do(ctx context.Context, cmd stock.Command) (stock.Answer, error)
	// HoldWide atomically creates a multi-segment hold.
	HoldWide(ctx context.Context, hold stock.WideHold, legs []stock.Command, ttl time.Duration) (stock.Answer, error)
	// BestSegments returns the segments that may satisfy a seat request, best first.
	BestSegments(event stock.EventID, ask stock.Ask) []stock.SegmentNo

	Provider(name string) (Provider, error)
	// CreatePayment creates p at its provider and sets p.ProviderRef and p.PayUrl.
	CreatePayment(ctx context.Context, o *Order, p *Payment, returnURL string) error
	// Capture captures an authorised payment.
	Capture(ctx context.Context, p *Payment) error

	// Tell commits the result of a status query as a payment event and calls Steps.AfterPaymentEvent. The how parameter
	// labels the reason for the query. Events with the same payment, state and label are deduplicated.
	Tell(ctx context.Context, p *Payment, how string, is Status) (fact int16, err error)
	// Follow loads a paid order and runs Steps.Finish on it. FollowSoon does the same in the background.
	Follow(ctx context.Context, order uuid.UUID) error
	FollowSoon(order uuid.UUID)
}

// Ledger is the set of atomic database operations on orders. A bool result reports whether the row was in the expected
// state; if it is false, nothing was changed.
type Ledger interface {
	// Get returns an order, or ErrNotFound.
	Get(ctx context.Context, id uuid.UUID) (Order, error)
	Hold(ctx context.Context, id uuid.UUID) (Hold, error)
	// PaymentBegin moves a pending order to Paying and returns the attempt number. Errors: ErrBusy if the order is in
	// another state, ErrAttempts, ErrEventCancelled, IllegalTransition if its hold has ended.
	PaymentBegin(ctx context.Context, id uuid.UUID, attempts int32, until, now time.Time) (int32, error)
	PaymentInsert(ctx context.Context, p Payment) error
	PaymentState(ctx context.Context, id uuid.UUID, state string, now time.Time) error
	// PaymentOf returns the payment with a provider's reference, or nil if there is none.
	PaymentOf(ctx context.Context, provider, ref string) (*Payment, error)
	OrderMove(ctx context.Context, id uuid.UUID, from, to State, event string, attempt int32, reason string,
		now time.Time) (bool, error)
	// OrderExpire expires an unpaid order and enqueues voids for the payments of its attempt.
	OrderExpire(ctx context.Context, id uuid.UUID, from State, attempt int32, reason string, now time.Time) (bool, error)
	OrderStuck(ctx context.Context, id uuid.UUID, attempt int32, reason string, until, now time.Time) (bool, error)
	// AskAgain schedules the next status query for a stuck order. The delay may be jittered.
	AskAgain(ctx context.Context, id uuid.UUID, after time.Duration) error
	// CaptureFail cancels a paid order and enqueues the release of its seats.
	CaptureFail(ctx context.Context, order, payment uuid.UUID, reason string, now time.Time) (bool, error)
	// WideEnd ends the multi-segment hold of an order that has ended.
	WideEnd(ctx context.Context, hold, order uuid.UUID, expired bool, r stock.Request,
		now time.Time) (stock.Outcome, error)

	// RefundOf reports whether the ledger has recorded a refund as sent, and whether it has recorded the refunded payment
	// as captured.
	RefundOf(ctx context.Context, id uuid.UUID) (sent, captured bool, err error)
	RefundSent(ctx context.Context, id uuid.UUID, now time.Time) (bool, error)
	RefundVoided(ctx context.Context, id uuid.UUID, now time.Time) (bool, error)
	OrphanRefunded(ctx context.Context, provider, ref string, amount int64, currency string, now time.Time) error
	// SeatsToUnsell returns, in sorted order, the seats that an order still occupies after the order, or the seats' order
	// lines, have ended.
	SeatsToUnsell(ctx context.Context, order uuid.UUID) ([]stock.SeatRow, error)

	// LatePayment returns the late payment of the order's current attempt, or nil if there is none.
	LatePayment(ctx context.Context, order uuid.UUID) (*LatePayment, error)
	LateCategories(ctx context.Context, order uuid.UUID) ([]int16, error)
	// LateAllocations returns the mask of the named allocations that contained the order's seats and still do.
	LateAllocations(ctx context.Context, order uuid.UUID) (int64, error)
	LateAdopt(ctx context.Context, order uuid.UUID, attempt int32, hold uuid.UUID, seats []stock.SeatID,
		now time.Time) (bool, error)
	LateOffer(ctx context.Context, order uuid.UUID, attempt int32, hold uuid.UUID, seats []stock.SeatID,
		until time.Time) (bool, error)
	LateAccept(ctx context.Context, order uuid.UUID, now time.Time) (int32, error)
	LateDecide(ctx context.Context, order uuid.UUID, attempt int32, payment uuid.UUID, now time.Time) (int16, error)
	LateReturn(ctx context.Context, order uuid.UUID, attempt int32, reason string, now time.Time) (bool, error)
}

// Rules holds the timeouts and limits of the payment workflows.
type Rules struct {
	Attempts int32         // maximum number of payment attempts per order
	PayFor   time.Duration // timeout of one attempt
	StuckFor time.Duration // how long an unresponsive provider is polled
	OfferFor time.Duration // how long replacement seats are offered after a late payment
	LateHold time.Duration // TTL of a hold for a late payment; must exceed the time spent searching for seats
	// PayGrace is how long after Order.HoldMaxUntil a payment may keep its seats, even if PayFor and StuckFor would allow
	// longer. Zero means no limit.
	PayGrace time.Duration
}

// payDeadline caps the given deadline at the last moment at which an unpaid order may keep its seats.
func (r Rules) payDeadline(o *Order, until time.Time) time.Time {
	if last := o.HoldMaxUntil.Add(r.PayGrace); r.PayGrace > 0 && !o.HoldMaxUntil.IsZero() && last.Before(until) {
		return last
	}
	return until
}

// Steps runs the order workflows against a World.
type Steps struct {
	World
	Rules
}

// Errors returned by the workflows.
var (
	ErrNotFound = errors.New("order not found")
	// ErrBusy means that another operation on the order is in flight. The caller should retry.
	ErrBusy = errors.New("another operation on the order is in progress")
	// ErrNoPayments means that the provider is temporarily unable to create a payment. The attempt stays open for a retry.
	ErrNoPayments = errors.New("the payment provider is temporarily unavailable")
	// ErrAttempts means that the order has used all its payment attempts. It can be cancelled, or expires with its hold.
	ErrAttempts = errors.New("the order has no payment attempts left")
	// ErrEventCancelled means that the order cannot be paid because its event was cancelled.
	ErrEventCancelled = errors.New("the event was cancelled")
	// ErrDeclined is wrapped by a Provider for a permanent rejection, which must not be retried.
	ErrDeclined = errors.New("the payment provider declined the request")
	// ErrLimited is wrapped by a Provider for a call that was rate limited and should be retried.
	ErrLimited = errors.New("the payment provider's rate limit was exceeded")
	// ErrNoOffer means that the order has no open offer of replacement seats.
	ErrNoOffer = errors.New("the order has no open offer")

	errNoSeats = errors.New("the seats are unavailable")
)

// IllegalTransition is the error for an operation that the order's current state does not allow.
type IllegalTransition struct {
	From    State
	Event   string
	Allowed []string
}

func (e *IllegalTransition) Error() string {
	return fmt.Sprintf("the order is %s: %s is not possible", e.From, e.Event)
}

// Illegal returns an IllegalTransition for event in the state from.
func Illegal(from State, event string) error {
	return &IllegalTransition{From: from, Event: event, Allowed: Allowed(from)}
}

// Refused is the error for a stock command that the owner rejected.
type Refused struct{ Answer stock.Answer }

func (e *Refused) Error() string {
	return fmt.Sprintf("the stock command was rejected (code %d)", e.Answer.Code)
}
