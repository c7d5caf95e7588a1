package rest

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
)

// DefaultKeepAccess is how long buyers can open their orders after an event. It covers one financial year, and is the
// longest cookie lifetime that browsers allow.
const DefaultKeepAccess = 400 * 24 * time.Hour

// AccessExpiry returns the time at which the tokens of an event's orders and tickets expire. The tokens carry no expiry
// of their own, so postponing the event extends them. For goods, the period begins when the sale ends.
func (s *Shared) AccessExpiry(ev *Event) time.Time {
	return ev.accessCountsFrom(s.Now()).Add(s.KeepAccess)
}

// checkOrderToken verifies that text is a token or an unexpired link secret for order id. Once access to the event's
// orders has expired (see AccessExpiry), only a newly issued link opens the order. checkOrderToken does not read the
// ledger, so for a token bound to an API key, the caller must also call CheckCredential.
func (s *Shared) checkOrderToken(text string, id uuid.UUID) error {
	err := s.Tokens.Check(order.PurposeOrder, text, id)
	if err == nil || s.IsBoundToken(order.PurposeOrder, text, id) {
		return nil
	}
	of, _, linkErr := s.Tokens.OpenLink(text, s.Now())
	switch {
	case errors.Is(linkErr, order.ErrLinkOver):
		return problem.New(problem.AccessEnded, "The link to this order has expired. "+NewLinkAdvice).WithCause(linkErr)
	case linkErr == nil && of == id:
		return nil
	}
	return problem.New(problem.NotYours, "The token does not belong to this order.").WithCause(err)
}

// IsValidToken reports whether text is a valid token of an order or ticket.
func (s *Shared) IsValidToken(ctx context.Context, purpose, text string, id uuid.UUID) (bool, error) {
	if !s.IsBoundToken(purpose, text, id) {
		if purpose == order.PurposeOrder {
			return s.checkOrderToken(text, id) == nil, nil
		}
		return s.Tokens.Check(purpose, text, id) == nil, nil
	}
	err := s.CheckCredential(ctx, s.newCredential(nil, purpose, text, id))
	if _, rejected := errors.AsType[*problem.Problem](err); rejected {
		return false, nil
	}
	return err == nil, err
}

// NewLinkAdvice is appended to errors about an expired order token or link.
const NewLinkAdvice = "Ask whoever sold the tickets for a new link to the order."

// RenewOrderToken returns the token for future requests about an order, and its expiry. The sent parameter is the token
// or link of the current request.
func (s *Shared) RenewOrderToken(ev *Event, id uuid.UUID, sent string) (token string, until time.Time) {
	ends := s.AccessExpiry(ev)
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

// RequireAccess returns a problem if the request's access to an order has expired. See AccessExpiry.
func (s *Shared) RequireAccess(r *http.Request, ev *Event, order uuid.UUID) error {
	if s.Now().Before(s.AccessExpiry(ev)) {
		return nil
	}
	_, until := s.RenewOrderToken(ev, order, OrderToken(r, order))
	return s.CheckAccessExpiry(ev, until)
}

// CheckAccessExpiry returns a problem if access to an order has expired. The until parameter is the expiry time.
func (s *Shared) CheckAccessExpiry(ev *Event, until time.Time) error {
	if s.Now().Before(until) {
		return nil
	}
	return problem.New(problem.AccessEnded, "Orders of this event could be opened until "+ev.FormatLocal(until)+". "+
		NewLinkAdvice)
}
