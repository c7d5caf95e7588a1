package owner

import (
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// Now is the time of an input. Mono is monotonic time from an arbitrary origin, used for leases and retries. Wall is
// Unix milliseconds, used for hold deadlines.
type Now struct {
	Mono time.Duration
	Wall int64
}

// Engine is the subset of the methods of stock.Segment that a Core uses.
type Engine interface {
	Apply(cmd stock.Command, now int64) stock.Effect
	Settle(op *stock.Op, outcome stock.Outcome, now int64) stock.Answer
	Due(now int64, limit int) []uuid.UUID
	Hold(id uuid.UUID) (stock.HoldView, bool)
	Counts() stock.Counts
	States(to []stock.State) []stock.State
	LargestRun() int32
	Lots() (named []stock.Lot, of []uint8)
	Pins(olderThan int64) []stock.Pin
	Legs(now int64, limit int) []stock.Leg
	Lives(now int64) []stock.Life
}

// Input is an event for Core.Step: a request, a tick, a notification or the result of an effect.
type Input interface{ input() }

// Tick advances the time. The caller must send one at Core.NextWake.
type Tick struct{}

// View lists the IDs of the live cluster members.
type View struct{ Members []string }

// SegmentRef identifies a segment and its partition.
type SegmentRef struct {
	Event   stock.EventID
	Segment stock.SegmentNo
	Part    stock.PartitionID
}

// Segments lists the segments to keep in memory: those of all events that have not ended. The core loads any that are
// missing from its partitions. It evicts other segments once they have no active holds, and reloads them on demand.
type Segments struct{ All []SegmentRef }

// Rooms lists the partitions that host waiting rooms. They get the same priority in claims and handovers as partitions
// with stock, because a room without an owner admits no visitors.
type Rooms struct{ Parts []stock.PartitionID }

// SessionOpened is the successful result of OpenSession.
type SessionOpened struct {
	ID   int64
	Sent time.Duration
}

// SessionFailed reports that OpenSession failed.
type SessionFailed struct{}

// Renewed is the result of Renew. Alive is false if the session has ended in the ledger.
type Renewed struct {
	Session int64
	Sent    time.Duration
	Alive   bool
}

// RenewFailed reports that the Renew call failed.
type RenewFailed struct{ Session int64 }

// Claim is a successfully claimed partition.
type Claim struct {
	Part       stock.PartitionID
	Epoch, Seq int64 // Seq is the last committed sequence number
}

// Claimed is the result of ClaimParts. The Asked field lists the requested partitions, and the Got field those that
// were granted.
type Claimed struct {
	Session int64
	Asked   []stock.PartitionID
	Got     []Claim
}

// ClaimFailed reports that ClaimParts failed or its response was lost. Retrying the claim is safe.
type ClaimFailed struct{ Asked []stock.PartitionID }

// LoadedSegment is a segment whose engine was loaded from the ledger.
type LoadedSegment struct {
	Event   stock.EventID
	Segment stock.SegmentNo
	Engine  Engine
}

// LoadedPart contains the loaded segments of a partition. Err is set if one could not be loaded, for example because of
// inconsistent rows; the core then retries with backoff.
type LoadedPart struct {
	Part     stock.PartitionID
	Epoch    int64
	Segments []LoadedSegment
	Err      error
}

// Loaded is the result of Load or LoadSegments. For LoadSegments, the Added field is true and the No field holds the
// request's load number.
type Loaded struct {
	Parts []LoadedPart
	Added bool
	No    uint64
}

// LoadFailed reports that the query for a Load or LoadSegments failed.
type LoadFailed struct {
	Parts []PartEpoch
	Added bool
	No    uint64
}

// WorkResult is the ledger's result for one Work of a batch.
type WorkResult struct {
	// Fenced reports that the partition has a newer owner. The work was not committed and never will be.
	Fenced   bool
	Resent   bool // the work was already committed; Outcomes are the stored ones
	Outcomes []stock.Outcome
}

// Flushed is the result of SendFlush, with one WorkResult per Work.
type Flushed struct {
	Lane    int
	Batch   uuid.UUID
	Results []WorkResult
}

// FlushUnknown reports that the batch may or may not have been committed, for example after a lost connection.
type FlushUnknown struct {
	Lane  int
	Batch uuid.UUID
}

// FlushRefused reports that the batch violated a database constraint and was rolled back. This indicates a bug and
// raises an alarm.
type FlushRefused struct {
	Lane  int
	Batch uuid.UUID
	Cause string
}

// Released is the result of Release. Failed is true if the call failed or its response was lost.
type Released struct {
	Parts  []PartEpoch
	Failed bool
}

// Nudged is a hint that the partitions have just been released.
type Nudged struct{ Parts []stock.PartitionID }

// Overtaken is a hint that partitions were claimed under the given epochs. If the core serves such a partition under an
// older epoch, another process with the same node ID has taken it over. A flush would detect the takeover, but without
// the hint a partition with no traffic would stay unavailable until the session ends. A wrong hint only causes a new
// claim.
type Overtaken struct{ Parts []PartEpoch }

// Named lists the partitions that the ledger recently showed as owned by the given session. It lets the core discover a
// claim that committed although its response was lost. Such a partition would otherwise stay unserved, because no other
// node can claim it while the session is valid.
type Named struct {
	Session int64
	Parts   []stock.PartitionID
}

// LegsFollowed is the result of FollowLegs: the requested sub-holds (legs) and the ledger rows of their multi-segment
// holds. Legs without a row are checked again later.
type LegsFollowed struct {
	Legs []Leg
	Rows []stock.WideRow
}

// Request submits one command. The core emits exactly one Reply with the same ID.
type Request struct {
	ID      uint64
	Part    stock.PartitionID
	Command stock.Command
	// Waited is how long the client has already waited, on this or another node. It counts towards the Config.QueueWait
	// timeout; a request that has already timed out is rejected immediately.
	Waited time.Duration
}

// Freeze pauses the rebalancing of partitions with stock or a waiting room, or resumes it if the On field is false.
type Freeze struct{ On bool }

// Drain starts a graceful shutdown. The core hands over all partitions, ends its session and emits Stopped.
type Drain struct{}

// Reset discards all loaded state because the database was replaced, for example by a restore or a failover.
type Reset struct{ Cause string }

func (Tick) input()          {}
func (View) input()          {}
func (Segments) input()      {}
func (Rooms) input()         {}
func (SessionOpened) input() {}
func (SessionFailed) input() {}
func (Renewed) input()       {}
func (RenewFailed) input()   {}
func (Claimed) input()       {}
func (ClaimFailed) input()   {}
func (Loaded) input()        {}
func (LoadFailed) input()    {}
func (Flushed) input()       {}
func (FlushUnknown) input()  {}
func (FlushRefused) input()  {}
func (Released) input()      {}
func (Nudged) input()        {}
func (Overtaken) input()     {}
func (Named) input()         {}
func (LegsFollowed) input()  {}
func (Request) input()       {}
func (Freeze) input()        {}
func (Drain) input()         {}
func (Reset) input()         {}
