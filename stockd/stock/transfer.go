package stock

import (
	"fmt"

	"github.com/google/uuid"
)

// transfer is an uncommitted transfer of n units of capacity to or from another segment of the same area.
type transfer struct {
	kind Kind
	n    int32
}

// applyGrant sends public capacity to another segment of the area, or receives it. To prevent overselling, outgoing
// capacity is deducted immediately, while incoming capacity is added only on commit.
func (s *Segment) applyGrant(cmd *Command, now int64) Effect {
	if s.layout != nil || cmd.Other <= 0 || cmd.Other == s.no || cmd.Ask.Quantity < 0 {
		return reject(CodeInvalid)
	}
	if _, busy := s.grants[cmd.Hold]; busy {
		return reject(CodeBusy)
	}
	n := cmd.Ask.Quantity
	if cmd.Kind == KindGrantOut {
		if n == 0 && now >= s.consolidateUntil {
			n = s.freeUnits(Public) / 2
		}
		n = min(n, s.freeUnits(Public))
		if n == 0 {
			return Effect{Answer: Answer{Code: CodeAllHeld, Moving: len(s.grants) > 0}}
		}
		s.capacity -= n
	} else if n == 0 {
		return reject(CodeInvalid)
	}
	if s.grants == nil {
		s.grants = map[uuid.UUID]transfer{}
	}
	s.grants[cmd.Hold] = transfer{cmd.Kind, n}
	op := s.newOp(cmd, cmd.Kind)
	op.Other, op.Quantity = cmd.Other, n
	return Effect{Op: op}
}

// settleGrant credits a committed incoming transfer, or restores the capacity of a rejected outgoing one.
func (s *Segment) settleGrant(op *Op, outcome Outcome) Answer {
	g, found := s.grants[op.Hold]
	if !found || g.kind != op.Kind || g.n != op.Quantity {
		return Answer{Code: CodeBusy} // the segment was reloaded after Apply
	}
	delete(s.grants, op.Hold)
	if (outcome == OutcomeApplied) == (op.Kind == KindGrantIn) {
		s.capacity += g.n
	}
	if outcome != OutcomeApplied {
		return rejectionFor(op, outcome)
	}
	return Answer{Code: CodeOK, Granted: g.n}
}

// checkGrants verifies that each in-flight transfer has a valid kind and a positive quantity.
func (s *Segment) checkGrants() error {
	for id, g := range s.grants {
		if g.n <= 0 || g.kind != KindGrantOut && g.kind != KindGrantIn {
			return fmt.Errorf("%w: grant %v of kind %d moves %d", ErrBroken, id, g.kind, g.n)
		}
	}
	return nil
}

// SharesMax is the maximum number of segments into which an area is sharded. Collecting an area's last free units in
// one segment costs one call per segment. More segments would not add throughput either: sixteen owners already outpace
// the ledger.
const SharesMax = 16

// SplitArea divides an area's capacity evenly into segments of at most limit units and returns their capacities,
// primary segment first. Segments exceed limit if more than SharesMax would be needed. If limit <= 0, the area is not
// split.
func SplitArea(capacity, limit int32) []int32 {
	if limit <= 0 || capacity <= limit {
		return []int32{capacity}
	}
	k := min((capacity-1)/limit+1, SharesMax)
	parts := make([]int32, k)
	for i := range parts {
		parts[i] = capacity / k
		if int32(i) < capacity%k {
			parts[i]++
		}
	}
	return parts
}

// Share is the input for rebalancing capacity within a sharded area: the number of free units that one segment last
// reported. It may be stale, so it is only a hint.
type Share struct {
	No   SegmentNo
	Free int32
}

// Grant is a request to transfer capacity between two segments of an area. Quantity is the maximum to transfer; 0 means
// half of the sender's free units.
type Grant struct {
	From, To SegmentNo
	Quantity int32
}

// Untaken is a capacity transfer between two segments of an area that the sender has committed but the receiver has not
// yet been credited with.
type Untaken struct {
	ID    uuid.UUID
	Event EventID
	Grant
}

// All is the Grant.Quantity that transfers all free units.
const All = MaxIndex

// Tail returns the number of free units at or below which a sharded area moves them all to its first (primary) segment,
// so that the last tickets are not fragmented. The threshold is one maximum-size hold per segment, capped at an eighth
// of the area's capacity (the opened parameter).
func Tail(segments int, opened int32) int32 {
	return max(1, min(int32(segments)*QuantityMax, opened/8))
}

// Balance returns the capacity transfer, if any, that the segment self should start. The shares parameter lists all
// segments of the area, primary first, and the opened parameter is the area's capacity.
//
// Once the area's free count is at most the [Tail] threshold, the segment sends all its free units to the primary
// segment. Above twice that threshold, a segment with less than a quarter of the average free count requests half of
// the free units of the segment that has the most. The gap between the thresholds prevents oscillation.
func Balance(self SegmentNo, shares []Share, opened int32) (Grant, bool) {
	var total, ownFree int32
	var largest Share
	for _, s := range shares {
		total += s.Free
		if s.No == self {
			ownFree = s.Free
		} else if s.Free > largest.Free {
			largest = s
		}
	}
	tail := Tail(len(shares), opened)
	switch home := shares[0].No; {
	case total <= tail:
		return Grant{self, home, All}, self != home && ownFree > 0
	case total > 2*tail && ownFree < total/int32(len(shares))/4:
		return Grant{largest.No, self, 0}, largest.Free > 1
	}
	return Grant{}, false
}
