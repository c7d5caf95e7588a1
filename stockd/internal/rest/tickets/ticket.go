package tickets

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
	"ticketrush/stockd/ticket/paper"
)

// TicketDoc is the JSON form of a ticket.
type TicketDoc struct {
	ID      string `json:"id"`
	Seat    string `json:"seat"`
	Section string `json:"section"`
	rest.SeatNamesDoc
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
	// OrderNumber is the number that the ticket's PDF shows, and that the door and support search for.
	OrderNumber string `json:"order_number"`
	// The remaining number of name changes and transfers, and the URLs of the ticket in each format.
	NameChangesLeft int32  `json:"name_changes_left"`
	TransfersLeft   int32  `json:"transfers_left"`
	SVG             string `json:"svg"`
	PNG             string `json:"png"`
	PDF             string `json:"pdf"`
	Page            string `json:"page"`
	SVGText         string `json:"svg_text,omitempty"` // the image at the URL in SVG
}

// TicketsDoc is the response with an order's tickets.
type TicketsDoc struct {
	State   string      `json:"state"`
	Rules   rulesDoc    `json:"rules"`
	Page    string      `json:"page"`
	PDF     string      `json:"pdf"`
	Tickets []TicketDoc `json:"tickets"`
}

// needsName reports whether a ticket is invalid until it is bound to a person.
func needsName(rules ledger.TicketRules, t *ledger.Ticket) bool {
	return rules.Names == rest.NamesRequired && !t.Named && !rest.IsVoid(t)
}

func (s *Server) ticketDoc(ev *rest.Event, rules ledger.TicketRules, t *ledger.Ticket,
	changes ledger.LineChanges) TicketDoc {
	id, seat := rest.PrefixTicket+t.ID.String(), t.Seat
	at := "/v1/tickets/" + id
	doc := TicketDoc{ID: id, Seat: ev.SeatLabel(seat), Type: rest.NameAt(ev.Types, t.Type), Code: t.Code,
		State:      rest.TicketValid,
		VoidReason: t.VoidReason, Holder: t.Holder, CheckedIn: t.CheckedIn && !rest.IsVoid(t),
		NeedsName: needsName(rules, t), Event: rest.PrefixEvent + ev.ID.String(), SVG: at + ".svg", PNG: at + ".png",
		PDF: at + ".pdf", Page: at + ".html", OrderNumber: rest.OrderNumber(t.OrderID)}
	if rest.IsVoid(t) {
		doc.State = rest.TicketVoid
	}
	if doc.NeedsName || rest.IsVoid(t) {
		doc.Code = ""
	}
	if !rest.IsVoid(t) && !t.CheckedIn && s.Now().Before(changesEnd(ev, rules)) {
		doc.TransfersLeft = max(0, rules.Transfers-changes.Transferred)
		if rules.Names != rest.NamesNone {
			doc.NameChangesLeft = max(0, rules.NameChanges-changes.Renamed)
		}
	}
	if seg := ev.PrimarySegment(seat.Segment()); seg != nil {
		doc.Section, doc.SeatNamesDoc = seg.Section, ev.SeatNames(seat)
	}
	if t.Offer != rest.NilID && !t.CheckedIn && s.Now().Before(t.OfferEnds) {
		doc.Offer = s.offerDoc(&ledger.TicketOffer{ID: t.Offer, State: "open", ExpiresAt: t.OfferEnds},
			s.Orders.OfferCode(t.Offer, t.OfferHash))
	}
	return doc
}

// addSecrets sets the secrets in doc that the caller (by) may see. For a transferred ticket it adds the ticket's token
// and returns the token's expiry. It hides the code of an open transfer offer from staff whose API key did not create
// the offer, because they could use the code to take the ticket without an audit entry.
func (s *Server) addSecrets(ctx context.Context, by rest.Credential, ev *rest.Event, t *ledger.Ticket,
	doc *TicketDoc) (until time.Time, err error) {
	if t.Transferred {
		doc.Token, until = s.IssueToken(by, order.PurposeTicket, t.ID, s.AccessExpiry(ev))
	}
	if doc.Offer == nil {
		return until, nil
	}
	if by, err = s.offerCredential(ctx, by, t); err != nil || by.KeyID() == rest.NilID {
		return until, err
	}
	origin, err := s.OriginKey(ctx, t.Offer)
	if origin != by.KeyID() {
		doc.Offer.Code = ""
	}
	return until, err
}

// ListTickets handles GET /v1/orders/{id}/tickets.
func (s *Server) ListTickets(w http.ResponseWriter, r *http.Request) error {
	o, doc, err := s.readTickets(r)
	if err != nil {
		return err
	}
	wait, err := rest.LongPoll(r, o)
	if err != nil {
		return err
	}
	if wait > 0 {
		return s.WriteWhenSettled(w, r, o, wait, doc, func() (any, error) {
			_, doc, err := s.readTickets(r)
			return doc, err
		})
	}
	switch o.State {
	case order.PendingPayment, order.Paying, order.Paid, order.Stuck: // tickets may still be issued
		if len(doc.Tickets) == 0 {
			w.Header().Set("Retry-After", "1")
			return rest.WriteJSON(w, http.StatusAccepted, doc)
		}
	}
	return rest.WriteJSON(w, http.StatusOK, doc)
}

// inlineSVGMax limits the barcodes in one list of tickets. Each has about 10 kB.
const inlineSVGMax = 20

