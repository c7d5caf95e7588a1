package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"ticketrush/stockd/internal/feed"
	"ticketrush/stockd/internal/rest"
	restfeed "ticketrush/stockd/internal/rest/feed"
	"ticketrush/stockd/internal/rest/orders"
)

// readFeed pages through the feed, alternating between the nodes.
func (c *cluster) readFeed(query string, key option) (entries []feed.Entry) {
	c.t.Helper()
	for node, after, more := 0, "", true; more; node++ {
		page := decoded[restfeed.PageDoc](c.t, c.do(node, "GET", "/v1/feed?limit=7"+query+after, "", key).want(c.t, 200, ""))
		entries, after, more = append(entries, page.Entries...), "&after="+page.Next, page.More
	}
	return entries
}

// wantFeed waits for as many of the event's entries that match the filter as types has, and compares their types.
func (c *ownShopTest) wantFeed(filter string, types ...string) (entries []feed.Entry) {
	c.t.Helper()
	c.until("the feed has "+strings.Join(types, ", "), func() bool {
		entries = c.readFeed("&event="+c.slug+"&type="+filter, c.shop)
		return len(entries) >= len(types)
	})
	if !slices.EqualFunc(entries, types, func(e feed.Entry, want string) bool { return e.Type == want }) {
		text, _ := json.Marshal(entries)
		c.t.Fatalf("the feed has %s, want %v", text, types)
	}
	return entries
}

func wantData(t *testing.T, e feed.Entry, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(string(e.Data), part) {
			t.Errorf("%s %s lacks %s", e.Type, e.Data, part)
		}
	}
}

func TestFeed(t *testing.T) {
	t.Parallel()
	c := newOwnShopCluster(t, 2, "STOCKD_FEED=true")
	for slug, test := range map[string]func(*testing.T, *ownShopTest){
		"expiry": feedHasExpiredHolds, "refund": feedHasOrdersAndRefunds, "offer": feedHasOffers, "stock": feedHasStock,
		"poll": feedPollWaitsForAnEntry, "organiser": feedIsLimitedToOrganiser,
	} {
		t.Run(slug, func(t *testing.T) { test(t, newOwnShopTest(t, c, slug)) })
	}
	t.Run("sneakers", func(t *testing.T) { feedHasRestockedGoods(t, newGoodsTest(t, c, "sneakers", "")) })
	ops := bearerKey(opsKey)
	cursor := c.do(0, "GET", "/v1/feed?after=now", "", ops).want(t, 200, "").shows(t, `"entries":[]`).string("next")
	foreign, _ := feed.ParseCursor(cursor)
	foreign.Ledger++
	for _, query := range []string{"after=", "after=5", "after=" + cursor[:20], "after=" + foreign.String(), "limit=0",
		"limit=1001", "wait_s=21", "type=order.sold", "type=", "after=now&after=now"} {
		c.do(0, "GET", "/v1/feed?"+query, "", ops).want(t, 422, "invalid")
	}
	c.do(0, "GET", "/v1/feed?event=none", "", ops).want(t, 404, "not-found")
	oldest := c.readFeed("", ops)[0].Cursor
	c.execute(`SELECT ledger.feed_trim(now(), 2)`)
	c.do(0, "GET", "/v1/feed?after="+oldest, "", ops).want(t, 410, "cursor-expired")
	c.reconcile()
	c.execute(`UPDATE ledger.identity SET generation = generation + 1`)
	c.do(0, "GET", "/v1/feed?after="+cursor, "", ops).want(t, 410, "feed-reset")
	c.ledgerCommand(t, true, "feed", "disable", "--yes")
	c.do(0, "GET", "/v1/feed", "", ops).want(t, 409, "feed-disabled")
}

