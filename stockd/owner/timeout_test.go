package owner

import (
	"testing"
	"time"

	"ticketrush/stockd/stock"
)

// submitAfter sends a command whose client has already waited for the given time.
func (w *world) submitAfter(n *simNode, cmd stock.Command, waited time.Duration) {
	w.lastID++
	w.requests[w.lastID] = &simRequest{cmd: cmd, node: n}
	w.deliver(n, Request{ID: w.lastID, Part: stock.PartitionOf(cmd.Event, cmd.Segment), Command: cmd, Waited: waited})
}

// QueueWait is measured from a request's arrival at the cluster, not at this node, regardless of queue order.
func TestEarlierWaitCountsTowardsTimeout(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 1)
	w.ledgerDown = true
	w.run(w.now + 4*time.Second)
	n := w.nodes[0]
	w.submitAfter(n, w.newHold(1, 1), 0)
	w.submitAfter(n, w.newHold(1, 1), 1500*time.Millisecond)
	w.submitAfter(n, w.newHold(1, 1), 2*time.Second)
	if w.replies[ProblemOverloaded] != 1 {
		t.Errorf("request that had already waited 2 s: %v", w.replies)
	}
	if oldest := n.core.OldestWait(); oldest != 0 {
		t.Errorf("unexpected OldestWait %v", oldest)
	}
	w.run(w.now + 600*time.Millisecond)
	if w.replies[ProblemLedgerAway] != 1 {
		t.Errorf("after half a second: %v", w.replies)
	}
	if oldest := n.core.OldestWait(); oldest < 500*time.Millisecond || oldest > 700*time.Millisecond {
		t.Errorf("unexpected OldestWait %v", oldest)
	}
	w.run(w.now + 1500*time.Millisecond)
	if w.replies[ProblemLedgerAway] != 2 || n.core.OldestWait() != 0 {
		t.Errorf("after 2 s: replies %v, OldestWait %v, want 2 ProblemLedgerAway and 0", w.replies, n.core.OldestWait())
	}
	w.ledgerDown = false
	w.run(w.now + 5*time.Second)
	check(t, w.checkQuiescent())
}
