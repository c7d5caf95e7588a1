package rooms

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"

	"ticketrush/client"
	"ticketrush/stockd/stock"
)

// Routing headers, which client.Client also uses.
const (
	directHeader     = "X-Stockd-Direct" // the caller follows redirects to the owner itself
	hopHeader        = "X-Stockd-Hop"    // another node has forwarded the request
	ownerHeader      = "X-Stockd-Owner"  // the owner's internal address
	epochHeader      = "X-Stockd-Epoch"
	retryAfterHeader = "X-Stockd-Retry-After-Ms"
)

// retryAfter is the retry delay suggested to clients while a room is starting.
const retryAfter = 20 * time.Millisecond

var roomName = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,31}$`)

// ServeHTTP handles requests from edges, operators and other nodes; see client.RoomsPath for the routes. The node's
// internal listener has already authenticated them.
func (r *Rooms) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	rest := strings.Trim(strings.TrimPrefix(req.URL.Path, client.RoomsPath), "/")
	if rest == "" {
		r.serveList(w, req)
		return
	}
	name, verb, _ := strings.Cut(rest, "/")
	kind := verb
	if strings.HasPrefix(verb, "log/") {
		kind = "log"
	}
	serve, limit := routes[req.Method+" "+kind], int64(client.RoomBodyMax)
	if kind == "sync" {
		limit = client.RoomReportMax
	}
	switch {
	case !roomName.MatchString(name):
		writeProblem(w, fmt.Errorf("%w: invalid room name %q: use 1 to 32 of a-z, 0-9 and -", client.ErrRoomRequest, name))
		return
	case serve == nil:
		writeProblem(w, fmt.Errorf("%w: unknown route %s %s", client.ErrRoomRequest, req.Method, verb))
		return
	case r.key == nil:
		writeProblem(w, client.ErrRoomKeys)
		return
	}
	part := client.PartitionOfRoom(name)
	t, served := r.runnerOf(name, part)
	if !served {
		r.redirect(w, req, part)
		return
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, req.Body, limit))
	if err != nil {
		writeProblem(w, fmt.Errorf("%w: read the body: %w", client.ErrRoomRequest, err))
		return
	}
	serve(r, w, &roomRequest{Request: req, name: name, verb: verb, part: part, body: body, room: t})
}

// roomRequest is a request for a room in a partition that this node owns.
type roomRequest struct {
	*http.Request
	name string
	verb string
	part stock.PartitionID
	body []byte
	room *runner // nil if the room is not running or does not exist
}

// decode unmarshals the JSON request body.
func (a *roomRequest) decode(into any) error {
	if err := json.Unmarshal(a.body, into); err != nil {
		return fmt.Errorf("%w: %w", client.ErrRoomRequest, err)
	}
	return nil
}

type serveFunc func(*Rooms, http.ResponseWriter, *roomRequest)

// routes maps a request to a room's handler. The key is the HTTP method, a space, and the path element after the room's
// name, which may be empty.
var routes = map[string]serveFunc{
	"PUT ":          (*Rooms).serveEnter,
	"GET ":          withRoom((*Rooms).serveState),
	"POST sync":     withRoom((*Rooms).serveSync),
	"POST claim":    withRoom((*Rooms).serveClaim),
	"POST renew":    retryableCall("renew", renew),
	"POST leave":    retryableCall("leave", leave),
	"POST admit":    retryableCall("admit", admit),
	"POST refresh":  retryableCall("refresh", refresh),
	"POST release":  retryableCall("release", release),
	"POST ended":    (*Rooms).serveEnded,
	"POST ban":      retryableCall("ban", ban),
	"POST redeem":   retryableCall("redeem", redeem),
	"POST offer":    retryableCall("offer", offer),
	"POST handover": retryableCall("handover", handover),
	"POST codes":    nonRetryableCall("codes", issueCodes),
	"GET receipt":   withRoom((*Rooms).serveReceipt),
	"GET draw":      withRoom((*Rooms).serveDraw),
	"GET log":       withRoom((*Rooms).serveLog),
	"POST change":   nonRetryableCall("change", change),
}

// redirect handles a request for a room that another node owns. Direct clients and already forwarded requests get a 421
// with the owner's address. Other requests are proxied to the owner.
func (r *Rooms) redirect(w http.ResponseWriter, req *http.Request, part stock.PartitionID) {
	to, known := r.node.Owner(part)
	switch {
	case !known || to.NodeID == r.node.ID():
		writeRetry(w)
	case req.Header.Get(directHeader) == "" && req.Header.Get(hopHeader) == "":
		forward := &httputil.ReverseProxy{
			Transport: r.forward,
			Rewrite: func(p *httputil.ProxyRequest) {
				p.SetURL(&url.URL{Scheme: "http", Host: to.InternalAddr})
				p.Out.Header.Set(hopHeader, "1")
			},
			ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
				r.log.Debug("cannot forward a request to the room's owner", "owner", to.NodeID, "error", err)
				writeRetry(w)
			},
		}
		forward.ServeHTTP(w, req)
	default:
		w.Header().Set(ownerHeader, to.InternalAddr)
		w.Header().Set(epochHeader, strconv.FormatInt(to.Epoch, 10))
		writeJSON(w, http.StatusMisdirectedRequest, client.RoomProblem{Code: "elsewhere",
			Detail: "another node owns the room's partition"})
	}
}

// writeRetry responds that the request had no effect and should be retried.
func writeRetry(w http.ResponseWriter) {
	w.Header().Set(retryAfterHeader, strconv.FormatInt(retryAfter.Milliseconds(), 10))
	w.Header().Set("Retry-After", "1")
	status, p := client.ProblemOf(errNotReady)
	writeJSON(w, status, p)
}

// writeProblem responds with the problem document for err.
func writeProblem(w http.ResponseWriter, err error) {
	status, p := client.ProblemOf(err)
	var large *http.MaxBytesError
	if errors.As(err, &large) {
		status = http.StatusRequestEntityTooLarge
	}
	writeJSON(w, status, p)
}

// writeJSON responds with v as JSON, or with {} if v is nil.
func writeJSON(w http.ResponseWriter, status int, v any) {
	text := []byte("{}")
	if v != nil {
		var err error
		if text, err = json.Marshal(v); err != nil {
			status, text = http.StatusInternalServerError, []byte(`{"code":"internal","detail":"the answer cannot be encoded"}`)
		}
	}
	write(w, status, "application/json", text)
}

func write(w http.ResponseWriter, status int, kind string, text []byte) {
	h := w.Header()
	h.Set("Content-Type", kind)
	h.Set("Content-Length", strconv.Itoa(len(text)))
	w.WriteHeader(status)
	_, _ = w.Write(text) // a disconnected client retries
}
