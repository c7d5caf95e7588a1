package paper

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"
	"time"

	"ticketrush/stockd/locale"
	"ticketrush/stockd/ticket/paper/pdf"
)

// Receipt holds an order's amounts, invoices and credit notes for printing. The caller formats all amounts.
type Receipt struct {
	Language                  locale.Language
	Currency                  string // ISO 4217 code, since symbols such as $ are ambiguous
	Order                     string // the order's short number
	Event, When, Venue, State string
	Goods                     bool   // its lines are items, not tickets
	Seller                    string // name, address and tax number, on separate lines
	Paid                      string // for example "Paid with Stripe"
	Lines                     []ReceiptLine
	Net, Tax, Total, Back     string // Back is the refunded amount, or empty
	Documents                 []Document
	PDFAt                     string // URL of the PDF
	Single                    bool   // prints Documents[0] alone, under its own title
}

// Title returns the main heading.
func (r *Receipt) Title() string {
	if r.Single {
		return r.Documents[0].Title + " " + r.Documents[0].Number
	}
	return Texts.Text(r.Language.OrEnglish(), "receipt")
}

// IssuerOf returns the issuer to print in a document's section, or "" if the receipt's heading is enough. A credit
// note repeats the issuer, because it may be on another page.
func (r *Receipt) IssuerOf(d Document) string {
	if d.Issuer == r.Seller && (d.Corrects == "" || r.Single) {
		return ""
	}
	return d.Issuer
}

// SubjectOf returns the lines that identify what a credit note corrects, or "" for an invoice.
func (r *Receipt) SubjectOf(d Document) string {
	if d.Corrects == "" || r.Single {
		return d.Corrects
	}
	return d.Corrects + "\n" + Texts.Text(r.Language.OrEnglish(), "order") + " " + r.Order + "\n" +
		joinNonEmpty(r.Event, r.When)
}

// ReceiptLine is a receipt's row for one ticket.
type ReceiptLine struct {
	Place, Type, Face, Fee, Tax, Total string
	Note                               string // for example "refunded"
	Details                            string // its discount and tax rates, if any
}

// Document is an invoice or a credit note.
type Document struct {
	Title, Number, At   string
	Issuer              string // may have several lines
	Corrects            string // a credit note's reference to its invoice
	For                 string // the tickets of a credit note, one per line
	Net, Tax, Total, ID string
	Details             *DocumentDetails // may be nil
}

// DocumentDetails holds the optional parts of a Document.
type DocumentDetails struct {
	Recipient      string // may have several lines
	List, Discount string // the net sum of the list prices, and the discount on it; empty without a discount
	Taxes          []Sum  // the tax of each rate
}

// Sum is a labelled amount.
type Sum struct {
	Label, Amount string
}

// Recipient returns the document's recipient, or "" if it has none.
func (d Document) Recipient() string { return cmp.Or(d.Details, &DocumentDetails{}).Recipient }

// Sums returns the rows of a document's totals. The last row is the total.
func (r *Receipt) Sums(d Document) (sums []Sum) {
	add := func(key, amount string) { sums = append(sums, Sum{Texts.Text(r.Language.OrEnglish(), key), amount}) }
	details := cmp.Or(d.Details, &DocumentDetails{})
	if details.Discount != "" {
		add("list", details.List)
		add("discount", details.Discount)
	}
	add("net", d.Net)
	sums = append(sums, details.Taxes...)
	if len(details.Taxes) == 0 {
		add("tax", d.Tax)
	} else if len(details.Taxes) > 1 {
		add("tax.total", d.Tax)
	}
	add("total", d.Total)
	return sums
}

// Name returns the row's label: the seat or area, and the ticket type.
func (l ReceiptLine) Name() string { return joinNonEmpty(l.Place, l.Type) }

// HTML renders the receipt as a printable page.
func (r *Receipt) HTML() ([]byte, error) {
	var b bytes.Buffer
	if err := pages.ExecuteTemplate(&b, "receipt.html", r); err != nil {
		return nil, fmt.Errorf("render the receipt: %w", err)
	}
	return b.Bytes(), nil
}

