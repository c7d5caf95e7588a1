package api

import (
	"encoding/hex"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
)

// buyerMarker is part of every text that the buyer of these tests supplies.
const buyerMarker = "zeldaquux"

// tablesWith returns the tables that contain a text in any column, in any case or as bytes.
func (c *cluster) tablesWith(text string) (tables string) {
	c.t.Helper()
	c.onLedger(func(db *ledger.DB) error {
		return db.SQL().QueryRowContext(c.t.Context(), `SELECT coalesce(string_agg(tablename, ' ' ORDER BY tablename), '')
			FROM pg_tables WHERE schemaname = 'ledger' AND query_to_xml(format(
				'SELECT 1 AS hit FROM ledger.%I t WHERE t::text ~* %L', tablename, $1::text), false, false, '')::text
				LIKE '%<hit>%'`, text+"|"+hex.EncodeToString([]byte(text))).Scan(&tables)
	})
	return tables
}

// buyWithMarker buys three tickets with the marker in every field and header that a buyer can set. It names one ticket
// and returns the other two: one with the order's token, one through a shop's API key.
func (c *cluster) buyWithMarker(slug string, visitor int) uuid.UUID {
	c.t.Helper()
	send := func(method, path, body string, as option) result {
		c.t.Helper()
		r := c.do(0, method, path, strings.ReplaceAll(body, "MARK", buyerMarker), as, key(buyerMarker+uuid.NewString()),
			header("User-Agent", buyerMarker), header("Referer", "https://shop.example/"+buyerMarker),
			header("Accept-Language", buyerMarker), header("X-Request-Id", buyerMarker))
		if r.status >= 300 {
			c.t.Fatalf("%s %s: %s", method, path, r.text)
		}
		return r
	}
	hold := send("POST", "/v1/events/"+slug+"/holds", `{"items":[{"seat":"N-1-1"},{"seat":"N-1-2"},{"seat":"N-1-3"}]}`,
		c.visitor(visitor))
	o := send("POST", "/v1/holds/"+hold.string("id")+"/order",
		`{"buyer":{"name":"MARK","email":"MARK@example.org","language":"MARK"}}`, holdToken(hold))
	path, buyer := "/v1/orders/"+o.string("id"), orderToken(o)
	payment := send("POST", path+"/payments", `{"provider":"sandbox","return_url":"/back?name=MARK"}`, buyer)
	page := payment.string("pay_url")
	if at := strings.Index(page, "/sandbox/"); at >= 0 {
		c.do(0, "POST", page[at:], `{"action":"success"}`, without("Idempotency-Key")).want(c.t, 200, "")
	}
	c.until("the order is issued", func() bool { return send("GET", path, "", buyer).string("state") == "issued" })
	list := decoded[struct{ Tickets []struct{ ID string } }](c.t, send("GET", path+"/tickets", "", buyer))
	send("PUT", path+"/tickets/"+list.Tickets[0].ID+"/holder", `{"name":"MARK","document":"MARK1"}`, buyer)
	for seat, as := range map[string]option{"N-1-2": buyer, "N-1-3": bearerKey(opsKey)} {
		send("POST", path+"/refunds", `{"items":[{"seat":"`+seat+`"}],"reason":"I am ill. MARK"}`, as)
		c.until("the refund is sent", func() bool { return send("GET", path, "", buyer).string("state") == "issued" })
	}
	for _, view := range []string{path, "/v1/events/" + slug + "/changes"} {
		if r := send("GET", view, "", bearerKey(opsKey)); !strings.Contains(string(r.text), "I am ill. "+buyerMarker) {
			c.t.Errorf("%s does not show the reason: %s", view, r.text)
		}
	}
	return uuid.MustParse(strings.TrimPrefix(o.string("id"), rest.PrefixOrder))
}

func TestErasureAndRetentionRemoveAllBuyerText(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	const paid, free = `{"category":"A","type":"adult","face":1000}`, `{"category":"A","type":"adult","face":0}`
	const chart = "section,row,seat,category\nN,1,1,A\nN,1,2,A\nN,1,3,A\n"
	visitor := 0
	for name, remove := range map[string]func(*ledger.DB, uuid.UUID) (ledger.Ended, error){
		"erasure": func(db *ledger.DB, order uuid.UUID) (ledger.Ended, error) {
			return db.Erase(t.Context(), order, "test", true, time.Now())
		},
		"retention": func(db *ledger.DB, _ uuid.UUID) (ledger.Ended, error) {
			return db.Retain(t.Context(), ledger.Retention{}, 100, time.Date(2040, 1, 1, 0, 0, 0, 0, time.UTC))
		},
	} {
		var orders []uuid.UUID
		for slug, price := range map[string]string{name + "-paid": paid, name + "-free": free} {
			c.event(slug, chart, "text/csv", `"adult"`, price)
			c.do(0, "PATCH", "/v1/events/"+slug, `{"refunds_until":"2037-12-01T00:00:00Z"}`, bearerKey(opsKey),
				header("If-Match", "*")).want(t, 200, "")
			c.do(0, "PUT", "/v1/events/"+slug+"/ticket-rules", `{"names":"optional"}`, bearerKey(opsKey)).want(t, 200, "")
			visitor++
			orders = append(orders, c.buyWithMarker(slug, visitor))
		}
		if got, want := c.tablesWith(buyerMarker), "payments refunds sandbox_payments ticket_holders"; got != want {
			t.Errorf("before %s, the buyer's text is in %q, want %q", name, got, want)
		}
		for _, order := range orders {
			c.onLedger(func(db *ledger.DB) error {
				_, err := remove(db, order)
				return err
			})
		}
		if got := c.tablesWith(buyerMarker); got != "" {
			t.Errorf("after %s, the buyer's text is in %s", name, got)
		}
	}
	c.reconcile()
}
