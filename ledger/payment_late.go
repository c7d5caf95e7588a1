package ledger

import (
	"context"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// LateGet reads the late payment of an order's attempt; ErrNotFound when the attempt is none.
func (l *DB) LateGet(ctx context.Context, order uuid.UUID) (Late, error) {
	r, err := l.Queries.LateGet(ctx, order)
	return Late{Order: r.OrderID, Attempt: r.Attempt, Payment: r.Payment, Captured: r.Captured, State: r.State,
		Hold: r.Hold.UUID, Seats: numbers[stock.SeatID](r.Seats), Until: r.Until}, err
}

// LateAdopt gives an order a hold that was taken for it, with these seats for its lines, in order. It says false when
// the order does not look for seats with this attempt any more, or the hold is over.
func (l *DB) LateAdopt(ctx context.Context, order uuid.UUID, attempt int32, hold uuid.UUID, seats []stock.SeatID,
	now time.Time) (bool, error) {
	code, err := l.Queries.LateAdopt(ctx, order, attempt, hold, numbers[int64](seats), now)
	return code <= 1, err
}

// LateOffer keeps an offer until a time. It says false when the order does not look for seats any more.
func (l *DB) LateOffer(ctx context.Context, order uuid.UUID, attempt int32, hold uuid.UUID, seats []stock.SeatID,
	until time.Time) (bool, error) {
	return l.Queries.LateOffer(ctx, order, attempt, hold, numbers[int64](seats), until)
}

// What LateAccept found.
const (
	LateYes       int32 = iota
	LateYesBefore       // it was said before
	LateNoOffer         // nothing is offered
	LateOver            // the offer is over
)
