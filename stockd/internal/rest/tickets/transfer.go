package tickets

import (
	"context"
	"errors"
	"net/http"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
)

// TTL of a ticket offer, in seconds.
const (
	offerTTLDefault = 3 * 24 * 3600
	offerTTLMin     = 60
	offerTTLMax     = 60 * 24 * 3600
)

type offerDoc struct {
	ID        string `json:"id"`
	Code      string `json:"code,omitempty"`
	State     string `json:"state"`
	ExpiresAt string `json:"expires_at"`
	ExpiresIn int64  `json:"expires_in_s"`
}

func (s *Server) offerDoc(o *ledger.TicketOffer, code string) *offerDoc {
	return &offerDoc{ID: rest.PrefixOffer + o.ID.String(), Code: code, State: o.State,
		ExpiresAt: rest.FormatTime(o.ExpiresAt),
		ExpiresIn: rest.SecondsUntil(o.ExpiresAt, s.Now())}
}

// OfferTicket handles POST /v1/tickets/{ticket}/offers. It starts a transfer, and returns the code with which the
// recipient accepts it.
func (s *Server) OfferTicket(w http.ResponseWriter, r *http.Request) error {
	t, _, key, err := s.ticket(r, r.PathValue("ticket"))
	if err != nil {
		return err
	}
	var body rest.TTLBody
	if err := rest.DecodeBody(w, r, &body, true); err != nil {
		return err
	}
	ttl := int64(offerTTLDefault)
	if body.TTL != nil {
		if ttl = *body.TTL; ttl < offerTTLMin || ttl > offerTTLMax {
			var f problem.FieldErrors
			f.Add("/ttl_s", "Must be %d to %d seconds.", offerTTLMin, offerTTLMax)
			return problem.Validation(f...)
		}
	}
	by := s.TicketCredential(r, key, t)
	giver, err := s.offerCredential(r.Context(), by, t)
	if err != nil {
		return err
	}
	scope, staff := rest.OrderScope(t.OrderID), giver.KeyID()
	if staff != rest.NilID { // staff cannot replay the buyer's request to learn its code
		scope = rest.HashID("scope/offer", scope[:], staff[:])
	}
	req, err := rest.IdempotentRequest(r, scope, "ticket.offer", t.ID.String(), body)
	if err != nil {
		return err
	}
	offer, replay, err := s.Orders.OfferTicket(r.Context(), t.ID, rest.RequestID(req),
		s.Now().Add(time.Duration(ttl)*time.Second))
	if err != nil {
		return problem.NameNotFound(err, "ticket")
	}
	s.AuditStaff(r, by, "ticket.offer", rest.PrefixTicket+t.ID.String(), "")
	if err := s.RecordOrigin(r.Context(), offer.ID, staff); err != nil {
		return err
	}
	if replay {
		rest.MarkReplayed(w)
		return rest.WriteJSON(w, http.StatusOK, s.offerDoc(&offer.TicketOffer, offer.Code))
	}
	return rest.WriteJSON(w, http.StatusCreated, s.offerDoc(&offer.TicketOffer, offer.Code))
}

// offerCredential returns the credential under which the caller (by) creates or views a transfer offer for t. An offer
// made under an API key becomes invalid with that key. The key that opened the order is treated as the buyer instead,
// unless t has already been transferred.
func (s *Server) offerCredential(ctx context.Context, by rest.Credential, t *ledger.Ticket) (rest.Credential, error) {
	if t.Transferred && s.BindsToKey(by) {
		return by, nil
	}
	return s.EffectiveCredential(ctx, by, t.OrderID)
}

// CancelOffer handles DELETE /v1/tickets/{ticket}/offers/{offer}.
func (s *Server) CancelOffer(w http.ResponseWriter, r *http.Request) error {
	t, _, key, err := s.ticket(r, r.PathValue("ticket"))
	if err != nil {
		return err
	}
	id, ok := rest.ParseID(r.PathValue("offer"), rest.PrefixOffer)
	if !ok {
		return problem.New(problem.NotFound, "Invalid offer ID.")
	}
	if _, err := rest.IdempotencyKey(r); err != nil {
		return err
	}
	replay, err := s.Orders.CancelOffer(r.Context(), t.ID, id)
	if err != nil {
		return problem.NameNotFound(err, "offer")
	}
	if replay {
		rest.MarkReplayed(w)
	}
	s.AuditStaff(r, s.TicketCredential(r, key, t), "ticket.offer.cancel", rest.PrefixTicket+t.ID.String(), "")
	w.WriteHeader(http.StatusNoContent)
	return nil
}

type transferBody struct {
	Code *string `json:"code"`
}

