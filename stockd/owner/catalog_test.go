package owner

import (
	"testing"
	"time"

	"ticketrush/stockd/stock"
)

// A segment of a past event is evicted once it has no active holds, and is reloaded on demand.
func TestPastSegmentsAreEvictedAndReloaded(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 1)
	n := w.owner(1)
	hold := w.newHold(1, 2)
	w.submit(n, hold)
	w.run(w.now + 300*time.Millisecond)
	w.deliver(n, Segments{})
	if n.core.Engine(1, 1) == nil {
		t.Fatal("a segment with an active hold was evicted")
	}
	if n.core.Engine(1, 2) != nil {
		t.Fatal("a segment without holds was not evicted")
	}
	w.submit(n, w.change(stock.KindRelease, hold))
	w.run(w.now + 500*time.Millisecond)
	w.deliver(n, Segments{})
	if n.core.Engine(1, 1) != nil {
		t.Fatal("the segment was not evicted after its last hold ended")
	}
	for range 3 { // all share one load
		w.submit(n, w.newHold(1, 1))
	}
	w.run(w.now + 300*time.Millisecond)
	if e := n.core.Engine(1, 1); e == nil || e.Counts().Held != 3 {
		t.Errorf("want 3 held seats in the reloaded segment; status %+v", n.core.Status())
	}
	check(t, w.checkQuiescent())
}

// The result of an earlier load is stale if the segment has since been loaded and evicted.
func TestStaleSegmentLoadIsIgnored(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 1)
	n := w.owner(1)
	part := stock.PartitionOf(1, 1)
	at := PartEpoch{part, n.serving[part]}
	w.run(w.now + 300*time.Millisecond)
	w.deliver(n, Segments{})
	old := w.ledger.load([]PartEpoch{at}, []SegmentRef{{1, 1, part}})
	w.submit(n, w.newHold(1, 1))
	w.deliver(n, Loaded{Parts: old, Added: true})
	if n.core.Engine(1, 1) != nil {
		t.Error("a stale load result was accepted")
	}
	w.run(w.now + 300*time.Millisecond)
	w.deliver(n, Loaded{Parts: old, Added: true})
	if e := n.core.Engine(1, 1); e == nil || e.Counts().Held != 1 {
		t.Errorf("the hold is not in memory: %+v", n.core.Status())
	}
	check(t, w.checkQuiescent())
}
