package admission

import (
	"context"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

const (
	memoryTTL    = 48 * time.Hour // how long a node remembers a seat after its latest scan
	restoreChunk = 500            // tickets compared with the ledger in one transaction
)

// Worker returns the periodic job that restores the scans which the ledger has lost. Commits can be lost only when
// Postgres restarts or fails over. After either, the job compares all scans in the node's memory with the ledger. If a
// scan's ticket was lost too, the job keeps retrying, because the ticket may later be reissued or recovered. A run that
// fails or times out is continued by the next.
func (d *Door) Worker(now func() time.Time, timeout time.Duration) func(context.Context) error {
	var postgresStart, nextExpiry time.Time
	var pending []Scan
	return func(ctx context.Context) error {
		if now := now(); now.After(nextExpiry) {
			cutoff := now.Add(-memoryTTL)
			d.Memory.expire(cutoff)
			pending = slices.DeleteFunc(pending, func(s Scan) bool { return s.At.Before(cutoff) })
			nextExpiry = now.Add(time.Hour)
		}
		if d.Memory.empty() {
			return nil
		}
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		start, err := d.Queries.PostgresStartTime(ctx)
		if err != nil {
			return err
		}
		if !start.Equal(postgresStart) {
			postgresStart, pending = start, d.Memory.all()
		}
		for left := len(pending); left > 0; left -= restoreChunk {
			n := min(left, restoreChunk)
			unknown, err := d.restore(ctx, pending[:n])
			if err != nil {
				return err
			}
			pending = append(pending[n:], unknown...)
		}
		return nil
	}
}

// restore writes the remembered scans of the given scans' seats, if the ledger lacks them. It returns the scans whose
// ticket the ledger does not have.
func (d *Door) restore(ctx context.Context, scans []Scan) (unknown []Scan, _ error) {
	tickets := map[stock.EventID][]uuid.UUID{}
	for _, s := range scans {
		tickets[s.Event] = append(tickets[s.Event], s.Ticket)
	}
	for event, ids := range tickets {
		locked, err := d.commit(ctx, Scope{Event: event}, ids, func(*seats) {})
		if err != nil {
			return nil, err
		}
		for _, s := range scans {
			if _, ok := locked.tickets[s.Ticket]; !ok && s.Event == event {
				unknown = append(unknown, s)
			}
		}
	}
	return unknown, nil
}
