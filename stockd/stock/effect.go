package stock

import (
	"time"

	"github.com/google/uuid"
)

// State is the state of a seat or unit. The values are stored in the ledger.
type State int16

const (
	Available State = iota
	Held
	Paying
	Sold
)

// Pack encodes seat states compactly for availability reports: two bits per seat, least significant bits first.
func Pack(states []State) []byte {
	if len(states) == 0 {
		return nil
	}
	b := make([]byte, (len(states)+3)/4)
	for i, s := range states {
		b[i/4] |= byte(s&3) << (i % 4 * 2)
	}
	return b
}

// Effect is the result of Segment.Apply. If the Op field is set, the caller must commit the operation and pass it to
// Segment.Settle before responding. Otherwise the Answer field holds a rejection that needs no commit and can be
// returned immediately.
type Effect struct {
	Op     *Op
	Answer Answer
}

// Op is an operation to commit to the ledger. It is tentative until it is passed to Segment.Settle.
type Op struct {
	Kind       Kind
	Event      EventID
	Segment    SegmentNo
	Area       bool // Moves refers to area units, whose rows a hold inserts
	Hold       uuid.UUID
	Other      SegmentNo // peer segment of a capacity transfer of Quantity units
	Generation int32
	Leg        bool // the seats form a leg, and Generation is its attempt number
	Quantity   int32
	Request    Request
	Quotas     []Quota
	Order      uuid.UUID
	Attempt    int32
	Free       bool
	Deadline   int64 // Unix ms; for KindHold and KindExtend
	MaxExpires int64 // Unix ms; for KindHold
	Moves      []SeatTransition
	NewOrder   *NewOrder
	// Refused is the result that a KindNote records, so that a retry gets the same one.
	Refused Code
	// Source and Target are the allocations of a KindAllot. For seats, the source is in Moves instead.
	Source, Target Allocation
}

// SeatTransition is the state transition of one seat or unit in an operation. Ver is its version after the transition.
type SeatTransition struct {
	Seat       SeatID
	Ver        int32
	From, To   State
	Type       int16      // ticket type
	Allocation Allocation // before the operation
}

// Outcome is the ledger's result for one operation. The values must match those in the ledger's SQL functions.
type Outcome int16

const (
	OutcomeApplied     Outcome = 0
	OutcomeReplay      Outcome = 10 // the request was already applied
	OutcomeKeyReused   Outcome = 11 // the idempotency key was used with a different payload
	OutcomeHoldGone    Outcome = 20 // compare-and-set on the hold row failed
	OutcomeNotExpired  Outcome = 21 // the deadline has not passed by the ledger's clock
	OutcomeOrderNo     Outcome = 30 // the order's state does not allow the operation
	OutcomeOrderLocked Outcome = 31 // the order row is locked; retryable
	OutcomeOrderOpen   Outcome = 32 // the hold already has an open order
	// OutcomeLimitBusy means that a limit is exceeded only because of unconfirmed multi-segment holds, so a retry may
	// succeed. See OutcomeLimit for the final rejection.
	OutcomeLimitBusy Outcome = 41
	OutcomeGrantGone Outcome = 50 // the capacity transfer does not exist or was already received
	OutcomeNotSold   Outcome = 51 // another segment of the area still has unsold units
	OutcomeNotTrying Outcome = 60 // this attempt of the multi-segment hold is not in progress
	OutcomeLegStays  Outcome = 61 // the multi-segment hold still needs the leg
	OutcomeLacking   Outcome = 62 // the seats do not match those of the multi-segment hold
	OutcomeFenced    Outcome = 99 // the partition has a newer owner
)

// Code classifies the result of a command. The API maps it to a problem type.
type Code int16

const (
	CodeOK Code = iota
	CodeReplay
	CodeSeatTaken
	CodeAllHeld
	CodeSoldOut
	CodeNotTogether
	CodeWouldOrphan
	CodeLimitReached
	CodeLimitBusy // the buyer has unconfirmed holds; retryable
	CodeHoldExpired
	CodeHoldNotYours
	CodeNoHold
	CodeIllegal // illegal state transition
	CodeKeyReused
	CodeKeyInFlight
	CodeUnknownSeat
	CodeBusy // the hold has an operation in flight; retryable
	CodeInvalid
)

