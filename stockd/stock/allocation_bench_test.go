package stock

import (
	"runtime"
	"slices"
	"syscall"
	"testing"

	"ticketrush/internal/bound"
)

// BenchmarkTenAllocations sells out 100,000 seats, alternating between no allocations and ten. Half of the seats are
// public; the rest are assigned round-robin in runs of 250 that cross blocks. Every second buyer uses a named
// allocation, with or without Public.
func BenchmarkTenAllocations(b *testing.B) {
	layout := stadiumLayout(b, 100_000)
	for name, also := range map[string]uint64{"alone": 0, "with public": Public.Mask()} {
		b.Run(name, func(b *testing.B) {
			var times, ratios []float64
			for b.Loop() {
				for range 21 {
					without, with := sellOutInTurns(layout, also)
					times, ratios = append(times, with), append(ratios, with/without)
				}
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(bound.Median(times), "ns/party")
			bound.AtMost(b, "CPU time with ten allocations over none, "+name, bound.Median(ratios), 1.1)
		})
	}
}

// sellOutInTurns returns the CPU time per party without and with allocations. Buyers of a named allocation can also
// access those in the given mask.
func sellOutInTurns(layout *Layout, also uint64) (withoutNs, withNs float64) {
	without := sellOut{Segment: NewSegment(layout, testEvent, testSegment), masks: []uint64{1}}
	with := sellOut{Segment: NewSegment(layout, testEvent, testSegment)}
	for a := Public + 1; a < 10; a++ {
		with.Settle(allotTo(with.Segment, a, func(i int32) bool { return i/250%18 == 2*int32(a)-1 }), OutcomeApplied, 0)
		with.masks = append(with.masks, 1, a.Mask()|also)
	}
	runtime.GC()
	for len(without.masks)+len(with.masks) > 0 {
		without.serveBatch()
		with.serveBatch()
	}
	return without.mean(), with.mean()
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
