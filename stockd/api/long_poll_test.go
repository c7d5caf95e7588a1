package api

import (
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"ticketrush/stockd/internal/rest"
	resttickets "ticketrush/stockd/internal/rest/tickets"
)

// polled has the fields that the responses about an order and about its tickets share.
type polled struct {
	State   string
	Tickets []struct{ ID string }
}

// startLongPoll sends a long poll, and returns once its headers have arrived. The returned function reads the body.
func (c *cluster) startLongPoll(t *testing.T, node int, path, name, value string) func() polled {
	t.Helper()
	req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, c.nodes[node].String()+path+"?wait_s=20", nil)
	req.Header.Set(name, value)
	resp, err := http.DefaultClient.Do(req) //nolint:bodyclose // the returned function closes it
	if err != nil || resp.StatusCode != http.StatusOK {
		t.Fatalf("long poll of %s: %v, %v", path, resp, err)
	}
	return func() (doc polled) {
		t.Helper()
		defer resp.Body.Close()
		if err := json.NewDecoder(resp.Body).Decode(&doc); err != nil {
			t.Fatal(err)
		}
		return doc
	}
}

func TestLongPoll(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	c.gala("gala", "")
	// paying returns an order that is being paid, its path, and a function that presses a button of the bank at node 0.
	paying := func(t *testing.T, seat string) (result, string, func(string)) {
		hold := c.do(0, "POST", "/v1/events/gala/holds", `{"items":[{"seat":"`+seat+`"}]}`,
			bearerKey(opsKey)).want(t, 201, "")
		order := c.orderOf(hold)
		path := "/v1/orders/" + order.string("id")
		page := c.do(0, "POST", path+"/payments", `{"provider":"sandbox"}`, orderToken(order)).want(t, 201, "")
		return order, path, func(action string) {
			c.do(0, "POST", page.string("pay_url"), `{"action":"`+action+`"}`).want(t, 200, "")
		}
	}
	t.Run("returns the tickets at the issuing node and at another", func(t *testing.T) {
		order, path, press := paying(t, "L-1-1")
		var orders, tickets [2]func() polled
		for node := range 2 {
			orders[node] = c.startLongPoll(t, node, path, "X-Order-Token", order.string("token"))
			tickets[node] = c.startLongPoll(t, node, path+"/tickets", "X-Order-Token", order.string("token"))
		}
		press("success")
		for node := range 2 {
			if o, list := orders[node](), tickets[node](); o.State != "issued" || len(list.Tickets) != 1 {
				t.Errorf("node %d: order %+v, tickets %+v", node, o, list)
			}
		}
		listed := c.do(0, "GET", path+"/tickets?include=svg", "", orderToken(order)).want(t, 200, "")
		ticket := decoded[resttickets.TicketsDoc](t, listed).Tickets[0]
		if image := c.do(0, "GET", ticket.SVG, "", orderToken(order)).want(t, 200, ""); ticket.SVGText != string(image.text) {
			t.Errorf("the list has the barcode %.80q, and its URL %.80q", ticket.SVGText, image.text)
		}
		c.do(0, "GET", path+"/tickets?include=png", "", orderToken(order)).want(t, 422, "invalid")
	})
	t.Run("ends with a declined payment", func(t *testing.T) {
		order, path, press := paying(t, "R-1-1")
		wait := c.startLongPoll(t, 1, path+"/tickets", "X-Order-Token", order.string("token"))
		press("decline")
		if got := wait(); got.State != "pending_payment" || len(got.Tickets) != 0 {
			t.Errorf("got %+v", got)
		}
		c.do(1, "GET", path+"/tickets?wait_s=20", "", orderToken(order)).want(t, 202, "") // nothing to wait for
	})
	t.Run("shows nothing new to a key that was revoked meanwhile", func(t *testing.T) {
		_, path, press := paying(t, "L-1-2")
		probe, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
		c.key("leaving", "", time.Time{}, rest.ScopeBoxOffice)(probe)
		wait := c.startLongPoll(t, 1, path+"/tickets", "Authorization", probe.Header.Get("Authorization"))
		c.revoke(t, "leaving")
		press("success")
		if got := wait(); got.State != "paying" || len(got.Tickets) != 0 {
			t.Errorf("got %+v", got)
		}
	})
	t.Run("returns the unchanged order when the time is up", func(t *testing.T) {
		order, path, _ := paying(t, "R-1-2")
		if got := c.do(1, "GET", path+"?wait_s=1", "", orderToken(order)).want(t, 200, ""); got.string("state") != "paying" {
			t.Errorf("got %s", got.text)
		}
		for _, bad := range []string{"21", "-1", "1.5", "", "soon", "99999999999999999999", "1&wait_s=2"} {
			c.do(1, "GET", path+"?wait_s="+bad, "", orderToken(order)).want(t, 422, "invalid")
		}
		c.do(1, "GET", path+"?wait_s=1", "").want(t, 403, "hold-not-yours")
	})
}