func feedHasExpiredHolds(t *testing.T, c *ownShopTest) {
	for _, items := range []string{`{"seat":"S-1-1"}`, `{"seat":"S-1-2"},{"area":"floor"}`} {
		released := c.hold(items, "")
		c.do(0, "DELETE", "/v1/holds/"+released.string("id"), "", holdToken(released)).want(t, 204, "")
	}
	var types []string
	for i, items := range []string{`{"seat":"N-1-1"}`, `{"area":"floor","quantity":2}`,
		`{"seat":"N-1-5"},{"area":"floor"}`} {
		hold := c.hold(items, fmt.Sprintf(`,"ttl_s":1,"reference":"cart-%d","metadata":{"size":"42"}`, i))
		types = append(types, "hold.expired")
		wantData(t, c.wantFeed("hold.*", types...)[i], `"hold":"`+hold.string("id"), `"event":"`+hold.string("event"),
			fmt.Sprintf(`"reference":"cart-%d"`, i), `"metadata":{"size":"42"}`)
	}
}

func feedHasOrdersAndRefunds(t *testing.T, c *ownShopTest) {
	hold := c.hold(`{"seat":"N-1-1"}`, `,"reference":"cart","metadata":{"name":"Ada"}`)
	order := c.record(hold, "1", isPaid).want(t, 201, "")
	c.await(order, "issued")
	refund := decoded[orders.OrderDoc](t,
		c.do(0, "POST", "/v1/orders/"+order.string("id")+"/refunds", `{}`, c.shop).want(t, 201, "")).Refunds[0]
	wantData(t, c.wantFeed("refund.*", "refund.decided")[0], `"owed":true`)
	c.execute(`UPDATE ledger.refunds SET state = 'failed' WHERE 'ref_' || id = '` + refund.ID + `'`)
	c.report("1", "refunded", "").want(t, 201, "")
	types := []string{"order.pending_payment", "order.paying", "order.paid", "order.issued", "refund.decided",
		"order.refunding", "refund.failed", "refund.sent", "order.refunded"}
	entries := c.wantFeed("order.*,refund.*", types...)
	for _, e := range entries {
		wantData(t, e, `"order":"`+order.string("id"), `"hold":"`+hold.string("id"), `"reference":"cart"`, "Ada")
	}
	payment := `"provider":"adyen","external":true,"reference":"refund1"`
	wantData(t, entries[2], `"version":3`, `"previous_state":"paying"`, payment)
	wantData(t, entries[4], `"refund":"`+refund.ID, fmt.Sprintf(`"amount":%d`, refund.Amount), `"currency":"EUR"`, payment)
	wantData(t, entries[4], `"owed":false`)
	c.execute(`UPDATE ledger.orders SET metadata = NULL WHERE 'ord_' || id = '` + order.string("id") + `'`)
	c.do(0, "GET", "/v1/feed", "", c.shop).want(t, 200, "").omits(t, "Ada")
}

func feedHasOffers(t *testing.T, c *ownShopTest) {
	late := c.hold(`{"seat":"N-1-1"}`, `,"ttl_s":1`)
	c.awaitFree(0)
	c.hold(`{"seat":"N-1-1"}`, "")
	order := c.record(late, "1", isPaid).want(t, 201, "")
	wantData(t, c.wantFeed("order.seats_offered", "order.seats_offered")[0], order.string("id"))
}

func feedHasStock(t *testing.T, c *ownShopTest) {
	c.slug, c.path = "goods", "/v1/events/goods"
	c.event(c.slug, "section,row,seat,category,capacity\nsmall,,,A,2\nlarge,,,A,1\n", "text/csv", `"adult"`,
		`{"category":"A","type":"adult","face":100}`)
	c.record(c.hold(`{"area":"small"}`, ""), "1", isPaid).want(t, 201, "")
	c.record(c.hold(`{"area":"small"}`, ""), "2", isPaid).want(t, 201, "")
	types := []string{"area.sold_out"}
	wantData(t, c.wantFeed("area.*,event.*", types...)[0], `"area":"small"`, `"event_slug":"goods"`)
	c.await(c.record(c.hold(`{"area":"large"}`, ""), "3", isPaid), "issued")
	types = append(types, "area.sold_out", "event.sold_out")
	c.wantFeed("area.*,event.*", types...)
	c.report("3", "refunded", "").want(t, 201, "")
	types = append(types, "area.restocked", "event.restocked")
	wantData(t, c.wantFeed("area.*,event.*", types...)[3], `"area":"large"`)
	c.do(0, "PUT", c.path+"/areas/small", `{"capacity":3,"reason":"delivery"}`, bearerKey(opsKey))
	wantData(t, c.wantFeed("area.*,event.*", append(types, "area.restocked")...)[5], `"area":"small"`)
}

