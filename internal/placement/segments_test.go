package placement

import (
	"math/rand/v2"
	"slices"
	"testing"

	"ticketrush/stockd/stock"
)

func TestShortlistKeepsTheBestAndSamplesTheRest(t *testing.T) {
	t.Parallel()
	var ranked, even []stock.SegmentNo
	for no := range stock.SegmentNo(5000) {
		ranked, even = append(ranked, no), append(even, 2*no)
	}
	intN := rand.New(rand.NewPCG(1, 2)).IntN
	calls := 0
	eligible := func(no stock.SegmentNo) bool { calls++; return no%2 == 0 }
	for _, n := range []int{0, 1, maxTries} {
		if got := shortlist(ranked[:2*n], intN, eligible); !slices.Equal(got, even[:n]) {
			t.Errorf("%d eligible: got %v", n, got)
		}
	}
	for _, n := range []int{maxTries + 1, len(ranked) / 2} {
		calls = 0
		got := shortlist(ranked[:2*n], intN, eligible)
		if calls > 20*maxTries {
			t.Errorf("%d eligible: examined %d segments", n, calls)
		}
		ineligible := slices.ContainsFunc(got, func(no stock.SegmentNo) bool { return !eligible(no) })
		distinct := slices.Compact(slices.Sorted(slices.Values(got)))
		if ineligible || len(distinct) != maxTries || !slices.Equal(got[:maxTries/2], even[:maxTries/2]) {
			t.Errorf("%d eligible: got %v", n, got)
		}
	}
	if got := shortlist(ranked, intN, eligible); slices.Max(got) <= even[maxTries] || !slices.IsSorted(ranked) {
		t.Errorf("the result is not sampled, or the ranking was modified: %v", got)
	}
}
