package api

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/api/shed"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/node"
	"ticketrush/stockd/order"
)

// wrongTokens holds an invalid credential of each kind.
var wrongTokens = map[string][]option{
	"nothing":      nil,
	"hold token":   {header("X-Hold-Token", "sh1.1.bm90aGluZw.bm90aGluZw")},
	"order token":  {header("X-Order-Token", "sh1.1.bm90aGluZw.bm90aGluZw")},
	"order cookie": {header("Cookie", "order_0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a11=made-up")},
	"ticket token": {header("X-Ticket-Token", "st1.made-up")},
	"pass":         {header("Authorization", "WaitingRoom made-up")},
	"API key":      {header("Authorization", "Bearer trk_made_up")},
}

// samplePath returns the route's path with the demo event and random IDs.
func (rt route) samplePath() string {
	id := uuid.NewString()
	return strings.NewReplacer("{ev}", "demo", "/holds/{id}", "/holds/hold_"+id, "{id}", "ord_"+id, "{ticket}", "tkt_"+id,
		"{offer}", "off_"+id, "{provider}", "sandbox").Replace(rt.path)
}

// All slots are occupied. Writes without valid credentials must fail with 401 or 403, without entering the gate.
func TestUnauthenticatedWritesDoNotReachGate(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.orders.fail = order.ErrSignature // for webhooks
	w.limitSlots(t, 1)
	if _, why := w.server.Gate.Enter(shed.Operate, 0); why != shed.Admitted {
		t.Fatal(why)
	}
	before := fmt.Sprint(w.gateState())
	asked := 0
	for asked < 1000 {
		for _, rt := range newServer(Config{}).routes() {
			newcomer := rt.class == shed.Hold && rt.authenticator == nil // its code needs a database lookup
			if rt.class != shed.Buy && rt.class != shed.Hold || newcomer {
				continue
			}
			for name, options := range wrongTokens {
				asked++
				r := w.do(rt.method, rt.samplePath(), `{"link":"made-up"}`, options...)
				if r.status != http.StatusForbidden && r.status != http.StatusUnauthorized {
					t.Fatalf("%s %s with a wrong %s: %d %s", rt.method, rt.path, name, r.status, r.text)
				}
			}
		}
	}
	if after := fmt.Sprint(w.gateState()); after != before {
		t.Errorf("%d writes with invalid tokens changed the gate's state to %s from %s", asked, after, before)
	}
}

// Visitors, holds and IP addresses have separate write allowances, which forged credentials do not increase.
func TestWritesAreLimitedPerClient(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.server.writes = rest.NewRateLimiter(1)
	hold := func(seat int, options ...option) result {
		return w.do("POST", "/v1/events/demo/holds", fmt.Sprintf(`{"items":[{"seat":"N-1-%d"}]}`, seat), options...)
	}
	mine := hold(1, w.admitted(1)).want(t, 201, "")
	hold(3, w.admitted(1)).want(t, 201, "")
	// charged to the pass, not the header
	r := hold(5, w.admitted(1), w.signedByEdge(strings.Repeat("a", 32))).want(t, 429, "rate-limited")
	if r.header.Get("Retry-After") != "1" {
		t.Errorf("%v", r.header)
	}
	// All invalid tokens are charged to the IP address.
	path := "/v1/holds/" + mine.string("id")
	for i := range 2 * addressWriteWeight {
		made := header("Authorization", fmt.Sprint("Bearer trk_", i))
		if i%2 == 0 {
			made = header("X-Hold-Token", fmt.Sprint("sh1.", i))
		}
		r := w.do("DELETE", path, "", made, header("X-Wr-Tid", fmt.Sprintf("%032d", i)))
		if r.status != http.StatusForbidden && r.status != http.StatusUnauthorized {
			t.Fatalf("wrong token %d: %d %s", i, r.status, r.text)
		}
	}
	w.do("DELETE", path, "", header("X-Hold-Token", "sh1.x")).want(t, 429, "rate-limited")
	w.do("DELETE", path, "", bearerKey("trk_x")).want(t, 429, "rate-limited")
	// Valid tokens from the same address still work.
	w.do("PATCH", path, `{"extend":true}`, holdToken(mine)).want(t, 200, "")
	hold(7, w.admitted(2)).want(t, 201, "")
	w.now = w.now.Add(time.Second)
	hold(9, w.admitted(1)).want(t, 201, "")
	hold(11, w.admitted(1)).want(t, 429, "rate-limited")
}

// A valid API key is exempt, because it may belong to a shop with many buyers.
func TestAPIKeyWritesAreNotRateLimited(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.server.writes = rest.NewRateLimiter(1)
	for i := range 3 * addressWriteWeight {
		r := w.do("POST", "/v1/events/demo/holds", `{"best_available":{"quantity":1}}`, bearerKey(sellKey))
		if r.status == http.StatusTooManyRequests {
			t.Fatalf("hold %d: %s", i, r.text)
		}
	}
}

// While a partition changes owners, an edge retries many times a second. The visitor is not charged for that.
func TestEdgeRetriesAreNotRateLimited(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.server.writes = rest.NewRateLimiter(1)
	w.node.fail = fmt.Errorf("node: %w", &node.ErrMoving{})
	for range 20 {
		w.do("POST", "/v1/events/demo/holds", holdBodyOK, w.admitted(1)).want(t, 503, "segment-moving")
	}
	w.node.fail = nil
	w.do("POST", "/v1/events/demo/holds", holdBodyOK, w.admitted(1)).want(t, 201, "")
}

// An IPv6 subscriber controls a whole /64, so all of its addresses share one allowance.
func TestIPv6IsRateLimitedByPrefix(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.server.writes = rest.NewRateLimiter(1)
	hold := func(addr string) result {
		from := func(r *http.Request) { r.RemoteAddr = "[" + addr + "]:5000" }
		return w.do("POST", "/v1/events/demo/holds", holdBodyOK, from)
	}
	for i := range 2 * addressWriteWeight {
		hold(fmt.Sprintf("2001:db8::%x", i+1)).want(t, 403, "admission-required")
	}
	hold("2001:db8::ffff").want(t, 429, "rate-limited")
	hold("2001:db8:0:1::1").want(t, 403, "admission-required")
}
