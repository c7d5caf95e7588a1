package ledger

import (
	"context"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// LateGet returns the late payment (one that succeeded after the order had ended) of an order's current attempt, or
// ErrNotFound if that attempt has none.
func (l *DB) LateGet(ctx context.Context, order uuid.UUID) (Late, error) {
	r, err := l.Queries.LateGet(ctx, order)
	return Late{Order: r.OrderID, Attempt: r.Attempt, Payment: r.Payment, Captured: r.Captured, State: r.State,
		Hold: r.Hold.UUID, Seats: convertInts[stock.SeatID](r.Seats), Until: r.Until}, err
}

// LateAdopt gives seats to an order whose payment succeeded after the order had ended. It attaches the new hold, and
// assigns the seats to the order's lines in sequence. It returns false if this attempt is no longer waiting for seats
// or the hold has ended.
func (l *DB) LateAdopt(ctx context.Context, order uuid.UUID, attempt int32, hold uuid.UUID, seats []stock.SeatID,
	now time.Time) (bool, error) {
	code, err := l.Queries.LateAdopt(ctx, order, attempt, hold, convertInts[int64](seats), now)
	return code <= 1, err
}

// LateOffer stores an offer of replacement seats that is valid until the given time. It returns false if the order is
// no longer waiting for seats.
func (l *DB) LateOffer(ctx context.Context, order uuid.UUID, attempt int32, hold uuid.UUID, seats []stock.SeatID,
	until time.Time) (bool, error) {
	return l.Queries.LateOffer(ctx, order, attempt, hold, convertInts[int64](seats), until)
}

// Results of LateAccept.
const (
	LateYes       int32 = iota
	LateYesBefore       // already accepted
	LateNoOffer         // there is no offer
	LateOver            // the offer has expired
)
