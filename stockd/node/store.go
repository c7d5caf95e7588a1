package node

import (
	"context"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/pgconn"
	"ticketrush/ledger"
	"ticketrush/ledger/db"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// stores is the node's access to the ledger, split by job.
type stores struct {
	server     serverStore
	partitions partitionStore
	stock      stockStore
	wide       wideStore
	moves      moveStore
	events     eventStore
}

// serverStore manages the connections to Postgres and the checks for lost commits.
type serverStore interface {
	Connections() *pgconn.Group
	Probe(run uuid.UUID) ledger.Probe
	Clock(ctx context.Context) (at time.Time, server string, err error)
	NodeWarnings(ctx context.Context, node string, pool, lanes int) []string
	StoreEvidence(ctx context.Context, node string, seats []ledger.Evidence) (stored int64, err error)
	WarmPool(ctx context.Context) error
	RefreshPool(ctx context.Context) error
	PacePool(ctx context.Context)
	Close() error
}

// partitionStore claims, loads, flushes and releases partitions.
type partitionStore interface {
	PartOwners(ctx context.Context) ([]db.PartOwnersRow, error)
	Claim(ctx context.Context, session int64, node string, parts []stock.PartitionID) ([]owner.Claim, error)
	Load(ctx context.Context, parts []stock.PartitionID) ([]owner.StoredSegment, error)
	LoadSegments(ctx context.Context, event stock.EventID, segments []stock.SegmentNo) ([]owner.StoredSegment, error)
	OpenLane(ctx context.Context) (*ledger.Lane, error)
	ReleaseParts(ctx context.Context, session int64, parts []owner.PartRelease) error
	Releases(ctx context.Context, notify func(parts []int32)) error
}

// stockStore reads committed stock without going through its owner.
type stockStore interface {
	HoldByID(ctx context.Context, id uuid.UUID) (ledger.HoldRow, []ledger.HoldSeat, error)
	StockOf(ctx context.Context, event stock.EventID, segments []stock.SegmentNo, seats bool) (ledger.Stock, error)
	GrantsUntaken(ctx context.Context, limit int32) ([]stock.Untaken, error)
}

// wideStore reads and writes the rows of multi-segment holds.
type wideStore interface {
	WideBegin(ctx context.Context, h *stock.WideHold, tryFor time.Duration, now time.Time) (int32, error)
	WideCommit(ctx context.Context, id uuid.UUID, try int32, seats []stock.SeatID, deadline, maxExpires time.Time,
		r stock.Request, now time.Time) (stock.Outcome, error)
	WideDrop(ctx context.Context, id uuid.UUID, try int32, overdue bool, now time.Time) (bool, error)
	WideExtend(ctx context.Context, id uuid.UUID, deadline time.Time, r stock.Request,
		now time.Time) (stock.Outcome, error)
	WideEnd(ctx context.Context, id, order uuid.UUID, expire bool, r stock.Request,
		now time.Time) (stock.Outcome, error)
	WideFollow(ctx context.Context, ids []uuid.UUID, now time.Time) ([]stock.WideRow, error)
	WideLost(ctx context.Context, limit int32) ([]uuid.UUID, error)
}

// moveStore manages allocations and the moves between them.
type moveStore interface {
	AllocationSet(ctx context.Context, event stock.EventID, name, access string) error
	MoveBegin(ctx context.Context, id uuid.UUID) (owner.Move, error)
	MoveEnd(ctx context.Context, id uuid.UUID) error
	MoveSteps(ctx context.Context, move uuid.UUID) ([]db.MoveStepsRow, error)
	MovesDue(ctx context.Context) ([]db.MovesDueRow, error)
	MovesDueOf(ctx context.Context, event stock.EventID) ([]uuid.UUID, error)
}

// eventStore has the operations on events that do not go through the catalog.
type eventStore interface {
	EventCancel(ctx context.Context, event stock.EventID, mass uuid.UUID, reason, actor string,
		now time.Time) (again bool, err error)
	EventPostpone(ctx context.Context, event stock.EventID, to ledger.EventTimes) (again bool, err error)
	MassRefundGet(ctx context.Context, event stock.EventID) (ledger.MassRefund, error)
	RoomByName(ctx context.Context, name string) (ledger.Room, error)
}
