package api

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/order"
)

// accessDefault is how long after an event its buyers reach their orders. It covers a year's books, and browsers keep
// no cookie for longer.
const accessDefault = 400 * 24 * time.Hour

// accessEnds is when the tokens of an event's orders and tickets end. It moves with the event: the tokens have no end
// of their own.
func (s *server) accessEnds(ev *event) time.Time { return ev.validUntil().Add(s.KeepAccess) }

// checkOrderToken accepts the token of an order, and a link to it: after accessEnds only a new link opens the order.
// It does not read the ledger, so the caller must pass a bound token to requireValid.
func (s *server) checkOrderToken(text string, id uuid.UUID) error {
	err := s.Tokens.Check(order.PurposeOrder, text, id)
	if err == nil || s.isBound(order.PurposeOrder, text, id) {
		return nil
	}
	of, _, linkErr := s.Tokens.OpenLink(text, s.Now())
	switch {
	case errors.Is(linkErr, order.ErrLinkOver):
		return refuse(kindAccessEnded, "The link to this order has ended. "+askForLink).because(linkErr)
	case linkErr == nil && of == id:
		return nil
	}
	return refuse(kindNotYours, "The token is not of this order.").because(err)
}

// opens reports whether text is a valid token of an order or ticket.
func (s *server) opens(ctx context.Context, purpose, text string, id uuid.UUID) (bool, error) {
	if !s.isBound(purpose, text, id) {
		if purpose == order.PurposeOrder {
			return s.checkOrderToken(text, id) == nil, nil
		}
		return s.Tokens.Check(purpose, text, id) == nil, nil
	}
	err := s.requireValid(ctx, s.credential(nil, purpose, text, id))
	if _, rejected := errors.AsType[*problem](err); rejected {
		return false, nil
	}
	return err == nil, err
}

const askForLink = "Ask whoever sold the tickets for a new link to the order."

// access returns the token that opens an order from now on, and until when. sent is the token, or the link, of the
// request.
func (s *server) access(ev *event, id uuid.UUID, sent string) (token string, until time.Time) {
	ends := s.accessEnds(ev)
	if b, ok := s.Tokens.OpenBound(order.PurposeOrder, sent); ok && b.ID == id {
		if b.Until.Before(ends) { // like any link, it is exchanged for a token that lasts until after the event
			b.Until = ends
		}
		return s.Tokens.Bind(order.PurposeOrder, b), b.Until
	}
	if !s.Now().Before(ends) {
		if of, until, err := s.Tokens.OpenLink(sent, s.Now()); err == nil && of == id {
			return sent, until
		}
	}
	return s.Tokens.New(order.PurposeOrder, id), ends
}

// requireAccess refuses a token that has ended with its event.
func (s *server) requireAccess(r *http.Request, ev *event, order uuid.UUID) error {
	if s.Now().Before(s.accessEnds(ev)) {
		return nil
	}
	_, until := s.access(ev, order, orderTokenOf(r, order))
	return s.stillOpen(ev, until)
}

func (s *server) stillOpen(ev *event, until time.Time) error {
	if s.Now().Before(until) {
		return nil
	}
	return refuse(kindAccessEnded, "Orders of this event could be opened until "+ev.clock(until)+". "+askForLink)
}

// orderToken returns the token for a response about an order, and its expiry. key is nil if a token opened the order.
func (s *server) orderToken(r *http.Request, key *Key, ev *event, id uuid.UUID) (string, time.Time, error) {
	if key == nil {
		token, until := s.access(ev, id, orderTokenOf(r, id))
		return token, until, nil
	}
	c, err := s.actingFor(r.Context(), s.orderCredential(r, key, id), id)
	token, until := s.issueToken(c, order.PurposeOrder, id, s.accessEnds(ev))
	return token, until, err
}
