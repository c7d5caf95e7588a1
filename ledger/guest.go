package ledger

import (
	"context"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
)

// Guest is a line of a guest list with the seats that its order still has. An erased guest has no name.
type Guest = db.GuestsRow

// FreePlaces are the free seats of a segment, or the number of free places if it is of an area.
type FreePlaces = db.FreePlacesRow

// GuestList are guests who get their tickets together.
type GuestList struct {
	ID, Fingerprint      uuid.UUID // of the request
	Event                stock.EventID
	Names, Emails, Notes []string // by order
	// Check sees the event's guests while no other list can commit. Its error rejects this list.
	Check func(present []Guest) error
}

func (g *GuestList) insert(ctx context.Context, tx *db.Queries, orders []uuid.UUID) error {
	if err := tx.GuestsLock(ctx, int64(g.Event)); err != nil {
		return err
	}
	present, err := tx.Guests(ctx, g.Event)
	if err != nil {
		return err
	}
	if err := g.Check(present); err != nil {
		return err
	}
	return tx.GuestsInsert(ctx, db.GuestsInsertParams{Orders: orders, Names: g.Names, Emails: g.Emails, Notes: g.Notes,
		Event: int32(g.Event), List: g.ID, Fingerprint: g.Fingerprint})
}
