package order_test

import (
	"testing"

	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// endEvent moves the event into the past and waits until the node has unloaded its stock.
func (w *world) endEvent() {
	w.t.Helper()
	w.exec(`UPDATE ledger.events SET starts_at = now() - interval '3 hours', ends_at = now() - interval '1 hour'`)
	w.until("the event's stock is unloaded", func() bool {
		w.exec(`UPDATE ledger.catalog_version SET ver = ver + 1`)
		return w.node.Status().Segments == 0
	})
}

// A refund for a past event reloads the stock that it changes.
func TestStockOfAPastEvent(t *testing.T) {
	t.Parallel()
	w := newWorldOf(t, 3)
	o, p := w.issuedOrder(3)
	w.endEvent()
	if counts, _, stale := w.node.Counts(w.event.Number); stale || counts[1].Sold+counts[2].Sold+counts[3].Sold != 3 {
		t.Errorf("the counts of the event are %+v, stale: %v", counts, stale)
	}
	states, err := w.node.SeatStates(t.Context(), w.event.Number, 1, 0)
	if err != nil || len(states) != int(w.event.Segment(1).Capacity) {
		t.Errorf("%d seats have a state, %v", len(states), err)
	}
	w.refund(refundRequest(o))
	w.runUntilState(o, order.Refunded)
	w.until("the seats are free", func() bool { return w.countSeats(stock.Sold) == 0 })
	if w.card.refunded() != p.Amount {
		t.Errorf("refunded %d, want %d", w.card.refunded(), p.Amount)
	}
	w.mustReconcile()
}
