package node

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"ticketrush/client"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// Owner identifies the node that owns a partition, and the epoch of its ownership.
type Owner struct {
	NodeID       string
	APIAddr      string
	InternalAddr string
	Epoch        int64
}

// routeTable maps partitions to their owners. It is updated by the local core, by announcements and from the ledger,
// and the highest epoch wins.
type routeTable struct {
	self        client.Node
	incarnation string // distinguishes versions across restarts

	mu      sync.RWMutex
	version int64                  // incremented on each change
	members []client.Node          // live members, from gossip
	nodes   map[string]client.Node // addresses of all nodes ever seen
	left    map[string]time.Time   // when each former member left
	parts   [stock.Partitions]routeEntry
	changed chan struct{} // closed at the next change
}

type routeEntry struct {
	epoch   int64
	node    string
	version int64
}

func newRouteTable(self client.Node) *routeTable {
	return &routeTable{
		self: self, incarnation: strconv.FormatInt(time.Now().UnixNano(), 36), nodes: map[string]client.Node{self.ID: self},
		left: map[string]time.Time{}, changed: make(chan struct{}),
	}
}

// bump increments the version and wakes all waiters. t.mu must be held.
func (t *routeTable) bump() {
	t.version++
	close(t.changed)
	t.changed = make(chan struct{})
}

func (t *routeTable) setMembers(members []client.Node) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if slices.Equal(t.members, members) {
		return
	}
	for _, m := range t.members {
		t.left[m.ID] = time.Now()
	}
	for _, m := range members {
		delete(t.left, m.ID)
		t.nodes[m.ID] = m
		if slices.Contains(t.members, m) {
			continue
		}
		for p := range t.parts { // resend the routes of a node that has rejoined
			if t.parts[p].node == m.ID {
				t.parts[p].version = t.version + 1
			}
		}
	}
	t.members = members
	t.bump()
}

// setOwner records node as the owner of parts. It ignores entries whose epoch is not newer than the known one.
func (t *routeTable) setOwner(node client.Node, parts []owner.PartEpoch) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if known, ok := t.nodes[node.ID]; !ok || known != node && !slices.Contains(t.members, known) {
		t.nodes[node.ID] = node
	}
	updated := false
	for _, pe := range parts {
		if pe.Part >= stock.Partitions {
			continue
		}
		if p := &t.parts[pe.Part]; pe.Epoch > p.epoch {
			*p = routeEntry{pe.Epoch, node.ID, t.version + 1}
			updated = true
		}
	}
	if updated {
		t.bump()
	}
}

// owner returns a partition's owner, and reports whether it is known.
func (t *routeTable) owner(part stock.PartitionID) (Owner, bool) {
	if part >= stock.Partitions {
		return Owner{}, false
	}
	t.mu.RLock()
	defer t.mu.RUnlock()
	p := t.parts[part]
	node, ok := t.nodes[p.node]
	return Owner{node.ID, node.API, node.Internal, p.epoch}, ok && p.epoch > 0
}

