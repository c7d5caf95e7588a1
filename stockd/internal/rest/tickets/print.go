package api

import (
	"cmp"
	"net/http"
	"regexp"
	"slices"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/locale"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
	"ticketrush/stockd/ticket/paper"
)

// kinds of codes that a client may ask for.
var symbologies = []paper.Symbology{paper.QR, paper.Aztec}

// ticketFile is the last part of the path of a ticket, its picture or its document.
var ticketFile = regexp.MustCompile(`^(tkt_[0-9a-f-]{36})(?:\.(svg|png|pdf|html|ics))?$`)

// printing is how a document is wanted.
type printing struct {
	code paper.Symbology
	lang locale.Language
	zone *time.Location // nil: the venue's
	as   string         // the query, to be carried on
}

func (p printing) text(key string, pairs ...any) string {
	return paper.Texts.Text(p.lang, key, pairs...)
}

func printingOf(r *http.Request) (printing, error) {
	p, query := printing{code: paper.QR}, r.URL.Query()
	p.lang = locale.Match(query.Get("lang"), r.Header.Get("Accept-Language"))
	var f faults
	if text := query.Get("code"); text != "" {
		p.code = paper.Symbology(text)
	}
	if !slices.Contains(symbologies, p.code) {
		f.add("code", "A code is drawn as qr or aztec.")
	}
	if name := query.Get("tz"); name != "" {
		zone, err := time.LoadLocation(name)
		if err != nil || !zoneKnown(name) {
			f.add("tz", "This time zone is not known. Give a name of the IANA database, such as Europe/Berlin.")
		}
		p.zone = zone
	}
	if r.URL.RawQuery != "" {
		p.as = "?" + query.Encode()
	}
	if len(f) > 0 {
		return p, invalid(f...)
	}
	return p, nil
}

func (s *server) getTicketFile(w http.ResponseWriter, r *http.Request) error {
	m := ticketFile.FindStringSubmatch(r.PathValue("file"))
	if m == nil {
		return refuse(kindNotFound, "A ticket's picture is its id with .svg or .png, the ticket to print with .html or .pdf.")
	}
	p, err := printingOf(r)
	if err != nil {
		return err
	}
	ticket, ev, key, err := s.ticket(r, m[1])
	if err != nil {
		return err
	}
	by := s.ticketCredential(r, key, ticket)
	if m[2] == "" {
		s.auditRead(r, by, "ticket.read", m[1], "")
		return s.answerTicket(w, r, by, ev, ticket, http.StatusOK)
	}
	if m[2] == "ics" {
		entry := s.calendarOf(ev, ticket.OrderID, []ledger.Ticket{*ticket}, p.lang)
		return document(w, entry.Type, entry.Name, entry.Body, nil)
	}
	rules, err := s.Orders.TicketRules(r.Context(), ev.Number)
	if err != nil {
		return err
	}
	s.auditRead(r, by, "ticket.print", m[1], m[2])
	if m[2] == "pdf" || m[2] == "html" {
		return s.printTickets(w, m[2], "/v1/tickets/"+m[1], p, ev, rules, []ledger.Ticket{*ticket})
	}
	if void(ticket) {
		return &order.TicketRefused{Why: ledger.ChangeVoid}
	}
	if needsName(rules, ticket) {
		return refuse(kindNameMissing,
			"Tickets of this event are bound to a person. Give the name first: PUT /v1/tickets/"+m[1]+"/holder.")
	}
	var body []byte
	contentType := "image/" + m[2]
	switch m[2] {
	case "svg":
		contentType = "image/svg+xml"
		body, err = paper.SVG(p.code, ticket.Code)
	default:
		body, err = paper.PNG(p.code, ticket.Code)
	}
	if err != nil {
		return err
	}
	h := w.Header()
	h.Set("Cache-Control", "private, max-age=3600")
	h.Set("Content-Type", contentType)
	h.Set("Content-Security-Policy", paper.PageCSP)
	w.Write(body)
	return nil
}

func (s *server) getTicketsPage(w http.ResponseWriter, r *http.Request) error {
	return s.printOrder(w, r, "html")
}

