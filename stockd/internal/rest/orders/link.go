package orders

import (
	"errors"
	"net/http"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
)

// TTL of an order link, in seconds.
const (
	linkTTLDefault = 7 * 24 * 3600
	linkTTLMin     = 60
	linkTTLMax     = 90 * 24 * 3600
)

type linkDoc struct {
	URL       string `json:"url"`
	ExpiresAt string `json:"expires_at"`
	ExpiresIn int64  `json:"expires_in_s"`
}

// LinkOrder handles POST /v1/orders/{id}/links. It returns a link that opens the order on another device. Links are
// signed instead of stored, so a retry returns an equivalent one.
func (s *Server) LinkOrder(w http.ResponseWriter, r *http.Request) error {
	o, ev, key, err := s.Order(r, rest.ScopeSupport)
	if err != nil {
		return err
	}
	var body rest.TTLBody
	if err := rest.DecodeBody(w, r, &body, true); err != nil {
		return err
	}
	if _, err := rest.IdempotencyKey(r); err != nil {
		return err
	}
	ttl := int64(linkTTLDefault)
	if body.TTL != nil {
		if ttl = *body.TTL; ttl < linkTTLMin || ttl > linkTTLMax {
			var f problem.FieldErrors
			f.Add("/ttl_s", "Must be %d to %d seconds.", linkTTLMin, linkTTLMax)
			return problem.Validation(f...)
		}
	}
	now := s.Now()
	until := now.Add(time.Duration(ttl) * time.Second)
	if _, ends := s.RenewOrderToken(ev, o.ID, rest.OrderToken(r, o.ID)); key == nil && until.After(ends) {
		until = ends // a buyer's link must not outlast the buyer's own access
	}
	by := s.OrderCredential(r, key, o.ID)
	s.AuditStaff(r, by, "order.link", rest.PrefixOrder+o.ID.String(), "")
	if by, err = s.EffectiveCredential(r.Context(), by, o.ID); err != nil {
		return err
	}
	link, until := s.IssueLink(by, o.ID, until)
	// The secret is in the URL fragment, which browsers do not send, so it stays out of server and proxy logs.
	return rest.WriteJSON(w, http.StatusCreated, linkDoc{URL: "/o/#" + link,
		ExpiresAt: rest.FormatTime(until), ExpiresIn: rest.SecondsUntil(until, now)})
}

// OpenLinkBody is the body of a request that opens an order link.
type OpenLinkBody struct {
	Link *string `json:"link"`
}

// VerifyLink verifies an order link and returns the order's ID. It does not read the ledger, so if the link is bound to
// an API key, it does not check that the key is still valid.
func (s *Server) VerifyLink(link string) (uuid.UUID, error) {
	id, _, err := s.Tokens.OpenLink(link, s.Now())
	if b, ok := s.Tokens.OpenBound(order.PurposeOrder, link); ok {
		if id, err = b.ID, nil; !s.Now().Before(b.Until) {
			err = order.ErrLinkOver
		}
	}
	switch {
	case errors.Is(err, order.ErrLinkOver):
		return id, problem.New(problem.HoldExpired,
			"The link has expired. Make a new one on the device where the order is open, or "+
				"ask whoever sold the tickets.").WithCause(err)
	case err != nil:
		return id, problem.New(problem.NotYours,
			"The order link is invalid or incomplete. Copy the whole link.").WithCause(err)
	}
	return id, nil
}

// OpenOrderLink handles POST /v1/order-links. It exchanges an order link for the order and its token cookie.
func (s *Server) OpenOrderLink(w http.ResponseWriter, r *http.Request) error {
	var body OpenLinkBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	if _, err := rest.IdempotencyKey(r); err != nil {
		return err
	}
	id, err := s.VerifyLink(rest.StringValue(body.Link))
	if err != nil {
		return err
	}
	link := rest.StringValue(body.Link)
	if valid, err := s.IsValidToken(r.Context(), order.PurposeOrder, link, id); err != nil {
		return err
	} else if !valid {
		return problem.New(problem.HoldExpired, "The link was issued to an API key that was revoked or has expired. "+
			rest.NewLinkAdvice)
	}
	o, err := s.Orders.Get(r.Context(), id)
	if err != nil {
		return err
	}
	ev, ok := s.EventByNumber(o.Event)
	if !ok {
		return rest.ErrCatalogStale
	}
	doc, err := s.orderDoc(r.Context(), ev, &o)
	if err != nil {
		return err
	}
	if own := rest.OrderToken(r, id); s.Tokens.Check(order.PurposeOrder, own, id) == nil &&
		s.Now().Before(s.AccessExpiry(ev)) {
		link = own // the buyer's cookie outlasts a bound link
	}
	var until time.Time
	doc.Token, until = s.RenewOrderToken(ev, id, link)
	s.SetTokenCookie(w, r, doc.ID, doc.Token, until)
	return rest.WriteJSON(w, http.StatusOK, doc)
}
