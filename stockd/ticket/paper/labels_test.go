package paper_test

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/bojanz/currency"

	"ticketrush/stockd/locale"
	"ticketrush/stockd/ticket/paper"
	"ticketrush/stockd/ticket/paper/pdf"
	"ticketrush/stockd/ticket/paper/pdftest"
)

func TestEveryLanguageHasEveryText(t *testing.T) {
	t.Parallel()
	if err := paper.Texts.Check(); err != nil {
		t.Error(err)
	}
	used := regexp.MustCompile(`(?:t \$l |translate\(|Texts\.Text\([\w.]+, )"([\w.]*\w)"`)
	names, _ := filepath.Glob("*.*")
	for _, name := range names {
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range used.FindAllStringSubmatch(string(source), -1) {
			if paper.Texts[locale.English][m[1]] == nil {
				t.Errorf("%s uses the unknown text key %s", name, m[1])
			}
		}
	}
}

// plain removes direction marks and normalises spaces, as the PDF does.
func plain(text string) string {
	return strings.Join(strings.Fields(strings.ReplaceAll(text, "\u200f", "")), " ")
}

func TestFontsHaveAllLetters(t *testing.T) {
	t.Parallel()
	for _, l := range locale.All {
		var texts []string
		for key := range paper.Texts[l] {
			texts = append(texts, paper.Texts.Text(l, key))
		}
		for month := range 12 {
			texts = append(texts, l.DateTime(made.AddDate(0, month, -10)))
		}
		for _, code := range currency.GetCurrencyCodes() {
			texts = append(texts, l.Money(123456789, code))
		}
		for _, text := range texts {
			if got := pdf.Printable(text); got != plain(text) {
				t.Errorf("%s: %q is printed as %q", l, text, got)
			}
		}
	}
}

func sampleDocuments(l locale.Language, amount string) (paper.Tickets, *paper.Receipt) {
	const event, venue, order = "Northern Lights: The Farewell Tour", "Harbour Arena", "1b6d5f0c2a17"
	place, kind := paper.Place{Section: "104", Row: "12", Number: "7", Space: "wheelchair"}, paper.TypeName(l, "Adult")
	ticket := paper.Ticket{ID: "tkt_0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a17", Order: order, Event: event, Venue: venue,
		When: l.DateTime(made), Doors: paper.Texts.Text(l, "doors", "time", l.Time(made)), Type: kind, Code: code}
	ticket.Section, ticket.Seat, ticket.Space = place.Words(l)
	return paper.Tickets{Language: l, Kind: paper.QR, Tickets: []paper.Ticket{ticket}},
		&paper.Receipt{Language: l, Currency: "HUF", Order: order, Event: event, Venue: venue, When: ticket.When,
			Seller: "Harbour Arena Ltd.\r\n\r\nQuay 1, Hamburg\r\nVAT DE123456789", Paid: paper.Texts.Text(l, "paid.card"),
			Lines: []paper.ReceiptLine{{Place: place.Line(l), Type: kind, Face: amount, Fee: amount, Tax: amount,
				Total: amount}}, Net: amount, Tax: amount, Total: amount,
			Documents: []paper.Document{{Title: paper.Texts.Text(l, "credit_note"), Number: "HOUSE-000009",
				At: l.Date(made), For: place.Line(l), Net: amount, Tax: amount, Total: amount}}}
}

// renderPDF calls write and checks that the PDF declares its language and starts on the side of that language's
// direction. It saves a copy in the directory $SHOTS, if set.
func renderPDF(t *testing.T, l locale.Language, name string, write func(time.Time) ([]byte, error)) []byte {
	t.Helper()
	document, err := write(made)
	if dir := os.Getenv("SHOTS"); err == nil && dir != "" {
		err = os.WriteFile(filepath.Join(dir, name+"-"+string(l)+".pdf"), document, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(document, []byte("/Lang ("+l+")")) {
		t.Errorf("%s: the %s does not declare its language", l, name)
	}
	if left := pdftest.Left(t, document); left > 100 != (l == "ar") {
		t.Errorf("%s: the %s begins %.0f points from the left", l, name, left)
	}
	return document
}

func TestPDFsInEveryLanguage(t *testing.T) {
	t.Parallel()
	for _, l := range locale.All {
		amount := l.Money(123456700, "HUF")
		tickets, receipt := sampleDocuments(l, amount)
		if got := scan(t, paper.QR, rasterizePDF(t, renderPDF(t, l, "ticket", tickets.PDF))[0]); got != code {
			t.Errorf("%s: the code decodes to %q", l, got)
		}
		if l == "ar" {
			amount = "HUF 1,234,567.00" // in visual order
		}
		text := pdftest.Pages(t, renderPDF(t, l, "receipt", receipt.PDF))[0]
		if strings.Count(text, plain(amount)) != 10 || strings.Contains(text, "[") {
			t.Errorf("%s: an amount takes two lines, or an empty line counts as unprintable:\n%s", l, text)
		}
	}
}

// A ticket shows the section's code, because the venue's signs and the seat map use it.
func TestSectionLabelIncludesMapCode(t *testing.T) {
	t.Parallel()
	for _, c := range [][3]string{
		{"106", "Lower bowl 6", "Section 106, Lower bowl 6"}, {"106", "106", "Section 106"},
		{"106", "Block 106", "Block 106"}, {"balcony-left", "Balcony left", "Balcony left"},
	} {
		if got, _, _ := (paper.Place{Code: c[0], Section: c[1], Row: "1", Number: "2"}).Words(locale.English); got != c[2] {
			t.Errorf("%q, want %q", got, c[2])
		}
	}
}
