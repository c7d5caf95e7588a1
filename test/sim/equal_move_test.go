package sim

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"ticketrush/ledger"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// TestMovesEqualPostgres is TestLedgerEqualsPostgres with allocation moves.
func TestMovesEqualPostgres(t *testing.T) {
	t.Parallel()
	compareLedgers(t, mostlyMoves,
		[]string{"step again", "allocated in area true", "allocated in area false", "added true"})
}

// allot returns the step of a new move, or repeats the previous step.
func (p *pair) allot(ref owner.SegmentRef) stock.Command {
	if n := len(p.sim.moves); n > 0 && p.sim.moves[n-1].moved[ref.Segment] > 0 && rapid.Bool().Draw(p.T, "again") {
		p.seen["step again"]++
	} else {
		from := stock.Allocation(rapid.IntRange(0, allocations-1).Draw(p.T, "from"))
		a := stock.Allot{From: from.Mask(), To: (from + 1) % allocations, Seats: []byte{0x7e},
			Quantity: rapid.Int32Range(0, 3).Draw(p.T, "places")}
		if ref.Segment == 3 && rapid.IntRange(0, 2).Draw(p.T, "resize") == 0 {
			a = stock.Allot{Resize: true, Added: rapid.Int32Range(-3, 3).Draw(p.T, "added")}
		}
		m := owner.Move{ID: p.id(), Event: p.event, Quantity: a.Quantity,
			Steps: []owner.MoveStep{{Segment: ref.Segment, Allot: a}}}
		p.must(p.db.MoveInsert(p.ctx, ledger.Move{ID: m.ID, State: ledger.MoveRunning, Request: []byte("{}"),
			DueAt: time.Now()}, m))
		p.sim.MoveInsert(m)
	}
	m := p.sim.moves[len(p.sim.moves)-1]
	return stock.Command{Kind: stock.KindAllot, Event: p.event, Segment: ref.Segment, Hold: m.ID, Allot: &m.Steps[0].Allot}
}

func (p *pair) compareAllocations() {
	all, err := p.db.StockOf(p.ctx, p.event, []stock.SegmentNo{1, 2, 3, 4}, true)
	p.must(err)
	for _, s := range p.sim.sortedSegments() {
		p.seen[fmt.Sprint("added ", s.added != 0)]++
		for a, want := range allocationCounts(s) {
			if a == 0 {
				n := p.incomingCapacity(s.ref.Segment)
				want.Capacity, want.Free = want.Capacity+n, want.Free+n
			}
			got := all[s.ref.Segment].CountsIn(stock.Allocation(a).Mask())
			got.Apart, got.Named = 0, false
			if p.assertEqual("allocation", got, want); a > 0 && want.Held > 0 {
				p.seen[fmt.Sprint("allocated in area ", s.area)]++
			}
		}
	}
}

// incomingCapacity returns the capacity in transit to a segment in the simulated ledger. Readers count it towards that
// segment.
func (p *pair) incomingCapacity(to stock.SegmentNo) (n int32) {
	for _, g := range p.sim.GrantsUntaken() {
		if g.Event == p.event && g.To == to {
			n += g.Quantity
		}
	}
	return n
}
