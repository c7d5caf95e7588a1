package paper

import (
	"bytes"
	"fmt"

	"ticketrush/stockd/locale"
)

// Ticket is the content of a printed ticket. Empty fields are omitted.
type Ticket struct {
	// ID is the ticket's public id.
	ID string
	// Event, Venue, When and Doors are lines of text. The caller formats times in the venue's time zone.
	Event, Venue, When, Doors string
	// Order is the number that people use for the order.
	Order string
	// Section, Seat and Space name the seat or the area: "Balcony", "Row 12, seat 7", "Wheelchair space". Type
	// is the kind of ticket.
	Section, Seat, Space, Type string
	// Holder is the name on the ticket.
	Holder string
	// Note is a line for the gate or the holder, for example that a name is missing.
	Note string
	// Code is the code for the gate. If it is empty, Note says why.
	Code string
}

// Numbers returns the numbers that people need when they ask for help.
func (t *Ticket) Numbers(l locale.Language) string {
	ticket := Texts.Text(l, "ticket") + " " + t.ID
	if t.Order == "" {
		return ticket
	}
	return joined(Texts.Text(l, "order")+" "+t.Order, ticket)
}

// Tickets is a document of tickets.
type Tickets struct {
	// Language is that of the labels; the caller writes the tickets in the same one.
	Language locale.Language
	// Title names the document, for example after the event.
	Title string
	// Kind is the symbology of the codes.
	Kind Symbology
	// PDFAt is the URL of the PDF; empty omits the link.
	PDFAt   string
	Tickets []Ticket
}

// PageCSP is the Content-Security-Policy for the pages of this package: no scripts, no network, only inline
// styles.
const PageCSP = "default-src 'none'; style-src 'unsafe-inline'; img-src data:; base-uri 'none'; form-action 'none'; " +
	"frame-ancestors 'none'"

// HTML returns the tickets as a page for screen and print, one ticket a sheet. It returns an ErrSymbol when a
// code cannot be drawn.
func (t Tickets) HTML() ([]byte, error) {
	var b bytes.Buffer
	if err := pages.ExecuteTemplate(&b, "tickets.html", t); err != nil {
		return nil, fmt.Errorf("print tickets: %w", err)
	}
	return b.Bytes(), nil
}
