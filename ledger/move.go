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

// The states of a move.
const (
	MovePlanned   = "planned"
	MoveRunning   = "running"
	MoveDone      = "done"
	MoveCancelled = "cancelled"
)

// Move is what people are told of a move.
type Move struct {
	ID      uuid.UUID
	State   string
	Request json.RawMessage // what the API wants to remember
	Person  string
	DueAt   time.Time
	Moved   int32 // places so far
}

// MoveInsert accepts a move, planned or running. It has at least one step. ErrExists when its id is taken.
func (l *DB) MoveInsert(ctx context.Context, m Move, work owner.Move) error {
	steps, err := json.Marshal(work.Steps)
	if err != nil {
		return err
	}
	return l.Queries.MoveInsert(ctx, db.MoveInsertParams{ID: m.ID, Event: work.Event, State: m.State,
		Target: int16(work.Steps[0].To), Quantity: work.Quantity, Resize: work.Steps[0].Resize, Steps: steps,
		Request: m.Request, Person: m.Person, DueAt: m.DueAt})
}

// MoveOf reads a move of an event.
func (l *DB) MoveOf(ctx context.Context, event stock.EventID, id uuid.UUID) (Move, error) {
	row, err := l.MoveGet(ctx, id, event)
	return Move(row), err
}

// MovesOf reads the moves of an event: those to come in their order, then the newest.
func (l *DB) MovesOf(ctx context.Context, event stock.EventID, most int32) ([]Move, error) {
	rows, err := l.MoveList(ctx, event, most)
	moves := make([]Move, len(rows))
	for i, row := range rows {
		moves[i] = Move(row)
	}
	return moves, err
}

// MoveBegin returns the work of a move, which cannot be cancelled from then on. ErrNotFound when it is not due, or has
// ended.
func (l *DB) MoveBegin(ctx context.Context, id uuid.UUID) (owner.Move, error) {
	row, err := l.MoveStart(ctx, id)
	work := owner.Move{ID: id, Event: row.Event, Quantity: row.Quantity}
	if err == nil {
		err = json.Unmarshal(row.Steps, &work.Steps)
	}
	return work, err
}

// MoveEnd notes that all steps of a move are taken. A new capacity is a new version of the event.
func (l *DB) MoveEnd(ctx context.Context, id uuid.UUID) error {
	return l.inTx(ctx, func(tx *db.Queries) error {
		row, err := tx.MoveDone(ctx, id)
		if errors.Is(err, ErrNotFound) {
			return nil // somebody else was faster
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
