package bench

import (
	"slices"
	"strings"
	"testing"
	"time"

	"ticketrush/internal/bound"
)

// steady returns the trials of systems that have the given rate in every round, and a CPU time that is its inverse.
func steady(rounds int, rates map[string]float64) trials {
	runs := trials{}
	for name, rate := range rates {
		runs[name] = slices.Repeat([]trial{{rate: rate, cpu: 1 / rate, p99: time.Second}}, rounds)
	}
	return runs
}

// wantMisses checks that the missed bounds are those whose descriptions contain the given strings, in order.
func wantMisses(t *testing.T, check func(bound.Reporter), want ...string) {
	t.Helper()
	var out strings.Builder
	check(&bound.Report{Out: &out})
	got := slices.DeleteFunc(strings.Split(out.String(), "\n"),
		func(s string) bool { return !strings.Contains(s, "MISSED") })
	if !slices.EqualFunc(got, want, strings.Contains) {
		t.Errorf("want misses of %q, got:\n%s", want, &out)
	}
}

func TestHoldBounds(t *testing.T) {
	t.Parallel()
	check := func(runs trials) func(bound.Reporter) {
		return func(r bound.Reporter) { checkHolds(r, holdLoad{area, 64, 0}, runs) }
	}
	rates := map[string]float64{oneName: 4000, threeName: 2600, redisName: 5000, rowsName: 750}
	runs := steady(5, rates)
	runs[oneName][0].rate, runs[oneName][1].rate = 100, 0 // a slow round and a stalled one
	wantMisses(t, check(runs))

	rates[beforeOneName], rates[beforeThreeName] = 4000, 4000
	wantMisses(t, check(steady(5, rates)), "three nodes over -before")

	slow := map[string]float64{oneName: 2000, threeName: 1300, redisName: 5000, rowsName: 750}
	wantMisses(t, check(steady(5, slow)), "rate over Redis", "rate over rows", "CPU time over Redis")
	wantMisses(t, check(steady(4, slow)))

	runs = steady(5, map[string]float64{oneName: 4000, threeName: 2600, redisName: 5000, rowsName: 750})
	clear(runs[threeName][:3]) // most rounds stalled
	wantMisses(t, check(runs), "three nodes over one: NaN")
}

func TestPurchaseBounds(t *testing.T) {
	t.Parallel()
	check := func(rounds int, rate float64, each usage) func(bound.Reporter) {
		runs := steady(rounds, map[string]float64{oneName: rate, externalName: 2 * rate, shopName: 680})
		return func(r bound.Reporter) { checkPurchases(r, 2500, 256, runs, each) }
	}
	wantMisses(t, check(5, 540, usage{transactions: 1, wal: 22_000}))
	wantMisses(t, check(5, 300, usage{transactions: 1, wal: 22_000}), "buyers, rate over", "paid externally")
	// One round is enough for counts, but not for ratios.
	wantMisses(t, check(1, 300, usage{transactions: 9, wal: 30_000}), "WAL", "transactions")
}
