package stock

import (
	"reflect"
	"runtime"
	"slices"
	"syscall"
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

// BenchmarkTenAllocations sells out 100,000 seats, alternating between no allocations and ten. Half of the seats are
// public; the rest are assigned round-robin in runs of 250 that cross blocks. Every second buyer uses a named
// allocation, with or without Public. The metric of-without is the ratio of CPU time per party.
func BenchmarkTenAllocations(b *testing.B) {
	layout := stadiumLayout(b, 100_000)
	for name, also := range map[string]uint64{"alone": 0, "with public": Public.Mask()} {
		b.Run(name, func(b *testing.B) {
			var without, with sellOut
			for b.Loop() {
				without.Segment, without.masks = NewSegment(layout, testEvent, testSegment), []uint64{1}
				with.Segment = NewSegment(layout, testEvent, testSegment)
				for a := Public + 1; a < 10; a++ {
					with.Settle(allotTo(with.Segment, a, func(i int32) bool { return i/250%18 == 2*int32(a)-1 }), OutcomeApplied,
						0)
					with.masks = append(with.masks, 1, a.Mask()|also)
				}
				runtime.GC()
				for len(without.masks)+len(with.masks) > 0 {
					without.serveBatch()
					with.serveBatch()
				}
			}
			b.ReportMetric(with.mean(), "ns/party")
			b.ReportMetric(with.mean()/without.mean(), "of-without")
		})
	}
}

// sellOut runs best-available searches for several kinds of buyer until none finds seats.
type sellOut struct {
	*Segment
	masks   []uint64
	parties int
	cpuTime int64
}

func (s *sellOut) mean() float64 { return float64(s.cpuTime) / float64(s.parties) }

// serveBatch serves up to a thousand parties and adds the CPU time to s.cpuTime.
func (s *sellOut) serveBatch() {
	ask, seats, begin := Ask{Together: TogetherAny}, make([]heldSeat, 0, QuantityMax), processorTime()
	for end := s.parties + 1000; s.parties < end && len(s.masks) > 0; s.parties++ {
		at := s.parties % len(s.masks)
		s.beginSearch(s.masks[at])
		if s.choose(partySize(s.parties), &ask, filter{}) == 0 && s.choose(1, &ask, filter{}) == 0 {
			s.masks = slices.Delete(s.masks, at, at+1)
		}
		seats = seats[:0]
		for _, index := range s.picked {
			s.takeSeat(1, index)
			seats = append(seats, heldSeat{index: index})
		}
		s.reindex(seats)
	}
	s.cpuTime += processorTime() - begin
}

// processorTime returns the CPU time used by this process, in nanoseconds.
func processorTime() int64 {
	var used syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &used) // fails only on invalid arguments
	return used.Utime.Nano() + used.Stime.Nano()
}
