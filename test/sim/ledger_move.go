package sim

import (
	"slices"

	"github.com/google/uuid"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// moveRow tracks a transfer of inventory between allocations (named shares of an event's stock). The transfer runs one
// segment at a time, and the row records the quantity moved in each finished segment.
type moveRow struct {
	owner.Move
	done  bool
	moved map[stock.SegmentNo]int32
}

// MoveInsert stores a new allocation move.
func (l *Ledger) MoveInsert(m owner.Move) {
	l.moves = append(l.moves, &moveRow{Move: m, moved: map[stock.SegmentNo]int32{}})
}

func (l *Ledger) moveOf(id uuid.UUID) *moveRow {
	return l.moves[slices.IndexFunc(l.moves, func(m *moveRow) bool { return m.ID == id })]
}

func (m *moveRow) sum() (n int32) {
	for _, moved := range m.moved {
		n += moved
	}
	return n
}

// takeSteps records each step of an allocation move once, and updates the allocations of areas. Numbered seats are
// moved by writeSeats instead.
func (f *flush) takeSteps() error {
	for i := range f.ops {
		op := &f.ops[i]
		if !f.pending(i) || op.Kind != stock.KindAllot {
			continue
		}
		m, s := f.moveOf(op.Hold), f.segments[segmentKey{op.Event, op.Segment}]
		if _, taken := m.moved[op.Segment]; taken && f.mutant != StepTakenTwice {
			f.out[i] = stock.OutcomeReplay
			continue
		}
		if m.moved[op.Segment] = op.Quantity; m.done || m.Quantity > 0 && m.sum() > m.Quantity {
			return constraintError("move %v does not allow this step of segment %d", m.ID, op.Segment)
		}
		if op.Area {
			s.allot(op.Source, -op.Quantity)
			s.allot(op.Target, op.Quantity)
		}
	}
	return nil
}

// allot adds n units of an area to the given allocation. Units moved to stock.Outside reduce the area's capacity.
func (s *segmentRow) allot(a stock.Allocation, n int32) {
	switch {
	case a == stock.Outside:
		s.capacity, s.added = s.capacity-n, s.added-n
	case a != stock.Public:
		s.places[a] += n
	}
}