// PDF renders the receipt as an A4 document with the given creation date.
func (r *Receipt) PDF(made time.Time) ([]byte, error) {
	title := r.Title()
	s := newSheet(r.Language, title+" "+r.Order, made)
	small, body, bold := pdf.Style{Size: 9}, pdf.Style{Size: 10}, pdf.Style{Size: 12, Bold: true}
	s.addText("H1", title, pdf.Style{Size: 18, Bold: true}, 0)
	s.addText("P", s.translate("order")+" "+r.Order, body, 1.5)
	if r.Seller != "" {
		s.addText("P", s.translate("seller"), pdf.Style{Size: 9, Bold: true}, 4)
		s.addText("P", r.Seller, small, 0)
	}
	s.addText("H2", r.Event, bold, 5)
	s.addText("P", r.When, body, 0)
	s.addText("P", r.Venue, body, 0)
	s.y += 5
	s.Group("Table", func() { s.drawTable(r) })
	s.addText("P", joinNonEmpty(r.Paid, s.translate("currency", "code", r.Currency)), small, 3)
	for _, d := range r.Documents {
		sums := r.Sums(d)
		issuer, subject := r.IssuerOf(d), r.SubjectOf(d)
		lines := len(sums) + recipientLines(d) + countLines(issuer) + countLines(subject) + min(countLines(d.For), 10)
		s.ensureSpace(25 + 5*float64(lines)) // keeps a short document on one page
		s.addText("H2", d.Title+" "+d.Number, bold, 8)
		s.addText("P", d.At, body, 0)
		s.addText("P", subject, body, 0)
		if issuer != "" {
			s.addText("P", s.translate("seller"), pdf.Style{Size: 9, Bold: true}, 2)
			s.addText("P", issuer, small, 0)
		}
		if d.Recipient() != "" {
			s.addText("P", s.translate("recipient"), pdf.Style{Size: 9, Bold: true}, 2)
			s.addText("P", d.Recipient(), small, 0)
		}
		s.addText("P", d.For, cellStyle(false), 1)
		s.drawRule()
		s.Group("Table", func() {
			for i, sum := range sums {
				if sum.Amount != "" {
					s.drawRow("TD", i == len(sums)-1, []float64{fullWidth / 2}, sum.Label, sum.Amount)
				}
			}
		})
	}
	return s.Bytes(), nil
}

// recipientLines returns the number of lines of a document's recipient, including its heading.
func recipientLines(d Document) int {
	if d.Recipient() == "" {
		return 0
	}
	return strings.Count(d.Recipient(), "\n") + 2
}

func countLines(text string) int {
	if text == "" {
		return 0
	}
	return strings.Count(text, "\n") + 1
}

// LinesHeading returns the translation key for the heading of the first column.
func (r *Receipt) LinesHeading() string {
	if r.Goods {
		return "item"
	}
	return "ticket"
}

// Table dimensions in millimetres.
const (
	columnGap = 5.0
	columnMax = 36.0 // wider amounts wrap
)

func cellStyle(bold bool) pdf.Style { return pdf.Style{Size: 9, Bold: bold, Sentence: true} }

func (s *sheet) drawTable(r *Receipt) {
	head := []string{s.translate("price"), s.translate("fee"), s.translate("tax"), s.translate("total")}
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
	s.drawRow("TH", true, widths, s.translate(r.LinesHeading()), head...)
	s.drawRule()
	for _, l := range r.Lines {
		s.drawRow("TD", false, widths, joinNonEmpty(l.Name(), l.Note), l.Face, l.Fee, l.Tax, l.Total)
		if l.Details != "" {
			s.y--
			s.drawRow("TD", false, nil, l.Details)
			s.y++
		}
	}
	s.drawRule()
	s.drawTotals(widths, r.Net, r.Tax, r.Total, r.Back)
}

// drawTotals draws a row for each non-empty total, with the amount in the last column.
func (s *sheet) drawTotals(widths []float64, net, tax, total, back string) {
	for i, sum := range [][2]string{{"net", net}, {"tax", tax}, {"total", total}, {"back", back}} {
		if sum[1] != "" {
			s.drawRow("TD", i >= 2, widths, s.translate(sum[0]), append(make([]string, len(widths)-1), sum[1])...)
		}
	}
}

// drawRow draws a table row: a label, then amounts aligned to the end of their columns.
func (s *sheet) drawRow(tag string, bold bool, widths []float64, name string, amounts ...string) {
	cell := func(text string, width float64) textBlock {
		return s.layout(paragraph{tag: tag, text: text, style: cellStyle(bold)}, width-1, 1)
	}
	var cells []textBlock
	rest, height := fullWidth, 0.0
	for i, amount := range amounts {
		cells = append(cells, cell(amount, widths[i]))
		rest, height = rest-widths[i], max(height, cells[i].Height)
	}
	first := cell(name, rest)
	height = max(height, first.Height)
	s.ensureSpace(height)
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
