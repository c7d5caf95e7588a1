package owner

import (
	"slices"
	"testing"
	"time"

	"ticketrush/stockd/stock"
)

// A new node gets empty partitions quickly, but not those with waiting rooms, because a handover pauses admission.
func TestWaitingRoomsAreRebalancedLikeStock(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 1)
	stocked := map[stock.PartitionID]bool{}
	for _, ref := range w.ledger.segments {
		stocked[ref.Part] = true
	}
	var room, empty stock.PartitionID // partitions assigned to the new node
	for p, node := range Propose([]string{"n0", "n1"}) {
		if part := stock.PartitionID(p); node == "n1" && !stocked[part] {
			room, empty = part, room
		}
	}
	w.boot("n1")
	for _, n := range w.nodes {
		w.deliver(n, Segments{w.ledger.segments})
		w.deliver(n, Rooms{[]stock.PartitionID{room}})
	}
	w.broadcastView()
	w.run(w.now + w.cfg.BalanceAfter - time.Millisecond)
	if n := w.nodes[0]; n.serving[room] == 0 || n.serving[empty] > 0 {
		t.Errorf("before membership is stable, the old node serves the room: %v, the empty partition: %v",
			n.serving[room] > 0, n.serving[empty] > 0)
	}
	w.run(w.now + 3*time.Second)
	if w.nodes[1].serving[room] == 0 {
		t.Error("the room's partition did not move to the new node")
	}
	check(t, w.checkQuiescent())
}

// A starting node claims partitions with waiting rooms or stock before the empty ones.
func TestWaitingRoomsAreClaimedFirst(t *testing.T) {
	t.Parallel()
	c := newClaimRecorder(t, 7, 9)
	c.step(Rooms{[]stock.PartitionID{8}})
	c.denyLast()
	c.mono += 200 * time.Millisecond
	c.step(Tick{})
	if last := c.claims[len(c.claims)-1]; !slices.Equal(last, []stock.PartitionID{7, 8, 9}) {
		t.Errorf("claimed %d partitions (%v), want 7, 8 and 9", len(last), last[:min(5, len(last))])
	}
}
