package stock

import (
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// allotTo starts moving the public seats selected by in to another allocation.
func allotTo(s *Segment, to Allocation, in func(index int32) bool) *Op {
	a := Allot{To: to}
	for i := range s.capacity {
		if in(i) {
			a.Select(i)
		}
	}
	return s.Apply(Command{Kind: KindAllot, Event: testEvent, Segment: testSegment, Hold: testID('m', 1), Allot: &a},
		0).Op
}

func holdFor(s *Segment, n int, ask Ask) Answer {
	effect := s.Apply(Command{Kind: KindHold, Event: testEvent, Segment: testSegment, Hold: testID('h', n), TTL: testTTL,
		Ask: ask}, 1_000_000)
	if effect.Op == nil {
		return effect.Answer
	}
	return s.Settle(effect.Op, OutcomeApplied, 1_000_000)
}

// A search must select the same seats as it would if all ineligible and moving seats were taken.
func TestIneligibleSeatsAreTreatedAsTaken(t *testing.T) {
	t.Parallel()
	const seats = 240
	specs := stadium(seats)
	for i := 0; i < seats; i += 23 {
		specs[i].Flags, specs[i].Companions, specs[i+1].Flags = SeatAccessible, []int32{int32(i + 1)}, SeatCompanion
	}
	layout, err := NewLayout(specs)
	if err != nil {
		t.Fatal(err)
	}
	rapid.Check(t, func(t *rapid.T) {
		var allocationOf []Allocation
		for len(allocationOf) < seats {
			a := Allocation(rapid.IntRange(0, 3).Draw(t, "allocation"))
			allocationOf = append(allocationOf, slices.Repeat([]Allocation{a}, rapid.IntRange(1, 20).Draw(t, "run"))...)
		}
		divided, plain := NewSegment(layout, testEvent, testSegment), NewSegment(layout, testEvent, testSegment)
		for a := Public + 1; a <= 3; a++ {
			if op := allotTo(divided, a, func(i int32) bool { return allocationOf[i] == a }); a < 3 {
				divided.Settle(op, OutcomeApplied, 0)
			}
		}
		mask := rapid.Uint64Range(0, 15).Draw(t, "reach")
		for i, a := range allocationOf[:seats] {
			if a == 3 || !a.In(mask) {
				holdFor(plain, 1000+i, Ask{Seats: []SeatAsk{{Seat: NewSeatID(testSegment, int32(i))}}})
			}
		}
		selection := func(a Answer) []any {
			if a.Hold != nil {
				return []any{a.Hold.Seats, a.Rung}
			}
			return []any{a.Conflicts, a.Alternatives}
		}
		for n := range 40 {
			ask := Ask{Quantity: rapid.Int32Range(1, 9).Draw(t, "party"), Accessible: int32(n % 8 / 7),
				Together: Together(rapid.IntRange(0, 2).Draw(t, "together")), Orphans: Orphans(n % 3)}
			if n%5 == 0 {
				seat := NewSeatID(testSegment, rapid.Int32Range(0, seats-1).Draw(t, "seat"))
				ask = Ask{Seats: []SeatAsk{{Seat: seat}}, Nearest: n%2 == 0}
			}
			want := selection(holdFor(plain, n, ask))
			ask.Allocations = mask
			if got := selection(holdFor(divided, n, ask)); !reflect.DeepEqual(got, want) {
				t.Fatalf("%+v: got %v, want %v", ask, got, want)
			}
		}
		if err := divided.Check(); err != nil {
			t.Fatal(err)
		}
	})
}

// Rebalancing must not take back units that the primary segment consolidates for an allocation move.
func TestPrimarySegmentKeepsConsolidatedUnits(t *testing.T) {
	t.Parallel()
	s := NewArea(testEvent, testSegment, 40)
	cmd := Command{Kind: KindAllot, Event: testEvent, Segment: testSegment, Hold: testID('m', 1),
		Allot: &Allot{To: 1, Quantity: 45, Gather: true}}
	if a := s.Apply(cmd, 1000).Answer; a.Code != CodeAllHeld {
		t.Fatalf("%+v", a)
	}
	cmd.Kind, cmd.Other = KindGrantOut, testSegment+1
	if s.Apply(cmd, 1001).Op != nil || s.Apply(cmd, 1000+consolidateMs).Op == nil {
		t.Error("the primary segment transferred units during consolidation, or did not resume afterwards")
	}
}
