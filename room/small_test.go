package room

import (
	"testing"
	"time"

	"ticketrush/internal/testkit"
)

// TestSmallRates checks that low rates are reached with visitors who poll and claim as the waiting page does.
func TestSmallRates(t *testing.T) {
	testkit.SkipIfShort(t, "is slow")
	t.Parallel()
	for _, rate := range []float64{1, 3, 5, 6, 8, 10, 12, 15} {
		r := newTestRoom(t, Settings{Rate: rate, MaxActive: 100_000, PassLife: time.Hour})
		now := start
		const visitors = 1000
		ranks := make([]uint64, visitors)
		next := make([]time.Time, visitors)
		for i := range ranks {
			ranks[i], _ = r.edge.Join(now, tid(i), ClassArrival)
			next[i] = now.Add(time.Duration(i*7919%1000) * time.Millisecond)
		}
		r.sync(now)
		inside, n := map[Tid]bool{}, 0
		const seconds = 60
		for step := range seconds * 40 {
			now = now.Add(25 * time.Millisecond)
			if step%10 == 0 {
				r.sync(now)
			}
			for i, rank := range ranks {
				if inside[tid(i)] || now.Before(next[i]) {
					continue
				}
				v := r.edge.Look(now, rank)
				if v.Standing == StandingEligible {
					r.Claim(now, Claim{Tid: tid(i), Rank: rank, Until: now.Add(1500 * time.Millisecond)})
					next[i] = now.Add(2 * time.Second)
				} else {
					next[i] = now.Add(max(v.NextPoll, time.Second))
				}
			}
			for _, d := range r.Tick(now) {
				if d.Granted {
					inside[d.Tid] = true
					n++
				}
			}
			r.store(now)
		}
		if got := float64(n) / seconds; got < 0.95*rate || got > rate+2.0/seconds {
			t.Errorf("rate %v admitted %.2f visitors per second", rate, got)
		}
	}
}
