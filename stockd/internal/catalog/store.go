package catalog

import (
	"context"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
)

// Store is the part of the ledger that a Cache uses. *ledger.DB implements it.
type Store interface {
	chartStore
	eventStore
}

type chartStore interface {
	ChartGet(ctx context.Context, id int32) (ledger.Chart, error)
	ChartByUID(ctx context.Context, uid uuid.UUID) (ledger.Chart, error)
	ChartInsert(ctx context.Context, c ledger.Chart) (int32, error)
	ChartShare(ctx context.Context, uid uuid.UUID, organiser string) (changed bool, err error)
}

type eventStore interface {
	CatalogVersion(ctx context.Context) (int64, error)
	EventStamps(ctx context.Context) ([]db.EventStampsRow, error)
	EventsBeside(ctx context.Context, ids []int32, known func(id uuid.UUID, ver int32) bool) ([]ledger.Event, error)
	EventInsert(ctx context.Context, e ledger.Event, seats []ledger.SeatInfo) (stock.EventID, error)
	EventUpdate(ctx context.Context, e ledger.Event, change ledger.EventChange) (newVer int32, err error)
}
