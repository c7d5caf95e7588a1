package owner

import (
	"testing"
	"time"

	"ticketrush/stockd/stock"
)

// A second process with the same node ID claims a partition and exits. The first process has nothing to flush, so it is
// never fenced and must reclaim the partition on Overtaken.
func TestOvertakenPartitionIsReclaimed(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 2)
	part := stock.PartitionOf(1, 2)
	n := w.owner(2)
	twin := w.ledger.open(n.id, 3*time.Second)
	got := w.ledger.claim(twin, []stock.PartitionID{part})
	w.ledger.sessions[twin].dead = true
	if len(got) != 1 || n.serving[part] != 1 {
		t.Fatalf("second process claimed %v, node serves epoch %d, want one claim and epoch 1", got, n.serving[part])
	}
	w.deliver(n, Overtaken{[]PartEpoch{{part, 1}}}) // not a newer epoch
	if n.serving[part] != 1 {
		t.Fatal("a partition was dropped for its own epoch")
	}
	w.deliver(n, Overtaken{[]PartEpoch{{part, got[0].Epoch}, {stock.Partitions, 9}}})
	w.run(w.now + 3*time.Second)
	check(t, w.checkQuiescent())
	if n.serving[part] != got[0].Epoch+1 {
		t.Errorf("node serves epoch %d, want the one after the second process's", n.serving[part])
	}
}

// An abandoned claim commits after a later one was denied. The ledger then assigns the partition to a session that is
// unaware of it, which blocks all other nodes until Named triggers a handover.
func TestLateClaimIsHandedOver(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 2)
	part := stock.PartitionOf(1, 2)
	n := w.owner(2)
	other := w.nodes[0]
	if other == n {
		other = w.nodes[1]
	}
	row := &w.ledger.parts[part]
	row.session, row.epoch = other.core.session.id, row.epoch+1 // the late commit
	w.deliver(n, Overtaken{[]PartEpoch{{part, row.epoch}}})
	w.run(w.now + 5*time.Second)
	if n.serving[part] != 0 || other.serving[part] != 0 {
		t.Fatal("the partition is served although the ledger assigns it to another session")
	}
	w.deliver(other, Named{other.core.session.id + 100, []stock.PartitionID{part}}) // another process's session
	w.deliver(other, Named{other.core.session.id, []stock.PartitionID{part, stock.Partitions}})
	w.run(w.now + 5*time.Second)
	check(t, w.checkQuiescent())
	if n.serving[part] == 0 {
		t.Error("the partition did not return to its assigned node")
	}
}
