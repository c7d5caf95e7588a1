package rest

import (
	"errors"
	"net/http"
	"slices"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
)

// EventForHolder is like Event, but also returns an unannounced draft event if the caller holds one of its orders,
// tickets or ticket offers. Guests can have tickets before the event is announced. It also accepts a preview token.
func (s *Shared) EventForHolder(r *http.Request) (*Event, error) {
	if ev, ok := s.EventByName(r.PathValue("ev")); ok && !ev.Announced() {
		if previews, err := s.hasPreviewToken(r, ev); previews || err != nil {
			return ev, err
		}
		if holds, err := s.holdsTicket(r, ev); holds || err != nil {
			return ev, err
		}
	}
	return s.Event(r)
}

// holdsTicket reports whether the request has a valid token of an order or ticket of the event, or an offer's cookie.
func (s *Shared) holdsTicket(r *http.Request, ev *Event) (bool, error) {
	orders, err := s.validSubjects(r, order.PurposeOrder, SentTokens(r, "X-Order-Token", "order_"))
	if err != nil {
		return false, err
	}
	tickets, err := s.validSubjects(r, order.PurposeTicket, SentTokens(r, "X-Ticket-Token", PrefixTicket))
	if err != nil {
		return false, err
	}
	if len(orders)+len(tickets) > 0 {
		orders, tickets, err := s.Orders.Known(r.Context(), orders, tickets)
		if err != nil {
			return false, err
		}
		if slices.ContainsFunc(orders, func(o ledger.OrderSummary) bool { return o.Event == ev.Number }) ||
			slices.ContainsFunc(tickets, func(t ledger.TicketSummary) bool { return t.Event == ev.Number }) {
			return s.Now().Before(s.AccessExpiry(ev)), nil
		}
	}
	return s.holdsOffer(r, ev)
}

func (s *Shared) holdsOffer(r *http.Request, ev *Event) (bool, error) {
	cookies := r.CookiesNamed(OfferCookie)
	if len(cookies) == 0 {
		return false, nil
	}
	offer, _, err := s.FindOffer(r.Context(), cookies[0].Value)
	if _, over := errors.AsType[*order.TicketRefused](err); over || errors.Is(err, order.ErrNotFound) {
		return false, nil
	}
	return err == nil && offer.Event == ev.Number, err
}

// validSubjects returns the IDs of the orders or tickets whose tokens are valid. It checks only the last KnownMax
// tokens.
func (s *Shared) validSubjects(r *http.Request, purpose string, tokens []string) (ids []uuid.UUID, err error) {
	for _, text := range tokens[max(0, len(tokens)-KnownMax):] {
		id, ok := s.TokenSubject(purpose, text)
		if !ok {
			continue
		}
		if ok, err = s.IsValidToken(r.Context(), purpose, text, id); err != nil {
			return nil, err
		} else if ok {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

// CacheControl returns the Cache-Control header for a response about the event. Unannounced events must not be cached.
func (ev *Event) CacheControl() string {
	if ev.Announced() {
		return "public, max-age=1"
	}
	return "no-store"
}