func (s *server) getTicketsPDF(w http.ResponseWriter, r *http.Request) error {
	return s.printOrder(w, r, "pdf")
}

func (s *server) printOrder(w http.ResponseWriter, r *http.Request, form string) error {
	o, ev, key, err := s.order(r, scopeBoxOffice)
	if err != nil {
		return err
	}
	p, err := printingOf(r)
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
	tickets = slices.DeleteFunc(tickets, func(t ledger.Ticket) bool { return void(&t) })
	s.auditRead(r, s.orderCredential(r, key, o.ID), "ticket.print", prefixOrder+o.ID.String(), form)
	return s.printTickets(w, form, "/v1/orders/"+prefixOrder+o.ID.String()+"/tickets", p, ev, rules, tickets)
}

func (s *server) printTickets(w http.ResponseWriter, form, at string, p printing, ev *event,
	rules ledger.TicketRules, tickets []ledger.Ticket) error {
	doc := ev.ticketsPaper(rules, tickets, p)
	doc.PDFAt = at + ".pdf" + p.as
	if form == "pdf" {
		body, err := doc.PDF(s.Now())
		return document(w, "application/pdf", "tickets.pdf", body, err)
	}
	body, err := doc.HTML()
	return document(w, "text/html; charset=utf-8", "", body, err)
}

// document answers with something to print. It has codes and names in it: no cache may keep it.
func document(w http.ResponseWriter, contentType, name string, body []byte, err error) error {
	if err != nil {
		return err
	}
	h := w.Header()
	h.Set("Cache-Control", "private, no-store")
	h.Set("Content-Type", contentType)
	h.Set("Content-Security-Policy", paper.PageCSP)
	h.Set("Referrer-Policy", "no-referrer")
	if name != "" {
		h.Set("Content-Disposition", `inline; filename="`+name+`"`)
	}
	w.Write(body)
	return nil
}

// ticketsPaper returns tickets of one event as a document.
func (ev *event) ticketsPaper(rules ledger.TicketRules, tickets []ledger.Ticket, p printing) paper.Tickets {
	doc := paper.Tickets{Language: p.lang, Title: ev.Name, Kind: p.code}
	when, doors := ev.when(p), ev.doors(p)
	for i := range tickets {
		t := &tickets[i]
		out := paper.Ticket{
			ID: prefixTicket + t.ID.String(), Order: orderNumber(t.OrderID), Event: ev.Name, Venue: ev.Venue, When: when,
			Doors: doors, Type: paper.TypeName(p.lang, nameAt(ev.Types, t.Type)), Holder: t.Holder, Code: t.Code,
		}
		out.Section, out.Seat, out.Space = ev.place(t.Seat).Words(p.lang)
		switch {
		case void(t):
			out.Code, out.Note = "", p.text("void")
		case needsName(rules, t):
			out.Code, out.Note = "", p.text("needs_name")
		}
		doc.Tickets = append(doc.Tickets, out)
	}
	return doc
}

// printedTime returns a time in the zone that p asks for, or else in the venue's.
func (ev *event) printedTime(at time.Time, p printing) time.Time {
	return at.In(cmp.Or(p.zone, ev.Location()))
}

// when says when an event takes place.
func (ev *event) when(p printing) string {
	return p.lang.When(ev.printedTime(ev.StartsAt, p), ev.EndsAt)
}

// doors says when the doors open, with the date if that is on an earlier day; nothing when it is not known.
func (ev *event) doors(p printing) string {
	if ev.About.DoorsBefore == 0 {
		return ""
	}
	start := ev.printedTime(ev.StartsAt, p)
	at := start.Add(-ev.About.DoorsBefore)
	text := p.text("doors", "time", p.lang.Time(at))
	if at.YearDay() != start.YearDay() {
		text += " (" + p.lang.Date(at) + ")"
	}
	return text
}

func (ev *event) place(id stock.SeatID) paper.Place {
	p := ev.item(id, 0, priceDoc{})
	return paper.Place{Code: p.Section, Section: p.SectionName, Row: p.Row, Number: p.Number, Space: p.Space}
}
