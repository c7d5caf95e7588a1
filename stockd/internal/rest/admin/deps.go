package admin

import (
	"context"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/node"
)

// Node lists the methods of the node and its ledger that this package calls.
type Node interface {
	Catalog() *node.Catalog
	RoomKnown(ctx context.Context, room string) (bool, error)
	APIKeyInsert(ctx context.Context, k ledger.APIKey, key string) error
	APIKeyList(ctx context.Context) ([]ledger.APIKey, error)
	APIKeyRevoke(ctx context.Context, now time.Time, name string) (int64, error)
	OutboxRetry(ctx context.Context, now time.Time, id int64) (int64, error)
}

// AccessLedger lists the ledger queries about room owners and API keys that this package calls.
type AccessLedger interface {
	RoomsAccess(ctx context.Context) ([]ledger.RoomAccess, error)
	RoomAccess(ctx context.Context, room string) (ledger.RoomAccess, error)
	ChangeRoomAccess(ctx context.Context, room string, organiser *string, openTo, withdrawFrom []string) error
}
