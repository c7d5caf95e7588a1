package node

import (
	"reflect"
	"runtime"
	"testing"
	"weak"
)

func TestTheChartOfAPastEventLeavesMemoryAndComesBack(t *testing.T) {
	t.Parallel()
	g := newCalmGang(t, database(t), 1)
	n, number := g.nodes[0], g.putOnSale("past", 4, 2, 10).Number
	find := func() *Event { e, _ := n.Catalog().ByNumber(number); return e }
	over, seat := find().StartsAt.AddDate(0, 0, 2), find().Segments[1].Seats[3]
	until(t, "the stock is loaded", func() bool { _, _, stale := n.Counts(number); return !stale })

	n.dropCharts(n.Now())
	if n.Catalog().Events()[0].shelved() {
		t.Fatal("an event on sale has lost its chart")
	}
	if e := find(); !reflect.DeepEqual(e, e.withChart(&storedChart{}).whole()) {
		t.Error("an event comes back changed")
	}
	for _, which := range []string{"as it was read", "as it was unpacked"} {
		seats := weak.Make(&find().Segments[1].Seats[0])
		for range 3 {
			n.dropCharts(over)
		}
		n.Counts(number) // as the admin page does
		until(t, "the chart "+which+" is freed", func() bool { runtime.GC(); return seats.Value() == nil })
		if n.Catalog().Events()[0].shelf.chart != nil {
			t.Error("the counts have unpacked the chart")
		}
		if id, ok := find().SeatByLabel(seat.Label); !ok || id != seat.ID {
			t.Errorf("seat %s is %v, want %v", seat.Label, id, seat.ID)
		}
	}
}
