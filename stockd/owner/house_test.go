package owner

import (
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// trickle is an engine that counts its sweeps, and gives each of them one hold at most.
type trickle struct {
	Engine
	sweeps int
}

func (e *trickle) Due(now int64, _ int) []uuid.UUID {
	e.sweeps++
	return e.Engine.Due(now, 1)
}

func trickling(w *world) *trickle {
	s := w.nodes[0].core.parts[stock.PartitionOf(1, 1)].tenure.segments[0]
	e := &trickle{Engine: s.engine}
	s.engine = e
	return e
}

// A node with a thousand events would else spend its time on segments in which nothing happens.
func TestAQuietSegmentIsSweptOnceASecond(t *testing.T) {
	t.Parallel()
	w := started(t, 1)
	w.run(w.now + time.Second/2)
	e := trickling(w)
	w.run(w.now + 10*time.Second)
	if e.sweeps != 10 {
		t.Errorf("%d sweeps in ten seconds", e.sweeps)
	}
}

func TestAWaveOfExpiriesDoesNotWaitForTheNextSecond(t *testing.T) {
	t.Parallel()
	w := started(t, 1)
	e := trickling(w)
	const wave = 10
	for range wave {
		w.ask(w.nodes[0], w.newHold(1, 1)) // for 1.5 s: the timers run out two seconds from now
	}
	w.run(w.now + 1900*time.Millisecond)
	if held := e.Counts().Held; held != wave {
		t.Fatalf("%d seats are held", held)
	}
	w.run(w.now + time.Second)
	if held := e.Counts().Held; held != 0 {
		t.Errorf("%d seats are still held", held)
	}
}
