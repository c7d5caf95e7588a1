package sim

import (
	"slices"

	"github.com/google/uuid"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

type stepKey struct {
	move    uuid.UUID
	segment stock.SegmentNo
}

// checkRequestedAllocations checks that a hold takes seats only from the allocations that it requested (A1).
func (c *checker) checkRequestedAllocations(op *stock.Op) {
	s := c.w.ledger.segments[segmentKey{op.Event, op.Segment}]
	for _, m := range op.Moves {
		a := s.seats[m.Seat.Index()].Allocation
		if !a.In(c.requestedMasks[op.Hold]) {
			c.w.fail("A1: hold %.8v requested allocations %b but got seat %d of allocation %d",
				op.Hold, c.requestedMasks[op.Hold], m.Seat, a)
		}
		if a != stock.Public {
			c.w.seen[SawAllocatedHeld]++
		}
	}
}

// allocationCounts computes the counts of each allocation from a segment's rows.
func allocationCounts(s *segmentRow) (lots [allocations]stock.Counts) {
	if s.area {
		lots[stock.Public].Capacity = s.capacity
	}
	for a, n := range s.places {
		lots[a].Capacity += n
		lots[stock.Public].Capacity -= n
	}
	for _, seat := range s.seats {
		if lots[seat.Allocation].Count(seat.State, 1); !s.area {
			lots[seat.Allocation].Capacity++
		}
	}
	for a := range lots {
		lots[a].Free = lots[a].Capacity - lots[a].Held - lots[a].Paying - lots[a].Sold
	}
	return lots
}

// checkAllocations checks that no allocation of a segment is oversold (A1).
func (c *checker) checkAllocations(s *segmentRow) {
	for a, lot := range allocationCounts(s) {
		if lot.Free < 0 {
			c.w.fail("A1: allocation %d of segment %d has %+v", a, s.ref.Segment, lot)
		}
	}
}

// checkOwnerAllocations checks that an owner's allocation counts match the ledger (A1).
func (c *checker) checkOwnerAllocations(p *process, s *segmentRow) {
	state, _ := p.core.Segment(s.ref.Event, s.ref.Segment)
	for a, want := range allocationCounts(s) {
		got := state.CountsIn(stock.Allocation(a).Mask())
		if got.Apart, got.Named = 0, false; got != want {
			c.w.fail("A1: allocation %d of segment %d has %+v at %s, %+v in the ledger", a, s.ref.Segment, got, p.name, want)
		}
	}
}

// checkMoveStep checks that a segment applies a move step at most once, and moves only the requested stock (A2).
func (c *checker) checkMoveStep(op *stock.Op) {
	key, m := stepKey{op.Hold, op.Segment}, c.w.ledger.moveOf(op.Hold)
	if c.steps[key] {
		c.w.fail("A2: segment %d applies its step of move %v twice", op.Segment, op.Hold)
	}
	c.steps[key] = true
	asked := m.Steps[slices.IndexFunc(m.Steps, func(s owner.MoveStep) bool { return s.Segment == op.Segment })]
	for _, seat := range op.Moves {
		if !asked.Selects(seat.Seat.Index()) || !seat.Allocation.In(asked.From) {
			c.w.fail("A2: move %v takes seat %d of allocation %d, which it did not select", op.Hold, seat.Seat, seat.Allocation)
		}
	}
	switch added := c.w.ledger.segments[segmentKey{op.Event, op.Segment}].added; {
	case op.Quantity == 0:
	case asked.Resize && added != asked.Added:
		c.w.fail("A2: an area was to be resized by %+d units, but was resized by %+d", asked.Added, added)
	case asked.Resize:
		c.w.seen[SawResized]++
	case op.Area:
		c.w.seen[SawPlacesMoved]++
	default:
		c.w.seen[SawSeatsMoved]++
	}
}

// moveEnded checks that a finished move has applied all its steps or reached its quantity (A2).
func (c *checker) moveEnded(m *moveRow) {
	if len(m.moved) < len(m.Steps) && (m.Quantity == 0 || m.sum() < m.Quantity) {
		c.w.fail("A2: move %v ends with %d of %d steps", m.ID, len(m.moved), len(m.Steps))
	}
}
