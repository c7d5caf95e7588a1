package node

import (
	"reflect"
	"runtime"
	"testing"
	"weak"

	"ticketrush/internal/testkit"
)

// Creating an event must not reload the unchanged ones, of which there may be thousands.
func TestOnlyChangedEventsAreReloaded(t *testing.T) {
	t.Parallel()
	g := newStableGang(t, database(t), 1)
	first, second, n := g.putOnSale("first", 1, 1, 5), g.putOnSale("second", 1, 1, 5), g.alive()[0]
	if _, err := n.Ledger().SQL().ExecContext(t.Context(), // changes the row but not its version, like revenue recognition
		`UPDATE ledger.events SET recognised_at = now() WHERE slug = 'first'`); err != nil {
		t.Fatal(err)
	}
	g.putOnSale("third", 1, 1, 5)
	events := n.Catalog().Events()
	if len(events) != 3 || events[0].ID != first.ID || events[0].RecognisedAt.IsZero() || events[1] != second {
		t.Errorf("events = %+v, want the first reloaded and the second reused", events)
	}
}

func TestPastEventChartIsEvictedAndUnpacked(t *testing.T) {
	t.Parallel()
	g := newStableGang(t, database(t), 1)
	n, number := g.nodes[0], g.putOnSale("past", 4, 2, 10).Number
	find := func() *Event { e, _ := n.Catalog().ByNumber(number); return e }
	over, seat := find().StartsAt.AddDate(0, 0, 2), find().Segments[1].Seats[3]
	testkit.Until(t, "the stock is loaded", func() bool { _, _, stale := n.Counts(number); return !stale })

	n.catalog.EvictCharts(n.Now())
	if n.Catalog().Events()[0].Chart == nil {
		t.Fatal("the chart of an event on sale was evicted")
	}
	for _, which := range []string{"from the initial load", "unpacked on demand"} {
		seats := weak.Make(&find().Segments[1].Seats[0])
		for range 3 {
			n.catalog.EvictCharts(over)
		}
		n.Counts(number) // as the admin page does
		testkit.Until(t, "the chart "+which+" is freed", func() bool { runtime.GC(); return seats.Value() == nil })
		packed := reflect.ValueOf(*n.Catalog().Events()[0]).FieldByName("packed").Elem() // unexported in catalog
		if !packed.FieldByName("chart").IsNil() {
			t.Error("Counts unpacked the chart")
		}
		if id, ok := find().SeatByLabel(seat.Label); !ok || id != seat.ID {
			t.Errorf("seat %s is %v, want %v", seat.Label, id, seat.ID)
		}
	}
}
