package node

import (
	"slices"
	"testing"
	"time"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// Counts and best segments are cached only until the next report.
func TestReportInvalidatesCachedAvailability(t *testing.T) {
	t.Parallel()
	all := availabilityCache{all: map[stock.EventID]*availability{}}
	b := all.get(1)
	best := func(of stock.SegmentNo) stock.SegmentNo {
		return b.cachedBest(bestKey{quantity: 2}, func() []stock.SegmentNo { return []stock.SegmentNo{of} })[0]
	}
	for i, free := range []int32{7, 5} {
		seq := int64(i + 1)
		report := owner.SegmentState{Event: 1, Segment: 1, Epoch: 1, Seq: seq, Counts: stock.Counts{Free: free}}
		b.merge([]owner.SegmentState{report}, time.Now())
		if counts, _, _ := b.counts(1, 0, time.Now()); counts[1].Free != free {
			t.Errorf("Free = %d, want %d", counts[1].Free, free)
		}
		first := stock.SegmentNo(10 * seq)
		if got := []stock.SegmentNo{best(first), best(first + 1)}; !slices.Equal(got, []stock.SegmentNo{first, first}) {
			t.Errorf("the best segments are %v, want %d twice", got, first)
		}
	}
}
