package paper

import (
	"bytes"
	"fmt"

	"ticketrush/stockd/locale"
)

// Ticket is the content of a printed ticket. Empty fields are omitted.
type Ticket struct {
	// ID is the ticket's public ID.
	ID string
	// Event, Venue, When and Doors are lines of text. The caller formats times in the venue's time zone.
	Event, Venue, When, Doors string
	// Order is the order's short number.
	Order string
	// Section, Seat and Space describe the seat or area, such as "Balcony", "Row 12, seat 7" and "Wheelchair space". Type
	// is the ticket type.
	Section, Seat, Space, Type string
	// Holder is the name on the ticket.
	Holder string
	// Note is a notice for the door staff or the holder, for example that a name is missing.
	Note string
	// Code is the signed code that the gate scans. If it is empty, Note gives the reason.
	Code string
}

// Numbers returns the line with the order number and ticket ID, which buyers quote to support.
func (t *Ticket) Numbers(l locale.Language) string {
	ticket := Texts.Text(l, "ticket") + " " + t.ID
	if t.Order == "" {
		return ticket
	}
	return joinNonEmpty(Texts.Text(l, "order")+" "+t.Order, ticket)
}

// Tickets is a printable document with any number of tickets.
type Tickets struct {
	// Language is the language of the labels. The caller translates the tickets' fields to match.
	Language locale.Language
	// Title is the document's title, such as the event's name.
	Title string
	// Kind is the symbology of the codes.
	Kind Symbology
	// PDFAt is the URL of the PDF version. If it is empty, the page has no link to it.
	PDFAt   string
	Tickets []Ticket
}

// PageCSP is the Content-Security-Policy for this package's HTML pages. It allows only inline styles and data: images.
const PageCSP = "default-src 'none'; style-src 'unsafe-inline'; img-src data:; base-uri 'none'; form-action 'none'; " +
	"frame-ancestors 'none'"

// HTML renders the tickets as a page that prints one ticket per sheet. It returns ErrSymbol if a code cannot be
// encoded.
func (t Tickets) HTML() ([]byte, error) {
	var b bytes.Buffer
	if err := pages.ExecuteTemplate(&b, "tickets.html", t); err != nil {
		return nil, fmt.Errorf("render tickets: %w", err)
	}
	return b.Bytes(), nil
}
