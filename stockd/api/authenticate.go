package api

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"
	"time"

	"ticketrush/stockd/api/shed"
	"ticketrush/stockd/order"

	"github.com/google/uuid"
)

// proof finds the sender of a request from the request and the memory of this node alone. Its errors are those of the
// handler. It costs microseconds and comes before the gate, so requests with a wrong token take no place from buyers.
type proof func(s *server, r *http.Request) (sender, error)

// sender is whom a write counts for, such as "order 0198…".
type sender string

const (
	stranger   sender = ""           // proves nothing: their address counts
	partner    sender = "partner"    // has an API key, or is a payment provider: not limited
	unknownKey sender = "unknownKey" // has an API key that the ledger was not asked for lately
)

// check refuses a request without the proof that its route wants, and one whose sender writes too often. giveBack makes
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
	ctx, cancel := detached(r.Context())
	defer cancel()
	_, _, err := s.apiKey(r.WithContext(ctx))
	return err
}

// withKey wants an API key. The handler looks at its scopes.
func withKey(s *server, r *http.Request) (sender, error) {
	text, ok := bearer(r)
	switch {
	case !ok:
		return stranger, errNoKey()
	case s.knownKeys.Contains(sha256.Sum256([]byte(text))):
		return partner, nil
	}
	return unknownKey, nil
}

// withPass wants the pass of the event's room, where it has one, or an API key. The handler verifies a pass that
// comes with a key.
func withPass(s *server, r *http.Request) (sender, error) {
	if _, ok := bearer(r); ok {
		if _, ok := s.eventByName(r.PathValue("ev")); !ok {
			return stranger, noEvent(r)
		}
		return withKey(s, r)
	}
	ev, err := s.event(r)
	if err != nil || ev.Room == "" {
		return stranger, err
	}
	token, err := s.livePass(r, ev.Room)
	return sender("tid " + hex.EncodeToString(token.Tid[:])), err
}

// withHold wants the token of the hold, or an API key.
func withHold(s *server, r *http.Request) (sender, error) {
	if _, ok := bearer(r); ok {
		return withKey(s, r)
	}
	id, _, err := s.holder(r)
	return sender(prefixHold + id.String()), err
}

// withOrder wants the token of the order, or an API key.
func withOrder(s *server, r *http.Request) (sender, error) {
	if _, ok := bearer(r); ok {
		return withKey(s, r)
	}
	id, err := orderID(r)
	if err == nil {
		_, err = s.mayOrder(r, id, scopeOps)
	}
	return sender(prefixOrder + id.String()), err
}

// withTicket wants an API key, the token of a ticket that changed hands, or that of any order: only the ledger knows of
// which order a ticket is.
func withTicket(s *server, r *http.Request) (sender, error) {
	if _, ok := bearer(r); ok {
		return withKey(s, r)
	}
	text := r.PathValue("ticket")
	if file := r.PathValue("file"); file != "" {
		m := ticketFile.FindStringSubmatch(file)
		if m == nil {
			return stranger, nil // the handler says what files there are
		}
		text = m[1]
	}
	id, err := parseTicketID(text)
	if err != nil || s.hasTicket(r, id) || s.isBound(order.PurposeTicket, ticketTokenOf(r, id), id) {
		return sender(text), err
	}
	for _, text := range sentTokens(r, "X-Order-Token", "order_") {
		if id, ok := s.subjectOf(order.PurposeOrder, text); ok {
			return sender(prefixOrder + id.String()), nil
		}
	}
	return stranger, errNotYourTicket()
}

// subjectOf returns the order or ticket of a token or link, even of one that is no longer valid.
func (s *server) subjectOf(purpose, text string) (uuid.UUID, bool) {
	if id, err := s.Tokens.Verify(purpose, text); err == nil {
		return id, true
	}
	if b, ok := s.Tokens.OpenBound(purpose, text); ok || purpose != order.PurposeOrder {
		return b.ID, ok
	}
	id, _, err := s.Tokens.OpenLink(text, s.Now())
	return id, err == nil || errors.Is(err, order.ErrLinkOver)
}

// withLink wants a link to an order in the body.
func withLink(s *server, r *http.Request) (sender, error) {
	var body openLinkBody
	if err := decodeBody(nil, r, &body, false); err != nil {
		return stranger, err
	}
	id, err := s.openLink(value(body.Link))
	return sender(prefixOrder + id.String()), err
}

// withSignature wants a message that a payment provider has signed.
func withSignature(s *server, r *http.Request) (sender, error) {
	provider := r.PathValue("provider")
	if !providerName.MatchString(provider) {
		return stranger, refuse(kindNotFound, "There is no such provider.")
	}
	body, _, err := readBody(nil, r, bodyMax, "application/json")
	if err == nil {
		err = s.Orders.CheckWebhook(provider, body, r.Header)
	}
	return partner, err
}
