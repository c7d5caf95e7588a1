package ledger

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// States of a Move, which transfers inventory between an event's allocations or changes its capacity.
const (
	MovePlanned   = "planned"
	MoveRunning   = "running"
	MoveDone      = "done"
	MoveCancelled = "cancelled"
)

// Move tracks the progress of a request to transfer inventory between an event's allocations, or to change capacity.
type Move struct {
	ID      uuid.UUID
	State   string
	Request json.RawMessage // opaque to the ledger; set by the API
	Person  string
	DueAt   time.Time
	Moved   int32 // seats or units moved so far
}

// MoveInsert stores a planned or running allocation move, which must have at least one step. It returns ErrExists if
// the ID is taken.
func (l *DB) MoveInsert(ctx context.Context, m Move, work owner.Move) error {
	steps, err := json.Marshal(work.Steps)
	if err != nil {
		return err
	}
	return l.Queries.MoveInsert(ctx, db.MoveInsertParams{ID: m.ID, Event: work.Event, State: m.State,
		Target: int16(work.Steps[0].To), Quantity: work.Quantity, Resize: work.Steps[0].Resize, Steps: steps,
		Request: m.Request, Person: m.Person, DueAt: m.DueAt})
}

// MoveOf returns one allocation move of an event.
func (l *DB) MoveOf(ctx context.Context, event stock.EventID, id uuid.UUID) (Move, error) {
	row, err := l.MoveGet(ctx, id, event)
	return Move(row), err
}

// MovesOf returns up to limit moves of an event: the upcoming ones by due time, then the others, newest first.
func (l *DB) MovesOf(ctx context.Context, event stock.EventID, limit int32) ([]Move, error) {
	rows, err := l.MoveList(ctx, event, limit)
	moves := make([]Move, len(rows))
	for i, row := range rows {
		moves[i] = Move(row)
	}
	return moves, err
}

// MoveBegin marks a move as running, after which it cannot be cancelled, and returns its steps. It returns ErrNotFound
// if the move is not due or has ended.
func (l *DB) MoveBegin(ctx context.Context, id uuid.UUID) (owner.Move, error) {
	row, err := l.MoveStart(ctx, id)
	work := owner.Move{ID: id, Event: row.Event, Quantity: row.Quantity}
	if err == nil {
		err = json.Unmarshal(row.Steps, &work.Steps)
	}
	return work, err
}

// MoveEnd marks a move as done. If the move changed the capacity, it increments the event's version.
func (l *DB) MoveEnd(ctx context.Context, id uuid.UUID) error {
	return l.inTx(ctx, func(tx *db.Queries) error {
		row, err := tx.MoveDone(ctx, id)
		if errors.Is(err, ErrNotFound) {
			return nil // another node finished it first
		}
		if err != nil || !row.Resize {
			return err
		}
		if err := tx.EventNextVersion(ctx, row.Event); err != nil {
			return err
		}
		return tx.CatalogBump(ctx)
	})
}
