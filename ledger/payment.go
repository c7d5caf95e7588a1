package ledger

import (
	"context"
	"errors"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/internal/bulk"
	"ticketrush/stockd/order/steps"
)

// ErrEventCancelled means that an operation is not possible because the event was cancelled.
var ErrEventCancelled = errors.New("the event was cancelled")

// PaymentBegin moves a pending order to paying, which freezes its lines and hold, and returns the attempt number.
//
// Errors: ErrNotFound, steps.ErrBusy if the order is in another state, steps.ErrAttempts, steps.ErrEventCancelled, and
// steps.IllegalTransition if the hold has ended.
func (l *DB) PaymentBegin(ctx context.Context, order uuid.UUID, maxAttempts int32, until,
	now time.Time) (int32, error) {
	n, err := l.bulk.BeginAttempt(ctx, bulk.Attempt{Order: order, MaxAttempts: maxAttempts, Until: until, Now: now})
	if err == nil && n == 0 {
		n, err = l.Queries.PaymentBegin(ctx, order, maxAttempts, until, now)
	}
	if err != nil {
		return 0, err
	}
	if n == -1 {
		return 0, ErrNotFound
	}
	return max(n, 0), steps.BeginError(n)
}

// PaymentInsert stores a payment that was created at its provider.
func (l *DB) PaymentInsert(ctx context.Context, p Payment) error { return l.bulk.InsertPayment(ctx, p) }

// PaymentByRef returns the payment with the given provider reference, or ErrNotFound.
func (l *DB) PaymentByRef(ctx context.Context, provider, ref string) (Payment, error) {
	r, err := l.Queries.PaymentByRef(ctx, provider, ref)
	return Payment(r), err
}

// PaymentNamed looks up a payment by its ID or by either of two provider references (the name and alias parameters),
// and returns the reference that it is stored under. It records both as additional references of the payment. It
// returns ErrNotFound if no payment matches.
func (l *DB) PaymentNamed(ctx context.Context, provider, name, alias string, payment uuid.UUID) (string, error) {
	ref, err := l.bulk.NamePayment(ctx, bulk.PaymentNames{Provider: provider, Name: name, Alias: alias, Payment: payment})
	if err == nil && ref == "" {
		err = ErrNotFound
	}
	return ref, err
}

// PaymentState sets the state of a payment that is not final yet.
func (l *DB) PaymentState(ctx context.Context, id uuid.UUID, state string, now time.Time) error {
	return l.Queries.PaymentState(ctx, state, now, id)
}
