package owner

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// panickingEngine panics in the method named by bug. A reload replaces the engine and so clears the bug.
type panickingEngine struct {
	Engine
	bug    string
	panics int
}

func (b *panickingEngine) maybePanic(method string) {
	if b.bug == method {
		b.panics++
		panic("a bug in " + method)
	}
}

func (b *panickingEngine) Apply(cmd stock.Command, now int64) stock.Effect {
	if cmd.Ask.Quantity == 3 || cmd.Kind == stock.KindExpire {
		b.maybePanic("apply")
	}
	return b.Engine.Apply(cmd, now)
}

func (b *panickingEngine) Settle(op *stock.Op, outcome stock.Outcome, now int64) stock.Answer {
	b.maybePanic("settle")
	return b.Engine.Settle(op, outcome, now)
}

func (b *panickingEngine) Due(now int64, limit int) []uuid.UUID {
	b.maybePanic("due")
	return b.Engine.Due(now, limit)
}

func (b *panickingEngine) Hold(id uuid.UUID) (stock.HoldView, bool) {
	b.maybePanic("hold")
	return b.Engine.Hold(id)
}

func (b *panickingEngine) Counts() stock.Counts {
	b.maybePanic("counts")
	return b.Engine.Counts()
}

func (b *panickingEngine) States(to []stock.State) []stock.State {
	b.maybePanic("states")
	return b.Engine.States(to)
}

func (b *panickingEngine) Pins(olderThan int64) []stock.Pin {
	b.maybePanic("pins")
	return b.Engine.Pins(olderThan)
}

func (b *panickingEngine) Lives(now int64) []stock.Life {
	b.maybePanic("lives")
	return b.Engine.Lives(now)
}

// TestPanicReloadsOnlyItsPartition makes each engine method panic. The partition must recover, other partitions must
// keep their tenures, and each request must get exactly one reply.
func TestPanicReloadsOnlyItsPartition(t *testing.T) {
	t.Parallel()
	for _, bug := range []string{"apply", "settle", "due", "hold", "counts", "states", "pins"} {
		t.Run(bug, func(t *testing.T) {
			t.Parallel()
			w := newStartedWorld(t, 1)
			n, c, faulty := w.nodes[0], w.nodes[0].core, stock.PartitionOf(1, 1)
			var tenures [stock.Partitions]*tenure
			for p := range c.parts {
				tenures[p] = c.parts[p].tenure
			}
			epoch := n.serving[faulty]
			engine := &panickingEngine{Engine: tenures[faulty].segments[0].engine, bug: bug}
			tenures[faulty].segments[0].engine = engine
			first := w.newHold(1, 1)
			w.submit(n, first)
			for s := range stock.SegmentNo(6) { // have requests in flight, pending and queued during the panic
				w.submit(n, w.newHold(s+1, 1))
			}
			w.submit(n, w.change(stock.KindExtend, first))
			w.submit(n, w.newHold(1, 3))
			w.triggerCall(n, first, bug)
			w.run(w.now + 1200*time.Millisecond)
			if engine.panics == 0 {
				t.Fatal("the engine did not panic")
			}
			for p := range c.parts {
				if part := stock.PartitionID(p); part != faulty && c.parts[p].tenure != tenures[p] {
					t.Errorf("unaffected partition %d was reloaded", part)
				}
			}
			if n.serving[faulty] <= epoch {
				t.Errorf("partition %d was not reloaded: epoch is %d", faulty, n.serving[faulty])
			}
			if len(w.problems) == 0 || slices.ContainsFunc(w.problems,
				func(text string) bool { return text != alarmOf(faulty, bug) }) {
				t.Errorf("alarms: %v", w.problems)
			}
			w.problems = nil
			again := w.newHold(1, 2)
			w.submit(n, again)
			w.run(w.now + 500*time.Millisecond)
			if _, _, ok := c.Hold(again.Hold); !ok {
				t.Error("the partition accepts no holds after the panic")
			}
			check(t, w.checkQuiescent())
		})
	}
}

func alarmOf(part stock.PartitionID, bug string) string {
	return "alarm panic on " + strconv.Itoa(int(part)) + ": a bug in " + bug
}

// triggerCall makes the node call the engine method named by bug, if it would not do so soon anyway.
func (w *world) triggerCall(n *simNode, hold stock.Command, bug string) {
	switch bug {
	case "hold":
		cmd := w.change(stock.KindExtend, hold) // names no segment, so the owner calls Engine.Hold
		cmd.Event, cmd.Segment = 0, 0
		w.lastID++
		w.requests[w.lastID] = &simRequest{cmd: cmd, node: n}
		w.deliver(n, Request{ID: w.lastID, Part: stock.PartitionOf(1, 1), Command: cmd})
	case "pins":
		n.core.StalePins(wallStart+w.now.Milliseconds(), 10)
	case "counts":
		n.core.Segment(1, 1)
	case "due":
		w.run(w.now + time.Second) // until the next sweep
	}
}

// The effects of an engine panic in a query such as Core.Hold must be returned by the next Step.
func TestPanicInQueryIsReportedByNextStep(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 1)
	c, faulty := w.nodes[0].core, stock.PartitionOf(1, 1)
	s := c.parts[faulty].tenure.segments[0]
	s.engine = &panickingEngine{Engine: s.engine, bug: "counts"}
	if _, ok := c.Segment(1, 1); ok {
		t.Error("Segment returned a state despite the panic")
	}
	effects := c.Step(Now{w.now, wallStart + w.now.Milliseconds()}, Tick{})
	var alarm, off bool
	for _, e := range effects {
		switch e := e.(type) {
		case Alarm:
			alarm = e.Part == faulty && e.Kind == "panic"
		case Serving:
			off = off || !e.On && e.Parts[0].Part == faulty
		}
	}
	if !alarm || !off {
		t.Errorf("alarm %v, no longer served %v: %v", alarm, off, effects)
	}
}

// If the engine panics during a handover, the next owner must still get the partition promptly.
func TestPanicDuringHandover(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 2)
	n, faulty := w.owner(1), stock.PartitionOf(1, 1)
	s := n.core.parts[faulty].tenure.segments[0]
	engine := &panickingEngine{Engine: s.engine, bug: "lives"}
	s.engine = engine
	hold := w.newHold(1, 2)
	w.submit(n, hold)
	w.run(w.now + 100*time.Millisecond)
	for _, m := range w.nodes {
		if m != n {
			w.deliver(m, View{[]string{m.id}}) // membership changes first
		}
	}
	w.deliver(n, Drain{})
	w.run(w.now + time.Second)
	if engine.panics != 1 || !n.done {
		t.Errorf("the engine panicked %d times, handed over: %v", engine.panics, n.done)
	}
	if other := w.owner(1); other == n || other.serving[faulty] == 0 {
		t.Errorf("partition %d has no owner", faulty)
	} else if _, _, ok := other.core.Hold(hold.Hold); !ok {
		t.Error("the hold is lost")
	}
	if !slices.Equal(w.problems, []string{alarmOf(faulty, "lives")}) {
		t.Errorf("alarms: %v", w.problems)
	}
	w.problems = nil
	w.nodes = slices.DeleteFunc(w.nodes, func(m *simNode) bool { return m.done })
	check(t, w.checkInvariants())
}
