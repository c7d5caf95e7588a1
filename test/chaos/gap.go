package chaos

import (
	"fmt"
	"sync"
	"time"
)

// gaps measures unavailability: for each segment, the longest period in which requests were in flight and none
// succeeded. A rejection does not count as a success.
type gaps struct {
	mu       sync.Mutex // guards the fields below
	segments map[int]*segmentGap
}

// segmentGap tracks one segment's requests in flight, and its current and longest gap.
type segmentGap struct {
	inFlight int
	since    time.Time
	worst    time.Duration
	ended    time.Time // end of the longest gap
}

func newGaps() *gaps { return &gaps{segments: map[int]*segmentGap{}} }

func (g *gaps) begin(segment int, now time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	a := g.segments[segment]
	if a == nil {
		a = &segmentGap{}
		g.segments[segment] = a
	}
	if a.inFlight == 0 {
		a.since = now
	}
	a.inFlight++
}

func (g *gaps) end(segment int, answered bool, now time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	a := g.segments[segment]
	if answered {
		if gap := now.Sub(a.since); gap > a.worst {
			a.worst, a.ended = gap, now
		}
		a.since = now
	}
	a.inFlight--
}

// reset starts a new measurement. Calls in flight are measured from now.
func (g *gaps) reset(now time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, a := range g.segments {
		a.worst, a.since = 0, now
	}
}

// gap is a period in which a segment had requests in flight and none succeeded.
type gap struct {
	length  time.Duration
	segment int
	ended   time.Time
}

// String formats the gap's length, segment and end time.
func (g gap) String() string {
	return fmt.Sprintf("%v (segment %d, until %s)", g.length.Round(time.Millisecond), g.segment,
		g.ended.UTC().Format("15:04:05.000"))
}

// longest returns the longest gap since the last reset, including one that is still open.
func (g *gaps) longest(now time.Time) (worst gap) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for no, a := range g.segments {
		if a.worst > worst.length {
			worst = gap{a.worst, no, a.ended}
		}
		if now := now.Sub(a.since); a.inFlight > 0 && now > worst.length {
			worst = gap{now, no, a.since.Add(now)}
		}
	}
	return worst
}

// openSince reports whether a gap that began before t is still open.
func (g *gaps) openSince(t time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, a := range g.segments {
		if a.inFlight > 0 && a.since.Before(t) {
			return true
		}
	}
	return false
}
