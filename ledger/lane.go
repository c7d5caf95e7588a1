package ledger

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/lib/pq"

	"ticketrush/ledger/db"
	"ticketrush/ledger/internal/flushenc"
	"ticketrush/ledger/journal"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// Limits of one flush.
const (
	MaxOps   = flushenc.MaxOps // operations; the owner sends at most 128
	MaxSeats = flushenc.MaxSeats
)

// Lane is a dedicated flush connection, with at most one batch in flight. It never reconnects. Except for Close, it is
// not safe for concurrent use.
type Lane struct {
	ledger  *DB
	pool    *sql.DB // holds the lane's only connection
	flush   *sql.Stmt
	warmUps int // number of warm-up flushes sent
}

// OpenLane opens a flush connection.
func (l *DB) OpenLane(ctx context.Context) (*Lane, error) {
	pool, prepared, err := l.openLane(ctx, db.Flush)
	if err != nil {
		return nil, fmt.Errorf("open a flush connection: %w", err)
	}
	return &Lane{ledger: l, pool: pool, flush: prepared[0]}, nil
}

// Close closes the connection. A flush in flight then fails with ErrUnknown. Close may be called from any goroutine,
// and more than once.
func (lane *Lane) Close() error { return lane.pool.Close() }

// Flush commits a batch and returns one result for each of its works (one partition's operations). Each work is either
// committed or fenced as a whole. After ErrUnknown, resend the same batch on a new lane. After a *ConstraintError,
// nothing was written.
//
// Flush takes no context, because a flush is never cancelled. Close the lane to stop waiting.
func (lane *Lane) Flush(f *owner.Batch) ([]owner.WorkResult, error) {
	args, err := flushenc.Arguments(f)
	if err != nil {
		return nil, err
	}
	var response []byte
	defer lane.ledger.turns.Take(countOps(f))()
	if err := lane.call(args, &response); err != nil {
		return nil, lane.classifyError(f, err)
	}
	return decodeResults(f, response)
}

func countOps(f *owner.Batch) (n int) {
	for i := range f.Works {
		n += len(f.Works[i].Ops)
	}
	return n
}

// call runs ledger.flush. The response is valid only if the rows close cleanly, since an error may follow the row.
func (lane *Lane) call(args []any, response *[]byte) error {
	rows, err := lane.flush.QueryContext(context.Background(), args...)
	if err != nil {
		return err
	}
	defer rows.Close()
	if rows.Next() {
		if err := rows.Scan(response); err != nil {
			return err
		}
	}
	if err := rows.Close(); err != nil {
		return err
	}
	return rows.Err()
}

// classifyError returns a *ConstraintError if the server rejected the batch permanently, and otherwise ErrUnknown.
func (lane *Lane) classifyError(f *owner.Batch, err error) error {
	var p *pq.Error
	if !errors.As(err, &p) {
		return fmt.Errorf("%w: %w", ErrUnknown, err)
	}
	switch p.Code.Class() {
	case "23", "22", "42", "P0", "XX":
		conflict := &ConstraintError{Code: string(p.Code), Constraint: p.Constraint, Message: p.Message}
		if work, jerr := json.Marshal(f.Works); jerr == nil {
			ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
			defer cancel()
			// Best effort: the record is only for diagnosis, and the caller logs the same error.
			_ = db.New(lane.ledger.pool).FlushConflictInsert(ctx, f.ID, conflict.Error(), work)
		}
		return conflict
	// Deadlock, shutdown or lack of resources. The batch must be resent, because an owner may not skip a sequence number.
	default:
		return fmt.Errorf("%w: %w", ErrUnknown, err)
	}
}

// decodeResults parses the response of ledger.flush: an int2 status for each work, then an int2 outcome for each
// operation.
func decodeResults(f *owner.Batch, response []byte) ([]owner.WorkResult, error) {
	ops := countOps(f)
	if len(response) != 2*(len(f.Works)+ops) {
		return nil, fmt.Errorf("%w: the flush of %d works and %d operations returned %d bytes", ErrUnknown,
			len(f.Works), ops, len(response))
	}
	codes := journal.Outcomes(response)
	statuses := codes[:len(f.Works)]
	outcomes := make([]stock.Outcome, 0, ops)
	for _, code := range codes[len(f.Works):] {
		outcomes = append(outcomes, stock.Outcome(code))
	}
	results := make([]owner.WorkResult, len(f.Works))
	for i := range f.Works {
		n := len(f.Works[i].Ops)
		switch statuses[i] {
		case 0:
			results[i] = owner.WorkResult{Fenced: true}
		default:
			results[i] = owner.WorkResult{Resent: statuses[i] == 2, Outcomes: outcomes[:n:n]}
		}
		outcomes = outcomes[n:]
	}
	return results, nil
}
