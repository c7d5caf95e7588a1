package tickets

import (
	"net/http"
	"regexp"
	"slices"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
	"ticketrush/stockd/ticket/paper"
)

// FilePattern matches the last path element of a ticket URL: the ticket ID with an optional file extension.
var FilePattern = regexp.MustCompile(`^(tkt_[0-9a-f-]{36})(?:\.(svg|png|pdf|html|ics))?$`)

// GetTicketFile handles GET /v1/tickets/{file}.
func (s *Server) GetTicketFile(w http.ResponseWriter, r *http.Request) error {
	m := FilePattern.FindStringSubmatch(r.PathValue("file"))
	if m == nil {
		return problem.New(problem.NotFound,
			"Use a ticket ID, with .svg or .png for its barcode, or .html or .pdf to print it.")
	}
	p, err := rest.ParsePrintOptions(r)
	if err != nil {
		return err
	}
	ticket, ev, key, err := s.ticket(r, m[1])
	if err != nil {
		return err
	}
	by := s.TicketCredential(r, key, ticket)
	if m[2] == "" {
		s.AuditRead(r, by, "ticket.read", m[1], "")
		return s.writeTicket(w, r, by, ev, ticket, http.StatusOK)
	}
	if m[2] == "ics" {
		entry := s.calendarOf(ev, ticket.OrderID, []ledger.Ticket{*ticket}, p.Lang)
		return rest.WriteDocument(w, entry.Type, entry.Name, entry.Body, nil)
	}
	rules, err := s.Orders.TicketRules(r.Context(), ev.Number)
	if err != nil {
		return err
	}
	s.AuditRead(r, by, "ticket.print", m[1], m[2])
	if m[2] == "pdf" || m[2] == "html" {
		o, err := s.Orders.Get(r.Context(), ticket.OrderID)
		if err != nil {
			return err
		}
		doc := Printout(ev, rules, []ledger.Ticket{*ticket}, p)
		addPrices(&doc, &o, []ledger.Ticket{*ticket})
		return s.writePrintout(w, r, m[2], "/v1/tickets/"+m[1]+".pdf"+p.Format, ev, doc)
	}
	if rest.IsVoid(ticket) {
		return &order.TicketRefused{Why: ledger.ChangeVoid}
	}
	if needsName(rules, ticket) {
		return problem.New(problem.NameMissing,
			"Tickets of this event are bound to a person. Give the name first: PUT /v1/tickets/"+m[1]+"/holder.")
	}
	var body []byte
	contentType := "image/" + m[2]
	switch m[2] {
	case "svg":
		contentType = "image/svg+xml"
		body, err = paper.SVG(p.Code, ticket.Code)
	default:
		body, err = paper.PNG(p.Code, ticket.Code)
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

// PrintTickets handles GET /v1/orders/{id}/tickets.html.
func (s *Server) PrintTickets(w http.ResponseWriter, r *http.Request) error {
	return s.printOrder(w, r, "html")
}

// GetTicketsPDF handles GET /v1/orders/{id}/tickets.pdf.
func (s *Server) GetTicketsPDF(w http.ResponseWriter, r *http.Request) error {
	return s.printOrder(w, r, "pdf")
}

func (s *Server) printOrder(w http.ResponseWriter, r *http.Request, form string) error {
	o, ev, key, err := s.OrderRecord(r, rest.ScopeBoxOffice, true)
	if err == nil {
		err = ev.RequireTickets()
	}
	if err != nil {
		return err
	}
	p, err := rest.ParsePrintOptions(r)
	if err != nil {
		return err
	}
	tickets := slices.DeleteFunc(s.visibleTickets(r, o.Tickets), func(t ledger.Ticket) bool { return rest.IsVoid(&t) })
	s.AuditRead(r, s.OrderCredential(r, key, o.ID), "ticket.print", rest.PrefixOrder+o.ID.String(), form)
	doc := Printout(ev, o.Rules, tickets, p)
	addPrices(&doc, &o.Order, tickets)
	return s.writePrintout(w, r, form, "/v1/orders/"+rest.PrefixOrder+o.ID.String()+"/tickets.pdf"+p.Format, ev, doc)
}

// writePrintout adds the event's branding to doc, and sends it as "pdf" or "html".
func (s *Server) writePrintout(w http.ResponseWriter, r *http.Request, form, pdfPath string, ev *rest.Event,
	doc paper.Tickets) error {
	brand, err := s.brandingOf(r.Context(), ev)
	if err != nil {
		return err
	}
	brand.applyToTickets(&doc)
	doc.PDFAt = pdfPath
	if form == "pdf" {
		body, err := doc.PDF(s.Now())
		return rest.WriteDocument(w, "application/pdf", "tickets.pdf", body, err)
	}
	body, err := doc.HTML()
	return rest.WriteDocument(w, "text/html; charset=utf-8", "", body, err)
}

// Printout returns the printable document for tickets of ev.
func Printout(ev *rest.Event, rules ledger.TicketRules, tickets []ledger.Ticket, p rest.PrintOptions) paper.Tickets {
	doc := paper.Tickets{Language: p.Lang, Title: ev.Name, Kind: p.Code}
	for i := range tickets {
		t := &tickets[i]
		when, doors := printedTimes(ev, daysOf(ev, *t), p)
		out := paper.Ticket{
			ID: rest.PrefixTicket + t.ID.String(), Order: rest.OrderNumber(t.OrderID), Event: ev.Name, Venue: ev.Venue,
			When:  when,
			Doors: doors, Type: paper.TypeName(p.Lang, rest.NameAt(ev.Types, t.Type)), Holder: t.Holder, Code: t.Code,
		}
		out.Section, out.Seat, out.Space = ev.PrintedSeat(t.Seat).Words(p.Lang)
		switch {
		case rest.IsVoid(t):
			out.Code, out.Note = "", p.Text("void")
		case needsName(rules, t):
			out.Code, out.Note = "", p.Text("needs_name")
		}
		doc.Tickets = append(doc.Tickets, out)
	}
	return doc
}

// addPrices adds what the buyer paid to the Printout of the tickets. The recipient of a transfer does not see it.
func addPrices(doc *paper.Tickets, o *ledger.Order, tickets []ledger.Ticket) {
	for i := range tickets {
		at := slices.IndexFunc(o.Lines, func(l ledger.Line) bool { return l.Seat == tickets[i].Seat })
		if at < 0 || tickets[i].Transferred {
			continue
		}
		doc.Tickets[i].Price = paper.Texts.Text(doc.Language, "paid.free")
		if total := o.Lines[at].Face + o.Lines[at].Fee + o.Lines[at].Tax; total > 0 {
			doc.Tickets[i].Price = doc.Language.Money(total, o.Currency)
		}
	}
}

// doorsText returns the translated text for the time at which the doors open. It includes the date if they open on an
// earlier day than the event starts. It returns "" if the time is not set.
func doorsText(ev *rest.Event, p rest.PrintOptions) string {
	if ev.About.DoorsBefore == 0 {
		return ""
	}
	start := ev.PrintedTime(ev.StartsAt, p)
	at := start.Add(-ev.About.DoorsBefore)
	text := p.Text("doors", "time", p.Lang.Time(at))
	if at.YearDay() != start.YearDay() {
		text += " (" + p.Lang.Date(at) + ")"
	}
	return text
}