func feedHasRestockedGoods(t *testing.T, c *ownShopTest) {
	var types []string
	wantNext := func(next string) {
		t.Helper()
		types = append(types, next)
		wantData(t, c.wantFeed("area.*,event.*", types...)[len(types)-1], `"area":"EU43/W"`)
	}
	setQuantity := func(n int) {
		c.do(0, "PUT", c.path+"/areas/EU43%2FW", fmt.Sprintf(`{"capacity":%d}`, n), bearerKey(opsKey)).want(t, 200, "")
	}
	_, damaged := c.buy(`{"sku":"EU43/W"}`, "1")
	_, returned := c.buy(`{"sku":"EU43/W"}`, "2")
	wantNext("area.sold_out")
	c.do(0, "POST", damaged+"/refunds", `{"restock":false}`, c.shop).want(t, 201, "")
	c.do(0, "POST", returned+"/refunds", `{}`, c.shop).want(t, 201, "")
	wantNext("area.restocked")
	c.awaitUnsold()
	setQuantity(1) // the unit that is written off
	wantNext("area.sold_out")
	setQuantity(5)
	wantNext("area.restocked")

	// After a chargeback, the buyer has the money already.
	c.report("1", "charged_back", "").want(t, 201, "")
	entries := c.wantFeed("refund.decided", "refund.decided", "refund.decided")
	wantData(t, entries[0], `"owed":false`)
	wantData(t, entries[1], `"owed":true`)
}

func feedPollWaitsForAnEntry(t *testing.T, c *ownShopTest) {
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet,
		c.nodes[1].String()+"/v1/feed?after=now&wait_s=20&type=order.paid&event="+c.slug, nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Authorization", "Bearer "+opsKey)
	response, err := http.DefaultClient.Do(request) // returns with the headers
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	order := c.record(c.hold(`{"seat":"N-1-1"}`, ""), "1", isPaid).want(t, 201, "")
	var page restfeed.PageDoc
	if err := json.NewDecoder(response.Body).Decode(&page); err != nil || len(page.Entries) != 1 {
		t.Fatalf("the long poll returned %+v, %v", page, err)
	}
	wantData(t, page.Entries[0], order.string("id"))
}

func feedIsLimitedToOrganiser(t *testing.T, c *ownShopTest) {
	c.record(c.hold(`{"seat":"N-1-1"}`, ""), "1", isPaid).want(t, 201, "")
	c.wantFeed("order.paid", "order.paid")
	arts := c.key("arts", "arts", time.Time{}, rest.ScopeSell)
	if entries := c.readFeed("", arts); len(entries) > 0 {
		t.Errorf("an organiser without events reads %d entries", len(entries))
	}
	c.do(0, "GET", "/v1/feed?event="+c.slug, "", arts).want(t, 403, "forbidden")
	c.execute(`UPDATE ledger.events SET organiser = 'arts' WHERE slug = '` + c.slug + `'`)
	if entries := c.readFeed("&type=order.paid", arts); len(entries) != 1 {
		t.Errorf("an organiser with one sale reads %d entries", len(entries))
	}
}

// ledgerCommand runs a stockd command on the cluster's ledger, and returns its output.
func (c *cluster) ledgerCommand(t *testing.T, succeeds bool, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), c.runs[0].cmd.Path, args...)
	cmd.Env = append(os.Environ(), "STOCKD_POSTGRES="+c.dsn)
	out, err := cmd.CombinedOutput()
	if (err == nil) != succeeds {
		t.Fatalf("stockd %v: %v: %s", args, err, out)
	}
	return string(out)
}
