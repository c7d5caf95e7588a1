package history

import (
	"slices"
	"testing"
	"time"
)

var start = time.Date(2026, 12, 1, 9, 0, 1, 0, time.UTC)

// steady returns a sample of a room that has admitted two visitors per second for the given time.
func steady(elapsed time.Duration) Sample {
	return Sample{At: start.Add(elapsed), Available: true, Edition: 1, Granted: uint64(2 * elapsed.Seconds())}
}

func TestReadCoversTheSpanWithFewPoints(t *testing.T) {
	t.Parallel()
	var l Log
	const end = 2 * Retention
	for elapsed := time.Duration(0); elapsed <= end; elapsed += Interval {
		l.Add(steady(elapsed))
	}
	if n := len(l.samples); n != int(Retention/Interval)+1 {
		t.Errorf("kept %d samples", n)
	}
	for _, span := range []time.Duration{time.Minute, 15 * time.Minute, time.Hour, Retention} {
		current := steady(end + time.Second)
		points := l.Read(current, span)
		age := current.At.Sub(points[0].At)
		if len(points) > steps+2 || age > span || age < span-max(Interval, span/steps) {
			t.Errorf("%v: %d points, the oldest %v old", span, len(points), age)
		}
		if points[len(points)-1].Sample != current {
			t.Errorf("%v: the last point is not the current state", span)
		}
		for _, p := range points {
			if p.Admitted == nil || *p.Admitted != 2 {
				t.Fatalf("%v: wrong admission rate at %v", span, p.At)
			}
		}
	}
}

func TestUnknownFiguresAreNil(t *testing.T) {
	t.Parallel()
	var l Log
	for i, s := range []Sample{
		{Available: true, Edition: 1, Granted: 100},
		{Available: true, Edition: 1, Granted: 110, WaitKnown: true, Wait: time.Minute},
		{}, // an outage
		{Available: true, Edition: 1, Granted: 200, WaitKnown: true},
		{Available: true, Edition: 2, Granted: 300},
		{Available: true, Edition: 2, Granted: 5}, // another owner
	} {
		s.At = start.Add(time.Duration(i) * Interval)
		l.Add(s)
	}
	var admitted, waits []float64
	const unknown = -1.0
	value := func(v *float64) float64 {
		if v == nil {
			return unknown
		}
		return *v
	}
	for _, p := range l.Read(Sample{At: start.Add(6 * Interval), Available: true, Edition: 2, Granted: 10}, time.Minute) {
		admitted, waits = append(admitted, value(p.Admitted)), append(waits, value(p.WaitSeconds))
	}
	if want := []float64{unknown, 2, unknown, unknown, unknown, unknown, 1}; !slices.Equal(admitted, want) {
		t.Errorf("admitted %v, want %v", admitted, want)
	}
	if want := []float64{unknown, 60, unknown, 0, unknown, unknown, unknown}; !slices.Equal(waits, want) {
		t.Errorf("waits %v, want %v", waits, want)
	}
}
