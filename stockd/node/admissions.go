package node

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"ticketrush/internal/admission"
)

const (
	admissionsPath = "/internal/v1/admissions"
	// admissionsTimeout limits how long an unresponsive peer can delay a check-in.
	admissionsTimeout = 500 * time.Millisecond
)

// Admissions returns the check-ins that this node shares with its peers.
func (n *Node) Admissions() *admission.Memory { return &n.admissions }

// shareAdmissions sends entries to all gossip members in parallel, and returns the responses that arrive in time.
func (n *Node) shareAdmissions(ctx context.Context, entries []admission.Entry) [][]admission.Entry {
	ctx = context.WithoutCancel(ctx) // a cancelled request must not look like one without conflicts
	members := n.gossip.Members()
	results := make([][]admission.Entry, len(members))
	var requests sync.WaitGroup
	for i, m := range members {
		if m.ID == n.self.ID {
			continue
		}
		requests.Go(func() {
			err := n.peers.post(ctx, m.Node, admissionsPath, entries, &results[i], admissionsTimeout)
			if err != nil && !errors.Is(err, errPeerNotFound) {
				n.log.Debug("check-ins could not be shared", "to", m.ID, "error", err)
			}
		})
	}
	requests.Wait()
	return results
}

func (n *Node) serveAdmissions(w http.ResponseWriter, r *http.Request) {
	var entries []admission.Entry
	if readJSON(w, r, &entries) {
		writeJSON(w, n.admissions.Add(entries))
	}
}
