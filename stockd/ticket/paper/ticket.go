package paper

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"html/template"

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
	// Price is the formatted amount that the buyer paid, with fees and tax.
	Price string
	// Holder is the name on the ticket.
	Holder string
	// Note is a notice for the door staff or the holder, for example that a name is missing.
	Note string
	// Code is the signed code that the gate scans. If it is empty, Note gives the reason.
	Code string
}

// ShortID returns the last 12 characters of the ticket's ID, which the shop also shows.
func (t *Ticket) ShortID() string { return t.ID[max(0, len(t.ID)-12):] }

// Fact is a labelled value on a ticket.
type Fact struct{ Label, Value string }

// Facts returns the details that a ticket lists below its seat.
func (t *Ticket) Facts(l locale.Language) (facts []Fact) {
	for _, f := range []Fact{{"holder", t.Holder}, {"ticket", joinNonEmpty(t.Type, t.Price)}, {"number", t.ShortID()}} {
		if f.Value != "" {
			facts = append(facts, Fact{Texts.Text(l, f.Label), f.Value})
		}
	}
	return facts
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
	// Seller and Picture, the event's, appear on each ticket. They are optional.
	Seller  Seller
	Picture *Image
}

// Position returns the label of the ticket with index i, such as "Ticket 2 of 3", or "" if it is the only one.
func (t Tickets) Position(i int) string {
	if len(t.Tickets) < 2 {
		return ""
	}
	return Texts.Text(t.Language, "position", "i", i+1, "count", len(t.Tickets))
}

// Note is a block of small print below a ticket.
type Note struct {
	Heading string
	Lines   []string
}

// Notes returns the small print: advice for the holder, and the seller's contact details.
func (t Tickets) Notes() []Note {
	text := func(key string) string { return Texts.Text(t.Language, key) }
	notes := []Note{{text("entry"), []string{text("how")}}, {text("safety"), []string{text("safety.text")}}}
	if lines := t.Seller.ContactLines(); len(lines) > 0 {
		notes = append(notes, Note{text("seller"), lines})
	}
	return notes
}

// brandStyle returns the CSS for the seller's colour and the images, so that a page contains each image once. It
// includes only numbers and base64, so it is safe as CSS.
func brandStyle(t Tickets) template.CSS {
	accent := t.Seller.accent()
	css := fmt.Sprintf(".page { --accent: #%x; }\n", accent[:])
	add := func(class string, img *Image, widthMax, heightMax float64) {
		if width, height := fitImage(img, widthMax, heightMax); width > 0 {
			css += fmt.Sprintf(".%s { width: %.1fmm; height: %.1fmm; background-image: url(data:image/jpeg;base64,%s); }\n",
				class, width, height, base64.StdEncoding.EncodeToString(img.JPEG))
		}
	}
	add("logo", t.Seller.Logo, logoWidth, headerHeight)
	add("picture", t.Picture, pictureWidth, pictureHeight)
	return template.CSS(css)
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
