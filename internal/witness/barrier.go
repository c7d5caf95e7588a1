package witness

import (
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
)

// MaxWait is how long a node that is checking the ledger for lost commits waits for other nodes to report theirs.
const MaxWait = 3 * time.Second

// Witness is a node process that may know of commits that Postgres lost in a restart or failover. It is either a member
// of the gossip cluster, or held a live session (a lease in the ledger) when the Postgres server changed.
type Witness struct {
	Node string
	Addr string    // of its internal listener
	Run  uuid.UUID // zero if unknown, which matches any process of the node
}

// Barrier delays a node's check for lost commits after its database connections were reset. It tracks which other nodes
// (witnesses) have yet to report their last acknowledged commits (see [Marks]).
type Barrier struct {
	waiting []Witness
	ended   []Witness // runs whose node has restarted, so that they cannot respond
}

// NewBarrier returns a barrier with which the process self waits for the given witnesses.
func NewBarrier(self Witness, witnesses []Witness) *Barrier {
	b := &Barrier{waiting: slices.Clone(witnesses)}
	b.Responded(self.Node, self.Run)
	return b
}

// Responded records that the given process (run) of a node has reported its commit marks.
func (b *Barrier) Responded(node string, run uuid.UUID) {
	b.waiting = slices.DeleteFunc(b.waiting, func(w Witness) bool {
		if w.Node == node && w.Run != uuid.Nil && w.Run != run {
			b.ended = append(b.ended, w)
		}
		return w.Node == node
	})
}

// Waiting returns one witness for each node that has not responded yet.
func (b *Barrier) Waiting() []Witness { return onePerNode(b.waiting) }

// Silent returns the comma-separated names of the nodes that have not responded, or that have restarted and so lost the
// process that was a witness.
func (b *Barrier) Silent() string {
	var names []string
	for _, w := range onePerNode(slices.Concat(b.waiting, b.ended)) {
		names = append(names, w.Node)
	}
	return strings.Join(names, ", ")
}

// HaltReason returns the reason to halt sales because some nodes have not reported their last commits, or "" if sales
// can continue. Missing reports halt sales only after a failover to an asynchronous standby, because only then is an
// undetected loss of commits likely.
func (b *Barrier) HaltReason(timelineChanged, asynchronous bool) string {
	if silent := b.Silent(); silent != "" && timelineChanged && asynchronous {
		return "the ledger failed over to an asynchronous standby, and the last commits of node " + silent +
			" could not be checked"
	}
	return ""
}

func onePerNode(witnesses []Witness) []Witness {
	sorted := slices.Clone(witnesses)
	slices.SortStableFunc(sorted, func(a, b Witness) int { return strings.Compare(a.Node, b.Node) })
	return slices.CompactFunc(sorted, func(a, b Witness) bool { return a.Node == b.Node })
}
