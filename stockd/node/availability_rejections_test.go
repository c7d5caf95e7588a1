package node

import (
	"slices"
	"testing"
	"time"

	"ticketrush/stockd/stock"
)

func TestRejectingSegmentIsTriedLast(t *testing.T) {
	n, e := &Node{}, &Event{Number: 1}
	n.availability.all = map[stock.EventID]*availability{}
	n.catalog.Store(NewCatalog(1, e))
	b, pair, began := n.availability.get(1), stock.Ask{Quantity: 2}, time.Now()
	expect := func(when string, ask stock.Ask, want ...stock.SegmentNo) {
		t.Helper()
		got := b.cachedBest(bestKeyOf(e, ask), func() []stock.SegmentNo { return []stock.SegmentNo{1, 2, 3} })
		if !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", when, got, want)
		}
	}
	reject := func(ask stock.Ask, code stock.Code) {
		n.recordRejection(&stock.Command{Kind: stock.KindHold, Event: 1, Segment: 1, Ask: ask}, code)
	}
	reject(pair, stock.CodeLimitReached)
	reject(stock.Ask{Quantity: 2, Orphans: stock.OrphansNever}, stock.CodeNotTogether)
	expect("after rejections that are specific to one buyer", pair, 1, 2, 3)
	reject(pair, stock.CodeNotTogether)
	expect("after a rejection", pair, 2, 3, 1)
	expect("for one seat", stock.Ask{Quantity: 1}, 1, 2, 3)
	b.merge(nil, began)
	expect("after a report that may be older", pair, 2, 3, 1)
	b.merge(nil, time.Now().Add(rejectionTTL))
	expect("after a later report", pair, 1, 2, 3)
}
