package owner

import (
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// Effect is an action that the caller of Core.Step must perform.
type Effect interface{ effect() }

// OpenSession requests a new session from the ledger: the lease under which this node may own partitions. Sent is the
// monotonic time of the request, and must be copied to the result, SessionOpened.
type OpenSession struct{ Sent time.Duration }

// Renew extends the node's session (its lease on its partitions). The new lease is measured from the time in the Sent
// field, which is taken before the request is sent.
type Renew struct {
	Session int64
	Sent    time.Duration
}

// EndSession closes a session. It has no result.
type EndSession struct{ Session int64 }

// ClaimParts requests ownership of partitions from the ledger. The result is Claimed or ClaimFailed.
type ClaimParts struct {
	Session int64
	Parts   []stock.PartitionID
}

// PartEpoch identifies one ownership period of a partition.
type PartEpoch struct {
	Part  stock.PartitionID
	Epoch int64
}

// Load reads the stock of newly claimed partitions from the ledger. It must run as a separate SQL statement after the
// claim, so that its snapshot includes the previous owner's last commits.
type Load struct{ Parts []PartEpoch }

// LoadSegments reads additional segments of partitions that are already served. The No field numbers the request and
// must be copied to the result, so that the core can discard stale results.
type LoadSegments struct {
	No       uint64
	Parts    []PartEpoch
	Segments []SegmentRef
}

// Work is one partition's share of a flush: the stock operations to commit, with the ownership epoch and sequence
// number by which the ledger detects a stale owner or a resent batch.
type Work struct {
	Part       stock.PartitionID
	Epoch, Seq int64
	Ops        []*stock.Op
}

// Batch is the content of one flush. It is immutable once sent.
type Batch struct {
	ID      uuid.UUID
	Session int64
	Now     int64 // Unix ms
	Works   []Work
}

// SendFlush commits a batch on a lane (flush connection). The Resend field counts the earlier attempts.
type SendFlush struct {
	Lane   int
	Batch  *Batch
	Resend int
}

// PartRelease is a partition to hand over, with the remaining TTLs of its holds.
type PartRelease struct {
	Part  stock.PartitionID
	Epoch int64
	Lives []stock.Life
}

// Release gives up ownership of partitions in one statement. The result is Released.
type Release struct {
	Session int64
	Parts   []PartRelease
	Empty   bool // the partitions have neither stock nor a waiting room, so their release is not urgent
}

// Leg identifies a sub-hold of a multi-segment hold and the segment that contains it.
type Leg struct {
	Event   stock.EventID
	Segment stock.SegmentNo
	stock.Leg
}

// FollowLegs checks whether sub-holds (legs) can be freed, by reading the ledger rows of their multi-segment holds. The
// ledger first ends the holds that have timed out: it drops unconfirmed ones and expires confirmed ones. The result is
// LegsFollowed; a failure is not reported.
type FollowLegs struct{ Legs []Leg }

// Problem is the reason why a request has no result from the engine. Every problem is transient: the request can be
// retried with the same idempotency key.
type Problem int8

const (
	ProblemNone       Problem = iota
	ProblemNotOwner           // this node neither owns the partition nor expects to
	ProblemMoving             // the partition is changing owners or loading
	ProblemLedgerAway         // the ledger is unavailable; the request may have been committed
	ProblemOverloaded         // the request was shed because of overload
	ProblemFailed             // an internal error forced a reload of the partition
)

// Reply is the response to a Request.
type Reply struct {
	ID         uint64
	Answer     stock.Answer
	Problem    Problem
	RetryAfter time.Duration // set only with a Problem
}

// Serving reports that the node has started serving partitions, or has stopped if the On field is false.
type Serving struct {
	Parts   []PartEpoch
	On      bool
	Session int64 // set only if On is true
}

// Nudge notifies another node that partitions are free for it to claim.
type Nudge struct {
	Node  string
	Parts []stock.PartitionID
}

// SegmentState is the owner's snapshot of a segment. Seats contains the seat states encoded by stock.Pack, and is nil
// for an area.
type SegmentState struct {
	Event      stock.EventID
	Segment    stock.SegmentNo
	Part       stock.PartitionID
	Epoch, Seq int64
	Counts     stock.Counts
	// Run is the length of the longest run of free public seats. It is also 0 from nodes that do not report it.
	Run   int32 `json:",omitempty"`
	Seats []byte
	// The Lots field holds each named allocation's share of the counts, and the Allocations field holds the allocation of
	// each seat. Both fields are empty if all stock is public.
	Lots        []stock.Lot `json:",omitempty"`
	Allocations []uint8     `json:",omitempty"`
}

// Changed reports segments whose counts or seats have changed. Receivers keep the state with the highest (Epoch, Seq).
type Changed struct{ Segments []SegmentState }

// Alarm reports a failure that needs an operator's attention.
type Alarm struct {
	Part stock.PartitionID
	Kind string // "constraint", "panic", "load" or "reset"
	Text string
}

// Stopped reports that a Drain is complete.
type Stopped struct{}

func (OpenSession) effect()  {}
func (Renew) effect()        {}
func (EndSession) effect()   {}
func (ClaimParts) effect()   {}
func (Load) effect()         {}
func (LoadSegments) effect() {}
func (SendFlush) effect()    {}
func (Release) effect()      {}
func (Reply) effect()        {}
func (Serving) effect()      {}
func (Nudge) effect()        {}
func (Changed) effect()      {}
func (Alarm) effect()        {}
func (FollowLegs) effect()   {}
func (Stopped) effect()      {}
