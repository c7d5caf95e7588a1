package holds

import (
	"context"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/node"
	"ticketrush/stockd/returns"
	"ticketrush/stockd/stock"
)

// Node lists the methods of the node and its ledger that this package calls.
type Node interface {
	Do(ctx context.Context, cmd stock.Command) (stock.Answer, error)
	DoInArea(ctx context.Context, event stock.EventID, home stock.SegmentNo,
		command func(stock.SegmentNo) stock.Command) (stock.Answer, error)
	HoldWide(ctx context.Context, hold stock.WideHold, legs []stock.Command, ttl,
		maxTTL time.Duration) (stock.Answer, error)
	ExtendWide(ctx context.Context, view stock.HoldView, req stock.Request, ttl time.Duration) (stock.Answer, error)
	Find(ctx context.Context, hold uuid.UUID) (stock.HoldView, bool, error)
	Replayed(ctx context.Context, scope, key uuid.UUID) (ledger.Replay, error)
	BestSegments(event stock.EventID, ask stock.Ask) []stock.SegmentNo
	CountsIn(event stock.EventID,
		allocations uint64) (counts map[stock.SegmentNo]stock.Counts, asOf time.Time, stale bool)
	SeatStates(ctx context.Context, event stock.EventID, segment stock.SegmentNo,
		allocations uint64) ([]stock.State, error)
	Subscribe(event stock.EventID, last string) (<-chan node.Delta, func())
	EventNode(event stock.EventID) (owner node.Owner, self bool)
	Awaited(event stock.EventID) uint64
	Turn(ctx context.Context, event stock.EventID, word returns.Message) (turn returns.Turn, known bool)
	TellTurn(event stock.EventID, word returns.Message)
}