// readTickets authorizes the request, and returns the order in its path with the document of its tickets.
func (s *Server) readTickets(r *http.Request) (_ *ledger.Order, doc TicketsDoc, err error) {
	o, ev, key, err := s.OrderRecord(r, rest.ScopeBoxOffice, true)
	if err != nil {
		return nil, doc, err
	}
	include := r.URL.Query()["include"]
	withSVG := slices.Equal(include, []string{"svg"})
	if include != nil && !withSVG {
		return nil, doc, problem.InvalidField("include", "Must be svg, given once.")
	}
	at := "/v1/orders/" + rest.PrefixOrder + o.ID.String() + "/tickets"
	doc = TicketsDoc{State: o.State.String(), Rules: rulesOf(ev, o.Rules), Page: at + ".html",
		PDF: at + ".pdf", Tickets: []TicketDoc{}}
	by, tickets := s.OrderCredential(r, key, o.ID), s.visibleTickets(r, o.Tickets)
	for i := range tickets {
		one := s.ticketDoc(ev, o.Rules, &tickets[i], o.Changes[tickets[i].Seat])
		if _, err := s.addSecrets(r.Context(), by, ev, &tickets[i], &one); err != nil {
			return nil, doc, err
		}
		if withSVG && i < inlineSVGMax && one.Code != "" {
			svg, _ := paper.SVG(paper.QR, one.Code) // the URL reports why a code cannot be drawn
			one.SVGText = string(svg)
		}
		doc.Tickets = append(doc.Tickets, one)
	}
	if len(tickets) > 0 {
		s.AuditRead(r, by, "ticket.read", rest.PrefixOrder+o.ID.String(), "")
	}
	return &o.Order, doc, nil
}

// visibleTickets reduces an order's tickets to those that its holder sees, one per seat. It omits replaced tickets, and
// transferred tickets unless the request has their token.
func (s *Server) visibleTickets(r *http.Request, tickets []ledger.Ticket) []ledger.Ticket {
	tickets = slices.DeleteFunc(tickets, func(t ledger.Ticket) bool {
		return t.VoidReason == "reissued" || t.Transferred && !s.HasTicketToken(r, t.ID)
	})
	// Tickets are sorted by seat and time. Keep the latest one of each seat.
	slices.Reverse(tickets)
	tickets = slices.CompactFunc(tickets, func(a, b ledger.Ticket) bool { return a.Seat == b.Seat })
	slices.Reverse(tickets)
	return tickets
}

// ParseID parses a ticket ID from a request path.
func ParseID(text string) (uuid.UUID, error) {
	id, ok := rest.ParseID(text, rest.PrefixTicket)
	if !ok {
		return id, problem.New(problem.NotFound, "Invalid ticket ID.")
	}
	return id, nil
}

// NotYours returns the problem for a request without a token for the ticket.
func NotYours() error {
	return problem.New(problem.NotYours, "Send the token of the ticket's order: X-Order-Token.")
}

// ticket looks up a ticket by the ID in the text parameter. It returns the ticket, its event, and the request's API
// key, if any. It requires a box office key, the order's token or, after a transfer, the ticket's own token.
func (s *Server) ticket(r *http.Request, text string) (*ledger.Ticket, *rest.Event, *rest.Key, error) {
	id, err := ParseID(text)
	if err != nil {
		return nil, nil, nil, err
	}
	// Do not reveal whether the ticket exists to a caller without a token, or with another organiser's key.
	none := NotYours()
	ticket, err := s.Orders.Ticket(r.Context(), id)
	if errors.Is(err, order.ErrNotFound) {
		return nil, nil, nil, none
	}
	if err != nil {
		return nil, nil, nil, err
	}
	key, err := s.authorizeTicket(r, &ticket)
	if err != nil {
		return nil, nil, nil, err
	}
	if err := s.CheckCredential(r.Context(), s.TicketCredential(r, key, &ticket)); err != nil {
		return nil, nil, nil, err
	}
	ev, ok := s.EventByNumber(ticket.Event)
	if !ok {
		return nil, nil, nil, rest.ErrCatalogStale
	}
	switch {
	case key == nil:
		err = s.RequireAccess(r, ev, ticket.OrderID)
	case !key.CoversEvent(ev):
		err = none
	}
	return &ticket, ev, key, err
}

func (s *Server) authorizeTicket(r *http.Request, t *ledger.Ticket) (*rest.Key, error) {
	if !t.Transferred {
		return s.AuthorizeOrder(r, t.OrderID, rest.ScopeBoxOffice)
	}
	if key, ok, err := s.LookupKey(r); ok || err != nil {
		if err != nil || key.HasScope(rest.ScopeBoxOffice) {
			return &key, err
		}
	}
	token := rest.TicketToken(r, t.ID)
	if token == "" {
		return nil, problem.New(problem.NotYours,
			"The ticket was transferred. Send the token that came with it: X-Ticket-Token.")
	}
	if err := s.CheckTicketToken(token, t.ID); err != nil && !s.IsBoundToken(order.PurposeTicket, token, t.ID) {
		return nil, problem.New(problem.NotYours, "The token does not belong to this ticket.").WithCause(err)
	}
	return nil, nil
}

// writeTicket sends a ticket. For a transferred ticket it also sets the token cookie.
func (s *Server) writeTicket(w http.ResponseWriter, r *http.Request, by rest.Credential, ev *rest.Event,
	t *ledger.Ticket,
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
	// A bound token must not replace the holder's own cookie.
	if doc.Token != "" && (!s.BindsToKey(by) || !s.HasTicketToken(r, t.ID)) {
		s.SetTokenCookie(w, r, doc.ID, doc.Token, until)
	}
	return rest.WriteJSON(w, status, doc)
}
