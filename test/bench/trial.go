package bench

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"ticketrush/internal/bound"
)

// trial holds the results of one system in one round.
type trial struct {
	rate      float64 // holds or purchases per second
	p50, p99  time.Duration
	cpu       float64 // CPU seconds of server and database per 1,000 holds or purchases
	wasted    float64 // rejected segment commands per hold
	rejected  int64
	lastError string // the last rejection or error
}

func rateOf(r trial) float64 { return r.rate }
func cpuOf(r trial) float64  { return r.cpu }
func p99Of(r trial) float64  { return r.p99.Seconds() }

func byRate(a, b trial) int { return cmp.Compare(a.rate, b.rate) }

// trials has the trials of each system, by its name, in the order of the rounds.
type trials map[string][]trial

// over returns the median ratio of a metric between two systems.
func (t trials) over(mine, theirs string, of func(trial) float64) float64 {
	return medianRatio(t[mine], t[theirs], of)
}

// medianRatio returns the median of the ratios. If most rounds have none, it returns NaN, which misses every bound.
func medianRatio(mine, theirs []trial, of func(trial) float64) float64 {
	all := ratios(mine, theirs, of)
	if 2*len(all) <= len(mine) {
		return math.NaN()
	}
	return bound.Median(all)
}

func median[T cmp.Ordered](runs []trial, of func(trial) T) T {
	var all []T
	for _, r := range runs {
		all = append(all, of(r))
	}
	slices.Sort(all)
	return all[len(all)/2]
}

// ratios divides a metric of each trial in mine by that of the same round's trial in theirs. It skips rounds in which
// either system stalled or measured no positive value, as happens when a process exits with uncounted CPU time.
func ratios(mine, theirs []trial, of func(trial) float64) (all []float64) {
	for i := range theirs {
		if mine[i].rate > 0 && theirs[i].rate > 0 && of(mine[i]) > 0 && of(theirs[i]) > 0 {
			all = append(all, of(mine[i])/of(theirs[i]))
		}
	}
	return all
}

// ratio formats the median and the range of the ratios.
func ratio(mine, theirs []trial, of func(trial) float64) string {
	all := ratios(mine, theirs, of)
	if len(all) == 0 {
		return "-"
	}
	return fmt.Sprintf("%.2f (%.2f-%.2f)", bound.Median(all), slices.Min(all), slices.Max(all))
}

func formatLatency(d time.Duration) string { return d.Round(100 * time.Microsecond).String() }
