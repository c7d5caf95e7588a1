package ledger

import (
	"context"
	"errors"
	"fmt"

	"ticketrush/ledger/db"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// ErrNotUnmatched means that a provider reference does not identify an unmatched payment: one that has no order in the
// ledger and is awaiting its refund.
var ErrNotUnmatched = errors.New("not an unmatched payment")

// QuarantinedSeat is a seat or area unit that is kept off sale after a data loss because it may have been sold. It
// includes the order that a node reported for it.
type QuarantinedSeat = db.QuarantineListRow

// loadQuarantine adds to each loaded segment its quarantined seats, which stay off sale because their sale may have
// been lost.
func (l *DB) loadQuarantine(ctx context.Context, events []int32, index map[segmentKey]*owner.StoredSegment) error {
	rows, err := l.QuarantineOfEvents(ctx, events)
	for _, r := range rows {
		if s := index[segmentKey{r.Event, r.Segment}]; s != nil {
			s.Quarantined = append(s.Quarantined, stock.Quarantined{Seat: r.Seat, Hold: r.Hold, Order: r.OrderID})
		}
		if s := index[segmentKey{r.Event, r.Seat.Segment()}]; s != nil && s.Area {
			s.NextUnit = max(s.NextUnit, r.Seat.Index()+1) // the number is on a lost ticket
		}
	}
	return err
}

// ReleaseQuarantined returns seats to sale. It ends all sessions, so that running nodes reload their stock.
//
// Errors: ErrNotOwner, ErrHalted.
func (l *DB) ReleaseQuarantined(ctx context.Context, actor string, seats []QuarantinedSeat) error {
	var events []int32
	var ids []int64
	labels := map[string][]string{}
	for i := range seats {
		s := &seats[i]
		events, ids = append(events, int32(s.Event)), append(ids, int64(s.Seat))
		labels[s.Slug] = append(labels[s.Slug], s.Label)
	}
	return l.inRecovery(ctx, func(tx *db.Queries) error {
		orders, err := tx.QuarantineRelease(ctx, events, ids)
		if err != nil || len(orders) == 0 {
			return err
		}
		if err := tx.PaymentsReapply(ctx, orders); err != nil {
			return err
		}
		if err := tx.SessionsForget(ctx); err != nil {
			return err
		}
		return auditRecovery(ctx, tx, actor, "recovery.released", "quarantine", labels)
	})
}

// ResumeRefunds resumes the automatic refunds of payments that match no order, which are paused after a data loss. It
// returns false if they were not paused.
//
// Errors: ErrNotOwner, ErrHalted.
func (l *DB) ResumeRefunds(ctx context.Context, actor string) (resumed bool, err error) {
	err = l.inRecovery(ctx, func(tx *db.Queries) error {
		n, err := tx.OrphanRefundsResume(ctx)
		if resumed = n > 0; err != nil || !resumed {
			return err
		}
		return auditRecovery(ctx, tx, actor, "recovery.refunds_resumed", "unmatched payments", struct{}{})
	})
	return resumed, err
}

// ApproveRefunds lets the nodes refund the given payments, which match no order, even though their buyers may hold
// tickets from a lost sale. If any reference is not that of such a payment, it approves none.
//
// Errors: ErrNotOwner, ErrHalted, ErrNotUnmatched.
func (l *DB) ApproveRefunds(ctx context.Context, actor string, refs []string) error {
	return l.inRecovery(ctx, func(tx *db.Queries) error {
		for _, ref := range refs {
			if n, err := tx.OrphanRefundApprove(ctx, ref); err != nil {
				return err
			} else if n == 0 {
				return fmt.Errorf("%q is %w", ref, ErrNotUnmatched)
			}
		}
		return auditRecovery(ctx, tx, actor, "recovery.refunds_approved", "unmatched payments", refs)
	})
}
