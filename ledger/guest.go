package ledger

import (
	"cmp"
	"context"
	"errors"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
)

// Guest is a guest list entry with the seats that its order still has. An erased guest has no name. The email address
// is encrypted in the Contact field; the Email field is set only in rows written by earlier versions.
type Guest = db.GuestsRow

// FreePlaces lists the free seats of a segment, or counts the free units if the segment belongs to an area.
type FreePlaces = db.FreePlacesRow

// GuestList is a group of guests whose tickets are issued in one transaction.
type GuestList struct {
	ID, Fingerprint uuid.UUID // of the request
	Event           stock.EventID
	Names, Notes    []string // one for each order
	// Check is called with the event's current guests, while no other list can commit. An error rejects this list.
	Check func(present []Guest) error
}

// ErrListBusy means that the same guest list is being processed, or that this process is at its limit of concurrent
// lists.
var ErrListBusy = errors.New("the guest list is busy; retry later")

const maxConcurrentLists = 2

// GuestListClaim locks a guest list, so that a retry of a request does not compete with the original for seats. The
// lock is held on a dedicated connection until the returned function is called or the process exits.
func (l *DB) GuestListClaim(ctx context.Context, list uuid.UUID) (release func(), err error) {
	if err := l.group.Wait(ctx); err != nil {
		return nil, err
	}
	own := l.group.Open(poolOptions(l.config, defaultTimeout), 1)
	release = func() {
		_ = own.Close() // the lock is released even if Close fails
		l.lists.Add(-1)
	}
	claimed := false
	if l.lists.Add(1) <= maxConcurrentLists {
		claimed, err = db.New(own).GuestListClaim(ctx, list)
	}
	if !claimed {
		release()
		return nil, cmp.Or(translateError(err), ErrListBusy)
	}
	return release, nil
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
	return tx.GuestsInsert(ctx, db.GuestsInsertParams{Orders: orders, Names: g.Names, Notes: g.Notes,
		Event: int32(g.Event), List: g.ID, Fingerprint: g.Fingerprint})
}
