package api

import (
	"cmp"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
	"ticketrush/stockd/ticket/paper"
)

// kinds of codes that a client may ask for.
var symbologies = []paper.Symbology{paper.QR, paper.Aztec}

// ticketFile is the last part of the path of a ticket, its picture or its document.
var ticketFile = regexp.MustCompile(`^(tkt_[0-9a-f-]{36})(?:\.(svg|png|pdf|html))?$`)

// printing is how a document is wanted.
type printing struct {
	code paper.Symbology
	zone *time.Location // nil: the venue's
	as   string         // the query, to be carried on
}

func printingOf(r *http.Request) (printing, error) {
	p, query := printing{code: paper.QR}, r.URL.Query()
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
	ticket, ev, _, err := s.ticket(r, m[1])
	if err != nil {
		return err
	}
	if m[2] == "" {
		return s.answerTicket(w, r, ev, ticket, http.StatusOK)
	}
	rules, err := s.Orders.TicketRules(r.Context(), ev.Number)
	if err != nil {
		return err
	}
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
	o, ev, _, err := s.order(r, scopeBoxOffice)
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
	return s.printTickets(w, form, "/v1/orders/"+prefixOrder+o.ID.String()+"/tickets", p, ev, rules, tickets)
}

func (s *server) printTickets(w http.ResponseWriter, form, at string, p printing, ev *event,
	rules ledger.TicketRules, tickets []ledger.Ticket) error {
	doc := paper.Tickets{Title: ev.Name, Kind: p.code, PDFAt: at + ".pdf" + p.as}
	for i := range tickets {
		doc.Tickets = append(doc.Tickets, printed(ev, rules, &tickets[i], p.zone))
	}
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

// printed is what stands on a ticket.
func printed(ev *event, rules ledger.TicketRules, t *ledger.Ticket, zone *time.Location) paper.Ticket {
	section, seat, space := ev.place(t.Seat)
	out := paper.Ticket{
		ID: prefixTicket + t.ID.String(), Order: orderNumber(t.OrderID), Event: ev.Name, Venue: ev.Venue, When: ev.when(zone),
		Section: section, Seat: seat, Space: space, Type: nameAt(ev.Types, t.Type), Holder: t.Holder, Code: t.Code,
	}
	switch {
	case void(t):
		out.Code, out.Note = "", "This ticket is void. It lets nobody in."
	case needsName(rules, t):
		out.Code, out.Note = "", "Give the name of whoever comes with this ticket. It has no code before that."
	}
	return out
}

// when says in print when an event takes place, in a zone or, without one, in that of the venue.
func (ev *event) when(zone *time.Location) string {
	begin, end := ev.StartsAt.In(cmp.Or(zone, ev.Location())), ev.EndsAt.In(cmp.Or(zone, ev.Location()))
	text := begin.Format("Monday, 2 January 2006, 15:04 ") + zoneName(begin)
	if ev.EndsAt.Sub(ev.StartsAt) > 24*time.Hour {
		text += ", until " + end.Format("Monday, 2 January, 15:04")
	}
	return text
}

// zoneName names the time zone of a time: CET, or UTC-03:00 where people have no letters for it.
func zoneName(at time.Time) string {
	if name, _ := at.Zone(); name != "" && !strings.ContainsAny(name[:1], "+-") {
		return name
	}
	return at.Format("UTC-07:00")
}

// sectionCode finds sections with a code for a name, such as 104 or N.
var sectionCode = regexp.MustCompile(`^[0-9A-Z-]{1,5}$`)

// place says where to sit as people do: the section's name, row and seat, and what is special about it.
func (ev *event) place(id stock.SeatID) (section, seat, space string) {
	p, seg := ev.called(id), ev.segment(id.Segment())
	section = p.SectionName
	switch {
	case seg == nil:
		return "", "", ""
	case seg.Area:
		return section, "No. " + p.Number, ""
	case sectionCode.MatchString(section):
		section = "Section " + section
	}
	spaces := map[string]string{spaceWheelchair: "Wheelchair space", spaceCompanion: "Companion seat"}
	return section, "Row " + p.Row + ", seat " + p.Number, spaces[p.Space]
}

// placeLine is a place in one line, such as "Balcony, row 2, seat 7, companion seat".
func (ev *event) placeLine(id stock.SeatID) string {
	line, seat, space := ev.place(id)
	for _, more := range []string{seat, space} {
		if more != "" {
			line += ", " + strings.ToLower(more[:1]) + more[1:]
		}
	}
	return line
}
