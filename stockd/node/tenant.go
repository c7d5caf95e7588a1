package node

import (
	"context"
	"net/http"
	"time"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// Tenant is a service, such as the waiting rooms, that runs inside a node and shards its state by the node's
// partitions. The node notifies it, in order, whenever it gains or loses partitions. Begin and End must not block.
type Tenant interface {
	// Begin is called when the node starts serving partitions under a session.
	Begin(session int64, parts []owner.PartEpoch)
	// End is called when the node stops serving partitions, whether it lost or released them.
	End(parts []owner.PartEpoch)
	// LetGo is called before partitions are handed off. It must stop serving them and store their state in the ledger
	// before it returns. If ctx ends first, the tenant relies on epoch fencing.
	LetGo(ctx context.Context, parts []owner.PartEpoch)
	// Close stops the tenant immediately, as a crash would. After a hand-off, no state is lost.
	Close()
	// Path returns the path prefix that the internal listener routes to the tenant.
	Path() string
	http.Handler
}

// Attach sets the node's tenant. Call it after Open, and before Start and InternalHandler.
func (n *Node) Attach(t Tenant) { n.tenant = t }

// Rooms informs the node which of the cluster's partitions host waiting rooms, so that it gives them the same priority
// in claims and handovers as partitions with stock.
func (n *Node) Rooms(parts []stock.PartitionID) { n.post(owner.Rooms{Parts: parts}) }

// Fenced notifies the node that the ledger rejected a tenant's write because the given epoch of the partition is stale.
// Otherwise the node may not notice that it has lost the partition until it flushes stock to it.
func (n *Node) Fenced(part stock.PartitionID, epoch int64) {
	n.post(owner.Overtaken{Parts: []owner.PartEpoch{{Part: part, Epoch: epoch + 1}}})
}

// Promising reports whether the ledger has confirmed this node's session recently enough for it to act as an owner. It
// checks the clock and bypasses the loop, so it is correct even right after a process pause.
func (n *Node) Promising() bool { return time.Since(n.started) < time.Duration(n.promiseUntil.Load()) }

// Strain returns the load on this node's commit path, from 0 to 1. The load is the age of the oldest pending request
// divided by Config.QueueWait/4, or 1 while the session is unconfirmed.
func (n *Node) Strain() float64 {
	if !n.Promising() {
		return 1
	}
	return min(1, float64(n.oldest.Load())/float64(n.cfg.QueueWait/4))
}

// Self returns this node's ID and addresses.
func (n *Node) Self() Owner {
	return Owner{NodeID: n.self.ID, APIAddr: n.self.API, InternalAddr: n.self.Internal}
}

// Others returns the live members except this node.
func (n *Node) Others() (others []Owner) {
	for _, m := range n.routes.others() {
		others = append(others, Owner{NodeID: m.ID, APIAddr: m.API, InternalAddr: m.Internal})
	}
	return others
}

// Ask sends a GET request to another node's internal listener and decodes the JSON response.
func (n *Node) Ask(ctx context.Context, other Owner, path string, into any, within time.Duration) error {
	return n.peers.call(ctx, other.node(), http.MethodGet, path, nil, into, within)
}

// AskAbout is like Ask, but sends a POST request with the about parameter as its JSON body.
func (n *Node) AskAbout(
	ctx context.Context, other Owner, path string, about, into any, within time.Duration,
) error {
	return n.peers.post(ctx, other.node(), path, about, into, within)
}
