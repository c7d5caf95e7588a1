package order_test

import (
	"testing"

	"ticketrush/stockd/node"
)

// Each organiser has its own gapless invoice series. Events without an organiser share the operator's.
func TestInvoiceSeries(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	events := map[string]*node.Event{"": w.event, "quay": w.createEvent("jazz", w.storeChart(1, 2, 10))}
	w.exec("UPDATE ledger.events SET organiser = 'quay' WHERE slug = 'jazz'")
	w.until("the node is ready", func() bool { return len(w.node.Ready()) == 0 })
	for _, one := range []struct {
		organiser, series string
		number            int64
	}{{"quay", "quay", 1}, {"", "house", 1}, {"quay", "quay", 2}, {"", "house", 2}} {
		w.event = events[one.organiser]
		id, _ := w.orderWithTickets(1)
		got, err := w.service.Invoices(t.Context(), id)
		if err != nil || len(got) != 1 || got[0].Series != one.series || got[0].Number != one.number {
			t.Errorf("organiser %q: %+v %v, want %s %d", one.organiser, got, err, one.series, one.number)
		}
	}
	w.mustReconcile()
}
