package api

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
	"ticketrush/stockd/node"
)

// Scopes of API keys.
const (
	scopeOps       = "ops"        // everything
	scopeOrganiser = "organiser"  // events with their stock, codes, guests and reports
	scopeBoxOffice = "box_office" // sells, takes money at the desk, prints
	scopeSupport   = "support"    // finds orders, sends their links again, refunds
	scopeSell      = "sell"       // holds without a room
	scopeGate      = "gate"       // check-in, and what gates take along
	scopeFinance   = "finance"    // reads the books, and nothing else
)

// implied are the scopes that a scope includes.
var implied = map[string][]string{
	scopeOps:       {scopeOrganiser, scopeBoxOffice, scopeSupport, scopeSell, scopeGate, scopeFinance},
	scopeOrganiser: {scopeBoxOffice, scopeSupport, scopeSell, scopeGate},
	scopeBoxOffice: {scopeSupport, scopeSell},
}

// Key is an API key.
type Key ledger.APIKey

// may is whether the key has one of the scopes, or one that implies it.
func (k Key) may(scopes ...string) bool {
	return slices.ContainsFunc(k.Scopes, func(has string) bool {
		return slices.ContainsFunc(scopes, func(want string) bool {
			return has == want || slices.Contains(implied[has], want)
		})
	})
}

// require refuses a key that has none of the scopes.
func (k Key) require(scopes ...string) error {
	if k.may(scopes...) {
		return nil
	}
	return refuse(kindForbidden, "The API key "+k.Name+" lacks the scope "+strings.Join(scopes, " or ")+".")
}

// covers reports whether the key is good for an event, and for all that belongs to the event.
func (k Key) covers(ev *event) bool { return k.Organiser == "" || k.Organiser == ev.Organiser }

// uses reports whether events of the key may have a chart.
func (k Key) uses(c *node.ChartInfo) bool {
	return k.Organiser == "" || c.Organisers == nil || slices.Contains(c.Organisers, k.Organiser)
}

// foreign refuses a key at the event of another organiser.
func (k Key) foreign() *problem {
	return refuse(kindForbidden, fmt.Sprintf("The API key %s is for events of %s, and this is none of them.", k.Name,
		k.Organiser))
}

// bearer is the API key of a request.
func bearer(r *http.Request) (string, bool) {
	scheme, text, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	return strings.TrimSpace(text), strings.EqualFold(scheme, "Bearer")
}

func unauthorized(detail string) *problem {
	return refuse(kindUnauthorized, detail).set("WWW-Authenticate", "Bearer")
}

func errNoKey() error { return unauthorized("Send an API key: Authorization: Bearer <key>.") }

// apiKey finds the key of a request; ok is false when the request has none.
func (s *server) apiKey(r *http.Request) (key Key, ok bool, err error) {
	text, ok := bearer(r)
	if !ok {
		return Key{}, false, nil
	}
	sum := sha256.Sum256([]byte(text))
	found, err := s.Node.APIKeyFind(r.Context(), text)
	if errors.Is(err, ledger.ErrNotFound) {
		s.knownKeys.Remove(sum)
		return Key{}, true, unauthorized("The API key is not known, or was withdrawn.")
	}
	if err != nil {
		return Key{}, true, err
	}
	key = Key(found)
	if !key.EndsAt.IsZero() && !s.Now().Before(key.EndsAt) {
		s.knownKeys.Remove(sum)
		return Key{}, true, unauthorized(fmt.Sprintf("The API key %s ended at %s. Whoever runs the nodes can make "+
			"a new one.", key.Name, key.EndsAt.UTC().Format("2006-01-02 15:04 MST")))
	}
	s.knownKeys.Add(sum, struct{}{})
	return key, true, nil
}

// scopedKey requires an API key with one of the scopes. It may be an organiser's: the caller restricts it to their
// events.
func (s *server) scopedKey(r *http.Request, scopes ...string) (Key, error) {
	key, ok, err := s.apiKey(r)
	if err != nil {
		return Key{}, err
	}
	if !ok {
		return Key{}, errNoKey()
	}
	return key, key.require(scopes...)
}

// houseKey requires an API key with a scope that is good for the events of all organisers.
func (s *server) houseKey(r *http.Request, scope string) (Key, error) {
	key, err := s.scopedKey(r, scope)
	if err == nil && key.Organiser != "" {
		return Key{}, refuse(kindForbidden, fmt.Sprintf("This concerns the events of all organisers, and the API key "+
			"%s is for those of %s only. Ask whoever runs the nodes.", key.Name, key.Organiser))
	}
	return key, err
}

// eventForKey finds the event of a path for an API key with one of the scopes.
func (s *server) eventForKey(r *http.Request, scopes ...string) (*event, Key, error) {
	key, err := s.scopedKey(r, scopes...)
	if err != nil {
		return nil, key, err
	}
	ev, ok := s.eventByName(r.PathValue("ev"))
	switch {
	case !ok, !ev.announced() && !key.covers(ev):
		return nil, key, noEvent(r)
	case !key.covers(ev):
		return nil, key, key.foreign()
	}
	return ev, key, nil
}

// auditDetail is the detail of an entry of the audit log.
type auditDetail struct {
	Key    string `json:"key"`
	Detail string `json:"detail"`
}

// audit writes down what was done with an API key. When that fails, it is logged and the request goes on.
func (s *server) audit(r *http.Request, key Key, action, target, detail string) {
	from, _ := netip.ParseAddr(s.clientIP(r)) // an unknown address is left out
	text, err := json.Marshal(auditDetail{Key: key.Name, Detail: detail})
	if err == nil {
		err = s.Node.Audit(r.Context(), key.Person, action, target, text, from)
	}
	if err != nil {
		s.Log.Error("audit entry was not written", "key", key.Name, "person", key.Person, "action", action,
			"target", target, "error", err)
	}
}
