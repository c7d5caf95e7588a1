package ledger

import (
	"context"
	"database/sql"
	"errors"
	"fmt"

	"ticketrush/ledger/db"
)

// ErrRoomLost means that the room has another owner or was reopened. The rejected write will never be applied.
var ErrRoomLost = errors.New("the room has another owner")

// Room is a registered waiting room with its last owner. The Number field identifies the room in passes. Fence is a
// fencing token that increases each time the room is opened. Seq is the number of the room's last batch, or 0 if it has
// none.
type Room = db.RoomsRow

// RoomOwner identifies one period of ownership of a room, and fences its writes.
type RoomOwner struct {
	Room    string
	Part    int32
	Session int64
	Epoch   int64
	Fence   int64 // set by RoomOpen
}

// RoomEnter registers a waiting room unless its name exists. It returns the stored room and reports whether it is new.
// It returns ErrExists if a room with another name has the same number.
func (l *DB) RoomEnter(ctx context.Context, r Room) (stored Room, created bool, err error) {
	n, err := l.RoomInsert(ctx, r.Name, r.Number, r.Part, r.Settings)
	if err != nil {
		return stored, false, err
	}
	stored, err = l.RoomByName(ctx, r.Name)
	return stored, n == 1, err
}

// RoomByName returns the named room, or ErrNotFound.
func (l *DB) RoomByName(ctx context.Context, name string) (Room, error) {
	r, err := l.RoomGet(ctx, name)
	return Room(r), err
}

// RoomOpen takes ownership of a waiting room and returns o with a new fencing token, so that in-flight writes of
// earlier owners are rejected. Call RoomLoad afterwards. If the outcome is unknown, call RoomOpen again. It returns
// ErrRoomLost if the session does not own the partition at this epoch, or the partition has no such room.
func (l *DB) RoomOpen(ctx context.Context, o RoomOwner) (RoomOwner, error) {
	fence, err := l.Queries.RoomOpen(ctx, o.Part, o.Session, o.Epoch, o.Room)
	if err != nil {
		return o, err
	}
	if fence == 0 {
		return o, fmt.Errorf("open room %s in partition %d under epoch %d: %w", o.Room, o.Part, o.Epoch, ErrRoomLost)
	}
	o.Fence = fence
	return o, nil
}

// RoomState holds a room's last snapshot and the batches that follow it.
type RoomState struct {
	Snapshot    []byte // nil for a new room
	SnapshotSeq int64
	Batches     []db.RoomBatchesRow
}

// RoomLoad returns the stored state of a room. Call it after RoomOpen.
func (l *DB) RoomLoad(ctx context.Context, name string) (s RoomState, err error) {
	snapshot, err := l.RoomSnapshot(ctx, name)
	switch {
	case errors.Is(err, sql.ErrNoRows):
	case err != nil:
		return s, err
	default:
		s.Snapshot, s.SnapshotSeq = snapshot.Body, snapshot.Seq
	}
	s.Batches, err = l.RoomBatches(ctx, name, s.SnapshotSeq)
	return s, err
}

// lobbyPageSize is the number of lobby rows read in one query. A row can be as large as 512 kB.
const lobbyPageSize = 64

// RoomLobby reads the visitors who joined a room's lobby (the period before the sale opens) in the given edition. It
// passes them to the callback in order, in chunks. A chunk is a sequence of 16-byte visitor IDs (tids).
func (l *DB) RoomLobby(ctx context.Context, name string, edition int32, each func(tids []byte) error) error {
	for from := int64(0); ; {
		rows, err := l.Queries.RoomLobby(ctx, name, edition, from, lobbyPageSize)
		if err != nil {
			return err
		}
		for _, r := range rows {
			if r.First != from {
				return fmt.Errorf("the lobby of room %s, edition %d, has a gap: tid %d follows tid %d",
					name, edition, r.First, from)
			}
			if err := each(r.Tids); err != nil {
				return err
			}
			from += int64(len(r.Tids) / 16)
		}
		if len(rows) < lobbyPageSize {
			return nil
		}
	}
}
