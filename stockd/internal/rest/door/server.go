// Package door serves the API's routes for scanners: door links, the ticket feed, scans, lookups, camera frames and
// the count of visitors. Package admission decides and stores the scans.
//
// Most handlers serve two routes: one under /v1/door/ for the cookie of a door link, and one under
// /v1/events/{ev}/door/ for API keys with the scope gate.
package door

import (
	"context"
	"fmt"
	"net/http"
	"runtime"
	"strings"
	"time"
	"unicode"

	"github.com/google/uuid"
	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/sync/singleflight"

	"ticketrush/internal/admission"
	"ticketrush/ledger"
	"ticketrush/ledger/db"
	"ticketrush/stockd/contact"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// Orders lists the methods of order.Service that this package calls.
type Orders interface {
	Ticket(ctx context.Context, id uuid.UUID) (ledger.Ticket, error)
	TicketRules(ctx context.Context, event stock.EventID) (ledger.TicketRules, error)
	TicketKeys() order.TicketKeys
}

// Config holds the dependencies of a Server. The fields of api.Config with the same names document them.
type Config struct {
	Door     *admission.Door
	Orders   Orders
	Contacts *contact.Book
}

// Server handles the requests of scanners.
type Server struct {
	*rest.Shared
	Config

	lookupRate, frameRate *rest.RateLimiter
	// Semaphores for searches by name, and for frames that are being received and decoded.
	searching, receiving, decoding chan struct{}

	frameLinks *lru.Cache[uuid.UUID, time.Time] // when each link was last found to be valid
	statuses   *lru.Cache[string, statusDoc]
	counting   singleflight.Group
}

const cacheSize = 1024

// New returns a Server.
func New(shared *rest.Shared, cfg Config) *Server {
	s := &Server{Shared: shared, Config: cfg,
		lookupRate: rest.NewBurstLimiter(lookupsPerSecond, lookupBurst), frameRate: rest.NewRateLimiter(framesPerSecond),
		searching: make(chan struct{}, searchesMax), receiving: make(chan struct{}, framesMax),
		decoding: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/coresPerDecoder))}
	s.frameLinks, _ = lru.New[uuid.UUID, time.Time](cacheSize) // fails only for a size below 1
	s.statuses, _ = lru.New[string, statusDoc](cacheSize)
	return s
}

// scanner is the authenticated caller of a request.
type scanner struct {
	event *rest.Event
	scope admission.Scope
	key   rest.Key           // the caller's API key, or the one that created its link
	link  *db.DoorLinkGetRow // nil for an API key
}

// scanner authenticates a request: by API key if its path names an event, and otherwise by the cookie of a door link.
func (s *Server) scanner(r *http.Request) (*scanner, error) {
	if r.PathValue("ev") == "" {
		id, err := s.LinkID(r)
		if err != nil {
			return nil, err
		}
		return s.openLink(r.Context(), id)
	}
	ev, key, err := s.eventForKey(r, rest.ScopeGate)
	if err != nil {
		return nil, err
	}
	return &scanner{event: ev, key: key, scope: scopeOf(ev, false)}, nil
}

func (s *Server) eventForKey(r *http.Request, scope string) (*rest.Event, rest.Key, error) {
	ev, key, err := s.EventForKey(r, scope)
	if err == nil {
		err = ev.RequireTickets()
	}
	if err == nil && s.Door == nil {
		err = problem.New(problem.NotFound, "This server does not support scanners.")
	}
	return ev, key, err
}

// scopeOf returns the scope of an event's scans. In a rehearsal, tickets are valid at any time.
func scopeOf(ev *rest.Event, rehearsal bool) admission.Scope {
	if rehearsal {
		return admission.Scope{Event: ev.Number, Rehearsal: true}
	}
	return admission.Scope{Event: ev.Number, Validity: ev.Validity()}
}

// audit records an action under the scanner's API key, and names its link.
func (s *Server) audit(r *http.Request, by *scanner, action, subject, detail string) {
	if by.link != nil {
		detail += fmt.Sprintf(", with the door link %q", by.link.Name)
	}
	if by.scope.Rehearsal {
		detail += ", in a rehearsal"
	}
	s.Audit(r, by.key, action, subject, detail)
}

const gateNameMax = 64

func checkGateName(name rest.Text, pointer string, f *problem.FieldErrors) string {
	text := strings.TrimSpace(name.String())
	if text == "" || name.Length() > gateNameMax ||
		strings.ContainsFunc(text, func(c rune) bool { return !unicode.IsGraphic(c) }) {
		f.Add(pointer, "The gate's name must have 1 to %d printable characters.", gateNameMax)
	}
	return text
}

// acquire takes a slot of a semaphore. It returns a problem if none becomes free within a second.
func acquire(ctx context.Context, slots chan struct{}) (release func(), _ error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	select {
	case slots <- struct{}{}:
		return func() { <-slots }, nil
	case <-ctx.Done():
		return nil, problem.New(problem.Overloaded, "The node is busy with other scanners. Retry the request.").
			WithRetryAfter(problem.Jitter(problem.OverloadRetry))
	}
}