// readOfferCode returns the transfer offer's code from the body or, if the body has none, from the offer cookie. The
// kept result is true if the code came from the cookie.
func readOfferCode(w http.ResponseWriter, r *http.Request) (code string, kept bool, err error) {
	var body transferBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return "", false, err
	}
	code = rest.StringValue(body.Code)
	if cookie, err := r.Cookie(rest.OfferCookie); err == nil && body.Code == nil {
		code, kept = cookie.Value, true
	}
	if code == "" || len(code) > rest.OfferCodeMax {
		var f problem.FieldErrors
		f.Add("/code", "Send the offer's code, of at most %d characters.", rest.OfferCodeMax)
		return "", false, problem.Validation(f...)
	}
	return code, kept, nil
}

type offeredDoc struct {
	Offer   *offerDoc `json:"offer"`
	Event   string    `json:"event"`
	Seat    string    `json:"seat"`
	Section string    `json:"section"`
	rest.SeatNamesDoc
	Type         string `json:"type"`
	Names        string `json:"names"`
	NeedsAccount bool   `json:"needs_account"`
}

// ShowOffer handles POST /v1/ticket-offers. It returns the offer with a given code. It uses POST to keep the code out
// of access logs.
func (s *Server) ShowOffer(w http.ResponseWriter, r *http.Request) error {
	code, kept, err := readOfferCode(w, r)
	if err != nil {
		return err
	}
	offer, _, err := s.FindOffer(r.Context(), code)
	if err != nil {
		return s.offerProblem(err, &offer)
	}
	seat := offer.Seat
	ev, ok := s.EventByNumber(offer.Event)
	if !ok {
		return rest.ErrCatalogStale
	}
	rules, err := s.Orders.TicketRules(r.Context(), ev.Number)
	if err != nil {
		return err
	}
	doc := offeredDoc{Offer: s.offerDoc(&offer, ""), Event: rest.PrefixEvent + ev.ID.String(), Seat: ev.SeatLabel(seat),
		Type: rest.NameAt(ev.Types, offer.Type), Names: rules.Names,
		NeedsAccount: s.Accounts != nil}
	if seg := ev.PrimarySegment(seat.Segment()); seg != nil {
		doc.Section, doc.SeatNamesDoc = seg.Section, ev.SeatNames(seat)
	}
	if kept {
		doc.Offer.Code = code // so that the page accepts the offer it shows, even if another tab changes the cookie
	}
	s.SetTokenCookie(w, r, rest.OfferCookie, code, s.Now().Add(rest.OfferCookieFor))
	return rest.WriteJSON(w, http.StatusOK, doc)
}

// offerProblem converts the error of an offer's lookup. It reports if the event was cancelled, because the recipient
// cannot learn the event from a rejected offer.
func (s *Server) offerProblem(err error, offer *ledger.TicketOffer) error {
	if _, rejected := errors.AsType[*order.TicketRefused](err); rejected {
		if ev, ok := s.EventByNumber(offer.Event); ok && !ev.CancelledAt.IsZero() {
			return problem.From(err).With("cancelled_at", rest.FormatTime(ev.CancelledAt))
		}
	}
	return problem.NameNotFound(err, "offer; check the code")
}

// AcceptTicket handles POST /v1/ticket-transfers. It accepts a ticket offer. If accounts are configured, the recipient
// must have one.
func (s *Server) AcceptTicket(w http.ResponseWriter, r *http.Request) error {
	code, _, err := readOfferCode(w, r)
	if err != nil {
		return err
	}
	account, err := s.AccountName(r)
	if err != nil {
		return err
	}
	if account == "" && s.Accounts != nil {
		return rest.AccountProblem("missing",
			"A transfer requires an account: send the recipient's account token as "+rest.AccountHeader+".")
	}
	// Each account has its own idempotency scope.
	scope := rest.HashID("scope/transfer", []byte(code), []byte(account))
	req, err := rest.IdempotentRequest(r, scope, "ticket.accept", "", nil)
	if err != nil {
		return err
	}
	// Leave an ended offer to AcceptOffer, because this request may be a retry of its acceptance.
	_, key, err := s.FindOffer(r.Context(), code)
	if _, ended := errors.AsType[*order.TicketRefused](err); err != nil && !ended ||
		errors.Is(err, rest.ErrOfferKeyInvalid) {
		return problem.NameNotFound(err, "offer; check the code")
	}
	t, replay, err := s.Orders.AcceptOffer(r.Context(), code, account, rest.RequestID(req))
	if err != nil {
		return problem.NameNotFound(err, "offer; check the code")
	}
	ev, ok := s.EventByNumber(t.Event)
	if !ok {
		return rest.ErrCatalogStale
	}
	s.ClearTokenCookie(w, r, rest.OfferCookie)
	w.Header().Set("Location", "/v1/tickets/"+rest.PrefixTicket+t.ID.String())
	if replay {
		rest.MarkReplayed(w)
		return s.writeTicket(w, r, rest.Credential{}, ev, &t, http.StatusOK)
	}
	s.AuditStaff(r, rest.Credential{Key: key}, "ticket.transfer", rest.PrefixTicket+t.ID.String(),
		"an offer of this key was accepted")
	return s.writeTicket(w, r, rest.Credential{}, ev, &t, http.StatusCreated)
}
