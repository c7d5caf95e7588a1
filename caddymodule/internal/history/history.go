// Package history keeps the recent figures of a room in memory, for the charts of the live page.
package history

import (
	"sync"
	"time"
)

const (
	// Interval is the time between two samples.
	Interval = 5 * time.Second
	// Retention is how long a sample is kept.
	Retention = 4 * time.Hour
	// steps is the number of steps into which Read divides a long span.
	steps = 180
)

// Sample is the state of a room at one time.
type Sample struct {
	At        time.Time     `json:"at"`
	Available bool          `json:"available"` // false if the owner was unreachable; the figures are then zero
	Waiting   uint64        `json:"waiting"`
	Inside    int           `json:"inside"`
	MaxActive int           `json:"max_active"`
	Rate      float64       `json:"rate"` // allowed admissions per second
	Edition   uint16        `json:"-"`
	Granted   uint64        `json:"-"` // passes granted in the edition
	Wait      time.Duration `json:"-"` // estimate for a visitor who joins now
	WaitKnown bool          `json:"-"`
}

// Point is a sample with the figures that are derived from it. A nil figure is unknown.
type Point struct {
	Sample
	Admitted    *float64 `json:"admitted"` // passes per second since the previous point
	WaitSeconds *float64 `json:"wait_seconds"`
}

// Log holds the samples of one room. The zero value is an empty log. It is safe for concurrent use.
type Log struct {
	mu      sync.Mutex
	samples []Sample // oldest first
}

// Add appends a sample, and drops those that are older than Retention.
func (l *Log) Add(s Sample) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.samples = append(l.samples, s)
	for s.At.Sub(l.samples[0].At) > Retention {
		l.samples = l.samples[1:]
	}
}

// Read returns the points of the given span before current, oldest first, followed by current itself. A long span has
// only the first sample of each step. The steps are aligned to the clock, so that repeated calls select the same
// samples.
func (l *Log) Read(current Sample, span time.Duration) []Point {
	l.mu.Lock()
	defer l.mu.Unlock()
	var points []Point
	var previous Sample // the last selected sample
	var recent Sample   // the last sample that is old enough to give current a steady admission rate
	step := span / steps
	for _, s := range l.samples {
		age := current.At.Sub(s.At)
		if age >= Interval || !recent.Available {
			recent = s
		}
		if age <= 0 || step > Interval && s.At.Truncate(step).Equal(previous.At.Truncate(step)) {
			continue
		}
		if age <= span {
			points = append(points, newPoint(s, previous))
		}
		previous = s
	}
	return append(points, newPoint(current, recent))
}

func newPoint(s, before Sample) Point {
	p := Point{Sample: s}
	if s.WaitKnown {
		p.WaitSeconds = new(s.Wait.Seconds())
	}
	// A new edition or another owner restarts the count of passes.
	if s.Available && before.Available && s.Edition == before.Edition && s.Granted >= before.Granted &&
		s.At.After(before.At) {
		p.Admitted = new(float64(s.Granted-before.Granted) / s.At.Sub(before.At).Seconds())
	}
	return p
}
