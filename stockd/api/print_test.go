package api

import (
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/tickets"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
	"ticketrush/stockd/ticket/paper"
	"ticketrush/stockd/ticket/paper/pdftest"
)

// A printed ticket shows the section, row and seat, and the same order number as the shop.
func TestPrintedTicketShowsSeatAndOrder(t *testing.T) {
	t.Parallel()
	c, _, err := chart.Parse([]byte(accessibleChart))
	if err != nil {
		t.Fatal(err)
	}
	ev := newWorld(t).node.put(7, c, node.NewEvent{Slug: "club", Name: "Club", Types: []string{"adult"},
		Tiers: []node.Tier{{}}})
	order := uuid.MustParse("0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a17")
	for i, want := range []string{
		"Section L-1, Left box, row 2-3, seat W-1 · Wheelchair space",
		"Section L-1, Left box, row 2-3, seat 2 · Companion seat",
		"Section L-1, Left box, row 2-3, seat 3", "Dance floor · No. 1",
	} {
		seat := stock.NewSeatID(1, int32(i))
		if i == 3 {
			seat = stock.NewSeatID(2, 1)
		}
		if got := ev.PrintedSeat(seat).Line("en"); got != want {
			t.Errorf("%q, want %q", got, want)
		}
		document, err := tickets.Printout(ev, ledger.TicketRules{}, []ledger.Ticket{{OrderID: order, Seat: seat, Code: "x"}},
			rest.PrintOptions{Code: paper.QR}).PDF(time.Time{})
		if err != nil {
			t.Fatal(err)
		}
		want = strings.ReplaceAll(want, " · ", ", ")
		text := strings.ToLower(strings.ReplaceAll(pdftest.Pages(t, document)[0], "\n", ", "))
		if !strings.Contains(text, strings.ToLower(want)) || !strings.Contains(text, "order 1b6d5f0c2a17") {
			t.Errorf("the ticket lacks %q or the order: %s", want, text)
		}
	}
}
