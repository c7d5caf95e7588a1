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

// Lane is one connection that flushes one batch at a time. It is not safe for concurrent use, and never reconnects.
type Lane struct {
	ledger *DB
	pool   *sql.DB // of this one connection
	flush  *sql.Stmt
}

// OpenLane opens a lane.
func (l *DB) OpenLane(ctx context.Context) (*Lane, error) {
	pool, prepared, err := l.openLane(ctx, db.Flush)
	if err != nil {
		return nil, fmt.Errorf("open a flush lane: %w", err)
	}
	return &Lane{ledger: l, pool: pool, flush: prepared[0]}, nil
}

// Close closes the connection, also under a flush that is on its way, which then has an unknown outcome. It may be
// called at any time, by anybody, more than once.
func (lane *Lane) Close() error { return lane.pool.Close() }

// Flush commits the works of f, each or not at all, and says what became of each of them. On ErrUnknown send the same f
// again, on a new lane; on a *ConstraintError nothing was written.
//
// It takes no context: a flush is never cancelled. Close the lane to give up waiting.
func (lane *Lane) Flush(f *owner.Batch) ([]owner.WorkResult, error) {
	args, err := flushenc.Arguments(f)
	if err != nil {
		return nil, err
	}
	var answer []byte
	if err := lane.call(args, &answer); err != nil {
		return nil, lane.failed(f, err)
	}
	return decode(f, answer)
}

// call counts an answer only when its result was closed without an error: an error may follow the row.
func (lane *Lane) call(args []any, answer *[]byte) error {
	rows, err := lane.flush.QueryContext(context.Background(), args...)
	if err != nil {
		return err
	}
	defer rows.Close()
	if rows.Next() {
		if err := rows.Scan(answer); err != nil {
			return err
		}
	}
	if err := rows.Close(); err != nil {
		return err
	}
	return rows.Err()
}

// failed classifies an error. Only the server's own word that it undid the call is final.
func (lane *Lane) failed(f *owner.Batch, err error) error {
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
			// The report is a help for people; when it fails too, the caller's alarm has the same words.
			_ = db.New(lane.ledger.pool).FlushConflictInsert(ctx, f.ID, conflict.Error(), work)
		}
		return conflict
	// deadlock, shutdown, resources: the same batch may be sent again, and must be, for an owner may not skip a sequence
	// number
	default:
		return fmt.Errorf("%w: %w", ErrUnknown, err)
	}
}

// decode reads the answer: an int2 for each work, then one for each operation.
func decode(f *owner.Batch, answer []byte) ([]owner.WorkResult, error) {
	ops := 0
	for i := range f.Works {
		ops += len(f.Works[i].Ops)
	}
	if len(answer) != 2*(len(f.Works)+ops) {
		return nil, fmt.Errorf("%w: the flush of %d works and %d operations was answered with %d bytes", ErrUnknown,
			len(f.Works), ops, len(answer))
	}
	codes := journal.Outcomes(answer)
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