// watch blocks until the partition is owned by a node other than the given one, and then calls the overtaken callback.
// It returns early if ctx ends.
func (t *routeTable) watch(ctx context.Context, part stock.PartitionID, at string, overtaken func()) {
	for {
		over, changed := t.ownedByOther(part, at)
		if over {
			overtaken()
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// ownedByOther reports whether a node other than the given one owns the partition. The returned channel is closed at
// the table's next change.
func (t *routeTable) ownedByOther(part stock.PartitionID, at string) (over bool, changed <-chan struct{}) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	owner := t.parts[part].node
	return owner != at && owner != "", t.changed
}

// ownerAlive reports whether a partition's owner is a live member.
func (t *routeTable) ownerAlive(part stock.PartitionID) bool {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return slices.ContainsFunc(t.members, func(m client.Node) bool { return m.ID == t.parts[part].node })
}

// await blocks until the partition has a newer epoch than the given one, the wait times out or ctx ends.
func (t *routeTable) await(ctx context.Context, part stock.PartitionID, epoch int64, wait time.Duration) {
	timer := time.NewTimer(wait)
	defer timer.Stop()
	for {
		t.mu.RLock()
		now, changed := t.parts[part].epoch, t.changed
		t.mu.RUnlock()
		if now > epoch {
			return
		}
		select {
		case <-changed:
		case <-timer.C:
			return
		case <-ctx.Done():
			return
		}
	}
}

// usesTLS reports whether the node at addr advertises TLS.
func (t *routeTable) usesTLS(addr string) bool {
	t.mu.RLock()
	defer t.mu.RUnlock()
	for _, n := range t.nodes {
		if n.TLS && (n.API == addr || n.Internal == addr) {
			return true
		}
	}
	return false
}

func (t *routeTable) member(id string) client.Node {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.nodes[id]
}

// others returns the live members except this node.
func (t *routeTable) others() []client.Node {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return slices.DeleteFunc(slices.Clone(t.members), func(m client.Node) bool { return m.ID == t.self.ID })
}

// leaverGrace is how long a node that has left still receives announcements. It needs them to forward requests during
// its hand-off.
const leaverGrace = 3 * time.Second

// recipients returns the nodes that receive announcements: live peers, and those that left within leaverGrace.
func (t *routeTable) recipients(now time.Time) []client.Node {
	list := t.others()
	t.mu.RLock()
	defer t.mu.RUnlock()
	for id, at := range t.left {
		if now.Sub(at) < leaverGrace && id != t.self.ID {
			list = append(list, t.nodes[id])
		}
	}
	return list
}

// ids returns the IDs of the live members.
func (t *routeTable) ids() []string {
	t.mu.RLock()
	defer t.mu.RUnlock()
	ids := make([]string, 0, len(t.members))
	for _, m := range t.members {
		ids = append(ids, m.ID)
	}
	return ids
}

// perNode counts the partitions of each node.
func (t *routeTable) perNode() map[string]int {
	t.mu.RLock()
	defer t.mu.RUnlock()
	count := map[string]int{}
	for i := range t.parts {
		if t.parts[i].epoch > 0 {
			count[t.parts[i].node]++
		}
	}
	return count
}

// poll blocks until the table is newer than the given version or the wait times out, and returns the changes after that
// version.
func (t *routeTable) poll(ctx context.Context, version string, wait time.Duration) client.RoutesDocument {
	timer := time.NewTimer(wait)
	defer timer.Stop()
	for {
		doc, updated, changed := t.document(version)
		if updated {
			return doc
		}
		select {
		case <-changed:
		case <-timer.C:
			return doc
		case <-ctx.Done():
			return doc
		}
	}
}

func (t *routeTable) document(version string) (doc client.RoutesDocument, updated bool, changed <-chan struct{}) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	after := int64(0)
	if incarnation, number, ok := strings.Cut(version, "."); ok && incarnation == t.incarnation {
		after, _ = strconv.ParseInt(number, 10, 64)
	}
	doc.Version = fmt.Sprintf("%s.%d", t.incarnation, t.version)
	doc.Nodes = slices.Clone(t.members)
	index := map[string]int{}
	for i, m := range doc.Nodes {
		index[m.ID] = i
	}
	for p := range t.parts {
		part := &t.parts[p]
		if part.version <= after || part.epoch == 0 {
			continue
		}
		if at, alive := index[part.node]; alive {
			doc.Routes = append(doc.Routes, client.Route{Part: stock.PartitionID(p), Epoch: part.epoch, Node: at})
		}
	}
	return doc, t.version > after, t.changed
}

// Owner returns a partition's owner from this node's routing table, which may be stale.
func (n *Node) Owner(part stock.PartitionID) (Owner, bool) { return n.routes.owner(part) }

// readOwners updates the routing table from the ledger. This corrects for announcements that were lost.
func (n *Node) readOwners(ctx context.Context) {
	rows, err := n.store.partitions.PartOwners(ctx)
	if err != nil {
		n.log.Debug("the owners could not be read", "error", err)
		return
	}
	parts := map[client.Node][]owner.PartEpoch{}
	mine := map[int64][]stock.PartitionID{} // by session
	for _, r := range rows {
		if r.Live {
			if r.Node == n.self.ID {
				mine[r.Session] = append(mine[r.Session], stock.PartitionID(r.Part))
			}
			node := client.Node{ID: r.Node, API: r.APIAddr, Internal: r.InternalAddr}
			parts[node] = append(parts[node], owner.PartEpoch{Part: stock.PartitionID(r.Part), Epoch: r.Epoch})
		}
	}
	for node, owned := range parts {
		n.updateRoutes(node, owned)
	}
	for session, parts := range mine {
		n.post(owner.Named{Session: session, Parts: parts})
	}
}

// updateRoutes records node as the owner of parts. If this node still serves one of them under an older epoch, it
// notifies the core, which would otherwise notice only at its next flush.
func (n *Node) updateRoutes(node client.Node, parts []owner.PartEpoch) {
	n.routes.setOwner(node, parts)
	var lost []owner.PartEpoch
	for _, pe := range parts {
		if pe.Part < stock.Partitions {
			if mine := n.local[pe.Part].Load(); mine != 0 && mine < pe.Epoch {
				lost = append(lost, pe)
			}
		}
	}
	if len(lost) > 0 {
		if node.ID == n.self.ID {
			n.log.Error("another process with this node's id serves its partitions", "partitions",
				len(lost), "by", node.Internal)
		}
		n.post(owner.Overtaken{Parts: lost})
	}
}

// ownersEvery is the interval for polling the ledger for owners. ownersMinInterval rate-limits the extra reads made
// when a request cannot reach an owner.
const (
	ownersEvery       = 5 * time.Second
	ownersMinInterval = 250 * time.Millisecond
)

// followOwners reads the owners periodically and on request, until the node stops.
func (n *Node) followOwners() {
	for sleep(n.ctx, ownersMinInterval) {
		select {
		case <-n.ctx.Done():
			return
		case <-n.ownersStale:
		case <-time.After(ownersEvery - ownersMinInterval):
		}
		n.readOwners(n.ctx)
	}
}
