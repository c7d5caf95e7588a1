package rest

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/order"
)

// tokenOf returns the token in the given header, or else the token in the cookie of the resource with the given ID.
func tokenOf(r *http.Request, header, id string) string {
	if text := r.Header.Get(header); text != "" {
		return text
	}
	cookie, err := r.Cookie(CookieName(id))
	if err != nil {
		return ""
	}
	return cookie.Value
}

// OrderToken returns the request's token for an order.
func OrderToken(r *http.Request, order uuid.UUID) string {
	return tokenOf(r, "X-Order-Token", PrefixOrder+order.String())
}

// TicketToken returns the token of a transferred ticket.
func TicketToken(r *http.Request, ticket uuid.UUID) string {
	return tokenOf(r, "X-Ticket-Token", PrefixTicket+ticket.String())
}

// SentTokens returns the unverified tokens in a request: all values of the given header, followed by the values of the
// cookies whose names start with prefix.
func SentTokens(r *http.Request, header, prefix string) []string {
	texts := slices.Clone(r.Header.Values(header))
	for _, cookie := range r.Cookies() {
		if strings.HasPrefix(cookie.Name, prefix) {
			texts = append(texts, cookie.Value)
		}
	}
	return texts
}

// CookieName returns the name of the token cookie for a resource ID: hold_<uuid>, order_<uuid> or tkt_<uuid>.
func CookieName(id string) string {
	if rest, ok := strings.CutPrefix(id, PrefixOrder); ok {
		return "order_" + rest
	}
	return id
}

// SetTokenCookie stores a token in an HttpOnly cookie. It uses SameSite=Lax, because the return from the payment
// provider is a cross-site navigation. A staff session gets no cookie: it would outlast the session, and open the
// orders of the counter's customers in the shop.
func (s *Shared) SetTokenCookie(w http.ResponseWriter, r *http.Request, id, token string, until time.Time) {
	if _, staff := SessionToken(r); staff {
		return
	}
	http.SetCookie(w, &http.Cookie{
		Name: CookieName(id), Value: token, Path: "/v1/", HttpOnly: true, Secure: s.IsSecure(r),
		SameSite: http.SameSiteLaxMode,
		MaxAge:   max(60, int(SecondsUntil(until, s.Now()))),
	})
}

// ClearTokenCookie deletes a token's cookie if the request has sent it.
func (s *Shared) ClearTokenCookie(w http.ResponseWriter, r *http.Request, id string) {
	if _, err := r.Cookie(CookieName(id)); err != nil {
		return
	}
	http.SetCookie(w, &http.Cookie{Name: CookieName(id), Path: "/v1/", HttpOnly: true, Secure: s.IsSecure(r),
		SameSite: http.SameSiteLaxMode, MaxAge: -1})
}

// TokenSubject returns the ID of the order or ticket for which a signed token or order link was issued. It also accepts
// expired ones, so the result is not an authorization.
func (s *Shared) TokenSubject(purpose, text string) (uuid.UUID, bool) {
	if id, err := s.Tokens.Verify(purpose, text); err == nil {
		return id, true
	}
	if b, ok := s.Tokens.OpenBound(purpose, text); ok || purpose != order.PurposeOrder {
		return b.ID, ok
	}
	id, _, err := s.Tokens.OpenLink(text, s.Now())
	return id, err == nil || errors.Is(err, order.ErrLinkOver)
}
