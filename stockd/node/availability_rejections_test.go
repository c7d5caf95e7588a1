package node

import (
	"slices"
	"testing"
	"time"

	"ticketrush/stockd/stock"
)

func TestASegmentThatRefusedIsAskedLast(t *testing.T) {
	n, e := &Node{}, &Event{Number: 1}
	n.boards.all = map[stock.EventID]*board{}
	n.catalog.Store(NewCatalog(1, e))
	b, pair, began := n.boards.get(1), stock.Ask{Quantity: 2}, time.Now()
	expect := func(when string, ask stock.Ask, want ...stock.SegmentNo) {
		t.Helper()
		got := b.once(bestKeyOf(e, ask), func() []stock.SegmentNo { return []stock.SegmentNo{1, 2, 3} })
		if !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", when, got, want)
		}
	}
	answer := func(ask stock.Ask, code stock.Code) {
		n.noteRefusal(&stock.Command{Kind: stock.KindHold, Event: 1, Segment: 1, Ask: ask}, code)
	}
	answer(pair, stock.CodeLimitReached)
	answer(stock.Ask{Quantity: 2, Orphans: stock.OrphansNever}, stock.CodeNotTogether)
	expect("after refusals that concern one buyer", pair, 1, 2, 3)
	answer(pair, stock.CodeNotTogether)
	expect("after a refusal", pair, 2, 3, 1)
	expect("for one seat", stock.Ask{Quantity: 1}, 1, 2, 3)
	b.merge(nil, began)
	expect("after a report that may be older", pair, 2, 3, 1)
	b.merge(nil, time.Now().Add(refusedFor))
	expect("after a later report", pair, 1, 2, 3)
}
