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

// HolderNameMax is the length of a name, in letters.
const HolderNameMax = 200

// States of a ticket.
const (
	TicketValid = "valid"
	TicketVoid  = "void"
)

// IsVoid reports whether a ticket was voided.
func IsVoid(t *ledger.Ticket) bool { return !t.VoidedAt.IsZero() }

// HasTicketToken says whether the request carries the token of a ticket that changed hands, in one of its headers or as
// a cookie.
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

// Whether tickets carry names.
const (
	NamesNone     = "none"
	NamesOptional = "optional"
	NamesRequired = "required"
)

// TTLBody is the body of a request for a ticket offer or an order link.
type TTLBody struct {
	TTL *int64 `json:"ttl_s,omitempty"`
}

// FindOffer returns the offer of a code, and the API key that it is bound to, if any. An open offer ends with its key.
// Like Orders.ShowOffer, it returns an offer that cannot be accepted together with an order.TicketRefused.
func (s *Shared) FindOffer(ctx context.Context, code string) (ledger.TicketOffer, *Key, error) {
	offer, refused := s.Orders.ShowOffer(ctx, code)
	if _, found := errors.AsType[*order.TicketRefused](refused); refused != nil && !found {
		return offer, nil, refused
	}
	origin, err := s.OriginKey(ctx, offer.ID)
	if err != nil || origin == NilID {
		return offer, nil, cmp.Or(err, refused)
	}
	key, err := s.validKey(ctx, origin)
	if err == nil && key == nil && offer.State != "accepted" {
		err = ErrOfferKeyInvalid
	}
	return offer, key, cmp.Or(err, refused)
}

// ErrOfferKeyInvalid rejects an offer whose API key was revoked or has expired.
var ErrOfferKeyInvalid error = &order.TicketRefused{Why: ledger.ChangeOfferOver}

const (
	// OfferCodeMax bounds a code as people type it, with spaces and dashes.
	OfferCodeMax = 64
	// OfferCookie keeps the code that a browser was shown last, for OfferCookieFor: until its page is loaded again, or
	// somebody comes back from signing in.
	OfferCookie    = "offer"
	OfferCookieFor = time.Hour
)
