package paper

import (
	"bytes"
	"fmt"
	"time"

	"ticketrush/stockd/locale"
	"ticketrush/stockd/ticket/paper/pdf"
)

// Receipt is the cost of an order, and its documents. The caller formats all amounts.
type Receipt struct {
	Language                  locale.Language
	Currency                  string // its code: a symbol such as $ stands for several
	Order                     string // the number that people use for the order
	Event, When, Venue, State string
	Seller                    string // lines: name, address, tax number
	Paid                      string // for example "Paid with Stripe"
	Lines                     []ReceiptLine
	Net, Tax, Total, Back     string // Back: the refund; empty: none
	Documents                 []Document
	PDFAt                     string // URL of the PDF
}

// ReceiptLine is one ticket.
type ReceiptLine struct {
	Place, Type, Face, Fee, Tax, Total string
	Note                               string // for example that it was refunded
}

// Document is an invoice or a credit note.
type Document struct {
	Title, Number, At   string
	Issuer              string // lines; omitted when it is the seller
	For                 string // lines: the tickets of a credit note
	Net, Tax, Total, ID string
}

// Name returns the place and the type.
func (l ReceiptLine) Name() string { return joined(l.Place, l.Type) }

// HTML returns the receipt as a page for screen and print.
func (r *Receipt) HTML() ([]byte, error) {
	var b bytes.Buffer
	if err := pages.ExecuteTemplate(&b, "receipt.html", r); err != nil {
		return nil, fmt.Errorf("print the receipt: %w", err)
	}
	return b.Bytes(), nil
}

// PDF returns the receipt as an A4 document, dated made.
func (r *Receipt) PDF(made time.Time) ([]byte, error) {
	title := Texts.Text(r.Language, "receipt")
	s := newSheet(r.Language, title+" "+r.Order, made)
	small, body, bold := pdf.Style{Size: 9}, pdf.Style{Size: 10}, pdf.Style{Size: 12, Bold: true}
	s.text("H1", title, pdf.Style{Size: 18, Bold: true}, 0)
	s.text("P", s.word("order")+" "+r.Order, body, 1.5)
	if r.Seller != "" {
		s.text("P", s.word("seller"), pdf.Style{Size: 9, Bold: true}, 4)
		s.text("P", r.Seller, small, 0)
	}
	s.text("H2", r.Event, bold, 5)
	s.text("P", r.When, body, 0)
	s.text("P", r.Venue, body, 0)
	s.y += 5
	s.Group("Table", func() { s.table(r) })
	s.text("P", joined(r.Paid, s.word("currency", "code", r.Currency)), small, 3)
	for _, d := range r.Documents {
		s.room(40) // keeps a short document on one page
		s.text("H2", d.Title+" "+d.Number, bold, 8)
		s.text("P", d.At, body, 0)
		if d.Issuer != r.Seller {
			s.text("P", d.Issuer, small, 0)
		}
		s.text("P", d.For, cellStyle(false), 1)
		s.rule()
		s.Group("Table", func() { s.sums([]float64{fullWidth / 2}, d.Net, d.Tax, d.Total, "") })
	}
	return s.Bytes(), nil
}

// Measures of a table, in millimetres.
const (
	columnGap = 5.0
	columnMax = 36.0 // a wider amount takes two lines
)

func cellStyle(bold bool) pdf.Style { return pdf.Style{Size: 9, Bold: bold, Sentence: true} }

func (s *sheet) table(r *Receipt) {
	head := []string{s.word("price"), s.word("fee"), s.word("tax"), s.word("total")}
	widths := make([]float64, len(head))
	fit := func(amounts ...string) {
		for i, amount := range amounts {
			widths[i] = min(max(widths[i], s.Set(amount, cellStyle(true), fullWidth).Width+columnGap), columnMax)
		}
	}
	fit(head...)
	fit("", "", "", r.Total)
	for _, l := range r.Lines {
		fit(l.Face, l.Fee, l.Tax, l.Total)
	}
	s.row("TH", true, widths, s.word("ticket"), head...)
	s.rule()
	for _, l := range r.Lines {
		s.row("TD", false, widths, joined(l.Name(), l.Note), l.Face, l.Fee, l.Tax, l.Total)
	}
	s.rule()
	s.sums(widths, r.Net, r.Tax, r.Total, r.Back)
}

// sums draws a row for each sum that is not empty, with the amount in the last column.
func (s *sheet) sums(widths []float64, net, tax, total, back string) {
	for i, sum := range [][2]string{{"net", net}, {"tax", tax}, {"total", total}, {"back", back}} {
		if sum[1] != "" {
			s.row("TD", i >= 2, widths, s.word(sum[0]), append(make([]string, len(widths)-1), sum[1])...)
		}
	}
}

// row draws a name, and amounts at the ends of their columns.
func (s *sheet) row(tag string, bold bool, widths []float64, name string, amounts ...string) {
	cell := func(text string, width float64) lines {
		return s.set(paragraph{tag: tag, text: text, style: cellStyle(bold)}, width-1, 1)
	}
	var cells []lines
	rest, height := fullWidth, 0.0
	for i, amount := range amounts {
		cells = append(cells, cell(amount, widths[i]))
		rest, height = rest-widths[i], max(height, cells[i].Height)
	}
	first := cell(name, rest)
	height = max(height, first.Height)
	s.room(height)
	s.Group("TR", func() {
		s.draw(first, margin, s.y)
		end := margin + rest
		for i, c := range cells {
			end += widths[i]
			s.draw(c, end-c.Width, s.y)
		}
	})
	s.y += height + 1
}
