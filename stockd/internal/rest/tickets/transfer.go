package api

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
)

// How long an offer may be open, in seconds.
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

func (s *server) offerDoc(o *ledger.TicketOffer, code string) *offerDoc {
	return &offerDoc{ID: prefixOffer + o.ID.String(), Code: code, State: o.State, ExpiresAt: stamp(o.ExpiresAt),
		ExpiresIn: secondsUntil(o.ExpiresAt, s.Now())}
}

type offerBody struct {
	TTL *int64 `json:"ttl_s,omitempty"`
}

// postOffer offers a ticket. The code in the answer accepts it.
func (s *server) postOffer(w http.ResponseWriter, r *http.Request) error {
	t, _, key, err := s.ticket(r, r.PathValue("ticket"))
	if err != nil {
		return err
	}
	var body offerBody
	if err := decodeBody(w, r, &body, true); err != nil {
		return err
	}
	ttl := int64(offerTTLDefault)
	if body.TTL != nil {
		if ttl = *body.TTL; ttl < offerTTLMin || ttl > offerTTLMax {
			var f faults
			f.add("/ttl_s", "%d to %d seconds.", offerTTLMin, offerTTLMax)
			return invalid(f...)
		}
	}
	by := s.ticketCredential(r, key, t)
	giver, err := s.offeringFor(r.Context(), by, t)
	if err != nil {
		return err
	}
	scope, staff := orderScope(t.OrderID), giver.keyID()
	if staff != nilID { // staff cannot replay the buyer's request to learn its code
		scope = hashed("scope/offer", scope[:], staff[:])
	}
	req, err := request(r, scope, "ticket.offer", t.ID.String(), body)
	if err != nil {
		return err
	}
	offer, again, err := s.Orders.OfferTicket(r.Context(), t.ID, requestID(req),
		s.Now().Add(time.Duration(ttl)*time.Second))
	if err != nil {
		return missing(err, "ticket")
	}
	s.auditStaff(r, by, "ticket.offer", prefixTicket+t.ID.String(), "")
	if err := s.recordOrigin(r.Context(), offer.ID, staff); err != nil {
		return err
	}
	if again {
		replayed(w)
		return answer(w, http.StatusOK, s.offerDoc(&offer.TicketOffer, offer.Code))
	}
	return answer(w, http.StatusCreated, s.offerDoc(&offer.TicketOffer, offer.Code))
}

// offeringFor returns the credential that a ticket's offer is bound to. The key that opened the order acts for the
// buyer, but not for the recipient of a transfer.
func (s *server) offeringFor(ctx context.Context, by credential, t *ledger.Ticket) (credential, error) {
	if t.Transferred && s.binds(by) {
		return by, nil
	}
	return s.actingFor(ctx, by, t.OrderID)
}

// findOffer returns the offer of a code, and the API key that it is bound to, if any. An open offer ends with its key.
// Like Orders.ShowOffer, it returns an offer that cannot be accepted together with an order.TicketRefused.
func (s *server) findOffer(ctx context.Context, code string) (ledger.TicketOffer, *Key, error) {
	offer, refused := s.Orders.ShowOffer(ctx, code)
	if _, found := errors.AsType[*order.TicketRefused](refused); refused != nil && !found {
		return offer, nil, refused
	}
	origin, err := s.origin(ctx, offer.ID)
	if err != nil || origin == nilID {
		return offer, nil, cmp.Or(err, refused)
	}
	key, err := s.validKey(ctx, origin)
	if err == nil && key == nil && offer.State != "accepted" {
		err = errOfferKeyInvalid
	}
	return offer, key, cmp.Or(err, refused)
}

var errOfferKeyInvalid error = &order.TicketRefused{Why: ledger.ChangeOfferOver}

func (s *server) deleteOffer(w http.ResponseWriter, r *http.Request) error {
	t, _, key, err := s.ticket(r, r.PathValue("ticket"))
	if err != nil {
		return err
	}
	id, ok := parseID(r.PathValue("offer"), prefixOffer)
	if !ok {
		return refuse(kindNotFound, "This is not the id of an offer.")
	}
	if _, err := idempotencyKey(r); err != nil {
		return err
	}
	again, err := s.Orders.CancelOffer(r.Context(), t.ID, id)
	if err != nil {
		return missing(err, "offer")
	}
	if again {
		replayed(w)
	}
	s.auditStaff(r, s.ticketCredential(r, key, t), "ticket.offer.cancel", prefixTicket+t.ID.String(), "")
	w.WriteHeader(http.StatusNoContent)
	return nil
}

