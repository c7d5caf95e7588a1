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

// inReach checks that a hold takes from the allocations that it has asked for (A1).
func (c *checker) inReach(op *stock.Op) {
	s := c.w.ledger.segments[segmentKey{op.Event, op.Segment}]
	for _, m := range op.Moves {
		a := s.seats[m.Seat.Index()].Allocation
		if !a.In(c.reach[op.Hold]) {
			c.w.fail("A1: hold %.8v reaches %b and gets seat %d of allocation %d", op.Hold, c.reach[op.Hold], m.Seat, a)
		}
		if a != stock.Public {
			c.w.some[SawAllocatedHeld]++
		}
	}
}

// lotsOf counts the allocations of a segment by its rows.
func lotsOf(s *segmentRow) (lots [allocations]stock.Counts) {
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

// allotted checks that no allocation has given more than it has (A1).
func (c *checker) allotted(s *segmentRow) {
	for a, lot := range lotsOf(s) {
		if lot.Free < 0 {
			c.w.fail("A1: allocation %d of segment %d has %+v", a, s.ref.Segment, lot)
		}
	}
}

// sameLots checks that an owner reports the allocations that the ledger has (A1).
func (c *checker) sameLots(p *process, s *segmentRow) {
	state, _ := p.core.Segment(s.ref.Event, s.ref.Segment)
	for a, want := range lotsOf(s) {
		got := state.CountsIn(stock.Allocation(a).Mask())
		if got.Apart, got.Named = 0, false; got != want {
			c.w.fail("A1: allocation %d of segment %d has %+v at %s, %+v in the ledger", a, s.ref.Segment, got, p.name, want)
		}
	}
}

// step checks that a segment takes its step once, and moves nothing that it was not asked for (A2).
func (c *checker) step(op *stock.Op) {
	key, m := stepKey{op.Hold, op.Segment}, c.w.ledger.moveOf(op.Hold)
	if c.steps[key] {
		c.w.fail("A2: segment %d takes its step of move %v twice", op.Segment, op.Hold)
	}
	c.steps[key] = true
	asked := m.Steps[slices.IndexFunc(m.Steps, func(s owner.MoveStep) bool { return s.Segment == op.Segment })]
	for _, seat := range op.Moves {
		if !asked.Selects(seat.Seat.Index()) || !seat.Allocation.In(asked.From) {
			c.w.fail("A2: move %v takes seat %d of allocation %d unasked", op.Hold, seat.Seat, seat.Allocation)
		}
	}
	switch added := c.w.ledger.segments[segmentKey{op.Event, op.Segment}].added; {
	case op.Quantity == 0:
	case asked.Resize && added != asked.Added:
		c.w.fail("A2: an area was to have %+d places, and has %+d", asked.Added, added)
	case asked.Resize:
		c.w.some[SawResized]++
	case op.Area:
		c.w.some[SawPlacesMoved]++
	default:
		c.w.some[SawSeatsMoved]++
	}
}

// moveEnded checks that no move ends half done (A2).
func (c *checker) moveEnded(m *moveRow) {
	if len(m.moved) < len(m.Steps) && (m.Quantity == 0 || m.sum() < m.Quantity) {
		c.w.fail("A2: move %v ends with %d of %d steps", m.ID, len(m.moved), len(m.Steps))
	}
}
