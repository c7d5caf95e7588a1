package stock

import (
	"math"
	"runtime"
	"slices"
	"testing"
)

// stadium returns n seats in four sections of curved rows, with blocks of 8 to 20 seats and the focal point at the
// front centre.
func stadium(n int) []SeatSpec {
	specs := make([]SeatSpec, 0, n)
	block := int32(0)
	for row := int32(0); len(specs) < n; row++ {
		radius := 20 + float64(row)
		seats := int(radius * math.Pi * 0.9 / 0.5)
		for i := 0; i < seats && len(specs) < n; i++ {
			if i%(8+int(row)%13) == 0 {
				block++
			}
			angle := math.Pi * (0.05 + 0.9*float64(i)/float64(seats))
			x, y := radius*math.Cos(angle), radius*math.Sin(angle)
			specs = append(specs, SeatSpec{
				Row: row, Block: block, X: float32(x), Y: float32(y), Distance: float32(math.Hypot(x, 2*y)),
				Category: uint8(min(row/40, 3)),
			})
		}
	}
	return specs
}

func stadiumLayout(tb testing.TB, n int) *Layout {
	layout, err := NewLayout(stadium(n))
	if err != nil {
		tb.Fatal(err)
	}
	return layout
}

// partySize returns the size of the i-th party: 1 to 6, most often 2 or 4.
func partySize(i int) int {
	return [...]int{2, 4, 2, 1, 3, 2, 4, 6, 2, 5, 2, 4, 1, 2, 3, 4}[i%16]
}

// BenchmarkBestAvailable measures the mean time to find, take and reindex seats while selling out 100,000 of them. The
// last parties get scattered seats.
func BenchmarkBestAvailable(b *testing.B) {
	layout := stadiumLayout(b, 100_000)
	ask := Ask{Together: TogetherAny}
	seats := make([]heldSeat, 0, QuantityMax)
	var s *Segment
	b.ReportAllocs()
	b.ResetTimer()
	for i, n := 0, 0; i < b.N; i++ {
		if n == 0 {
			b.StopTimer()
			s = NewSegment(layout, testEvent, testSegment)
			s.picked = make([]int32, 0, QuantityMax)
			n = len(s.owner)
			b.StartTimer()
		}
		k := min(partySize(i), n)
		if s.choose(k, &ask, filter{}) == 0 {
			b.Fatalf("could not select %d of %d free seats", k, n)
		}
		seats = seats[:0]
		for _, index := range s.picked {
			s.takeSeat(1, index)
			seats = append(seats, heldSeat{index: index})
		}
		s.reindex(seats)
		n -= k
	}
}

// BenchmarkApplySettleHold measures Apply plus Settle per hold over the same sell-out.
func BenchmarkApplySettleHold(b *testing.B) {
	layout := stadiumLayout(b, 100_000)
	var s *Segment
	b.ReportAllocs()
	b.ResetTimer()
	for i, n := 0, 0; i < b.N; i++ {
		if n == 0 {
			b.StopTimer()
			s = NewSegment(layout, testEvent, testSegment)
			n = len(s.owner)
			b.StartTimer()
		}
		k := min(partySize(i), n)
		cmd := Command{
			Kind: KindHold, Event: testEvent, Segment: testSegment, Hold: testID('h', i), TTL: testTTL, MaxTTL: testMaxTTL,
			Ask: Ask{Quantity: int32(k), Together: TogetherAny},
		}
		now := int64(1_000_000 + i)
		effect := s.Apply(cmd, now)
		if effect.Op == nil || s.Settle(effect.Op, OutcomeApplied, now).Code != CodeOK {
			b.Fatalf("could not hold %d of %d free seats: %+v", k, n, effect)
		}
		n -= k
	}
}

// BenchmarkHoldRelease measures a hold and its release in a segment of typical size that is about 60% full.
func BenchmarkHoldRelease(b *testing.B) {
	s := NewSegment(stadiumLayout(b, 512), testEvent, testSegment)
	do := func(kind Kind, id, k int, now int64) {
		effect := s.Apply(Command{
			Kind: kind, Event: testEvent, Segment: testSegment, Hold: testID('h', id), TTL: testTTL, MaxTTL: testMaxTTL,
			Ask: Ask{Quantity: int32(k)},
		}, now)
		if s.Settle(effect.Op, OutcomeApplied, now).Code != CodeOK {
			b.Fatalf("kind %d: %+v", kind, effect)
		}
	}
	for i := range 100 {
		do(KindHold, i, partySize(i), 1_000_000)
	}
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		now := int64(1_000_000 + i/100)
		do(KindHold, 100+i, partySize(i), now)
		do(KindRelease, 100+i, partySize(i), now)
	}
}

// TestMemoryPerSeat checks that a segment without holds uses at most 30 bytes per seat, including its layout, both for
// one large segment and for typical ones.
func TestMemoryPerSeat(t *testing.T) {
	for name, n := range map[string]int{"hall": 100_000, "segment": 500} {
		// The median filters out the runtime's own allocations.
		perSeat := slices.Sorted(slices.Values([]float64{bytesPerSeat(n), bytesPerSeat(n), bytesPerSeat(n)}))[1]
		t.Logf("%s: %.2f bytes per seat", name, perSeat)
		if perSeat > 30 {
			t.Errorf("%s: %.2f bytes per seat, want at most 30", name, perSeat)
		}
	}
}

// bytesPerSeat returns the heap usage per seat for 100,000 seats in segments of n.
func bytesPerSeat(n int) float64 {
	specs := stadium(n)
	count := 100_000 / n
	layouts, segments := make([]*Layout, count), make([]*Segment, count)
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	for i := range layouts {
		layouts[i], _ = NewLayout(specs)
		segments[i] = NewSegment(layouts[i], testEvent, SegmentNo(i))
	}
	runtime.GC()
	runtime.ReadMemStats(&after)
	runtime.KeepAlive(layouts)
	runtime.KeepAlive(segments)
	runtime.KeepAlive(specs)
	return float64(after.HeapAlloc-before.HeapAlloc) / float64(n*count)
}
