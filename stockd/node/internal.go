package node

import (
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/google/uuid"

	"ticketrush/client"
	"ticketrush/pass"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// internalBodyMax limits request bodies on the internal listener. It fits the counts of thousands of segments.
const internalBodyMax = 8 << 20

// InternalHandler returns the handler for requests from other nodes and edges. The internal key authorizes all
// endpoints. An edge key authorizes only the routing table and the endpoints of the attached [Tenant].
func (n *Node) InternalHandler() http.Handler {
	all, edges := http.NewServeMux(), http.NewServeMux()
	for _, mux := range []*http.ServeMux{all, edges} {
		mux.HandleFunc("GET /internal/v1/routes", n.serveRoutes)
		if n.tenant != nil {
			mux.Handle(n.tenant.Path(), n.tenant)
			mux.Handle(n.tenant.Path()+"/", n.tenant)
		}
	}
	all.HandleFunc("GET /internal/v1/commands", n.serveCommandStream)
	all.HandleFunc("GET /internal/v1/holds/{id}", n.serveHold)
	all.HandleFunc("POST /internal/v1/nudge", n.serveNudge)
	all.HandleFunc("POST "+marksPath, n.serveMarks)
	all.HandleFunc("POST "+admissionsPath, n.serveAdmissions)
	all.HandleFunc("POST /internal/v1/goodbye", n.serveGoodbye)
	all.HandleFunc("POST /internal/v1/announce", n.serveAnnounce)
	all.HandleFunc("POST /internal/v1/counts", n.serveCounts)
	all.HandleFunc("POST /internal/v1/catalog", n.serveCatalog)
	all.HandleFunc("GET /internal/v1/boards/{event}", n.serveAvailability)
	all.HandleFunc("POST /internal/v1/returns/{event}", n.serveReturns)
	all.HandleFunc("GET /internal/v1/status", func(w http.ResponseWriter, _ *http.Request) { writeJSON(w, n.Status()) })
	internalKey, edgeKey := []byte(n.cfg.InternalKey), []byte(pass.EdgeKey(n.cfg.InternalKey))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Body = http.MaxBytesReader(w, r.Body, internalBodyMax)
		key := []byte(r.Header.Get(client.KeyHeader))
		if subtle.ConstantTimeCompare(key, internalKey) == 1 {
			all.ServeHTTP(w, r)
			return
		}
		if len(internalKey) == 0 || subtle.ConstantTimeCompare(key, edgeKey) != 1 {
			http.Error(w, "the internal key is missing or wrong", http.StatusUnauthorized)
			return
		}
		if _, pattern := edges.Handler(r); pattern == "" {
			http.Error(w, "an edge key authorizes only the routes and the waiting rooms; this needs the internal key",
				http.StatusForbidden)
			return
		}
		edges.ServeHTTP(w, r)
	})
}

func writeJSON(w http.ResponseWriter, v any) {
	text, err := json.Marshal(v)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Write(text)
}

func readJSON(w http.ResponseWriter, r *http.Request, into any) bool {
	if err := json.NewDecoder(r.Body).Decode(into); err != nil {
		http.Error(w, "read the body: "+err.Error(), http.StatusBadRequest)
		return false
	}
	return true
}

// waitParam returns the wait_ms query parameter, clamped to the range from 0 to limit.
func waitParam(r *http.Request, limit time.Duration) time.Duration {
	ms, _ := strconv.Atoi(r.URL.Query().Get("wait_ms"))
	return min(max(time.Duration(ms)*time.Millisecond, 0), limit)
}

// longPollContext returns a context that is cancelled when the client disconnects or the node has handed off.
func (n *Node) longPollContext(r *http.Request) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(r.Context())
	stop := context.AfterFunc(n.polling, cancel)
	return ctx, func() { stop(); cancel() }
}

func (n *Node) serveRoutes(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := n.longPollContext(r)
	defer cancel()
	writeJSON(w, n.routes.poll(ctx, r.URL.Query().Get("since"), waitParam(r, 20*time.Second)))
}

// doForwarded runs a command from another node, and never forwards it again. Transient failures are reported in the
// response. It returns an error if the partition is wrong, the node has stopped or ctx has ended.
func (n *Node) doForwarded(ctx context.Context, in commandDoc) (out commandAnswer, err error) {
	if in.Part >= stock.Partitions || partOf(&in.Command) != in.Part {
		return out, fmt.Errorf("the command is not for partition %d", in.Part)
	}
	out.Answer, err = n.doLocal(ctx, in.Part, in.Command, max(0, time.Duration(in.WaitedMs)*time.Millisecond))
	var moving *ErrMoving
	switch {
	case err == nil:
	case errors.Is(err, errNotOwner):
		out.Problem, out.RetryMs = owner.ProblemNotOwner, retryBackoff.Milliseconds()
		n.metrics.misdirected.Inc()
	case errors.As(err, &moving):
		out.Problem, out.RetryMs = owner.ProblemMoving, moving.RetryAfter.Milliseconds()
	case errors.Is(err, ErrLedgerAway):
		out.Problem = owner.ProblemLedgerAway
	case errors.Is(err, ErrOverloaded):
		out.Problem = owner.ProblemOverloaded
	case errors.Is(err, ErrFailed):
		out.Problem = owner.ProblemFailed
	default:
		return out, err
	}
	return out, nil
}

func (n *Node) serveHold(w http.ResponseWriter, r *http.Request) {
	id, err := uuid.Parse(r.PathValue("id"))
	if err != nil {
		http.Error(w, "invalid hold ID", http.StatusBadRequest)
		return
	}
	view, ok := n.findLocal(id)
	writeJSON(w, holdDoc{Found: ok, Hold: view})
}

func (n *Node) serveNudge(w http.ResponseWriter, r *http.Request) {
	var in nudgeDoc
	if readJSON(w, r, &in) {
		n.post(owner.Nudged{Parts: in.Parts})
	}
}

func (n *Node) serveGoodbye(w http.ResponseWriter, r *http.Request) {
	var in goodbyeDoc
	if readJSON(w, r, &in) && in.Node != n.self.ID {
		n.gossip.Gone(in.Node, in.Started)
	}
}

func (n *Node) serveAnnounce(w http.ResponseWriter, r *http.Request) {
	var in announceDoc
	if readJSON(w, r, &in) && in.Node.ID != "" {
		n.updateRoutes(in.Node, in.Parts)
	}
}

func (n *Node) serveCounts(w http.ResponseWriter, r *http.Request) {
	var in countsDoc
	if readJSON(w, r, &in) {
		n.mergeCounts(in.Segments)
	}
}

// serveCatalog refreshes the catalog after a peer has changed it.
func (n *Node) serveCatalog(w http.ResponseWriter, r *http.Request) {
	if err := n.refreshCatalog(r.Context()); err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	}
}

func (n *Node) serveAvailability(w http.ResponseWriter, r *http.Request) {
	event, err := strconv.ParseInt(r.PathValue("event"), 10, 32)
	if err != nil {
		http.Error(w, "invalid event number", http.StatusBadRequest)
		return
	}
	b, query := n.availability.get(stock.EventID(event)), r.URL.Query()
	ctx, cancel := n.longPollContext(r)
	defer cancel()
	writeJSON(w, b.poll(ctx, query.Get("since"), query.Get("asked"), waitParam(r, 10*time.Second)))
}
