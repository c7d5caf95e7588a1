package tickets

import (
	"testing"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
)

func TestPrintedDoors(t *testing.T) {
	t.Parallel()
	ev := rest.Event{StartsAt: time.Date(2027, 6, 11, 23, 0, 0, 0, time.UTC), TimeZone: "Europe/Berlin"}
	for before, want := range map[time.Duration]string{
		0: "", time.Hour: "Einlass ab 00:00 Uhr", 2 * time.Hour: "Einlass ab 23:00 Uhr (11. Juni 2027)",
	} {
		ev.About.DoorsBefore = before
		doc := Printout(&ev, ledger.TicketRules{}, make([]ledger.Ticket, 1), rest.PrintOptions{Lang: "de"})
		if got := doc.Tickets[0].Doors; got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
