package rooms

import (
	"context"

	"ticketrush/ledger"
	"ticketrush/ledger/db"
)

// roomDirectory creates and lists the rooms in the ledger.
type roomDirectory interface {
	RoomEnter(ctx context.Context, r ledger.Room) (stored ledger.Room, created bool, err error)
	RoomByName(ctx context.Context, name string) (ledger.Room, error)
	Rooms(ctx context.Context) ([]ledger.Room, error)
}

// roomLoader opens a room for a new host and reads its stored state.
type roomLoader interface {
	RoomOpen(ctx context.Context, o ledger.RoomOwner) (ledger.RoomOwner, error)
	RoomLoad(ctx context.Context, name string) (ledger.RoomState, error)
	RoomLobby(ctx context.Context, name string, edition int32, each func(tids []byte) error) error
	RoomLog(ctx context.Context, room string, from int64, limit int32) ([]db.RoomLogRow, error)
}

// laneOpener opens the connections on which rooms write.
type laneOpener interface {
	OpenRoomLane(ctx context.Context) (*ledger.RoomLane, error)
}
