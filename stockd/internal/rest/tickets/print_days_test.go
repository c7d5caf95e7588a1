package tickets

import (
	"errors"
	"testing"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/locale"
	"ticketrush/stockd/mail"
	"ticketrush/stockd/stock"
	"ticketrush/stockd/ticket/paper"
)

func festival() *rest.Event {
	start := time.Date(2027, 7, 23, 10, 0, 0, 0, time.UTC)
	return &rest.Event{StartsAt: start, EndsAt: start.AddDate(0, 0, 3), TimeZone: "Europe/Berlin",
		About: ledger.About{DoorsBefore: time.Hour}, TypeDays: []int64{0b10, 0b1101}}
}

func TestDayTicketsPrintTheirDays(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		lang        locale.Language
		typ         int16
		when, doors string
	}{
		{"en", 0, "Saturday, 24 July 2027", ""}, {"ja", 0, "2027年7月24日土曜日", ""}, {"fr", 0, "samedi 24 juillet 2027", ""},
		{"en", 1, "Friday, 23 July 2027 at 12:00 CEST · Sunday, 25 July 2027 – Monday, 26 July 2027", "Doors open at 11:00"},
		{"en", 2, "Friday, 23 July 2027 at 12:00 CEST – Monday, 26 July 2027 at 12:00 CEST", "Doors open at 11:00"},
	} {
		doc := Printout(festival(), ledger.TicketRules{}, []ledger.Ticket{{Type: c.typ}}, rest.PrintOptions{Lang: c.lang})
		if got := doc.Tickets[0]; got.When != c.when || got.Doors != c.doors {
			t.Errorf("%q, %q; want %q, %q", got.When, got.Doors, c.when, c.doors)
		}
	}
}

func TestMailListsDaysOfMixedOrder(t *testing.T) {
	t.Parallel()
	var l mail.Letter
	listSeats(&l, festival(), []ledger.Ticket{{Type: 0}, {Type: 2}}, rest.PrintOptions{Lang: "en"})
	if l.Seats[0].Days != "Saturday, 24 July 2027" || l.Seats[1].Days != "" {
		t.Errorf("%+v", l.Seats)
	}
}

func TestRecipientSeesNoPrice(t *testing.T) {
	t.Parallel()
	o := ledger.Order{Currency: "EUR", Lines: []ledger.Line{{OrderLine: stock.OrderLine{Seat: 1}},
		{OrderLine: stock.OrderLine{Seat: 2, Face: 3000, Fee: 200, Tax: 10}}}}
	doc := paper.Tickets{Language: "en", Tickets: make([]paper.Ticket, 3)}
	addPrices(&doc, &o, []ledger.Ticket{{Seat: 1}, {Seat: 2}, {Seat: 2, Transferred: true}})
	for i, want := range []string{"Free of charge", "€32.10", ""} {
		if got := doc.Tickets[i].Price; got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

// A failed load is retried, but an image is reduced only once, even if that fails.
func TestImageCache(t *testing.T) {
	t.Parallel()
	c, loads := newImageCache(), 0
	load := func() ([]byte, error) {
		if loads++; loads == 1 {
			return nil, ledger.ErrUnavailable
		}
		return []byte("not an image"), nil
	}
	for _, want := range []error{ledger.ErrUnavailable, paper.ErrImage, nil} {
		if img, err := c.get("key", load, paper.NewPicture); img != nil || !errors.Is(err, want) {
			t.Errorf("%v, %v; want %v", img, err, want)
		}
	}
}
