package node

import (
	"bytes"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/bound"
	"ticketrush/ledger"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// BenchmarkMoveInARush moves 5,000 seats between allocations while 64 buyers hold and release in the same sections on
// three nodes. It alternates seconds with and without a move, and reports medians.
func BenchmarkMoveInARush(b *testing.B) {
	h := newBenchSale(b, 3)
	if err := h.nodes[0].SetAllocation(b.Context(), h.event.Number, "sponsor", AccessKey); err != nil {
		b.Fatal(err)
	}
	h.latenciesWhile(b, func() {}) // warm-up
	var took, tookRatios, p99Ratios []float64
	to := stock.Allocation(1)
	for b.Loop() {
		for range 7 {
			var move float64
			p50, p99 := h.latenciesWhile(b, func() {})
			_, during := h.latenciesWhile(b, func() { move = h.move(b, to).Seconds() })
			took, tookRatios, p99Ratios = append(took, move), append(tookRatios, move/p50), append(p99Ratios, during/p99)
			to = 1 - to
		}
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(1000*bound.Median(took), "move-ms")
	bound.AtMost(b, "time to move 5,000 seats over the p50 of a hold", bound.Median(tookRatios), 60)
	bound.AtMost(b, "p99 of holds during a move over before", bound.Median(p99Ratios), 1.5)
}

// move moves 5,000 seats as the API would. It takes at most 456 per section, so that buyers still find seats there.
func (h *benchSale) move(b *testing.B, to stock.Allocation) time.Duration {
	n, begin := h.nodes[0], time.Now()
	m, segments := owner.Move{ID: uuid.New(), Event: h.event.Number, Quantity: 5000}, h.event.SegmentNumbers()[:12]
	for _, no := range segments {
		m.Steps = append(m.Steps, owner.MoveStep{Segment: no,
			Allot: stock.Allot{To: to, From: (1 - to).Mask(), Seats: bytes.Repeat([]byte{0xff}, 57)}})
	}
	_, err := n.Ledger().StockOf(b.Context(), m.Event, segments, true)
	if err == nil {
		err = n.Ledger().MoveInsert(b.Context(), ledger.Move{ID: m.ID, State: ledger.MoveRunning, Request: []byte("{}"),
			DueAt: begin}, m)
	}
	if err == nil {
		err = n.RunMove(b.Context(), m.ID)
	}
	if made, _ := n.Ledger().MoveOf(b.Context(), m.Event, m.ID); err != nil || made.Moved != m.Quantity {
		b.Errorf("moved %d seats, want 5000; error %v", made.Moved, err)
	}
	return time.Since(begin)
}

// latenciesWhile returns the latency of holds in seconds while do runs, measured for at least one second.
func (h *benchSale) latenciesWhile(b *testing.B, do func()) (p50, p99 float64) {
	var fans sync.WaitGroup
	var done atomic.Bool
	took, begin := make([][]time.Duration, 64), time.Now()
	for fan := range took {
		fans.Go(func() {
			for i := fan; !done.Load() || time.Since(begin) < time.Second; i++ {
				took[fan] = append(took[fan], h.holdAndRelease(b, i, time.Now())[0])
			}
		})
	}
	do()
	done.Store(true)
	fans.Wait()
	all := slices.Sorted(slices.Values(slices.Concat(took...)))
	return all[len(all)/2].Seconds(), all[len(all)*99/100].Seconds()
}