// Answer is the result of a command, ready to be returned to the client.
type Answer struct {
	Code Code `json:"code"`
	// Hold is the state of the hold after the operation, or nil if there is none.
	Hold *HoldView `json:"hold,omitempty"`
	// Rung is the best-available strategy that succeeded, from RungTogether on. It is 0 for specifically requested seats.
	Rung int8 `json:"rung,omitempty"`
	// Substituted reports whether a requested seat was replaced because of Ask.Nearest.
	Substituted bool `json:"substituted,omitempty"`
	// Conflicts lists the requested seats that are unavailable. Alternatives lists equivalent free seats.
	Conflicts    []SeatID `json:"conflicts,omitempty"`
	Alternatives []SeatID `json:"alternatives,omitempty"`
	// LargestRun is the size of the largest party that can be seated together, for CodeNotTogether.
	LargestRun int32 `json:"largest_run,omitempty"`
	// FreeEstimate is the time until the next hold expires, for CodeAllHeld.
	FreeEstimate time.Duration `json:"free_estimate,omitempty"`
	// MayReturn reports, after a failed best-available search, whether any matching seats are held or pinned.
	MayReturn bool `json:"may_return,omitempty"`
	// Moving reports, for CodeAllHeld, whether the segment has a capacity transfer in flight. The area may then have free
	// units that no segment counts.
	Moving bool `json:"moving,omitempty"`
	// Granted is the number of seats or units moved by a capacity transfer or by a step of an allocation move.
	Granted int32 `json:"granted,omitempty"`
	// Limit, Used and Dimension describe the exceeded limit, for CodeLimitReached. Used is -1 if unknown.
	Limit     int32     `json:"limit,omitempty"`
	Used      int32     `json:"used,omitempty"`
	Dimension Dimension `json:"dimension,omitempty"`
	// Seq is the partition's sequence number under which the operation was committed, or 0 if there was no commit.
	Seq int64 `json:"seq,omitempty"`
}

// HoldView is a snapshot of a hold.
type HoldView struct {
	ID         uuid.UUID  `json:"id"`
	Event      EventID    `json:"event"`
	Segment    SegmentNo  `json:"segment"` // 0 for a multi-segment hold
	Generation int32      `json:"generation"`
	State      State      `json:"state"` // Held, Paying or Sold
	Seats      []HeldSeat `json:"seats"`
	Deadline   int64      `json:"deadline"`    // Unix ms
	MaxExpires int64      `json:"max_expires"` // Unix ms
	Order      uuid.UUID  `json:"order"`
	Attempt    int32      `json:"attempt,omitempty"`
	Terms      Terms      `json:"terms,omitzero"`
}

// HeldSeat is one seat of a hold.
type HeldSeat struct {
	Seat     SeatID `json:"seat"`
	Category int16  `json:"category"`
	Type     int16  `json:"type"`
}

// Counts contains a segment's totals. Free + Held + Paying + Sold always equals Capacity.
type Counts struct {
	Capacity, Free, Held, Paying, Sold int32
	// The Apart and Named fields are set in counts that cover only some allocations. Apart is the capacity of the excluded
	// named allocations. Named is true if the public allocation is excluded.
	Apart int32 `json:"-"`
	Named bool  `json:"-"`
}

// Count adds n to the total for state.
func (c *Counts) Count(state State, n int32) {
	*[...]*int32{&c.Free, &c.Held, &c.Paying, &c.Sold}[state] += n
}

// Add adds the totals of o to c if sign is 1, and subtracts them if sign is -1.
func (c *Counts) Add(o Counts, sign int32) {
	c.Capacity, c.Free = c.Capacity+sign*o.Capacity, c.Free+sign*o.Free
	c.Held, c.Paying, c.Sold = c.Held+sign*o.Held, c.Paying+sign*o.Paying, c.Sold+sign*o.Sold
}
