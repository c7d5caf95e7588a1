package rest

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
)

// Scopes of API keys.
const (
	ScopeOps       = "ops"        // everything
	ScopeOrganiser = "organiser"  // events with their stock, codes, guests and reports
	ScopeBoxOffice = "box_office" // sells, takes money at the desk, prints
	ScopeSupport   = "support"    // finds orders, sends their links again, refunds
	ScopeSell      = "sell"       // holds without a room
	ScopeGate      = "gate"       // check-in, and what gates take along
	ScopeFinance   = "finance"    // reads the books, and nothing else
)

// implied are the scopes that a scope includes.
var implied = map[string][]string{
	ScopeOps:       {ScopeOrganiser, ScopeBoxOffice, ScopeSupport, ScopeSell, ScopeGate, ScopeFinance},
	ScopeOrganiser: {ScopeBoxOffice, ScopeSupport, ScopeSell, ScopeGate},
	ScopeBoxOffice: {ScopeSupport, ScopeSell},
}

// Key is an API key.
type Key ledger.APIKey

// HasScope reports whether the key has one of the scopes, or a scope that implies one.
func (k Key) HasScope(scopes ...string) bool {
	return slices.ContainsFunc(k.Scopes, func(has string) bool {
		return slices.ContainsFunc(scopes, func(want string) bool {
			return has == want || slices.Contains(implied[has], want)
		})
	})
}

// RequireScope returns a problem unless the key has one of the scopes.
func (k Key) RequireScope(scopes ...string) error {
	if k.HasScope(scopes...) {
		return nil
	}
	return problem.New(problem.Forbidden, "The API key "+k.Name+" lacks the scope "+strings.Join(scopes, " or ")+".")
}

// CoversEvent reports whether the key is good for an event, and for all that belongs to the event.
func (k Key) CoversEvent(ev *Event) bool { return k.Organiser == "" || k.Organiser == ev.Organiser }

// CanUseChart reports whether events of the key may have a chart.
func (k Key) CanUseChart(c *node.ChartInfo) bool {
	return k.Organiser == "" || c.Organisers == nil || slices.Contains(c.Organisers, k.Organiser)
}

// WrongOrganiser returns the problem for a key that is used on another organiser's event.
func (k Key) WrongOrganiser() *problem.Problem {
	return problem.New(problem.Forbidden, fmt.Sprintf("The API key %s is for events of %s, and this is none of them.",
		k.Name,
		k.Organiser))
}

// BearerToken returns the API key in the Authorization header, and reports whether the header has the Bearer scheme.
func BearerToken(r *http.Request) (string, bool) {
	scheme, text, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	return strings.TrimSpace(text), strings.EqualFold(scheme, "Bearer")
}

func unauthorized(detail string) *problem.Problem {
	return problem.New(problem.Unauthorized, detail).WithHeader("WWW-Authenticate", "Bearer")
}

// MissingKey returns the problem for a request without an API key.
func MissingKey() error { return unauthorized("Send an API key: Authorization: Bearer <key>.") }

// LookupKey returns the API key of a request. ok is false if the request has none.
func (s *Shared) LookupKey(r *http.Request) (key Key, ok bool, err error) {
	text, ok := BearerToken(r)
	if !ok {
		return Key{}, false, nil
	}
	sum := sha256.Sum256([]byte(text))
	found, err := s.Node.APIKeyFind(r.Context(), text)
	if errors.Is(err, ledger.ErrNotFound) {
		s.KnownKeys.Remove(sum)
		return Key{}, true, unauthorized("The API key is not known, or was withdrawn.")
	}
	if err != nil {
		return Key{}, true, err
	}
	key = Key(found)
	if !key.EndsAt.IsZero() && !s.Now().Before(key.EndsAt) {
		s.KnownKeys.Remove(sum)
		return Key{}, true, unauthorized(fmt.Sprintf("The API key %s ended at %s. Whoever runs the nodes can make "+
			"a new one.", key.Name, key.EndsAt.UTC().Format("2006-01-02 15:04 MST")))
	}
	s.KnownKeys.Add(sum, struct{}{})
	return key, true, nil
}

// RequireKey requires an API key with one of the scopes. It may be an organiser's: the caller restricts it to their
// events.
func (s *Shared) RequireKey(r *http.Request, scopes ...string) (Key, error) {
	key, ok, err := s.LookupKey(r)
	if err != nil {
		return Key{}, err
	}
	if !ok {
		return Key{}, MissingKey()
	}
	return key, key.RequireScope(scopes...)
}

// RequireOperatorKey requires an API key with a scope that is good for the events of all organisers.
func (s *Shared) RequireOperatorKey(r *http.Request, scope string) (Key, error) {
	key, err := s.RequireKey(r, scope)
	if err == nil && key.Organiser != "" {
		return Key{},
			problem.New(problem.Forbidden, fmt.Sprintf("This concerns the events of all organisers, and the API key "+
				"%s is for those of %s only. Ask whoever runs the nodes.", key.Name, key.Organiser))
	}
	return key, err
}

// EventForKey finds the event of a path for an API key with one of the scopes.
func (s *Shared) EventForKey(r *http.Request, scopes ...string) (*Event, Key, error) {
	key, err := s.RequireKey(r, scopes...)
	if err != nil {
		return nil, key, err
	}
	ev, ok := s.EventByName(r.PathValue("ev"))
	switch {
	case !ok, !ev.Announced() && !key.CoversEvent(ev):
		return nil, key, EventNotFound(r)
	case !key.CoversEvent(ev):
		return nil, key, key.WrongOrganiser()
	}
	return ev, key, nil
}

// AuditDetail is the detail of an entry of the audit log.
type AuditDetail struct {
	Key    string `json:"key"`
	Detail string `json:"detail"`
}

// Audit records an action of an API key in the audit log. A failure is logged and does not fail the request.
func (s *Shared) Audit(r *http.Request, key Key, action, target, detail string) {
	from, _ := netip.ParseAddr(s.ClientIP(r)) // an unknown address is left out
	text, err := json.Marshal(AuditDetail{Key: key.Name, Detail: detail})
	if err == nil {
		err = s.Node.Audit(r.Context(), key.Person, action, target, text, from)
	}
	if err != nil {
		s.Log.Error("audit entry was not written", "key", key.Name, "person", key.Person, "action", action,
			"target", target, "error", err)
	}
}
