package rest

import (
	"context"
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
	ScopeOps       = "ops"        // all operations
	ScopeOrganiser = "organiser"  // manage events, their stock, codes, guests and reports
	ScopeBoxOffice = "box_office" // sell, take box office payments and print tickets
	ScopeSupport   = "support"    // search orders, resend their links and refund them
	ScopeSell      = "sell"       // create holds without a waiting room pass
	ScopeGate      = "gate"       // check tickets in and download gate bundles
	ScopeFinance   = "finance"    // read the accounts only
)

// impliedScopes maps a scope to the scopes that it includes.
var impliedScopes = map[string][]string{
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
			return has == want || slices.Contains(impliedScopes[has], want)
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

// CoversEvent reports whether the key may access an event, including its holds, orders and tickets.
func (k Key) CoversEvent(ev *Event) bool { return k.Organiser == "" || k.Organiser == ev.Organiser }

// CanUseChart reports whether the key may create events with a chart.
func (k Key) CanUseChart(c *node.ChartInfo) bool {
	return k.Organiser == "" || c.Organisers == nil || slices.Contains(c.Organisers, k.Organiser)
}

// WrongOrganiser returns the problem for a key that is used on another organiser's event.
func (k Key) WrongOrganiser() *problem.Problem {
	return problem.New(problem.Forbidden, fmt.Sprintf("The API key %s is for events of %s, and this is not one of them.",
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

// LookupKey returns the API key of a request, or of its staff session. ok is false if the request has neither.
func (s *Shared) LookupKey(r *http.Request) (key Key, ok bool, err error) {
	text, ok := BearerToken(r)
	if !ok {
		return Key{}, false, nil
	}
	if strings.HasPrefix(text, sessionPrefix) {
		key, err = s.sessionKey(r, text)
	} else {
		key, err = s.findKey(r.Context(), text)
	}
	sum := sha256.Sum256([]byte(text))
	if err == nil {
		s.KnownKeys.Add(sum, struct{}{})
	} else if _, rejected := errors.AsType[*problem.Problem](err); rejected {
		s.KnownKeys.Remove(sum)
	}
	return key, true, err
}

// findKey returns the valid API key with the given secret.
func (s *Shared) findKey(ctx context.Context, secret string) (Key, error) {
	key, err := s.Node.APIKeyFind(ctx, secret)
	switch {
	case errors.Is(err, ledger.ErrNotFound):
		return Key{}, unauthorized("The API key is unknown or was revoked.")
	case err != nil:
		return Key{}, err
	case !key.EndsAt.IsZero() && !s.Now().Before(key.EndsAt):
		return Key{}, unauthorized(fmt.Sprintf("The API key %s expired at %s. Ask the operator for a new one.",
			key.Name, key.EndsAt.UTC().Format("2006-01-02 15:04 MST")))
	}
	return Key(key), nil
}

// RequireKey returns the request's API key if it has one of the scopes. The key may belong to an organiser, so the
// caller must restrict it to that organiser's events.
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

// RequireOperatorKey is like RequireKey, but rejects a key that is restricted to one organiser.
func (s *Shared) RequireOperatorKey(r *http.Request, scope string) (Key, error) {
	key, err := s.RequireKey(r, scope)
	if err == nil && key.Organiser != "" {
		return Key{},
			problem.New(problem.Forbidden, fmt.Sprintf("This request affects the events of all organisers, but the API key "+
				"%s is restricted to %s. Ask the operator.", key.Name, key.Organiser))
	}
	return key, err
}

// EventForKey returns the event in the request's path and the request's API key. The key must have one of the scopes
// and cover the event.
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

// AuditDetail is the JSON detail of an audit log entry.
type AuditDetail struct {
	Key    string `json:"key"`
	Detail string `json:"detail"`
}

// Audit records an action of an API key in the audit log. A failure is logged and does not fail the request.
func (s *Shared) Audit(r *http.Request, key Key, action, target, detail string) {
	from, _ := netip.ParseAddr(s.ClientIP(r)) // an unknown address is omitted
	text, err := json.Marshal(AuditDetail{Key: key.Name, Detail: detail})
	if err == nil {
		err = s.Node.Audit(r.Context(), key.Person, action, target, text, from)
	}
	if err != nil {
		s.Log.Error("failed to write audit entry", "key", key.Name, "person", key.Person, "action", action,
			"target", target, "error", err)
	}
}
