package api

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
)

type ticketDoc struct {
	ID      string `json:"id"`
	Seat    string `json:"seat"`
	Section string `json:"section"`
	placeDoc
	Type       string    `json:"type"`
	Code       string    `json:"code"`
	State      string    `json:"state"`
	VoidReason string    `json:"void_reason,omitempty"`
	Holder     string    `json:"holder,omitempty"`
	NeedsName  bool      `json:"needs_name"`
	CheckedIn  bool      `json:"checked_in,omitempty"`
	Offer      *offerDoc `json:"offer,omitempty"`
	Token      string    `json:"token,omitempty"`
	Event      string    `json:"event"`
	// What may still be done with it.
	NameChangesLeft int32  `json:"name_changes_left"`
	TransfersLeft   int32  `json:"transfers_left"`
	SVG             string `json:"svg"`
	PNG             string `json:"png"`
	PDF             string `json:"pdf"`
	Page            string `json:"page"`
}

type ticketsDoc struct {
	State   string      `json:"state"`
	Rules   rulesDoc    `json:"rules"`
	Page    string      `json:"page"`
	PDF     string      `json:"pdf"`
	Tickets []ticketDoc `json:"tickets"`
}

// States of a ticket.
const (
	ticketValid = "valid"
	ticketVoid  = "void"
)

func void(t *ledger.Ticket) bool { return !t.VoidedAt.IsZero() }

// needsName reports whether a ticket is invalid until it is bound to a person.
func needsName(rules ledger.TicketRules, t *ledger.Ticket) bool {
	return rules.Names == namesRequired && !t.Named && !void(t)
}

func (s *server) ticketDoc(ev *event, rules ledger.TicketRules, t *ledger.Ticket,
	changes ledger.LineChanges) ticketDoc {
	id, seat := prefixTicket+t.ID.String(), t.Seat
	at := "/v1/tickets/" + id
	doc := ticketDoc{ID: id, Seat: ev.label(seat), Type: nameAt(ev.Types, t.Type), Code: t.Code, State: ticketValid,
		VoidReason: t.VoidReason, Holder: t.Holder, CheckedIn: t.CheckedIn && !void(t),
		NeedsName: needsName(rules, t), Event: prefixEvent + ev.ID.String(), SVG: at + ".svg", PNG: at + ".png",
		PDF: at + ".pdf", Page: at + ".html"}
	if void(t) {
		doc.State = ticketVoid
	}
	if doc.NeedsName || void(t) {
		doc.Code = ""
	}
	if !void(t) && !t.CheckedIn && s.Now().Before(changesEnd(ev, rules)) {
		doc.TransfersLeft = max(0, rules.Transfers-changes.Transferred)
		if rules.Names != namesNone {
			doc.NameChangesLeft = max(0, rules.NameChanges-changes.Renamed)
		}
	}
	if seg := ev.segment(seat.Segment()); seg != nil {
		doc.Section, doc.placeDoc = seg.Section, ev.called(seat)
	}
	if t.Offer != nilID && !t.CheckedIn && s.Now().Before(t.OfferEnds) {
		doc.Offer = s.offerDoc(&ledger.TicketOffer{ID: t.Offer, State: "open", ExpiresAt: t.OfferEnds},
			s.Orders.OfferCode(t.Offer, t.OfferHash))
	}
	return doc
}

// addSecrets gives a ticket's document the token that the credential is entitled to, and returns the token's expiry.
// Staff see the code only of their own offer: accepting another would transfer the ticket without an audit entry.
func (s *server) addSecrets(ctx context.Context, by credential, ev *event, t *ledger.Ticket,
	doc *ticketDoc) (until time.Time, err error) {
	if t.Transferred {
		doc.Token, until = s.issueToken(by, order.PurposeTicket, t.ID, s.accessEnds(ev))
	}
	if doc.Offer == nil {
		return until, nil
	}
	if by, err = s.offeringFor(ctx, by, t); err != nil || by.keyID() == nilID {
		return until, err
	}
	origin, err := s.origin(ctx, t.Offer)
	if origin != by.keyID() {
		doc.Offer.Code = ""
	}
	return until, err
}

func (s *server) getTickets(w http.ResponseWriter, r *http.Request) error {
	o, ev, key, err := s.order(r, scopeBoxOffice)
	if err != nil {
		return err
	}
	tickets, err := s.ticketsOf(r, o.ID)
	if err != nil {
		return err
	}
	rules, err := s.Orders.TicketRules(r.Context(), ev.Number)
	if err != nil {
		return err
	}
	changes, err := s.Orders.TicketChanges(r.Context(), o.ID)
	if err != nil {
		return err
	}
	at := "/v1/orders/" + prefixOrder + o.ID.String() + "/tickets"
	doc := ticketsDoc{State: o.State.String(), Rules: rulesOf(ev, rules), Page: at + ".html",
		PDF: at + ".pdf", Tickets: []ticketDoc{}}
	by := s.orderCredential(r, key, o.ID)
	for i := range tickets {
		one := s.ticketDoc(ev, rules, &tickets[i], changes[tickets[i].Seat])
		if _, err := s.addSecrets(r.Context(), by, ev, &tickets[i], &one); err != nil {
			return err
		}
		doc.Tickets = append(doc.Tickets, one)
	}
	if len(tickets) > 0 {
		s.auditRead(r, by, "ticket.read", prefixOrder+o.ID.String(), "")
	}
	switch o.State {
	case order.PendingPayment, order.Paying, order.Paid, order.Stuck: // it may still get tickets
		if len(tickets) == 0 {
			w.Header().Set("Retry-After", "1")
			return answer(w, http.StatusAccepted, doc)
		}
	}
	return answer(w, http.StatusOK, doc)
}

