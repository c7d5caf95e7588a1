package ledger

import (
	"context"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/ledger/internal/flushenc"
	"ticketrush/stockd/stock"
)

// WideBegin starts an attempt to create a multi-segment ("wide") hold. Once the tryFor timeout has passed by the
// ledger's clock, any node may drop the attempt. A positive result is the attempt's number, and 0 means that another
// attempt is in progress. A negative result is a negated stock.Outcome: OutcomeReplay, OutcomeKeyReused,
// OutcomeHoldGone or an exceeded purchase limit.
func (l *DB) WideBegin(ctx context.Context, h *stock.WideHold, tryFor time.Duration, now time.Time) (int32, error) {
	p := db.WideBeginParams{
		ID: h.ID, Event: int32(h.Event), Part: int32(stock.CoordinatorOf(h.ID)),
		Legs: convertInts[int32](h.Segments), Quantity: h.Quantity, Dims: []int32{}, Keys: []uuid.UUID{}, Limits: []int32{},
		Scope: h.Request.Scope, Key: h.Request.Key, Fingerprint: h.Request.Fingerprint,
		TryMs: tryFor.Milliseconds(), Now: now,
	}
	for _, q := range h.Quotas {
		p.Dims, p.Keys, p.Limits = append(p.Dims, int32(q.Dimension)), append(p.Keys, q.Key), append(p.Limits, q.Limit)
	}
	return l.Queries.WideBegin(ctx, p)
}

// WideCommit commits a multi-segment hold once all its seats are reserved. The result is OutcomeApplied, OutcomeReplay,
// OutcomeKeyReused, OutcomeNotTrying or OutcomeLacking.
func (l *DB) WideCommit(ctx context.Context, id uuid.UUID, try int32, seats []stock.SeatID,
	deadline, maxExpires time.Time, r stock.Request, now time.Time) (stock.Outcome, error) {
	code, err := l.Queries.WideCommit(ctx, db.WideCommitParams{
		ID: id, Try: try, Seats: convertInts[int64](seats), Deadline: deadline, MaxExpires: maxExpires, Scope: r.Scope,
		Key: r.Key, Fingerprint: r.Fingerprint, Now: now,
	})
	return stock.Outcome(code), err
}

// WideExtend extends a multi-segment hold to the given deadline, capped at its maximum expiry. The result is
// OutcomeApplied, OutcomeReplay, OutcomeKeyReused, OutcomeHoldGone or OutcomeOrderNo.
func (l *DB) WideExtend(ctx context.Context, id uuid.UUID, deadline time.Time, r stock.Request,
	now time.Time) (stock.Outcome, error) {
	code, err := l.Queries.WideExtend(ctx, db.WideExtendParams{ID: id, Deadline: deadline, Scope: r.Scope, Key: r.Key,
		Fingerprint: r.Fingerprint, Now: now})
	return stock.Outcome(code), err
}

// WideEnd releases or expires a multi-segment hold together with its order. For a release, the given order ID must be
// that of the hold's order. The result is OutcomeApplied, OutcomeReplay, OutcomeKeyReused, OutcomeHoldGone,
// OutcomeNotExpired, OutcomeOrderNo or OutcomeOrderLocked.
func (l *DB) WideEnd(ctx context.Context, id, order uuid.UUID, expire bool, r stock.Request,
	now time.Time) (stock.Outcome, error) {
	code, err := l.Queries.WideEnd(ctx, db.WideEndParams{ID: id, OrderID: order, Expire: expire, Scope: r.Scope,
		Key: r.Key, Fingerprint: r.Fingerprint, Now: now})
	return stock.Outcome(code), err
}

// WideOrder creates the order for a multi-segment hold. The result is OutcomeApplied, OutcomeReplay, OutcomeKeyReused,
// OutcomeHoldGone, OutcomeOrderOpen or OutcomeLacking.
func (l *DB) WideOrder(ctx context.Context, hold uuid.UUID, o *stock.NewOrder, r stock.Request,
	now time.Time) (stock.Outcome, error) {
	if err := flushenc.CheckOrder(o); err != nil {
		return 0, err
	}
	p := db.WideOrderParams{
		ID: hold, OrderID: o.ID, Buyer: o.Buyer, Currency: o.Currency, Ip: o.ClientIP, Scope: r.Scope, Key: r.Key,
		Fingerprint: r.Fingerprint, Now: now, Taxes: flushenc.Taxes(o.Lines),
	}
	for _, x := range o.Lines {
		p.Seats, p.Types = append(p.Seats, int64(x.Seat)), append(p.Types, x.Type)
		p.Faces, p.Fees = append(p.Faces, x.Face), append(p.Fees, x.Fee)
	}
	code, err := l.Queries.WideOrder(ctx, p)
	return stock.Outcome(code), err
}

// WideFollow returns the states of the given multi-segment holds. A partition owner polls it to learn the outcome of
// the holds for which it has reserved stock. WideFollow first ends overdue holds: it drops unfinished attempts, and
// expires committed holds unless their order still needs the seats.
func (l *DB) WideFollow(ctx context.Context, ids []uuid.UUID, now time.Time) ([]stock.WideRow, error) {
	rows, err := l.WideRows(ctx, ids)
	if err != nil {
		return nil, err
	}
	changed := false
	for _, r := range rows {
		if !r.Due {
			continue
		}
		switch stock.HoldState(r.State) {
		case stock.HoldTrying:
			_, err = l.WideDrop(ctx, r.ID, r.Try, true, now)
		case stock.HoldHeld:
			_, err = l.WideEnd(ctx, r.ID, uuid.Nil, true, stock.Request{}, now)
		default:
			continue
		}
		if err != nil {
			return nil, err
		}
		changed = true
	}
	if changed {
		if rows, err = l.WideRows(ctx, ids); err != nil {
			return nil, err
		}
	}
	out := make([]stock.WideRow, 0, len(rows))
	for _, r := range rows {
		out = append(out, stock.WideRow{Hold: r.ID, State: stock.HoldState(r.State), Try: r.Try})
	}
	return out, nil
}
