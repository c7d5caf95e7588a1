package api

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/order"
)

func (o *stubOrders) Known(_ context.Context, orders,
	tickets []uuid.UUID) (list []ledger.OrderSummary, given []ledger.TicketSummary, _ error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.queried = append(slices.Clone(orders), tickets...)
	for _, id := range orders {
		if x, ok := o.orders[id]; ok {
			list = append(list, ledger.OrderSummary{ID: id, Event: x.Event, State: int16(x.State), Currency: x.Currency,
				Total: x.Total, Quantity: int32(len(x.Lines)), CreatedAt: x.HoldUntil})
		}
	}
	if o.transferred != nil && slices.Contains(tickets, o.transferred.ID) {
		given = append(given, ledger.TicketSummary{ID: o.transferred.ID, Event: o.transferred.Event, Seat: o.transferred.Seat,
			IssuedAt: time.Unix(1_800_000_000, 0)})
	}
	return list, given, nil
}

// A browser lists its orders and tickets with only its cookies.
func TestKnownOrders(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	h := w.hold(1, "N-1-1", "N-1-2")
	o := w.do("POST", "/v1/holds/"+h.string("id")+"/order", "", holdToken(h)).want(t, 201, "")
	id := strings.TrimPrefix(o.string("id"), rest.PrefixOrder)
	given := &ledger.Ticket{ID: uuid.New(), Event: 1, Seat: w.orders.orders[uuid.MustParse(id)].Lines[0].Seat,
		Transferred: true}
	w.orders.transferred = given
	cookies := []string{
		"order_" + id + "=" + o.string("token"),
		"order_" + uuid.NewString() + "=" + o.string("token"), // token does not match the ID
		"order_=x", "theme=dark",
		rest.PrefixTicket + given.ID.String() + "=" + w.bearer(order.PurposeTicket, given.ID),
	}
	r := w.do("GET", "/v1/orders", "", header("Cookie", strings.Join(cookies, "; "))).want(t, 200, "")
	orders, tickets := r.body["orders"].([]any), r.body["tickets"].([]any)
	if len(orders) != 1 || len(tickets) != 1 || len(w.orders.queried) != 2 {
		t.Fatalf("%s, queried %v", r.text, w.orders.queried)
	}
	one, ticket := orders[0].(map[string]any), tickets[0].(map[string]any)
	if one["id"] != o.string("id") || one["number"] != o.string("number") || one["number"] != id[len(id)-12:] ||
		one["event_name"] != "Demo" || one["quantity"] != 2.0 ||
		one["state"] != "pending_payment" || ticket["place"] != "N-1-1" || ticket["section_name"] != "North" ||
		ticket["row"] != "1" || ticket["number"] != "1" || ticket["state"] != "valid" {
		t.Errorf("%s", r.text)
	}
	if r := w.do("GET", "/v1/orders", "").want(t, 200, ""); string(r.text) != `{"orders":[],"tickets":[]}` {
		t.Errorf("%s", r.text)
	}
}

// If there are too many cookies, only the most recent ones are used.
func TestKnownOrdersAreBounded(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	var cookies []string
	var last uuid.UUID
	for range rest.KnownMax + 20 {
		last = uuid.New()
		cookies = append(cookies, fmt.Sprintf("order_%s=%s", last, w.bearer(order.PurposeOrder, last)))
	}
	w.do("GET", "/v1/orders", "", header("Cookie", strings.Join(cookies, "; "))).want(t, 200, "")
	if len(w.orders.queried) != rest.KnownMax || w.orders.queried[0] != last {
		t.Errorf("%d orders were read, the first is %v, the last cookie is of %v",
			len(w.orders.queried), w.orders.queried[0], last)
	}
}
