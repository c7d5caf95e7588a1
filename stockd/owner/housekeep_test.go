package owner

import (
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// throttledEngine counts calls to Due and returns at most one hold from each.
type throttledEngine struct {
	Engine
	sweeps int
}

func (e *throttledEngine) Due(now int64, _ int) []uuid.UUID {
	e.sweeps++
	return e.Engine.Due(now, 1)
}

func throttleEngine(w *world) *throttledEngine {
	s := w.nodes[0].core.parts[stock.PartitionOf(1, 1)].tenure.segments[0]
	e := &throttledEngine{Engine: s.engine}
	s.engine = e
	return e
}

// More frequent sweeps of idle segments would waste CPU on a node with thousands of events.
func TestIdleSegmentIsSweptOncePerSecond(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 1)
	w.run(w.now + time.Second/2)
	e := throttleEngine(w)
	w.run(w.now + 10*time.Second)
	if e.sweeps != 10 {
		t.Errorf("got %d sweeps in 10 s, want 10", e.sweeps)
	}
}

func TestExpiryBacklogIsSweptWithoutDelay(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 1)
	e := throttleEngine(w)
	const wave = 10
	for range wave {
		w.submit(w.nodes[0], w.newHold(1, 1)) // TTL 1.5 s, so the timers fire in two seconds
	}
	w.run(w.now + 1900*time.Millisecond)
	if held := e.Counts().Held; held != wave {
		t.Fatalf("%d seats are held before expiry, want all", held)
	}
	w.run(w.now + time.Second)
	if held := e.Counts().Held; held != 0 {
		t.Errorf("%d seats are still held", held)
	}
}
