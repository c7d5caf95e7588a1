package node

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/google/uuid"

	"ticketrush/client"
	"ticketrush/internal/pgconn"
	"ticketrush/internal/witness"
)

// marksEvery is how often a node sends its commit marks (last acknowledged commits) to its peers and writes them to the
// state file.
const marksEvery = 250 * time.Millisecond

// marks tracks the last commits that the ledger acknowledged to this node and to others, so that lost commits can be
// detected after a failover. It wraps a witness.Tracker and is safe for concurrent use.
type marks struct {
	mu      sync.Mutex
	tracker *witness.Tracker
	servers map[string]string // the Postgres server that each peer last reported
}

// initMarks starts tracking this process's commit marks, and loads those of earlier processes from the state file.
func (n *Node) initMarks() error {
	n.run, n.stateFile = uuid.New(), stateFile{path: n.cfg.StateFile}
	n.marks.tracker, n.marks.servers = witness.NewTracker(n.cfg.NodeID, n.run), map[string]string{}
	stored, err := n.stateFile.read()
	n.marks.tracker.Receive(stored...)
	return err
}

func (m *marks) own() witness.Marks {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.tracker.Own()
}

func (m *marks) all() []witness.Marks {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.tracker.All()
}

func (m *marks) recordCheck(checked []witness.Marks, ledger *witness.Ledger, session witness.Session) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.tracker.RecordCheck(checked, ledger, session)
}

// recordFlush records the commit mark of a flush that was sent in the given connection epoch. If the connections have
// been reset since, it records nothing and returns false. The check for lost commits may then have passed without this
// mark, so the flush must not be acknowledged.
func (m *marks) recordFlush(conns *pgconn.Group, epoch uint64, lane int, f witness.Flush) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if conns.State().Epoch != epoch {
		return false
	}
	m.tracker.RecordFlush(lane, f)
	return true
}

// receive adds a peer's commit marks, and reports whether the peer has switched to a different Postgres server.
func (m *marks) receive(doc *marksDoc) (serverChanged bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.tracker.Receive(doc.Marks...)
	if doc.Server == "" || m.servers[doc.From] == doc.Server {
		return false
	}
	m.servers[doc.From] = doc.Server
	return true
}

// marksDoc is the request and the response of POST /internal/v1/marks, with which nodes exchange their last
// acknowledged commits (commit marks) to detect commits that the ledger has lost.
type marksDoc struct {
	Cluster string          `json:"cluster"`
	From    string          `json:"from"`
	Run     uuid.UUID       `json:"run"`
	Server  string          `json:"server,omitempty"` // the Postgres server that the sender uses
	Marks   []witness.Marks `json:"marks,omitempty"`
	// The All field requests the recipient's commit marks, including those of other nodes that it has not verified. Other
	// nodes' marks are relayed only on request, because they would otherwise circulate for ever.
	All bool `json:"all,omitempty"`
}

const marksPath = "/internal/v1/marks"

func (n *Node) marksDoc(marks ...witness.Marks) marksDoc {
	doc := marksDoc{Cluster: n.cfg.ClusterLabel, From: n.self.ID, Run: n.run, Marks: marks}
	if len(marks) > 0 {
		doc.Server = serverName(n.store.server.Connections().State().Server)
	}
	return doc
}

// receiveMarks merges a peer's commit marks. If the peer has switched to a different Postgres server than this node's,
// one of the two nodes uses a former primary. This node then stops writing until it has checked the peer's marks.
func (n *Node) receiveMarks(doc *marksDoc) {
	if !n.marks.receive(doc) {
		return
	}
	conns := n.store.server.Connections()
	if own := serverName(conns.State().Server); own != "" && own != doc.Server {
		conns.Reset(fmt.Errorf("node %s uses the Postgres server %s, and this node %s", doc.From, doc.Server, own))
	}
}

func (n *Node) serveMarks(w http.ResponseWriter, r *http.Request) {
	var in marksDoc
	if !readJSON(w, r, &in) {
		return
	}
	if in.Cluster != n.cfg.ClusterLabel {
		http.Error(w, "the marks are from another cluster", http.StatusConflict)
		return
	}
	n.receiveMarks(&in) // before the marks are read, so that no flush is acknowledged on a former primary after them
	if in.All {
		writeJSON(w, n.marksDoc(n.marks.all()...))
	}
}

// sendMarks sends this process's commit marks to all gossip members, and returns when each has responded or timed out.
func (n *Node) sendMarks(timeout time.Duration) {
	doc := n.marksDoc(n.marks.own())
	var requests sync.WaitGroup
	for _, m := range n.gossip.Members() {
		if m.ID == n.self.ID {
			continue
		}
		requests.Go(func() {
			if err := n.peers.post(n.ctx, m.Node, marksPath, doc, nil, timeout); err != nil {
				n.log.Debug("the marks could not be sent", "to", m.ID, "error", err)
			}
		})
	}
	requests.Wait()
}

// requestMarks fetches and merges the last acknowledged commits (commit marks) that node w knows of, and returns the ID
// of w's process. It sends this node's marks only if w is a member of this cluster. A cluster that runs on a copy of a
// database also finds the original cluster's nodes there, and its marks would make them halt sales.
func (n *Node) requestMarks(ctx context.Context, w witness.Witness, member bool) (uuid.UUID, error) {
	in, out := n.marksDoc(), marksDoc{}
	if member {
		in = n.marksDoc(n.marks.own())
	}
	in.All = true
	err := n.peers.post(ctx, client.Node{ID: w.Node, Internal: w.Addr}, marksPath, in, &out, witness.MaxWait)
	switch {
	case err != nil:
		return uuid.Nil, err
	case out.From != w.Node:
		return uuid.Nil, errors.New("the address now belongs to node " + out.From)
	}
	n.receiveMarks(&out)
	return out.Run, nil
}
