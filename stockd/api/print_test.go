package api

import (
	"strings"
	"testing"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
	"ticketrush/stockd/ticket/paper"
	"ticketrush/stockd/ticket/paper/pdftest"

	"github.com/google/uuid"
)

func TestPrintedTimeIsTheVenues(t *testing.T) {
	t.Parallel()
	start := time.Date(2027, 6, 11, 18, 0, 0, 0, time.UTC)
	tokyo, err := time.LoadLocation("Asia/Tokyo")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		zone  string
		hours int // until it ends; 0: not known
		asked *time.Location
		want  string
	}{
		{"Europe/Berlin", 0, nil, "Friday, 11 June 2027 at 20:00 CEST"},
		{"Europe/Berlin", 3, nil, "Friday, 11 June 2027 at 20:00 CEST"},
		{"Europe/Berlin", 51, nil, "Friday, 11 June 2027 at 20:00 CEST – Sunday, 13 June 2027 at 23:00 CEST"},
		{"Europe/Berlin", 0, tokyo, "Saturday, 12 June 2027 at 03:00 JST"},
		{"America/Sao_Paulo", 0, nil, "Friday, 11 June 2027 at 15:00 UTC-03:00"},
		{"", 0, nil, "Friday, 11 June 2027 at 18:00 UTC"},
	} {
		ev := event{StartsAt: start, TimeZone: c.zone}
		if c.hours > 0 {
			ev.EndsAt = start.Add(time.Duration(c.hours) * time.Hour)
		}
		if got := ev.when(printing{zone: c.asked}); got != c.want {
			t.Errorf("%s: %q, want %q", c.zone, got, c.want)
		}
	}
}

func TestPrintedDoors(t *testing.T) {
	t.Parallel()
	ev := event{StartsAt: time.Date(2027, 6, 11, 23, 0, 0, 0, time.UTC), TimeZone: "Europe/Berlin"}
	for before, want := range map[time.Duration]string{
		0: "", time.Hour: "Einlass ab 00:00 Uhr", 2 * time.Hour: "Einlass ab 23:00 Uhr (11. Juni 2027)",
	} {
		ev.About.DoorsBefore = before
		doc := ev.ticketsPaper(ledger.TicketRules{}, make([]ledger.Ticket, 1), printing{lang: "de"})
		if got := doc.Tickets[0].Doors; got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestPaperHasTheTextsThatTheAPINames(t *testing.T) {
	t.Parallel()
	keys := []string{"void", "needs_name", "line.charged_back", "paid.with"}
	for _, method := range deskMethods {
		keys = append(keys, "paid."+method)
	}
	for _, key := range keys {
		if paper.Texts["en"][key] == nil {
			t.Errorf("there is no text %s", key)
		}
	}
}

// TestPaperSaysWhereToSit names places as people do, and orders by the number that the shop shows.
func TestPaperSaysWhereToSit(t *testing.T) {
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
		if got := ev.place(seat).Line("en"); got != want {
			t.Errorf("%q, want %q", got, want)
		}
		document, err := ev.ticketsPaper(ledger.TicketRules{}, []ledger.Ticket{{OrderID: order, Seat: seat, Code: "x"}},
			printing{code: paper.QR}).PDF(time.Time{})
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
