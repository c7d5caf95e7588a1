package placement

import (
	"math/rand/v2"
	"slices"
	"testing"

	"ticketrush/stockd/stock"
)

func TestShortlist(t *testing.T) {
	t.Parallel()
	var ranked, even []stock.SegmentNo
	for no := range stock.SegmentNo(5000) {
		ranked, even = append(ranked, no), append(even, 2*no)
	}
	looks := 0
	fits := func(no stock.SegmentNo) bool { looks++; return no%2 == 0 }
	for _, n := range []int{0, 1, maxTries} {
		if got := shortlist(ranked[:2*n], rand.IntN, fits); !slices.Equal(got, even[:n]) {
			t.Errorf("%d fit: %v", n, got)
		}
	}
	for _, n := range []int{maxTries + 1, len(ranked) / 2} {
		looks = 0
		got := shortlist(ranked[:2*n], rand.IntN, fits)
		if looks > 20*maxTries {
			t.Errorf("%d fit: it looked at %d segments", n, looks)
		}
		unfit := slices.ContainsFunc(got, func(no stock.SegmentNo) bool { return !fits(no) })
		distinct := slices.Compact(slices.Sorted(slices.Values(got)))
		if unfit || len(distinct) != maxTries || !slices.Equal(got[:maxTries/2], even[:maxTries/2]) {
			t.Errorf("%d fit: %v", n, got)
		}
	}
	if got := shortlist(ranked, rand.IntN, fits); slices.Max(got) <= even[maxTries] || !slices.IsSorted(ranked) {
		t.Errorf("no lot was drawn, or the shared ranking has changed: %v", got)
	}
}
