package rest

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
)

// HolderNameMax is the maximum length of a ticket holder's name, in characters.
const HolderNameMax = 200

// States of a ticket.
const (
	TicketValid = "valid"
	TicketVoid  = "void"
)

// IsVoid reports whether a ticket was voided.
func IsVoid(t *ledger.Ticket) bool { return !t.VoidedAt.IsZero() }

// HasTicketToken reports whether the request has the token of a transferred ticket, in a header or a cookie.
func (s *Shared) HasTicketToken(r *http.Request, id uuid.UUID) bool {
	texts := r.Header.Values("X-Ticket-Token")
	if cookie, err := r.Cookie(CookieName(PrefixTicket + id.String())); err == nil {
		texts = append(slices.Clone(texts), cookie.Value)
	}
	return slices.ContainsFunc(texts, func(text string) bool { return s.CheckTicketToken(text, id) == nil })
}

// CheckTicketToken verifies the token of a transferred ticket.
func (s *Shared) CheckTicketToken(text string, id uuid.UUID) error {
	return s.Tokens.Check(order.PurposeTicket, text, id)
}

// Values of the event setting that determines whether tickets are personalized with their holder's name.
const (
	NamesNone     = "none"
	NamesOptional = "optional"
	NamesRequired = "required"
)

// TTLBody is the body of a request that creates a ticket transfer offer or a link to an order. It sets how many seconds
// the offer or link is valid.
type TTLBody struct {
	TTL *int64 `json:"ttl_s,omitempty"`
}

// FindOffer returns the ticket transfer offer with the given code, and the API key that the offer is bound to, if any.
// An open offer is valid only while that key is valid. If the offer cannot be accepted, FindOffer returns both the
// offer and an order.TicketRefused error, as Orders.ShowOffer does.
func (s *Shared) FindOffer(ctx context.Context, code string) (ledger.TicketOffer, *Key, error) {
	offer, rejection := s.Orders.ShowOffer(ctx, code)
	if _, found := errors.AsType[*order.TicketRefused](rejection); rejection != nil && !found {
		return offer, nil, rejection
	}
	origin, err := s.OriginKey(ctx, offer.ID)
	if err != nil || origin == NilID {
		return offer, nil, cmp.Or(err, rejection)
	}
	key, err := s.validKey(ctx, origin)
	if err == nil && key == nil && offer.State != "accepted" {
		err = ErrOfferKeyInvalid
	}
	return offer, key, cmp.Or(err, rejection)
}

// ErrOfferKeyInvalid rejects an offer whose API key was revoked or has expired.
var ErrOfferKeyInvalid error = &order.TicketRefused{Why: ledger.ChangeOfferOver}

const (
	// OfferCodeMax is the maximum length of an offer code, including spaces and dashes.
	OfferCodeMax = 64
	// OfferCookie stores the offer code that a browser last viewed, so that the code survives a reload or a sign-in. It
	// expires after OfferCookieFor.
	OfferCookie    = "offer"
	OfferCookieFor = time.Hour
)
