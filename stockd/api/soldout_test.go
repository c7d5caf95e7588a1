package api

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/placement"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/stock"
)

// holdAll holds every seat of a section.
func (w *world) holdAll(section string, seats int) (holds []result) {
	w.t.Helper()
	const batchSize = 5
	for left := seats; left > 0; left -= batchSize {
		body := fmt.Sprintf(`{"best_available":{"quantity":%d,"sections":[%q],"together":"any","orphans":"allow"}}`,
			min(batchSize, left), section)
		holds = append(holds, w.do("POST", "/v1/events/demo/holds", body, bearerKey(sellKey)).want(w.t, 201, ""))
	}
	return holds
}

// sell opens an order for each hold through the API, then pins and sells it directly, as the order service would.
func (w *world) sell(holds []result) {
	w.t.Helper()
	for _, h := range holds {
		o := w.do("POST", "/v1/holds/"+h.string("id")+"/order", `{"buyer":{"email":"ada@example.org"}}`,
			holdToken(h)).want(w.t, 201, "")
		order, _ := rest.ParseID(o.string("id"), rest.PrefixOrder)
		id, _ := rest.ParseID(h.string("id"), rest.PrefixHold)
		view, _, err := w.node.Find(w.t.Context(), id)
		if err != nil {
			w.t.Fatal(err)
		}
		for _, kind := range []stock.Kind{stock.KindPin, stock.KindSell} {
			a, err := w.node.Do(w.t.Context(), stock.Command{
				Kind: kind, Event: view.Event, Segment: view.Segment, Hold: id, Order: order, Attempt: 1,
				Request: stock.Request{Scope: order, Key: uuid.New()},
			})
			if err != nil || a.Code != stock.CodeOK {
				w.t.Fatalf("%v of %s: %v %v", kind, h.string("id"), a.Code, err)
			}
		}
	}
}

// Buyers leave when they see sold-out, so one sold-out segment is not enough while another still has held seats.
func TestSoldOutRequiresEverySegment(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const holds, best = "/v1/events/demo/holds", `{"best_available":{"quantity":1%s}}`
	w.sell(w.holdAll("N", 20))
	south := w.holdAll("S", 10)
	ask := func(more, kind string) {
		t.Helper()
		r := w.do("POST", holds, fmt.Sprintf(best, more), w.admitted(1)).want(t, 409, kind)
		if _, told := r.body["free_estimate_s"]; told != (kind == "all-held") {
			t.Errorf("%s", r.text)
		}
	}
	// Simulate outdated counts: the node selects the north segment, although it is sold out.
	w.node.order = []stock.SegmentNo{1}
	ask("", "all-held")
	ask("", "all-held") // the north's result is cached now
	// A request that only the north can satisfy is sold out.
	ask(`,"sections":["N"]`, "sold-out")
	ask(`,"categories":["A"]`, "sold-out")
	ask(`,"sections":["S"]`, "all-held")
	ask(`,"categories":["B"]`, "all-held")

	w.sell(south)
	ask("", "sold-out")
	// Stale counts do not prove sold-out. A segment's own result does, for SoldOutTTL.
	w.now = w.now.Add(placement.SoldOutTTL)
	w.node.stale = true
	ask("", "all-held")
	w.node.order = []stock.SegmentNo{2}
	ask("", "sold-out")
	w.now = w.now.Add(placement.SoldOutTTL - time.Nanosecond)
	ask("", "sold-out")
	w.now = w.now.Add(placement.SoldOutTTL)
	ask("", "all-held")
}

// Five seats in the north have no price and stay free, but must not prevent sold-out.
func TestSoldOutIgnoresUnpricedSeats(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const ask = `{"best_available":{"quantity":6,"sections":["N"]}}`
	w.node.alter(1, func(ev *rest.Event) { ev.Segments[0].Unsold = 5 })
	if r := w.do("GET", "/v1/events/demo", "").want(t, 200, ""); r.body["capacity"] != 75.0 || r.body["unsold"] != 5.0 {
		t.Errorf("%s", r.text)
	}
	north := w.holdAll("N", 15)
	w.do("POST", "/v1/events/demo/holds", ask, w.admitted(1)).want(t, 409, "all-held")
	w.sell(north)
	w.do("POST", "/v1/events/demo/holds", ask, w.admitted(1)).want(t, 409, "sold-out")
}
