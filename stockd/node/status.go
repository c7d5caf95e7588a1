package node

import (
	"fmt"
	"sync"
	"time"

	"ticketrush/client"
	"ticketrush/ledger"
	"ticketrush/stockd/cluster"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// AlarmEntry is a condition that needs an operator's attention.
type AlarmEntry struct {
	At   time.Time         `json:"at"`
	Kind string            `json:"kind"`
	Part stock.PartitionID `json:"partition"`
	Text string            `json:"text"`
}

const alarmsKept = 100

// alarms holds the most recent alarmsKept alarms.
type alarms struct {
	mu   sync.Mutex
	last []AlarmEntry
}

func (n *Node) alarm(e owner.Alarm) {
	n.log.Error("alarm", "kind", e.Kind, "partition", e.Part, "text", e.Text)
	n.metrics.alarms.WithLabelValues(e.Kind).Inc()
	n.alarms.mu.Lock()
	defer n.alarms.mu.Unlock()
	n.alarms.last = append(n.alarms.last, AlarmEntry{At: time.Now(), Kind: e.Kind, Part: e.Part, Text: e.Text})
	if len(n.alarms.last) > alarmsKept {
		n.alarms.last = n.alarms.last[len(n.alarms.last)-alarmsKept:]
	}
}

// Status summarizes a node's state for operators.
type Status struct {
	owner.Status
	Nodes      []client.Node  `json:"nodes"`
	Partitions map[string]int `json:"partitions"` // partitions per node, from the routing table
	Alarms     []AlarmEntry   `json:"alarms"`
	Events     int            `json:"events"`
	Catalog    int64          `json:"catalog_version"`
	Halt       *ledger.Halt   `json:"halt,omitempty"`
}

// Status returns this node's state and its view of the cluster.
func (n *Node) Status() Status {
	s := Status{Nodes: n.routes.others(), Partitions: n.routes.perNode(), Catalog: n.Catalog().Version,
		Events: len(n.Catalog().Events()), Halt: n.LedgerHalt()}
	s.Nodes = append(s.Nodes, n.self)
	n.withCore(func(c *owner.Core) { s.Status = c.Status() })
	n.alarms.mu.Lock()
	defer n.alarms.mu.Unlock()
	s.Alarms = append([]AlarmEntry{}, n.alarms.last...)
	return s
}

// readyTimeout is the uptime after which a node is ready even without its share of partitions, since it can forward
// requests.
const readyTimeout = 30 * time.Second

// Ready returns the reasons why this node should not receive traffic, or nil if it is ready. A node is not ready while
// it is stopping, while its session is unconfirmed, or before it has first warmed its connections and acquired its
// share of partitions. A rolling restart waits for readiness. A node that reaches no gossip seed and serves no
// partition remains not ready.
func (n *Node) Ready() []string {
	if n.stopping.Load() {
		return []string{"the node is stopping"}
	}
	s := owner.Status{}
	if !n.withCore(func(c *owner.Core) { s = c.Status() }) {
		return []string{"the node has stopped"}
	}
	var reasons []string
	if !s.Promising {
		reasons = append(reasons, "the ledger has not confirmed this node's session")
	}
	starting := time.Since(n.started) < readyTimeout
	if s.Promising && starting && n.warming.Load() {
		reasons = append(reasons, "the connections to the ledger are being warmed")
	}
	if s.Balanced() {
		n.balanced.Store(true)
	}
	if !s.Promising || n.balanced.Load() {
		return reasons
	}
	if warning := n.JoinWarning(); warning != "" && (starting || s.Serving == 0) {
		reasons = append(reasons, warning)
	}
	if starting {
		reasons = append(reasons, fmt.Sprintf("partitions are being balanced: the node serves %d, its share is %d, "+
			"and %d are moving", s.Serving, s.Wanted, s.Moving))
	}
	return reasons
}

// JoinWarning returns a message if the node is alone because no gossip seed answers, and otherwise "". That is normal
// for the first node of a cluster. The message is public, so it contains no addresses.
func (n *Node) JoinWarning() string {
	if n.gossip == nil || !n.gossip.Isolated() {
		return ""
	}
	return "no gossip seed answers: start the other nodes, or correct the setting join; the log has the cause"
}

// Members returns all nodes that gossip reports as alive, including this one and those that cannot own partitions. The
// node must have started.
func (n *Node) Members() []cluster.Member { return n.gossip.Members() }

// UnansweredSeeds returns the entries of Config.Join that failed at the last attempt. The node must have started.
func (n *Node) UnansweredSeeds() []string { return n.gossip.UnansweredSeeds() }

// Freeze suspends or resumes partition rebalancing on this node.
func (n *Node) Freeze(on bool) { n.post(owner.Freeze{On: on}) }
