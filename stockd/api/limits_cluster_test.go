package api

import (
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
)

// concurrentHolds is the number of simultaneous holds of one buyer.
const concurrentHolds = 1000

// floorChart has one area that is large enough for all holds and is split across several owners.
const floorChart = `{"format":"ticketrush-chart/1","name":"Field","width":100,"height":100,"focal":{"x":50,"y":0},
	"categories":[{"name":"A","color":"#aa0000"}],"sections":[],
	"areas":[{"id":"floor","name":"Floor","category":"A","capacity":6000,"polygon":[[0,0],[100,0],[100,50]]}]}`

// TestLimitsOverThreeNodes sends 1,000 concurrent holds of one buyer to three real nodes that share the stock. For each
// kind of limit, exactly the limit must be granted, and releasing the holds must reset the quotas.
func TestLimitsOverThreeNodes(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, "STOCKD_ACCOUNT_KEYS="+siteKeys())
	c.limitedEvent(`{"tid":7,"account":5,"document":3}`)
	for _, tc := range []struct {
		dimension string
		limit     int
		visitor   func(i int) int
		account   func(i int) string
		document  func(i int) string
	}{
		{"tid", 7, same(1), named("a"), named("TIDDOC")},
		{"account", 5, apart(1000), always("u_812"), named("ACCDOC")},
		{"document", 3, apart(3000), named("b"), always("X1234567")},
	} {
		t.Run(tc.dimension, func(t *testing.T) {
			c.t = t
			now := time.Now()
			granted := c.holdConcurrently(func(i int) (string, []option) {
				body := fmt.Sprintf(`{"buyer":{"documents":[%q]},"items":[{"area":"floor"}]}`, tc.document(i))
				return body, []option{c.visitor(tc.visitor(i)), accountToken(t, tc.account(i), now, time.Hour)}
			}, func(r result) { r.wantLimit(t, tc.dimension, float64(tc.limit), float64(tc.limit)) })
			if len(granted) != tc.limit {
				t.Fatalf("%d holds were granted, the limit is %d", len(granted), tc.limit)
			}
			c.reconcile()
			for i, h := range granted {
				c.do(i, "DELETE", "/v1/holds/"+h.string("id"), "", holdToken(h)).want(t, 204, "")
			}
			if n := c.quotaTotal(); n != 0 {
				t.Fatalf("the quota total is %d after all holds were released", n)
			}
		})
	}
	c.t = t
	c.reconcile()
}

func same(n int) func(int) int { return func(int) int { return n } }

func apart(n int) func(int) int { return func(i int) int { return n + i } }

func always(s string) func(int) string { return func(int) string { return s } }

func named(p string) func(int) string {
	return func(i int) string { return fmt.Sprintf("%s%04d", p, i) }
}

// holdConcurrently sends concurrentHolds holds at once, spread over all nodes and each with its own key. It returns the
// granted holds and calls onRejected for the others.
func (c *cluster) holdConcurrently(build func(i int) (body string, who []option),
	onRejected func(result)) (granted []result) {
	c.t.Helper()
	type request struct {
		body string
		who  []option
	}
	requests := make([]request, concurrentHolds)
	for i := range requests {
		requests[i].body, requests[i].who = build(i)
	}
	answers := make([]result, concurrentHolds)
	var all sync.WaitGroup
	begin := make(chan struct{})
	for i, r := range requests {
		all.Go(func() {
			<-begin
			answers[i] = c.do(i, "POST", "/v1/events/limits/holds", r.body, append(r.who, key(uuid.NewString()))...)
		})
	}
	close(begin)
	all.Wait()
	for _, a := range answers {
		if a.status == http.StatusCreated {
			granted = append(granted, a)
		} else {
			onRejected(a)
		}
	}
	return granted
}

// limitedEvent puts floorChart on sale with the given purchase limits.
func (c *cluster) limitedEvent(limits string) {
	c.t.Helper()
	plan := c.do(0, "POST", "/v1/charts?name=field", floorChart, bearerKey(opsKey),
		header("Content-Type", "application/json")).want(c.t, 201, "")
	c.do(0, "POST", "/v1/events",
		fmt.Sprintf(`{"slug":"limits","name":"Night","chart":%q,"starts_at":"2037-12-24T19:00:00Z","currency":"EUR","room":"e2e",
		"types":["adult"],"prices":[{"category":"A","type":"adult","face":8500}],"limits":%s,"area_share":500,"open":true}`, plan.string("id"), limits), bearerKey(opsKey)).want(c.t, 201, "")
	for i := range c.nodes {
		c.until("event is known", func() bool { return c.raw(i, "/v1/events/limits") == http.StatusOK })
	}
}

// quotaTotal returns the sum of all purchase limit counters in the ledger.
func (c *cluster) quotaTotal() (n int) {
	c.t.Helper()
	db, err := ledger.Open(c.t.Context(), c.dsn, ledger.Options{})
	if err != nil {
		c.t.Fatal(err)
	}
	defer db.Close()
	if err := db.SQL().QueryRowContext(c.t.Context(),
		`SELECT coalesce(sum(abs(n)), 0) FROM ledger.quota`).Scan(&n); err != nil {
		c.t.Fatal(err)
	}
	return n
}