type transferBody struct {
	Code *string `json:"code"`
}

const (
	// offerCodeMax bounds a code as people type it, with spaces and dashes.
	offerCodeMax = 64
	// offerCookie keeps the code that a browser was shown last, for offerCookieFor: until its page is loaded again, or
	// somebody comes back from signing in.
	offerCookie    = "offer"
	offerCookieFor = time.Hour
)

// readOfferCode reads the code of the body, or else the one that the browser keeps.
func readOfferCode(w http.ResponseWriter, r *http.Request) (code string, kept bool, err error) {
	var body transferBody
	if err := decodeBody(w, r, &body, false); err != nil {
		return "", false, err
	}
	code = value(body.Code)
	if cookie, err := r.Cookie(offerCookie); err == nil && body.Code == nil {
		code, kept = cookie.Value, true
	}
	if code == "" || len(code) > offerCodeMax {
		var f faults
		f.add("/code", "The code that the ticket's owner was given, at most %d letters.", offerCodeMax)
		return "", false, invalid(f...)
	}
	return code, kept, nil
}

type offeredDoc struct {
	Offer   *offerDoc `json:"offer"`
	Event   string    `json:"event"`
	Seat    string    `json:"seat"`
	Section string    `json:"section"`
	placeDoc
	Type         string `json:"type"`
	Names        string `json:"names"`
	NeedsAccount bool   `json:"needs_account"`
}

// postOfferCode returns the offer of a code. It is a POST because servers log the addresses of GETs.
func (s *server) postOfferCode(w http.ResponseWriter, r *http.Request) error {
	code, kept, err := readOfferCode(w, r)
	if err != nil {
		return err
	}
	offer, _, err := s.findOffer(r.Context(), code)
	if err != nil {
		return missing(err, "offer; check the code")
	}
	seat := offer.Seat
	ev, ok := s.eventByNumber(offer.Event)
	if !ok {
		return errNotYetKnown
	}
	rules, err := s.Orders.TicketRules(r.Context(), ev.Number)
	if err != nil {
		return err
	}
	doc := offeredDoc{Offer: s.offerDoc(&offer, ""), Event: prefixEvent + ev.ID.String(), Seat: ev.label(seat),
		Type: nameAt(ev.Types, offer.Type), Names: rules.Names,
		NeedsAccount: s.Accounts != nil}
	if seg := ev.segment(seat.Segment()); seg != nil {
		doc.Section, doc.placeDoc = seg.Section, ev.called(seat)
	}
	if kept {
		doc.Offer.Code = code // what the page then accepts is what it shows, whatever other tabs have looked at
	}
	s.setToken(w, r, offerCookie, code, s.Now().Add(offerCookieFor))
	return answer(w, http.StatusOK, doc)
}

// postTransfer accepts an offer. Where the organiser's site has accounts, the recipient has to be one.
func (s *server) postTransfer(w http.ResponseWriter, r *http.Request) error {
	code, _, err := readOfferCode(w, r)
	if err != nil {
		return err
	}
	account, err := s.account(r)
	if err != nil {
		return err
	}
	if account == "" && s.Accounts != nil {
		return accountProblem("missing",
			"A ticket goes from one account to another: send the account of the site as "+accountHeader+".")
	}
	// Another account is another requester, under whatever key.
	scope := hashed("scope/transfer", []byte(code), []byte(account))
	req, err := request(r, scope, "ticket.accept", "", nil)
	if err != nil {
		return err
	}
	// AcceptOffer decides about an offer that has ended, because this request may be the retry of its acceptance.
	_, key, err := s.findOffer(r.Context(), code)
	if _, ended := errors.AsType[*order.TicketRefused](err); err != nil && !ended || errors.Is(err, errOfferKeyInvalid) {
		return missing(err, "offer; check the code")
	}
	t, again, err := s.Orders.AcceptOffer(r.Context(), code, account, requestID(req))
	if err != nil {
		return missing(err, "offer; check the code")
	}
	ev, ok := s.eventByNumber(t.Event)
	if !ok {
		return errNotYetKnown
	}
	s.clearToken(w, r, offerCookie)
	w.Header().Set("Location", "/v1/tickets/"+prefixTicket+t.ID.String())
	if again {
		replayed(w)
		return s.answerTicket(w, r, credential{}, ev, &t, http.StatusOK)
	}
	s.auditStaff(r, credential{key: key}, "ticket.transfer", prefixTicket+t.ID.String(),
		"an offer of this key was accepted")
	return s.answerTicket(w, r, credential{}, ev, &t, http.StatusCreated)
}
