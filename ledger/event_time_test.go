package ledger_test

import (
	"os"
	"regexp"
	"testing"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/stock"
)

// Postponing an event shifts its end and its end of sale equally, even across a daylight saving change.
func TestPostponeShiftsEndTimes(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN+" timezone=Europe/Berlin")
	read := func() ledger.Event {
		t.Helper()
		events, err := b.db.Events(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return events[0]
	}
	postpone := func(to ledger.EventTimes, again bool) ledger.Event {
		t.Helper()
		if got, err := b.db.EventPostpone(t.Context(), b.event, to); err != nil || got != again {
			t.Fatalf("postponed to %+v: again is %t, %v; want %t", to, got, err, again)
		}
		return read()
	}
	summer := time.Date(2030, 7, 1, 18, 0, 0, 0, time.UTC)
	winter := summer.AddDate(0, 6, 0)
	if e := postpone(ledger.EventTimes{StartsAt: summer}, false); !e.EndsAt.IsZero() || !e.SalesUntil.IsZero() {
		t.Errorf("an event without an end got one: %+v", e)
	}
	e := read()
	e.EndsAt, e.SalesUntil, e.TimeZone = summer.Add(4*time.Hour), summer.Add(-time.Hour), "Europe/Berlin"
	if _, err := b.db.EventUpdate(t.Context(), e, ledger.EventChange{}); err != nil {
		t.Fatal(err)
	}
	moved := postpone(ledger.EventTimes{StartsAt: winter}, false)
	if !moved.EndsAt.Equal(winter.Add(4*time.Hour)) || !moved.SalesUntil.Equal(winter.Add(-time.Hour)) ||
		moved.TimeZone != "Europe/Berlin" {
		t.Errorf("moved to %+v", moved)
	}
	postpone(ledger.EventTimes{StartsAt: winter}, true)
	told := ledger.EventTimes{StartsAt: winter.Add(time.Hour), EndsAt: winter.Add(9 * time.Hour),
		SalesUntil: winter.Add(8 * time.Hour), RefundsUntil: summer}
	if e := postpone(told, false); !e.EndsAt.Equal(told.EndsAt) || !e.SalesUntil.Equal(told.SalesUntil) ||
		!e.RefundsUntil.Equal(summer) {
		t.Errorf("explicit times became %+v", e)
	}
	postpone(told, true)
}

// Units get their area's category when they are held. The report also finds the area of units stored without one.
func TestAreaHasACategory(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	b.setFormat(1)
	b.exec(`UPDATE ledger.segments SET category = NULL`) // as in older schemas
	_, old := b.hold(unitID(1))
	b.want(b.flush(old), applied)

	b.exec(`UPDATE ledger.price_tiers SET category = 3`)
	text, err := os.ReadFile("migrations/00016_event_times.sql")
	if err != nil {
		t.Fatal(err)
	}
	for _, chart := range []string{`{"name":"\u0000","areas":[]}`, `{}`,
		`{"name":"Café","areas":[{"id":"F","category":"A"},{"id":"G","category":"B"}]}`} {
		b.exec(`UPDATE ledger.charts SET body = convert_to($1, 'UTF8')`, chart)
		b.exec(regexp.MustCompile(`(?s)UPDATE ledger\.segments.*?;`).FindString(string(text)))
	}
	_, now := b.hold(unitID(2))
	b.want(b.flush(now), applied)
	category := func(seat stock.SeatID) int {
		return b.queryInt(`SELECT category FROM ledger.seats WHERE seat = $1`, seat)
	}
	if first, second := category(unitID(1)), category(unitID(2)); first != 0 || second != 3 {
		t.Errorf("the units have the categories %d and %d, want 0 (as stored) and 3", first, second)
	}
	sales, err := b.db.TariffSales(t.Context(), b.event)
	if err != nil || len(sales) != 2 || sales[0].Area != areaSegment || sales[1].Area != areaSegment {
		t.Errorf("the report reads %+v, %v", sales, err)
	}
}

// Revenue can be recognised once the event is closed or its end of sale has passed.
func TestRecogniseAfterTheEndOfSale(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	b.exec(`UPDATE ledger.events SET starts_at = now() - interval '2 hours', sales_until = now() + interval '1 hour'`)
	now := time.Now()
	if _, err := b.db.EventRecognise(t.Context(), b.event, now); err == nil {
		t.Error("recognised while it is on sale")
	}
	if _, err := b.db.EventRecognise(t.Context(), b.event, now.Add(2*time.Hour)); err != nil {
		t.Errorf("after its end of sale: %v", err)
	}
}
