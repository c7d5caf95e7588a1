package bench

import (
	"fmt"

	"ticketrush/internal/bound"
)

// boundRoundsMin is the number of rounds from which a median is steady enough for a bound.
const boundRoundsMin = 5

// hasEnoughRounds reports whether a run's ratios are checked, and logs the reason if they are not.
func hasEnoughRounds(r bound.Reporter, rounds int) bool {
	if rounds < boundRoundsMin {
		r.Logf("ratios are not checked: they need at least %d rounds", boundRoundsMin)
	}
	return rounds >= boundRoundsMin
}

// holdLoad identifies the trials of one table of holds.
type holdLoad struct {
	workload    *workload
	connections int
	rate        int // 0 in a closed loop
}

// holdBounds has the bounds of holds, for 64 connections in a closed loop: the minimum rate of one node relative to
// Redis and to rows, and of three nodes relative to one. Zero means that the peers do not support the workload.
var holdBounds = map[holdLoad]struct{ overRedis, overRows, threeOverOne float64 }{
	{area, 64, 0}:    {0.6, 3.5, 0.45},
	{best, 64, 0}:    {0.55, 1.7, 0.45},
	{limited, 64, 0}: {0, 0, 0.45},
}

// checkHolds checks the trials of one load, which are keyed by the name of their system.
func checkHolds(r bound.Reporter, l holdLoad, runs trials) {
	limits, ok := holdBounds[l]
	if !ok || !hasEnoughRounds(r, len(runs[oneName])) {
		return
	}
	what := fmt.Sprintf("%s, %d connections, ", l.workload.name, l.connections)
	if !l.workload.clusterOnly {
		bound.AtLeast(r, what+"rate over Redis", runs.over(oneName, redisName, rateOf), limits.overRedis)
		bound.AtLeast(r, what+"rate over rows", runs.over(oneName, rowsName, rateOf), limits.overRows)
	}
	bound.AtLeast(r, what+"rate of three nodes over one", runs.over(threeName, oneName, rateOf), limits.threeOverOne)
	switch l.workload {
	case area:
		bound.AtMost(r, what+"CPU time over Redis", runs.over(oneName, redisName, cpuOf), 1.8)
		bound.AtMost(r, what+"p99 over Redis", runs.over(oneName, redisName, p99Of), 2.5)
	case best:
		for _, name := range []string{oneName, threeName} {
			bound.AtMost(r, what+name+", rejections per hold",
				median(runs[name], func(t trial) float64 { return t.wasted }), 1)
		}
	}
	if runs[beforeOneName] != nil {
		bound.AtLeast(r, what+"rate of one node over -before", runs.over(oneName, beforeOneName, rateOf), 0.85)
		bound.AtLeast(r, what+"rate of three nodes over -before", runs.over(threeName, beforeThreeName, rateOf), 0.85)
	}
}

// boundPurchasesMin is the size of a trial from which its start, its end and background work hardly affect the figures.
const boundPurchasesMin = 1000

// checkPurchases checks the trials with the given number of buyers. The usage is that of one purchase at one node.
func checkPurchases(r bound.Reporter, purchases, buyers int, runs trials, each usage) {
	if buyers != 64 && buyers != 256 {
		return
	}
	if purchases < boundPurchasesMin {
		r.Logf("bounds are not checked: they need trials of at least %d purchases", boundPurchasesMin)
		return
	}
	what := fmt.Sprintf("whole purchases, %d buyers, ", buyers)
	bound.AtMost(r, what+"kB of WAL each", each.wal/1000, 25)
	if buyers == 256 {
		bound.AtMost(r, what+"transactions each", each.transactions, 2)
	}
	if !hasEnoughRounds(r, len(runs[oneName])) {
		return
	}
	if buyers == 64 {
		bound.AtLeast(r, what+"rate over the plain shop", runs.over(oneName, shopName, rateOf), 0.4)
		return
	}
	bound.AtLeast(r, what+"rate over the plain shop", runs.over(oneName, shopName, rateOf), 0.65)
	bound.AtLeast(r, what+"paid externally, rate over the plain shop", runs.over(externalName, shopName, rateOf), 1.15)
}
