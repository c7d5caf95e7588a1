package chaos

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/stock"
)

// readFinalSeats reads the final state of every seat in the history from the ledger, and appends it as the seat's last
// operation.
func (d *deployment) readFinalSeats(ctx context.Context, db *ledger.DB, r *Report) error {
	parts := make([]stock.PartitionID, stock.Partitions)
	for i := range parts {
		parts[i] = stock.PartitionID(i)
	}
	from := time.Now()
	loaded, err := db.Load(ctx, parts)
	if err != nil {
		return fmt.Errorf("read the stock: %w", err)
	}
	to := time.Now()
	events, err := db.Events(ctx)
	if err != nil {
		return fmt.Errorf("read the events: %w", err)
	}
	event := events[slices.IndexFunc(events, func(e ledger.Event) bool { return e.Slug == eventSlug })] // always exists
	rows := map[int64]stock.SeatRow{}
	for _, s := range loaded {
		if s.Event != event.ID {
			continue
		}
		for _, row := range s.Seats {
			rows[int64(row.Seat)] = row
		}
	}
	var shares []stock.SegmentNo
	for _, s := range event.Segments {
		if int(s.Home) == d.crowd.seats.standing {
			shares = append(shares, s.Segment)
		}
	}
	unacknowledged := map[uuid.UUID]bool{}
	for _, label := range d.history.labels() {
		row := rows[d.crowd.seats.seatID(label, shares)]
		found := seat{}
		switch row.State {
		case stock.Held:
			if !d.history.knows(row.Hold) { // no client knows of this hold, so the model treats the seat as free
				unacknowledged[row.Hold] = true
				break
			}
			found = seat{stateHeld, row.Hold}
		case stock.Sold:
			found = seat{stateSold, row.Hold}
		case stock.Paying:
			r.Wrong = append(r.Wrong, fmt.Sprintf("seat %s is still pinned although the deployment is idle", label))
			continue
		}
		if found.state == stateSold {
			r.Sold++
		}
		d.history.add([]string{label}, op{verb: verbFind, find: found}, from, to)
	}
	// Rejections are not stored under their idempotency key. A partitioned or frozen node may therefore execute a
	// duplicate after the client was rejected elsewhere, creating a hold that no client knows of. A late payment can leave
	// such a hold too, if its order ends before adopting it.
	r.Untold += len(unacknowledged)
	if may := d.tally.count(rejectedAfterRetry) + d.crowd.refunds.Refunds.Late; len(unacknowledged) > may {
		r.Wrong = append(r.Wrong, fmt.Sprintf("the ledger has %d unacknowledged holds, but only %d requests "+
			"were rejected after a retry or paid late",
			len(unacknowledged), may))
	}
	return nil
}
