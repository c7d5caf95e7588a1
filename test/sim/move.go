package sim

import (
	"context"
	"maps"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// allocations is the number of allocations per event, including the public one.
const allocations = 3

// randomAllocations returns a random allocation mask for a request, or 0 in seeds without moves.
func (w *World) randomAllocations() uint64 {
	if !w.plan.moves {
		return 0
	}
	return w.rng.Uint64N(1 << allocations)
}

// scheduleMoves periodically creates allocation moves until the faults end. It also runs each unfinished move on a
// random process, so a move often runs on several at once.
func (w *World) scheduleMoves() {
	w.after(w.between(20*time.Millisecond, 200*time.Millisecond), w.scheduleMoves)
	if !w.healed && w.chance(2) {
		w.ledger.MoveInsert(w.newMove())
	}
	for _, m := range w.ledger.moves {
		if p := w.randomProcess(); p != nil && !m.done {
			p.deliver(func() { p.runMove(m) })
		}
	}
}

func (w *World) newMove() owner.Move {
	w.ids++
	event := w.catalog[w.rng.IntN(len(w.catalog))].Event
	m := owner.Move{ID: makeID(8, w.ids), Event: event, Quantity: w.rng.Int32N(7)}
	from := stock.Allocation(w.rng.IntN(allocations))
	to := (from + 1 + stock.Allocation(w.rng.IntN(allocations-1))) % allocations
	for _, ref := range w.catalog {
		s := w.ledger.segments[segmentKey{ref.Event, ref.Segment}]
		if ref.Event != event || s.home != ref.Segment || w.chance(3) {
			continue
		}
		step := owner.MoveStep{Segment: ref.Segment, Allot: stock.Allot{To: to, From: from.Mask()}}
		for _, share := range w.areaShards(event, ref.Segment) {
			step.Shares = append(step.Shares, share.Segment)
		}
		if s.area && w.chance(3) {
			step.Allot = stock.Allot{Resize: true, Added: w.rng.Int32N(9) - 4}
			m.Quantity, m.Steps = 0, []owner.MoveStep{step}
			break
		}
		for i := range s.opened {
			if !s.area && w.chance(2) {
				step.Select(i)
			}
		}
		m.Steps = append(m.Steps, step)
	}
	return m
}

func (p *process) runMove(m *moveRow) {
	p.run(func(ctx context.Context, t *task) {
		if m.Run(ctx, areas{p}) == nil {
			_ = t.exec(func() {
				m.done = true
				p.w.check.moveEnded(m)
			})
		}
	})
}

func (p areas) Moved(ctx context.Context, id uuid.UUID) (map[stock.SegmentNo]int32, error) {
	return read(taskOf(ctx), func() (map[stock.SegmentNo]int32, error) {
		m := p.w.ledger.moveOf(id)
		if len(m.moved) > 0 && len(m.moved) < len(m.Steps) {
			p.w.seen[SawMoveResumed]++
		}
		return maps.Clone(m.moved), nil
	})
}
