package catalog

import (
	"testing"
	"time"

	"ticketrush/ledger"
)

func TestGoodsAreOverADayAfterTheirEnd(t *testing.T) {
	t.Parallel()
	now := time.Date(2030, 5, 1, 12, 0, 0, 0, time.UTC)
	recent, old := now.Add(-23*time.Hour), now.Add(-24*time.Hour)
	for _, x := range []struct {
		event Event
		over  bool
	}{
		{Event{}, false}, {Event{SalesUntil: recent}, false}, {Event{SalesUntil: old}, true},
		{Event{SalesUntil: now.AddDate(1, 0, 0), ClosedAt: old}, true}, {Event{CancelledAt: old}, true},
	} {
		if x.event.Settings = (ledger.EventSettings{Goods: true}); x.event.Over(now) != x.over {
			t.Errorf("a sale that ends at %v: want over = %t", x.event.GoodsEnd(), x.over)
		}
	}
}
