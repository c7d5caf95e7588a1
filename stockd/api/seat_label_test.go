package api

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

const accessibleChart = `{"format":"ticketrush-chart/1","name":"Club","width":100,"height":100,"focal":{"x":50,"y":0},
"categories":[{"name":"A","color":"#aa0000"},{"name":"B","color":"#00aa00"}],
"sections":[{"id":"L-1","name":"Left box","category":"A","rows":[{"name":"2-3","blocks":[{"seats":[
 {"name":"W-1","x":0,"y":10,"flags":["accessible"],"companions":["L-1-2-3-2"]},{"name":"2","x":10,"y":10,"flags":["companion"]},{"name":"3","x":20,"y":10}]}]}]}],
"areas":[{"id":"F","name":"Dance floor","category":"B","capacity":50,"polygon":[[0,20],[100,20],[100,50]]}]}`

// TestResponsesHaveSectionRowAndNumber follows three seats and a unit from the hold to the tickets. Their names contain
// dashes, so they cannot be parsed from the label.
func TestResponsesHaveSectionRowAndNumber(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	c, _, err := chart.Parse([]byte(accessibleChart))
	if err != nil {
		t.Fatal(err)
	}
	w.node.put(7, c, node.NewEvent{
		ID: uuid.MustParse("0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a17"), Slug: "club", Name: "Club", Venue: "Hall",
		StartsAt: w.now.Add(240 * time.Hour), Currency: "EUR", Room: "demo", HoldTTL: 10 * time.Minute,
		MaxTTL: 20 * time.Minute, Limits: stock.Limits{stock.DimensionTid: 6},
		Types: []string{"adult"}, Tiers: []node.Tier{tier(0, 0, 8500, 350), tier(1, 0, 5000, 250)},
	})
	want := []string{
		"section_name:Left box row:2-3 number:W-1 space:wheelchair", "section_name:Left box row:2-3 number:2 space:companion",
		"section_name:Left box row:2-3 number:3 space:<nil>", "section_name:Dance floor row:<nil> number:1 space:<nil>",
	}
	check := func(where string, items any, want ...string) {
		t.Helper()
		list, _ := items.([]any)
		if len(list) != len(want) {
			t.Fatalf("%s: %d items, want %d: %v", where, len(list), len(want), items)
		}
		for i, one := range list {
			m := one.(map[string]any)
			if got := fmt.Sprintf("section_name:%v row:%v number:%v space:%v", m["section_name"], m["row"], m["number"],
				m["space"]); got != want[i] {
				t.Errorf("%s: item %d is %s, want %s", where, i, got, want[i])
			}
		}
	}
	seats := w.do("POST", "/v1/events/club/holds",
		`{"items":[{"seat":"L-1-2-3-W-1"},{"seat":"L-1-2-3-2"},{"seat":"L-1-2-3-3"}]}`, w.admitted(1)).want(t, 201, "")
	floor := w.do("POST", "/v1/events/club/holds", `{"items":[{"area":"F"}]}`, w.admitted(2)).want(t, 201, "")
	chartSeats := w.do("GET", "/v1/events/club/map", "").want(t, 200,
		"").body["segments"].([]any)[0].(map[string]any)["seats"].([]any)
	if first, second := chartSeats[0].(map[string]any), chartSeats[1].(map[string]any); first["n"] != "W-1" ||
		second["n"] != nil {
		t.Errorf("the map names its seats %v and %v", first, second)
	}
	check("hold", seats.body["items"], want[:3]...)
	check("hold of an area", floor.body["items"], want[3])
	order := w.do("POST", "/v1/holds/"+seats.string("id")+"/order", `{}`,
		header("X-Hold-Token", seats.string("token"))).want(t, 201, "")
	check("order", order.body["lines"], want[:3]...)
	id, _ := rest.ParseID(order.string("id"), rest.PrefixOrder)
	issued := w.orders.issue(id)
	at := "/v1/orders/" + order.string("id")
	check("tickets", w.do("GET", at+"/tickets", "", orderToken(order)).want(t, 200, "").body["tickets"], want[:3]...)
	check("receipt", w.do("GET", at+"/receipt", "", orderToken(order)).want(t, 200, "").body["lines"], want[:3]...)
	w.orders.offer = offerOf(ledger.TicketOffer{Event: 7, Seat: issued.Lines[0].Seat})
	offered := w.do("POST", "/v1/ticket-offers", `{"code":"ABCDE"}`, without("Idempotency-Key")).want(t, 200, "")
	check("offered ticket", []any{offered.body}, want[0])
}

// Best-available gives two adults and a child adjacent seats, each at the price of its ticket type.
func TestPartyOfSeveralTypesSitsTogether(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const body = `{"best_available":{"quantity":3,"types":["adult","adult","child"]}}`
	r := w.do("POST", "/v1/events/demo/holds", body, w.admitted(1)).want(t, 201, "")
	var types []string
	for _, item := range r.body["items"].([]any) {
		m := item.(map[string]any)
		types = append(types, fmt.Sprintf("%v %v", m["type"], m["price"].(map[string]any)["face"]))
	}
	if r.body["together"] != true || fmt.Sprint(types) != "[adult 8500 adult 8500 child 4500]" {
		t.Errorf("together %v, %v", r.body["together"], types)
	}
}
