package placement

import (
	"context"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/returns"
	"ticketrush/stockd/stock"
)

// Backend provides all the I/O that placement needs.
type Backend interface {
	Owners
	Availability
	Waitlist
	History
}

// Owners sends hold commands to the owners of segments.
type Owners interface {
	// Do executes cmd at the owner of its segment.
	Do(ctx context.Context, cmd stock.Command) (stock.Answer, error)
	// DoInArea holds units of an area that has several segments. It calls command for each segment that it tries.
	DoInArea(ctx context.Context, event stock.EventID, primary stock.SegmentNo,
		command func(stock.SegmentNo) stock.Command) (stock.Answer, error)
	// HoldWide creates a multi-segment hold from its sub-holds (legs), all or none.
	HoldWide(ctx context.Context, hold stock.WideHold, legs []stock.Command, ttl,
		maxTTL time.Duration) (stock.Answer, error)
}

// Availability reports the inventory as the owners last published it, which may lag behind the ledger. Each allocations
// parameter is a bit mask of the allocations (named shares of the inventory) to include.
type Availability interface {
	// BestSegments returns the segments that appear able to serve ask, best first. The result must not be modified.
	BestSegments(event stock.EventID, ask stock.Ask) []stock.SegmentNo
	// Counts returns the committed counts by segment, with each area totalled under its primary segment. If the stale
	// result is true, the counts are too old to prove that anything is sold out.
	Counts(ev Event, allocations uint64) (counts map[stock.SegmentNo]stock.Counts, stale bool)
	// SeatStates returns the state of each seat of a segment, by seat index.
	SeatStates(ctx context.Context, event stock.EventID, segment stock.SegmentNo,
		allocations uint64) ([]stock.State, error)
}

// Waitlist gives access to each event's waitlist for returned tickets. Package returns defines its rules.
type Waitlist interface {
	// Awaited returns the mask of the categories that visitors are waiting for. It is called for every visitor's hold
	// and must be cheap.
	Awaited(event stock.EventID) uint64
	// Turn sends a message to the waitlist and returns its decision. The known result is false if the waitlist is
	// unreachable.
	Turn(ctx context.Context, event stock.EventID, word returns.Message) (turn returns.Turn, known bool)
	// TellTurn sends a message to the waitlist without waiting for a response.
	TellTurn(event stock.EventID, word returns.Message)
}

// History looks up the results of earlier requests.
type History interface {
	// FindRecord returns the ledger's record of an idempotency key.
	FindRecord(ctx context.Context, scope, key uuid.UUID) (record Record, found bool, err error)
	// Find returns the current state of a hold. found is false if the hold has ended.
	Find(ctx context.Context, hold uuid.UUID) (view stock.HoldView, found bool, err error)
}
