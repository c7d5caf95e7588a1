package node

import (
	"sync"
	"time"

	"ticketrush/client"
	"ticketrush/stockd/owner"
)

// followMembers passes membership changes to the core and the routing table until the node stops.
func (n *Node) followMembers() {
	for {
		n.updateMembers()
		select {
		case <-n.gossip.Changed():
			n.log.Info("cluster membership changed", "members", len(n.gossip.Members()))
		case <-n.membersStale:
		case <-n.ctx.Done():
			return
		}
	}
}

// updateMembers passes the live members to the core and the routing table. It excludes peers that cannot reach the
// ledger, so that their partitions move as soon as their sessions expire. If this node cannot reach the ledger either,
// it excludes no peer, so that all nodes regain their own partitions after an outage. It always excludes peers
// that cannot read the ledger's format, because the ledger denies them a session.
func (n *Node) updateMembers() {
	var ids []string
	var alive []client.Node
	trusting := n.trusting.Load()
	for _, m := range n.gossip.Members() {
		if m.ID == n.self.ID && m.Node != n.self {
			n.log.Error("another process uses this node's id; the two will compete for the same partitions",
				"its_internal_address", m.Internal)
		}
		if m.ID != n.self.ID && (m.Away && trusting || int64(m.FormatLevel) < n.formatLevel.Load()) {
			continue
		}
		ids = append(ids, m.ID)
		alive = append(alive, m.Node)
	}
	n.routes.setMembers(alive)
	n.post(owner.View{Members: ids})
	n.announceAll()
}

// leaveTimeout is the timeout for notifying a peer in announceLeave. Gossip informs the peers that miss it.
const leaveTimeout = 100 * time.Millisecond

// announceLeave notifies the peers that this node is leaving, so that they are ready to claim its partitions.
func (n *Node) announceLeave() {
	var all sync.WaitGroup
	for _, other := range n.routes.others() {
		all.Go(func() {
			if err := n.peers.post(n.ctx, other, "/internal/v1/goodbye",
				goodbyeDoc{Node: n.self.ID, Started: n.gossip.Started()}, nil, leaveTimeout); err != nil {
				n.log.Debug("cannot send the leave notification", "by", other.ID, "error", err)
			}
		})
	}
	all.Wait()
}

const (
	// healthEvery is the interval at which the node checks that its session is still confirmed.
	healthEvery = 100 * time.Millisecond
	// trustAfter is how long this node's session must be confirmed before it excludes peers marked Away. After a ledger
	// outage, nodes regain their sessions at slightly different times.
	trustAfter = time.Second
)

// followHealth advertises through gossip (the Away flag) when the ledger stops confirming this node's session (lease),
// so that other nodes can take over its partitions. It clears the flag once the session is confirmed again.
func (n *Node) followHealth() {
	tick := time.NewTicker(healthEvery)
	defer tick.Stop()
	var since time.Time // start of the current confirmed period; zero while unconfirmed
	ever, away := false, false
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-tick.C:
		}
		promising := false
		if !n.withCore(func(c *owner.Core) { promising = c.Promising() }) {
			return
		}
		switch {
		case !promising:
			since = time.Time{}
		case since.IsZero():
			since, ever = time.Now(), true
		}
		if trusting := promising && time.Since(since) >= trustAfter; trusting != n.trusting.Swap(trusting) {
			wakeUp(n.membersStale)
		}
		if now := ever && !promising; now != away && !n.stopping.Load() {
			away = now
			n.log.Info("session confirmation changed", "confirms", !away)
			if err := n.gossip.SetAway(away); err != nil {
				n.log.Warn("peers may not have received this node's ledger status", "error", err)
			}
		}
	}
}
