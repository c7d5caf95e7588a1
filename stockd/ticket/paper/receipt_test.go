package paper_test

import (
	"slices"
	"strings"
	"testing"

	"ticketrush/stockd/ticket/paper"
	"ticketrush/stockd/ticket/paper/pdftest"
)

// Both the HTML and the PDF show the rows with their notes, the totals, the refund, and each invoice and credit note.
func TestReceiptShowsAllFields(t *testing.T) {
	t.Parallel()
	r := paper.Receipt{Order: "ord_1", Event: "Žižkov", When: "Friday", Venue: "Arena", State: "issued", Net: "100.00 EUR",
		Tax: "7.00 EUR", Total: "107.00 EUR",
		Lines: []paper.ReceiptLine{{Place: "Balcony", Type: "adult", Face: "90.01 EUR", Fee: "9.02 EUR", Tax: "7.03 EUR",
			Total: "107.04 EUR", Note: "refunded"}},
		Documents: []paper.Document{{Title: "Invoice", Number: "HOUSE-000007", At: "tomorrow", Issuer: "Harbour\nQuay",
			Net: "100.05 EUR", Tax: "7.06 EUR", Total: "107.07 EUR"},
			{Title: "Credit", Number: "HOUSE-000009", For: "Parterre"}}}
	back := r
	back.Back = "55.08 EUR"
	for name, wanted := range map[string]struct {
		receipt paper.Receipt
		words   []string
	}{
		"paid": {r, []string{"ord_1", "Žižkov", "Friday", "Arena", "Balcony", "adult", "refunded", "90.01", "9.02", "7.03",
			"107.04", "100.00", "7.00", "107.00", "HOUSE-000007", "tomorrow", "Harbour", "Quay",
			"100.05", "7.06", "107.07", "HOUSE-000009", "Parterre"}},
		"refunded": {back, []string{"55.08"}},
	} {
		page, err := wanted.receipt.HTML()
		if err != nil {
			t.Fatal(err)
		}
		document, err := wanted.receipt.PDF(made)
		if err != nil {
			t.Fatal(err)
		}
		text := strings.Join(pdftest.Pages(t, document), "\n")
		for _, word := range wanted.words {
			if !strings.Contains(string(page), word) {
				t.Errorf("%s: the page lacks %q", name, word)
			}
			if !strings.Contains(text, word) {
				t.Errorf("%s: the PDF lacks %q", name, word)
			}
		}
	}
	if document, err := r.PDF(made); err != nil || strings.Contains(strings.Join(pdftest.Pages(t, document), "\n"),
		"Refunded") {
		t.Errorf("the PDF shows a refund although there was none: %v", err)
	}
}

func TestCreditNoteIsCompleteOnItsOwnPage(t *testing.T) {
	t.Parallel()
	note := paper.Document{Title: "Credit note", Number: "HOUSE-000009", Issuer: "Harbour Ltd", Total: "1.00",
		Corrects: "Corrects invoice HOUSE-000007", Details: &paper.DocumentDetails{Recipient: "Example GmbH"}}
	r := paper.Receipt{Order: "1b6d", Event: "Gala", Seller: note.Issuer, Documents: []paper.Document{note}}
	for range 12 { // moves the credit note across a page break
		r.Lines = append(r.Lines, slices.Repeat([]paper.ReceiptLine{{Place: "Balcony"}}, 4)...)
		document, err := r.PDF(made)
		if err != nil {
			t.Fatal(err)
		}
		pages := pdftest.Pages(t, document)
		_, section, _ := strings.Cut(pages[len(pages)-1], note.Number)
		for _, want := range []string{note.Corrects, note.Issuer, "Example GmbH", "Gala", "1b6d"} {
			if !strings.Contains(section, want) {
				t.Fatalf("after %d lines, the credit note lacks %q: %s", len(r.Lines), want, section)
			}
		}
	}
}
