package room

import (
	"encoding/json"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// TestLineIsExactWhileItFits compares a Line with a sorted list of its ranks.
func TestLineIsExactWhileItFits(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		ranks := rapid.SliceOfNDistinct(rapid.Uint64Range(1, 1<<50), 1, 200, rapid.ID).Draw(rt, "ranks")
		slices.Sort(ranks)
		var l Line
		for _, r := range ranks {
			l.Add(r)
		}
		for i, r := range ranks {
			if got := l.CountUpTo(r); got != uint64(i+1) {
				rt.Fatalf("CountUpTo(%d) = %d, want %d", r, got, i+1)
			}
			if got := (lineSet{&lines{l}}).classRank(0, uint64(i+1)); got != r {
				rt.Fatalf("classRank(%d) = %d, want %d", i+1, got, r)
			}
		}
	})
}

// TestLineIsBounded adds far more ranks than there are buckets. The total must stay exact, and counts and ranks
// consistent.
func TestLineIsBounded(t *testing.T) {
	t.Parallel()
	var l Line
	var a rankClock
	const n = 300_000
	for i := range n {
		l.Add(a.next(ClassArrival, int64(i/7), 0))
	}
	if len(l.Buckets) > bucketsMax || l.Total() != n || l.CountUpTo(l.Last()) != n {
		t.Fatalf("%d buckets, Total = %d, CountUpTo(Last) = %d", len(l.Buckets), l.Total(), l.CountUpTo(l.Last()))
	}
	only := lineSet{&lines{ClassArrival: l}}
	for i := uint64(1); i <= n; i += 997 {
		if got := l.CountUpTo(only.classRank(ClassArrival, i)); got != i {
			t.Fatalf("CountUpTo(classRank(%d)) = %d", i, got)
		}
	}
	var all lines
	all[ClassArrival] = l
	all[ClassPriority].Add(5)
	all[ClassSlow].Add(uint64(ClassSlow)<<classShift + 5)
	points := lineSet{&all}.points(PointsMax)
	if len(points) > PointsMax || points[len(points)-1].Count != n+2 {
		t.Errorf("%d points, the last counts %d", len(points), points[len(points)-1].Count)
	}
	if !slices.IsSortedFunc(points, func(a, b Point) int {
		if a.Rank < b.Rank && a.Count <= b.Count {
			return -1
		}
		return 1
	}) {
		t.Error("the histogram is not increasing")
	}
}

func TestRanksIncrease(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		var a rankClock
		last := uint64(0)
		ms := int64(0)
		for range rapid.IntRange(1, 5000).Draw(rt, "n") {
			if rapid.IntRange(0, 9).Draw(rt, "step") == 0 {
				ms += rapid.Int64Range(-5, 50).Draw(rt, "ms")
			}
			if next := a.next(ClassArrival, ms, 3); next <= last {
				rt.Fatalf("rank %d after %d", next, last)
			} else {
				last = next
			}
		}
	})
}

func TestPointIsReadWithAnySpacing(t *testing.T) {
	t.Parallel()
	for _, text := range []string{`["18446744073709551615",7]`, `[ "18446744073709551615" , 7 ]`} {
		var p Point
		if err := json.Unmarshal([]byte(text), &p); err != nil || p != (Point{Rank: 1<<64 - 1, Count: 7}) {
			t.Errorf("%s: got %+v, %v", text, p, err)
		}
	}
	for _, text := range []string{`["18446744073709551616",7]`, `["1",-7]`, `["x",7]`, `[1,7]`} {
		if err := json.Unmarshal([]byte(text), new(Point)); err == nil {
			t.Errorf("%s is accepted", text)
		}
	}
}
