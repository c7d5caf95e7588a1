package ledger

import (
	"context"
	"time"

	"ticketrush/ledger/db"
)

// DeferredEvent is a payment event that was stored while sales were halted and is not applied yet. The N field is its
// sequence number, in order of arrival.
type DeferredEvent = db.DeferredEventListRow

// ApplyDeferred applies deferred payment events in one transaction, and returns their results, keyed by
// DeferredEvent.N. An event has no result if another node has applied it, or if it must wait for an earlier event of
// its payment. While sales are halted, it returns ErrHalted.
func (l *DB) ApplyDeferred(ctx context.Context, events []DeferredEvent, now time.Time) (map[int64]FactVerdict, error) {
	ns := make([]int64, len(events))
	for i := range events {
		ns[i] = events[i].N
	}
	applied, err := l.PaymentReplay(ctx, ns, now)
	if err != nil {
		return nil, err
	}
	verdicts, err := decodeVerdicts(applied.Verdicts, len(applied.Numbers))
	byNumber := make(map[int64]FactVerdict, len(verdicts))
	for i, v := range verdicts {
		byNumber[applied.Numbers[i]] = v
	}
	return byNumber, err
}
