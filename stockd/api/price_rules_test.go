package api

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"ticketrush/stockd/internal/rest/events"
)

// TestPriceRules covers the rules that apply where prices meet codes, allocations, guests and late payments.
func TestPriceRules(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, "STOCKD_ACCOUNT_KEYS="+siteKeys())
	for _, step := range []struct {
		name string
		run  func(*testing.T, *cluster)
	}{
		{"discounted prices are shown", showsDiscountedPrices}, {"per_buyer counts accounts", countsCodeUsesPerAccount},
		{"first price warns", warnsOfFirstPrice}, {"guests get a type on sale", invitesWithTypeOnSale},
		{"guest list limit", limitsGuestTickets}, {"late payer keeps the category", offersNoWorseCategory},
	} {
		t.Run(step.name, func(t *testing.T) { c.t = t; step.run(t, c) })
	}
	c.t = t
	c.reconcile()
}

func showsDiscountedPrices(t *testing.T, c *cluster) {
	c.gala("shown", "")
	code := saleCode(c.codes("shown", "quarter", 1, `"discount":{"percent":25}`)[0])
	for _, path := range []string{"/v1/events/shown", "/v1/events/shown/map"} {
		c.do(0, "GET", path, "", code).want(t, 200, "").shows(t, `"face":7500`, `!"face":10000`)
		c.do(0, "GET", path, "").want(t, 200, "").shows(t, `"face":10000`, `!"face":7500`)
	}
}

func countsCodeUsesPerAccount(t *testing.T, c *cluster) {
	roomless := strings.NewReplacer(`"room":"e2e",`, "", `"slug":"with-room"`, `"slug":"accounts"`)
	c.do(0, "POST", "/v1/events", roomless.Replace(c.gala("with-room", "")), bearerKey(opsKey)).want(t, 201, "")
	code := saleCode(c.codes("accounts", "once", 1, `"uses":0,"per_buyer":1,"discount":{"percent":10}`)[0])
	take := func(who ...option) result {
		return c.do(0, "POST", "/v1/events/accounts/holds", `{"items":[{"area":"floor","type":"adult"}]}`,
			append(who, code)...)
	}
	account := func(name string) option { return accountToken(t, name, time.Now(), 10*time.Minute) }
	take().shows(t, `"reason":"missing"`, "limited per account")
	take(account("a")).want(t, 201, "")
	take(account("a")).wantLimit(t, "code_buyer", 1, 1)
	take(account("b")).want(t, 201, "")
}

func warnsOfFirstPrice(t *testing.T, c *cluster) {
	const path = "/v1/events/unpriced"
	ops := bearerKey(opsKey)
	onlyA := strings.NewReplacer(`,{"category":"B","type":"adult","face":4000}`, "", `"priced"`, `"unpriced"`)
	c.do(0, "POST", "/v1/events", onlyA.Replace(c.gala("priced", "")), ops).want(t, 201, "")
	c.do(0, "PUT", path+"/allocations/presale", `{"access":"code"}`, ops)
	c.do(0, "POST", path+"/moves", `{"to":"presale","sections":["L"]}`, ops).want(t, 201, "").shows(t, "!has no price")
	c.do(0, "POST", path+"/moves", `{"from":"public","to":"presale"}`, ops).want(t, 201, "").
		shows(t, `Category \"B\" has no price`)
	for _, query := range []string{"?dry_run=true", ""} {
		c.change("unpriced"+query, `{"prices":[{"category":"B","type":"adult","face":4000}]}`).want(t, 200, "").
			shows(t, `Category \"B\" had no price`, "is public now")
	}
	c.change("unpriced", `{"prices":[{"category":"B","type":"insider","face":3000}]}`).shows(t, "!had no price")
}

func invitesWithTypeOnSale(t *testing.T, c *cluster) {
	c.gala("invited", `,"access":[{"type":"insider","access":"nobody"}]`)
	invite := func(query, guest string) result {
		return c.do(0, "POST", "/v1/events/invited/guests"+query, `{"guests":[`+guest+`]}`, bearerKey(opsKey))
	}
	invite("?type=insider", `{"name":"Guest A"}`).want(t, 422, "invalid").shows(t, "is off sale")
	invite("", `{"name":"Guest A","type":"insider"}`).want(t, 422, "invalid").shows(t, "is off sale")
	invite("", `{"name":"Guest A"}`).want(t, 201, "").shows(t, `"type":"adult"`, "!insider")
}

func limitsGuestTickets(t *testing.T, c *cluster) {
	c.gala("many", "")
	invite := func(guests int) result {
		list := []string{"name,tickets"}
		for i := range guests {
			list = append(list, fmt.Sprintf("Guest %d,50", i))
		}
		return c.do(0, "POST", "/v1/events/many/guests?dry_run=true&type=adult", strings.Join(list, "\n"),
			bearerKey(opsKey), header("Content-Type", "text/csv"))
	}
	invite(200).shows(t, "!A list can have at most")
	invite(201).want(t, 422, "invalid").shows(t, "at most 10000 tickets, and this one has 10050")
}

// offersNoWorseCategory pays late for seats of category A that were discounted below the price of B.
func offersNoWorseCategory(t *testing.T, c *cluster) {
	c.gala("late", "")
	code := saleCode(c.codes("late", "cheap", 1, `"uses":0,"discount":{"percent":80}`)[0])
	take := func(seat string, who ...option) result {
		body := fmt.Sprintf(`{"ttl_s":%d,"items":[{"type":"adult","seat":%q}]}`, events.TtlMin+3, seat)
		return c.do(0, "POST", "/v1/events/late/holds", body, who...).want(t, 201, "")
	}
	read := func(order result) result {
		return c.do(0, "GET", "/v1/orders/"+order.string("id"), "", orderToken(order))
	}
	press := func(page, action string) {
		c.do(0, "POST", page, `{"action":"`+action+`"}`, without("Idempotency-Key")).want(t, 200, "")
	}
	var orders []result
	var pages []string
	for i, seat := range []string{"L-1-1", "L-1-2"} {
		order := c.orderOf(take(seat, c.visitor(i), code))
		_, page, _ := strings.Cut(c.do(0, "POST", "/v1/orders/"+order.string("id")+"/payments",
			`{"provider":"sandbox","return_url":"/tickets"}`, orderToken(order)).want(t, 201, "").string("pay_url"), "/sandbox/")
		orders, pages = append(orders, order), append(pages, "/sandbox/"+page)
		press(pages[i], "decline")
	}
	for _, order := range orders {
		c.until("the order expires", func() bool { return read(order).string("state") == "expired" })
	}
	c.until("another buyer has the seats", func() bool {
		return c.do(0, "POST", "/v1/events/late/holds", adults("L-1-1", "L-1-2"), c.visitor(9)).status == 201
	})
	press(pages[0], "after-all")
	c.until("other seats are offered", func() bool { return read(orders[0]).body["offer"] != nil })
	read(orders[0]).shows(t, `!"category":"B"`)

	c.change("late", `{"remove_prices":[{"category":"A","type":"adult"}]}`).want(t, 200, "")
	press(pages[1], "after-all")
	c.until("the late payment is settled", func() bool {
		order := read(orders[1])
		return order.body["offer"] != nil || order.string("state") == "refunded"
	})
	read(orders[1]).shows(t, `!"category":"B"`)
}
