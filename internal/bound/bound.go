// Package bound checks the figures of benchmarks and load tests. Each check prints one line, and a miss fails the run
// without stopping it. scripts/bench.sh lists the lines of all misses at its end.
//
// A bound should be a count, or a ratio of two measurements that take turns in the same run. Every bound is documented
// in docs/internals/measured.md.
package bound

import (
	"fmt"
	"io"
	"math"
	"slices"
)

// Reporter receives the results of checks. It is a testing.TB, or a Report in a program.
type Reporter interface {
	Helper()
	Logf(format string, args ...any)
	Errorf(format string, args ...any)
}

// AtMost reports a miss unless got is at most limit. The description what includes the unit.
func AtMost(r Reporter, what string, got, limit float64) {
	r.Helper()
	report(r, got <= limit, fmt.Sprintf("%s: %.6g, at most %g", what, round(got), limit))
}

// AtLeast reports a miss unless got is at least limit. The description what includes the unit.
func AtLeast(r Reporter, what string, got, limit float64) {
	r.Helper()
	report(r, got >= limit && !math.IsInf(got, 1), fmt.Sprintf("%s: %.6g, at least %g", what, round(got), limit))
}

func round(figure float64) float64 { return math.Round(figure*1000) / 1000 }

func report(r Reporter, met bool, line string) {
	r.Helper()
	if met {
		r.Logf("bound met: %s", line)
	} else {
		r.Errorf("bound MISSED: %s", line)
	}
}

// Median returns the middle value, or the greater of the two in the middle. Without values it returns NaN, which misses
// every bound.
func Median(values []float64) float64 {
	if len(values) == 0 {
		return math.NaN()
	}
	return slices.Sorted(slices.Values(values))[len(values)/2]
}

// Report is the Reporter of a program. It writes each result to Out.
type Report struct {
	Out    io.Writer
	misses int
}

// Helper does nothing.
func (r *Report) Helper() {}

// Logf writes a line.
func (r *Report) Logf(format string, args ...any) { fmt.Fprintf(r.Out, format+"\n", args...) }

// Errorf writes a line, and counts a miss.
func (r *Report) Errorf(format string, args ...any) {
	r.misses++
	r.Logf(format, args...)
}

// Err returns an error if a bound was missed.
func (r *Report) Err() error {
	if r.misses > 0 {
		return fmt.Errorf("missed bounds: %d", r.misses)
	}
	return nil
}
