package node

import (
	"context"
	"net/http"
	"sync"
	"time"

	"ticketrush/internal/admission"
)

const (
	admissionsPath = "/internal/v1/scans"
	// admissionsTimeout limits how long an unresponsive peer can delay a check-in.
	admissionsTimeout = 500 * time.Millisecond
)

// Admissions returns this node's in-memory record of ticket check-ins. Nodes replicate it to each other, so that they
// can detect duplicate scans and restore check-ins if the ledger loses commits.
func (n *Node) Admissions() *admission.Memory { return &n.admissions }

// shareAdmissions replicates ticket check-ins to all other cluster nodes in parallel. It returns the responses that
// arrive before the timeout, which list the other scans of the same seats.
func (n *Node) shareAdmissions(ctx context.Context, scans []admission.Scan) [][]admission.Scan {
	ctx = context.WithoutCancel(ctx) // a cancelled request must not look like one without conflicts
	members := n.gossip.Members()
	results := make([][]admission.Scan, len(members))
	var requests sync.WaitGroup
	for i, m := range members {
		if m.ID == n.self.ID {
			continue
		}
		requests.Go(func() {
			err := n.peers.post(ctx, m.Node, admissionsPath, scans, &results[i], admissionsTimeout)
			if err != nil {
				n.log.Debug("check-ins could not be shared", "to", m.ID, "error", err)
			}
		})
	}
	requests.Wait()
	return results
}

func (n *Node) serveAdmissions(w http.ResponseWriter, r *http.Request) {
	var scans []admission.Scan
	if readJSON(w, r, &scans) {
		writeJSON(w, n.admissions.Add(scans))
	}
}
