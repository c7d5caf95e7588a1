package owner

import (
	"testing"
	"time"

	"ticketrush/stockd/stock"
)

// A request that is fenced while in flight must be retried before later requests are applied under the next tenure.
func TestFencedRequestKeepsArrivalOrder(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 1)
	n := w.nodes[0]
	w.latency = time.Second / 2 // responses take up to 1 s, less than QueueWait
	early := w.newHold(1, 1)
	w.submit(n, early)
	for n.core.lane(stock.PartitionOf(1, 1)).inFlight == nil {
		w.run(w.now + time.Millisecond)
	}
	w.latency = time.Millisecond
	w.deliver(n, Renewed{Session: n.core.session.id, Sent: w.now, Alive: false})
	w.run(w.now + 100*time.Millisecond)
	if !n.core.leaseValid() || n.serving[stock.PartitionOf(1, 1)] != 2 {
		t.Fatalf("the partition is not served again: %+v", n.core.Status())
	}
	late := w.newHold(1, 1)
	w.submit(n, late)
	w.run(w.now + 3*time.Second)
	check(t, w.checkQuiescent())
	if w.fencedSeen == 0 {
		t.Fatal("test setup failed: no batch was fenced")
	}
	first, second := w.ledger.holds[early.Hold], w.ledger.holds[late.Hold]
	if first == nil || second == nil || first.generation > second.generation {
		t.Errorf("earlier hold = %+v, later hold = %+v, want both, in arrival order", first, second)
	}
}