// ticketsOf are the tickets that an order's bearer is shown, one for each place: not those that others have now, nor
// those with another in their place. A ticket that changed hands and came back is shown when the request carries its
// token.
func (s *server) ticketsOf(r *http.Request, id uuid.UUID) ([]ledger.Ticket, error) {
	tickets, err := s.Orders.Tickets(r.Context(), id)
	tickets = slices.DeleteFunc(tickets, func(t ledger.Ticket) bool {
		return t.VoidReason == "reissued" || t.Transferred && !s.hasTicket(r, t.ID)
	})
	// They are in order of seat and time: of each place the last one counts.
	slices.Reverse(tickets)
	tickets = slices.CompactFunc(tickets, func(a, b ledger.Ticket) bool { return a.Seat == b.Seat })
	slices.Reverse(tickets)
	return tickets, err
}

// hasTicket says whether the request carries the token of a ticket that changed hands, in one of its headers or as a
// cookie.
func (s *server) hasTicket(r *http.Request, id uuid.UUID) bool {
	texts := r.Header.Values("X-Ticket-Token")
	if cookie, err := r.Cookie(cookieName(prefixTicket + id.String())); err == nil {
		texts = append(slices.Clone(texts), cookie.Value)
	}
	return slices.ContainsFunc(texts, func(text string) bool { return s.checkTicketToken(text, id) == nil })
}

func (s *server) checkTicketToken(text string, id uuid.UUID) error {
	return s.Tokens.Check(order.PurposeTicket, text, id)
}

func parseTicketID(text string) (uuid.UUID, error) {
	id, ok := parseID(text, prefixTicket)
	if !ok {
		return id, refuse(kindNotFound, "This is not the id of a ticket.")
	}
	return id, nil
}

func errNotYourTicket() error {
	return refuse(kindNotYours, "Send the token of the ticket's order: X-Order-Token.")
}

// ticket reads a ticket that the bearer of the request may see: by the token of its order, or, once it changed hands,
// by its own.
func (s *server) ticket(r *http.Request, text string) (*ledger.Ticket, *event, *Key, error) {
	id, err := parseTicketID(text)
	if err != nil {
		return nil, nil, nil, err
	}
	// Without a token, and with the key of another organiser, the answer does not show whether there is such a ticket.
	none := errNotYourTicket()
	ticket, err := s.Orders.Ticket(r.Context(), id)
	if errors.Is(err, order.ErrNotFound) {
		return nil, nil, nil, none
	}
	if err != nil {
		return nil, nil, nil, err
	}
	key, err := s.mayTicket(r, &ticket)
	if err != nil {
		return nil, nil, nil, err
	}
	if err := s.requireValid(r.Context(), s.ticketCredential(r, key, &ticket)); err != nil {
		return nil, nil, nil, err
	}
	ev, ok := s.eventByNumber(ticket.Event)
	if !ok {
		return nil, nil, nil, errNotYetKnown
	}
	switch {
	case key == nil:
		err = s.requireAccess(r, ev, ticket.OrderID)
	case !key.covers(ev):
		err = none
	}
	return &ticket, ev, key, err
}

func (s *server) mayTicket(r *http.Request, t *ledger.Ticket) (*Key, error) {
	if !t.Transferred {
		return s.mayOrder(r, t.OrderID, scopeBoxOffice)
	}
	if key, ok, err := s.apiKey(r); ok || err != nil {
		if err != nil || key.may(scopeBoxOffice) {
			return &key, err
		}
	}
	token := ticketTokenOf(r, t.ID)
	if token == "" {
		return nil, refuse(kindNotYours, "The ticket changed hands. Send the token that came with it: X-Ticket-Token.")
	}
	if err := s.checkTicketToken(token, t.ID); err != nil && !s.isBound(order.PurposeTicket, token, t.ID) {
		return nil, refuse(kindNotYours, "The token is not of this ticket.").because(err)
	}
	return nil, nil
}

// answerTicket answers with a ticket; a browser gets the token of one that changed hands.
func (s *server) answerTicket(w http.ResponseWriter, r *http.Request, by credential, ev *event, t *ledger.Ticket,
	status int) error {
	rules, err := s.Orders.TicketRules(r.Context(), ev.Number)
	if err != nil {
		return err
	}
	changes, err := s.Orders.TicketChanges(r.Context(), t.OrderID)
	if err != nil {
		return err
	}
	doc := s.ticketDoc(ev, rules, t, changes[t.Seat])
	until, err := s.addSecrets(r.Context(), by, ev, t, &doc)
	if err != nil {
		return err
	}
	if doc.Token != "" && (!s.binds(by) || !s.hasTicket(r, t.ID)) { // a bound token must not replace the holder's
		s.setToken(w, r, doc.ID, doc.Token, until)
	}
	return answer(w, status, doc)
}
