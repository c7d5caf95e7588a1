package paper_test

import (
	"fmt"
	"strings"
	"testing"

	"ticketrush/stockd/ticket/paper"
	"ticketrush/stockd/ticket/paper/pdftest"
)

func twentyTickets() paper.Tickets {
	doc := paper.Tickets{Title: "Žižkov", Kind: paper.QR}
	for i := range 20 {
		doc.Tickets = append(doc.Tickets, paper.Ticket{ID: "tkt_1", Event: "Žižkov & Ἀθῆναι", Venue: "Grand Hall",
			When:    "Saturday, 12 December 2026, 19:30 CET",
			Section: "North", Seat: fmt.Sprintf("Row 12, seat %d", i), Type: "adult", Holder: "Łukasz Đorđević", Code: code})
	}
	return doc
}

// A ticket shows all its fields in any writing system. The PDF shows a hint instead of a name that the fonts cannot
// print.
func TestTicketShowsAllFields(t *testing.T) {
	t.Parallel()
	ticket := paper.Ticket{ID: "tkt_0198f7f5-7f3c-7c52-9c1d-e3d66e2eca2c", Order: "be1aa0c6f2c4", Price: "€32.10",
		Event: "Rock 🎸 Night", Venue: "東京ドーム", When: "Saturday",
		Section: "مسرح", Seat: "Row 12, seat 7", Space: "Wheelchair space",
		Type: "adult", Holder: "ณัฐ", Note: "Come early.", Code: code}
	doc := paper.Tickets{Title: "test", Kind: paper.QR, Tickets: []paper.Ticket{ticket}}
	page, err := doc.HTML()
	if err != nil {
		t.Fatal(err)
	}
	document, err := doc.PDF(made)
	if err != nil {
		t.Fatal(err)
	}
	text := strings.Join(strings.Fields(pdftest.Pages(t, document)[0]), " ")
	for onPage, inPDF := range map[string]string{
		"e3d66e2eca2c": "Ticket number e3d66e2eca2c", "€32.10": "adult · €32.10",
		"be1aa0c6f2c4": "Order be1aa0c6f2c4", "Rock 🎸 Night": "Rock Night", "東京ドーム": "東京ドーム",
		"Saturday": "Saturday", "مسرح": "حرسم",
		"Row 12, seat 7": "Row 12, seat 7", "Wheelchair space": "Wheelchair space", "adult": "adult",
		"ณัฐ": "see the page to print", "Come early.": "Come early.",
	} {
		if !strings.Contains(string(page), onPage) {
			t.Errorf("the page lacks %q", onPage)
		}
		if !strings.Contains(text, inPDF) {
			t.Errorf("the PDF lacks %q: %s", inPDF, text)
		}
	}
}

// Fields of the maximum length fit on one page without truncation.
func TestLongNamesFitOnOneSheet(t *testing.T) {
	t.Parallel()
	for _, letter := range []string{"W", "夏", "ش", "W "} {
		long := strings.Repeat(letter, 200/len([]rune(letter)))
		doc := paper.Tickets{Title: long, Kind: paper.QR, Tickets: []paper.Ticket{
			{Event: long, Venue: long, When: long, Section: long, Seat: long, Type: long, Holder: long, Note: long, Code: code}}}
		document, err := doc.PDF(made)
		if err != nil {
			t.Fatal(err)
		}
		pages := pdftest.Pages(t, document)
		if got := strings.Count(pages[0], letter[:len(strings.TrimSpace(letter))]); len(pages) != 1 ||
			got != 8*strings.Count(long, letter) {
			t.Errorf("%q: %d pages, %d letters", letter, len(pages), got)
		}
		if low := pdftest.Lowest(t, document); low < 40 {
			t.Errorf("%q: text at %.0f points from the lower edge", letter, low)
		}
	}
}

func TestTwentyTicketsAreSmall(t *testing.T) {
	t.Parallel()
	document, err := twentyTickets().PDF(made)
	if err != nil {
		t.Fatal(err)
	}
	if kilobytes := len(document) / 1000; kilobytes > 130 {
		t.Errorf("twenty tickets have %d kB", kilobytes)
	}
}
