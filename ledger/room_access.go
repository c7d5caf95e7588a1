package ledger

import (
	"context"
	"database/sql"
	"errors"
	"slices"
	"strings"

	"ticketrush/ledger/db"
)

// ErrForeignRoom means that an organiser neither owns a waiting room nor has been given access to it.
var ErrForeignRoom = errors.New("the waiting room is not open to the organiser")

// RoomAccess is the owner of a waiting room, and the other organisers that may use it.
type RoomAccess struct {
	Room      string
	Organiser string // "": the operator
	OpenTo    []string
	Assigned  bool // the operator has confirmed the owner
	Served    bool // an edge has shared the room with the nodes
}

// Allows reports whether an organiser may attach events to the room and issue access codes for it. The operator,
// represented by the empty string, is always allowed.
func (a *RoomAccess) Allows(organiser string) bool {
	return organiser == "" || organiser == a.Organiser || slices.Contains(a.OpenTo, organiser)
}

// RoomsAccess returns the access settings of all rooms, sorted by name.
func (l *DB) RoomsAccess(ctx context.Context) ([]RoomAccess, error) {
	rows, err := l.RoomAccessList(ctx, "")
	rooms := make([]RoomAccess, len(rows))
	for i, row := range rows {
		rooms[i] = RoomAccess(row)
	}
	slices.SortFunc(rooms, func(a, b RoomAccess) int { return strings.Compare(a.Room, b.Room) })
	return rooms, err
}

// RoomAccess returns the access settings of a room, or ErrNotFound if the name is unused.
func (l *DB) RoomAccess(ctx context.Context, room string) (RoomAccess, error) {
	return readRoomAccess(ctx, l.Queries, room)
}

func readRoomAccess(ctx context.Context, q *db.Queries, room string) (RoomAccess, error) {
	rows, err := q.RoomAccessList(ctx, room)
	if err != nil {
		return RoomAccess{}, err
	}
	if len(rows) == 0 || room == "" {
		return RoomAccess{}, ErrNotFound
	}
	return RoomAccess(rows[0]), nil
}

// ChangeRoomAccess confirms or replaces the owner of a waiting room, and changes which other organisers may use it. A
// nil organiser keeps the current owner, or assigns the room to the operator if its name is not in use yet.
func (l *DB) ChangeRoomAccess(ctx context.Context, room string, organiser *string,
	openTo, withdrawFrom []string) error {
	var owner sql.NullString
	if organiser != nil {
		owner = sql.NullString{String: *organiser, Valid: true}
	}
	return l.RoomAccessChange(ctx, room, owner, openTo, withdrawFrom)
}

// claimRoom determines the owner of a new event's room, and locks the room until the transaction ends. It reports
// whether the event's creator may use the room.
func claimRoom(ctx context.Context, tx *db.Queries, e *Event) (bool, error) {
	if e.Room == "" {
		return true, nil
	}
	if err := tx.RoomClaim(ctx, e.Room, e.Organiser, !e.ByOrganiser); err != nil {
		return false, err
	}
	access, err := readRoomAccess(ctx, tx, e.Room)
	return !e.ByOrganiser || access.Allows(e.Organiser), err
}
