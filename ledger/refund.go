package ledger

import (
	"context"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
)

// Refund is a refund to a buyer, in minor units of its currency. The Lines field is true if it refunds order lines, and
// false if it returns a payment that paid no order. Its state is "decided", "sent" or "failed"; a failed refund is
// retried unless the Rejected field is set.
type Refund = db.RefundsOfOrderRow

// RefundRequest holds the arguments of RefundDecide.
type RefundRequest struct {
	ID          uuid.UUID // idempotency key
	Fingerprint uuid.UUID // of the request; a different request with the same ID is rejected
	Order       uuid.UUID
	Seats       []stock.SeatID // if empty, all remaining seats of the order
	Reason      string         // free text
	Void        string         // void reason of the tickets: refunded, or cancelled for a cancelled event
	Actor       string         // "buyer", or the name of a staff member
	// Own is true for the buyer's own request, which cannot refund transferred tickets or checked-in seats. The Tickets
	// field lists the tickets that were transferred back to the buyer.
	Own     bool
	Tickets []uuid.UUID
	Mass    uuid.UUID // ID of its mass refund, or zero
	// WriteOff keeps the seats from being sold again. It is ignored with Own.
	WriteOff bool
}

// Results of RefundDecide.
const (
	RefundDecided  int32 = iota
	RefundReplay         // already decided
	RefundState          // the order is in another state
	RefundNoLine         // a seat does not belong to the order, or no longer does
	RefundTooSoon        // partial refund before the tickets are issued; retry
	RefundNothing        // the order is fully refunded
	RefundIDReused       // the ID belongs to a different request
	RefundPassedOn       // with Own: a requested seat, or every remaining one, was transferred, or a seat is checked in
)

// RefundDecide commits a refund in one transaction. It moves the order to refunding, voids the lines and tickets, posts
// the amount as owed to the buyer, and enqueues the jobs that send the money and free the seats. It returns ErrNotFound
// if the order does not exist.
func (l *DB) RefundDecide(ctx context.Context, w *RefundRequest, now time.Time) (int32, error) {
	seats := convertInts[int64](w.Seats)
	var code int32
	var err error
	if w.Own {
		code, err = l.RefundOwn(ctx, db.RefundOwnParams{
			OrderID: w.Order, ID: w.ID, Fingerprint: w.Fingerprint, Seats: seats, Tickets: append([]uuid.UUID{}, w.Tickets...),
			Reason: w.Reason, VoidReason: w.Void,
			Actor: w.Actor, Now: now,
		})
	} else {
		code, err = l.Queries.RefundDecide(ctx, db.RefundDecideParams{
			OrderID: w.Order, ID: w.ID, Fingerprint: w.Fingerprint, Seats: seats, Reason: w.Reason,
			VoidReason: w.Void, Actor: w.Actor, WriteOff: w.WriteOff,
			Mass: uuid.NullUUID{UUID: w.Mass, Valid: w.Mass != uuid.Nil}, Now: now,
		})
	}
	if err == nil && code < 0 {
		return 0, ErrNotFound
	}
	return code, err
}

// SeatsToUnsell returns the seats that are still assigned to an order although their lines or the order have ended,
// sorted by ID. Only Seat and State are set.
func (l *DB) SeatsToUnsell(ctx context.Context, order uuid.UUID) ([]stock.SeatRow, error) {
	rows, err := l.Queries.SeatsToUnsell(ctx, order)
	if err != nil {
		return nil, err
	}
	out := make([]stock.SeatRow, 0, len(rows))
	for _, r := range rows {
		out = append(out, stock.SeatRow{Seat: r.Seat, State: stock.State(r.State)})
	}
	return out, nil
}
