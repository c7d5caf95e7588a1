package node

import (
	"bytes"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// BenchmarkMoveInARush moves 5,000 seats between allocations while 64 buyers hold and release in the same sections on
// three nodes. It alternates seconds with and without a move, and reports medians.
//
//	go test ./stockd/node -run '^$' -bench MoveInARush -benchtime 5x
func BenchmarkMoveInARush(b *testing.B) {
	h := newBenchSale(b, 3)
	if err := h.nodes[0].SetAllocation(b.Context(), h.event.Number, "sponsor", AccessKey); err != nil {
		b.Fatal(err)
	}
	h.p99While(b, func() {}) // warm-up
	var took, before, during []time.Duration
	for to := stock.Allocation(1); b.Loop(); to = 1 - to {
		before = append(before, h.p99While(b, func() {}))
		during = append(during, h.p99While(b, func() { took = append(took, h.move(b, to)) }))
	}
	median := func(all []time.Duration) float64 {
		return slices.Sorted(slices.Values(all))[len(all)/2].Seconds() * 1000
	}
	b.ReportMetric(median(took), "move-ms")
	b.ReportMetric(median(before), "p99-before-ms")
	b.ReportMetric(median(during)/median(before), "of-before")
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

// p99While returns the p99 latency of holds while do runs, measured for at least one second.
func (h *benchSale) p99While(b *testing.B, do func()) time.Duration {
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
	return all[len(all)*99/100]
}
