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

// authenticator identifies the caller from the request and the node's memory, without I/O. It rejects bad credentials
// with the same errors as the route's handler. It runs before load shedding, so that requests with an invalid token do
// not take concurrency slots from buyers.
type authenticator func(s *server, r *http.Request) (rateLimitKey, error)

// rateLimitKey names the rate-limit bucket that a write counts against, such as the bucket of one order.
type rateLimitKey string

const (
	anonymous     rateLimitKey = ""           // no credentials; limited per visitor or IP address
	unlimited     rateLimitKey = "partner"    // a known API key or a payment provider
	unverifiedKey rateLimitKey = "unknownKey" // an API key that is not in the cache
)

// authenticate checks the credentials that the route requires and applies the write rate limit. The returned refund
// function undoes the charge against that limit.
func (s *server) authenticate(rt route, r *http.Request) (refund func(), err error) {
	key, authErr := anonymous, error(nil)
	if rt.authenticator != nil {
		key, authErr = rt.authenticator(s, r)
	}
	refund = func() {}
	if !rt.read {
		if refund, err = s.limitWrite(r, key, authErr != nil); err != nil {
			return refund, err
		}
	}
	if authErr == nil && key == unverifiedKey {
		authErr = s.verifyUnknownKey(r)
	}
	return refund, authErr
}

// An API key that is not cached needs a database lookup. These constants limit how many lookups run at once and how
// long a request waits to start one, so that invalid keys cannot overload the ledger.
const (
	keyLookups    = 8
	keyLookupWait = time.Second
)

func (s *server) verifyUnknownKey(r *http.Request) error {
	timer := time.NewTimer(keyLookupWait)
	defer timer.Stop()
	select {
	case s.lookups <- struct{}{}:
		defer func() { <-s.lookups }()
	case <-r.Context().Done():
		return r.Context().Err()
	case <-timer.C:
		return s.overloadProblem(shed.Operate, shed.Age)
	}
	ctx, cancel := rest.DetachContext(r.Context())
	defer cancel()
	_, _, err := s.LookupKey(r.WithContext(ctx))
	return err
}

// withKey requires an API key. The handler checks its scopes.
func withKey(s *server, r *http.Request) (rateLimitKey, error) {
	text, ok := rest.BearerToken(r)
	switch {
	case !ok:
		return anonymous, rest.MissingKey()
	case s.KnownKeys.Contains(sha256.Sum256([]byte(text))):
		return unlimited, nil
	}
	return unverifiedKey, nil
}

// withPass requires an API key or, if the event has a room, a pass for that room. The handler verifies a pass that
// accompanies a key.
func withPass(s *server, r *http.Request) (rateLimitKey, error) {
	if _, ok := rest.BearerToken(r); ok {
		if _, ok := s.EventByName(r.PathValue("ev")); !ok {
			return anonymous, rest.EventNotFound(r)
		}
		return withKey(s, r)
	}
	ev, err := s.Event(r)
	if err == nil {
		err = ev.RequirePublicHolds()
	}
	if err != nil || ev.Room == "" {
		return anonymous, err
	}
	token, err := s.RequireLivePass(r, ev.Room)
	return rateLimitKey("tid " + hex.EncodeToString(token.Tid[:])), err
}

// withHold requires the hold's token or an API key.
func withHold(s *server, r *http.Request) (rateLimitKey, error) {
	if _, ok := rest.BearerToken(r); ok {
		return withKey(s, r)
	}
	id, _, err := s.AuthorizeHold(r)
	return rateLimitKey(rest.PrefixHold + id.String()), err
}

// withOrder requires the order's token or an API key.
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

// withTicket requires an API key, the token of a transferred ticket, or any order's token. Checking that the ticket
// belongs to that order needs the ledger, and is left to the handler.
func withTicket(s *server, r *http.Request) (rateLimitKey, error) {
	if _, ok := rest.BearerToken(r); ok {
		return withKey(s, r)
	}
	text := r.PathValue("ticket")
	if file := r.PathValue("file"); file != "" {
		m := tickets.FilePattern.FindStringSubmatch(file)
		if m == nil {
			return anonymous, nil // the handler's error lists the valid file names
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
	return anonymous, tickets.NotYours()
}

// withLink requires the request body to contain a valid order link, the credential with which a buyer reopens an order.
func withLink(s *server, r *http.Request) (rateLimitKey, error) {
	var body orders.OpenLinkBody
	if err := rest.DecodeBody(nil, r, &body, false); err != nil {
		return anonymous, err
	}
	id, err := s.orders.VerifyLink(rest.StringValue(body.Link))
	return rateLimitKey(rest.PrefixOrder + id.String()), err
}

// withSignature requires a payment provider's signature on the body.
func withSignature(s *server, r *http.Request) (rateLimitKey, error) {
	provider := r.PathValue("provider")
	if !orders.ProviderNamePattern.MatchString(provider) {
		return anonymous, problem.New(problem.NotFound, "There is no such provider.")
	}
	body, _, err := rest.ReadBody(nil, r, rest.BodyMax, "application/json")
	if err == nil {
		err = s.Orders.CheckWebhook(provider, body, r.Header)
	}
	return unlimited, err
}
