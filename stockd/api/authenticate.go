package api

import (
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"time"

	"ticketrush/stockd/api/shed"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/orders"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/internal/rest/tickets"
	"ticketrush/stockd/order"
)

// authenticator finds the sender of a request from the request and the memory of this node alone. Its errors are those
// of the handler. It costs microseconds and comes before the gate, so requests with a wrong token take no place from
// buyers.
type authenticator func(s *server, r *http.Request) (rateLimitKey, error)

// rateLimitKey is whom a write counts for, such as "order 0198…".
type rateLimitKey string

const (
	stranger   rateLimitKey = ""           // proves nothing: their address counts
	partner    rateLimitKey = "partner"    // has an API key, or is a payment provider: not limited
	unknownKey rateLimitKey = "unknownKey" // has an API key that the ledger was not asked for lately
)

// check refuses a request without the proof that its route wants, and one whose sender writes too often. Refund makes
// a write count for nothing.
func (s *server) check(rt route, r *http.Request) (giveBack func(), err error) {
	who, wrong := stranger, error(nil)
	if rt.proof != nil {
		who, wrong = rt.proof(s, r)
	}
	giveBack = func() {}
	if !rt.read {
		if giveBack, err = s.countWrite(r, who, wrong != nil); err != nil {
			return giveBack, err
		}
	}
	if wrong == nil && who == unknownKey {
		wrong = s.findKey(r)
	}
	return giveBack, wrong
}

// Only the ledger can tell made-up API keys. These look-ups have a few places of their own.
const (
	keyLookups    = 8
	keyLookupWait = time.Second
)

func (s *server) findKey(r *http.Request) error {
	timer := time.NewTimer(keyLookupWait)
	defer timer.Stop()
	select {
	case s.lookups <- struct{}{}:
		defer func() { <-s.lookups }()
	case <-r.Context().Done():
		return r.Context().Err()
	case <-timer.C:
		return s.tooMuch(shed.Operate, shed.Age)
	}
	ctx, cancel := rest.DetachContext(r.Context())
	defer cancel()
	_, _, err := s.LookupKey(r.WithContext(ctx))
	return err
}

// withKey wants an API key. The handler looks at its scopes.
func withKey(s *server, r *http.Request) (rateLimitKey, error) {
	text, ok := rest.BearerToken(r)
	switch {
	case !ok:
		return stranger, rest.MissingKey()
	case s.KnownKeys.Contains(sha256.Sum256([]byte(text))):
		return partner, nil
	}
	return unknownKey, nil
}

// withPass wants the pass of the event's room, where it has one, or an API key. The handler verifies a pass that
// comes with a key.
func withPass(s *server, r *http.Request) (rateLimitKey, error) {
	if _, ok := rest.BearerToken(r); ok {
		if _, ok := s.EventByName(r.PathValue("ev")); !ok {
			return stranger, rest.EventNotFound(r)
		}
		return withKey(s, r)
	}
	ev, err := s.Event(r)
	if err != nil || ev.Room == "" {
		return stranger, err
	}
	token, err := s.RequireLivePass(r, ev.Room)
	return rateLimitKey("tid " + hex.EncodeToString(token.Tid[:])), err
}

// withHold wants the token of the hold, or an API key.
func withHold(s *server, r *http.Request) (rateLimitKey, error) {
	if _, ok := rest.BearerToken(r); ok {
		return withKey(s, r)
	}
	id, _, err := s.AuthorizeHold(r)
	return rateLimitKey(rest.PrefixHold + id.String()), err
}

// withOrder wants the token of the order, or an API key.
func withOrder(s *server, r *http.Request) (rateLimitKey, error) {
	if _, ok := rest.BearerToken(r); ok {
		return withKey(s, r)
	}
	id, err := rest.PathOrderID(r)
	if err == nil {
		_, err = s.AuthorizeOrder(r, id, rest.ScopeOps)
	}
	return rateLimitKey(rest.PrefixOrder + id.String()), err
}

// withTicket wants an API key, the token of a ticket that changed hands, or that of any order: only the ledger knows of
// which order a ticket is.
func withTicket(s *server, r *http.Request) (rateLimitKey, error) {
	if _, ok := rest.BearerToken(r); ok {
		return withKey(s, r)
	}
	text := r.PathValue("ticket")
	if file := r.PathValue("file"); file != "" {
		m := tickets.FilePattern.FindStringSubmatch(file)
		if m == nil {
			return stranger, nil // the handler says what files there are
		}
		text = m[1]
	}
	id, err := tickets.ParseID(text)
	if err != nil || s.HasTicketToken(r, id) || s.IsBoundToken(order.PurposeTicket, rest.TicketToken(r, id), id) {
		return rateLimitKey(text), err
	}
	for _, text := range rest.SentTokens(r, "X-Order-Token", "order_") {
		if id, ok := s.TokenSubject(order.PurposeOrder, text); ok {
			return rateLimitKey(rest.PrefixOrder + id.String()), nil
		}
	}
	return stranger, tickets.NotYours()
}

// withLink wants a link to an order in the body.
func withLink(s *server, r *http.Request) (rateLimitKey, error) {
	var body orders.OpenLinkBody
	if err := rest.DecodeBody(nil, r, &body, false); err != nil {
		return stranger, err
	}
	id, err := s.orders.VerifyLink(rest.StringValue(body.Link))
	return rateLimitKey(rest.PrefixOrder + id.String()), err
}

// withSignature wants a message that a payment provider has signed.
func withSignature(s *server, r *http.Request) (rateLimitKey, error) {
	provider := r.PathValue("provider")
	if !orders.ProviderNamePattern.MatchString(provider) {
		return stranger, problem.New(problem.NotFound, "There is no such provider.")
	}
	body, _, err := rest.ReadBody(nil, r, rest.BodyMax, "application/json")
	if err == nil {
		err = s.Orders.CheckWebhook(provider, body, r.Header)
	}
	return partner, err
}
