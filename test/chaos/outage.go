package chaos

import (
	"fmt"
	"slices"
	"time"
)

// Line is one row of the report: the measurements of one fault.
type Line struct {
	Fault, About string
	Bound        time.Duration // longest allowed outage
	Target       time.Duration // a stricter goal that is reported but not enforced; 0 if there is none
	AtNodes      bool          // whether the bound also applies to clients that call the nodes directly
	Samples      []Sample      // one for each repetition
	Skipped      string        // why the fault was skipped, if it was
}

// Sample holds the measurements of one repetition of a fault.
type Sample struct {
	Rate        float64       // operations per second before the fault
	Calm        time.Duration // longest gap before the fault
	Edge, Nodes time.Duration // longest gap during the fault, at the edge and at the nodes
	Took        time.Duration // unavoidable part of the gap, such as the downtime of Postgres
	LetIn       int           // visitors admitted during a key rotation
	Closed      time.Duration // longest interval between those admissions
	Failover    Failover
}

// medianOf returns the median of a value over the samples, or the higher middle value if their number is even.
func medianOf[T ~int | ~int64 | ~float64](samples []Sample, value func(Sample) T) T {
	values := make([]T, len(samples))
	for i, s := range samples {
		values[i] = value(s)
	}
	slices.Sort(values)
	return values[len(values)/2]
}

// Median returns the median of each measurement. The line must have a sample.
func (l *Line) Median() Sample {
	return Sample{
		Rate:   medianOf(l.Samples, func(s Sample) float64 { return s.Rate }),
		Calm:   medianOf(l.Samples, func(s Sample) time.Duration { return s.Calm }),
		Edge:   medianOf(l.Samples, func(s Sample) time.Duration { return s.Edge }),
		Nodes:  medianOf(l.Samples, func(s Sample) time.Duration { return s.Nodes }),
		Took:   medianOf(l.Samples, func(s Sample) time.Duration { return s.Took }),
		LetIn:  medianOf(l.Samples, func(s Sample) int { return s.LetIn }),
		Closed: medianOf(l.Samples, func(s Sample) time.Duration { return s.Closed }),
		Failover: Failover{
			Resumed: medianOf(l.Samples, func(s Sample) time.Duration { return s.Failover.Resumed }),
			Lost:    medianOf(l.Samples, func(s Sample) int { return s.Failover.Lost }),
			Halted:  medianOf(l.Samples, func(s Sample) time.Duration { return s.Failover.Halted }),
		},
	}
}

// excess returns the part of a repetition's longest gap that the bound applies to.
func (l *Line) excess(s Sample) time.Duration {
	if l.AtNodes {
		return max(s.Edge, s.Nodes) - s.Took
	}
	return s.Edge - s.Took
}

// Outage returns the figure that is compared with the bound: the median gap beyond its unavoidable part, less the
// median calm gap. The line must have a sample.
func (l *Line) Outage() time.Duration {
	return max(0, medianOf(l.Samples, l.excess)-l.Median().Calm)
}

// miss describes how the fault missed its bound. It returns "" if the bound was met or the fault was not measured.
func (l *Line) miss() string {
	if len(l.Samples) == 0 {
		return ""
	}
	if outage := l.Outage(); outage > l.Bound {
		return fmt.Sprintf("%s: the outage of %s exceeds its bound of %s", l.Fault, millis(outage), millis(l.Bound))
	}
	if resumed := l.Median().Failover.Resumed; resumed > l.Bound {
		return fmt.Sprintf("%s: sales resumed after %s; the bound is %s", l.Fault, millis(resumed), millis(l.Bound))
	}
	return ""
}

// Misses describes each fault that missed its bound.
func (r *Report) Misses() (misses []string) {
	for _, l := range r.Lines {
		if miss := l.miss(); miss != "" {
			misses = append(misses, miss)
		}
	}
	return misses
}

// record adds a repetition of a fault to its line.
func (r *Report) record(f Fault, s Sample) {
	i := slices.IndexFunc(r.Lines, func(l Line) bool { return l.Fault == f.Name })
	if i < 0 {
		i = len(r.Lines)
		r.Lines = append(r.Lines, Line{Fault: f.Name, About: f.About, Bound: f.bound, Target: f.target, AtNodes: f.nodes})
	}
	r.Lines[i].Samples = append(r.Lines[i].Samples, s)
}

func millis(d time.Duration) string { return fmt.Sprintf("%d ms", d.Milliseconds()) }
