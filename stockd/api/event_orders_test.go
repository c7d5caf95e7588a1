package api

import (
	"fmt"
	"maps"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/orders"
)

func (c *ownShopTest) page(query string) orders.PageDoc {
	c.t.Helper()
	return decoded[orders.PageDoc](c.t, c.do(0, "GET", c.path+"/orders?"+query, "", c.shop))
}

// listed returns the IDs on all pages. It calls between after each page but the last.
func (c *ownShopTest) listed(query string, between func(last string)) (ids []string) {
	c.t.Helper()
	for cursor := ""; ; {
		page := c.page(query + cursor)
		for _, o := range page.Orders {
			ids = append(ids, o.ID)
		}
		if !page.HasMore {
			return ids
		}
		cursor = "&starting_after=" + page.NextCursor
		between(page.NextCursor)
	}
}

// sell records a paid order with one unit, and waits until it is issued.
func (c *ownShopTest) sell(reference, annotations string) result {
	c.t.Helper()
	hold := c.hold(`{"area":"floor"}`, annotations)
	order := c.do(0, "POST", "/v1/holds/"+hold.string("id")+"/payments",
		fmt.Sprintf(`{"provider":"adyen","reference":%q,"paid":true}`, reference), c.shop, holdToken(hold))
	c.await(order.want(c.t, 201, ""), "issued")
	return order
}

// sellAtDesk sells one unit for cash.
func (c *ownShopTest) sellAtDesk(reference string) result {
	c.t.Helper()
	order, path := c.order(`{"area":"floor"}`)
	c.do(0, "POST", path+"/payments", `{"provider":"desk","method":"cash","reference":"`+reference+`"}`, c.clerk).
		want(c.t, 201, "")
	c.until("it is issued", func() bool { return c.do(0, "GET", path, "", c.clerk).string("state") == "issued" })
	return order
}

func TestEventOrders(t *testing.T) {
	t.Parallel()
	c := newOwnShopCluster(t, 2)
	for slug, test := range map[string]func(*testing.T, *ownShopTest){
		"filters": listIsFiltered, "paging": pagesSurviveWrites, "invalid": badListQueriesAreRejected,
		"references": referencesAreFound, "rare": rareProviderTakesSeveralRequests,
	} {
		t.Run(slug, func(t *testing.T) { test(t, newOwnShopTest(t, c, slug)) })
	}
}

func listIsFiltered(t *testing.T, c *ownShopTest) {
	a := c.sell("=a/b: c", `,"reference":"WEB-1","metadata":{"cart":"7"}`).string("id")
	b := c.sell("b", `,"reference":"WEB-1"`).string("id")
	desk := c.sellAtDesk("Slip-9").string("id")
	open, path := c.order(`{"seat":"N-1-1"}`)
	c.do(0, "POST", path+"/payments", `{"provider":"sandbox"}`, orderToken(open)).want(t, 201, "")
	paying := open.string("id")
	c.do(0, "POST", "/v1/orders/"+a+"/refunds", "", c.shop).want(t, 201, "")
	newOwnShopTest(t, c.cluster, "other").sell("elsewhere", `,"reference":"WEB-1"`)
	second := c.page("payment_reference=b").Orders[0].CreatedAt
	for query, want := range map[string][]string{
		"": {paying, desk, b, a}, "state=issued": {desk, b}, "state=refunding": {a}, "state=stuck": nil,
		"reference=WEB-1": {b, a}, "reference=web-1": nil, "reference=WEB-1&state=issued": {b},
		"provider=adyen": {b, a}, "provider=desk": {desk}, "provider=sandbox": {paying}, "provider=mollie": nil,
		"payment_reference=%3Da/b:+c": {a}, "payment_reference=slip-9": {desk}, "payment_reference=elsewhere": nil,
		"payment_reference=b&provider=desk": nil, "payment_reference=b&reference=WEB-2": nil,
		"created_from=" + second: {paying, desk, b}, "created_before=" + second: {a},
	} {
		for _, limit := range []string{"limit=1&", "limit=100&"} {
			if got := c.listed(limit+query, func(string) {}); !slices.Equal(got, want) {
				t.Errorf("%s%s: %v, want %v", limit, query, got, want)
			}
		}
	}
	if page := c.page("created_before=" + second + "&starting_after=" + paying); len(page.Orders) != 1 {
		t.Errorf("a cursor overrides created_before: %+v", page)
	}
	all := c.do(0, "GET", c.path+"/orders?limit=4", "", c.shop)
	got := maps.Clone(all.body["orders"].([]any)[3].(map[string]any))
	want := c.do(0, "GET", "/v1/orders/"+a, "", c.shop).body
	delete(got, "created_at")
	delete(want, "token")
	if !reflect.DeepEqual(got, want) || got["refunds"] == nil || got["metadata"] == nil || all.body["has_more"] != false ||
		strings.Contains(string(all.text), "pay_url") {
		t.Errorf("the list is %s, and the order %v", all.text, want)
	}
}

func pagesSurviveWrites(t *testing.T, c *ownShopTest) {
	var want []string
	for i := range 11 {
		want = append(want, c.sell(fmt.Sprint("p", i), "").string("id"))
	}
	if page := c.page(""); len(page.Orders) != 10 || !page.HasMore {
		t.Errorf("the default page has %d orders", len(page.Orders))
	}
	// The orders of one batch share their creation time.
	c.execute(`UPDATE ledger.orders SET created_at = now() - interval '1 hour'
		WHERE event = (SELECT id FROM ledger.events WHERE slug = 'paging')`)
	slices.Sort(want)
	slices.Reverse(want)
	got := c.listed("limit=3&state=issued", func(last string) {
		c.sell("after "+last, "")
		c.do(0, "POST", "/v1/orders/"+last+"/refunds", "", c.shop).want(t, 201, "")
	})
	if !slices.Equal(got, want) {
		t.Errorf("the pages have %v, want %v", got, want)
	}
	if got := c.listed("limit=2", func(string) {}); !slices.Equal(got[3:], want) {
		t.Errorf("with mixed states, the pages have %v, want three new orders and %v", got, want)
	}
}

func rareProviderTakesSeveralRequests(t *testing.T, c *ownShopTest) {
	older, newer := c.sell("rare 1", "").string("id"), c.sell("rare 2", "").string("id")
	// The newer order is the last that the second request examines.
	c.execute(`SET LOCAL session_replication_role = replica;
		INSERT INTO ledger.orders(id, event, hold, state, ver, buyer_ref, total, currency, hold_until, created_at)
		SELECT gen_random_uuid(), event, hold, ledger.order_state('expired'), 1, '', 0, currency, hold_until,
			created_at + interval '1 second' FROM ledger.orders, generate_series(1, 3999) WHERE 'ord_' || id = '` + newer + `'`)
	if page := c.page("provider=adyen"); len(page.Orders) != 0 || !page.HasMore {
		t.Errorf("the first page is %+v, want an empty one with a cursor", page)
	}
	requests := 1
	if got := c.listed("provider=adyen", func(string) { requests++ }); !slices.Equal(got, []string{newer, older}) ||
		requests != 3 {
		t.Errorf("%d requests listed %v, want 3 requests, %s and %s", requests, got, newer, older)
	}
}

func badListQueriesAreRejected(t *testing.T, c *ownShopTest) {
	foreign := newOwnShopTest(t, c.cluster, "foreign").sell("foreign", "").string("id")
	for _, query := range []string{
		"state=sold", "state=none", "state=", "state=paid&state=issued", "reference=", "reference=%00", "reference=%ff",
		"payment_reference=" + strings.Repeat("x", 201), "provider=Adyen", "limit=0", "limit=101", "limit=ten",
		"limit=4294967297", "created_from=2026-06-01", "created_before=2026-06-01T00:00:00+02:00",
		"created_from=0000-01-01T00:00:00Z", "created_before=2026-06-01T00:00:00Z&created_from=2026-06-02T00:00:00Z",
		"starting_after=", "starting_after=7", "starting_after=ord_0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a11",
		"starting_after=" + foreign,
	} {
		name, _, _ := strings.Cut(query, "=")
		c.do(0, "GET", c.path+"/orders?"+query, "", c.shop).want(t, 422, "invalid").shows(t, `"pointer":"`+name+`"`)
	}
}

func referencesAreFound(t *testing.T, c *ownShopTest) {
	const payment, reference, value = "=PSP  81/5:é", "Order #１001", "customer 77"
	sold := c.sell(payment, fmt.Sprintf(`,"reference":%q,"metadata":{"account":%q}`, reference, value))
	desk, ops := c.sellAtDesk("Slip-12"), bearerKey(opsKey)
	found := c.finds(c.clerk, sold.string("number"), payment, reference, value).Orders[0]
	if found.FoundBy != "metadata" || found.Reference != reference || !strings.Contains(string(found.Metadata), value) ||
		!slices.Equal(found.PaymentReferences, []string{payment}) {
		t.Errorf("%+v", found)
	}
	c.finds(c.clerk, "", "account", "customer")
	if refs := c.finds(c.clerk, desk.string("number"), "slip-12").Orders[0].PaymentReferences; len(refs) != 1 {
		t.Errorf("the box office's references are %v", refs)
	}
	for typed, order := range map[string]result{payment: sold, reference: sold, value: sold, "slip-12": desk} {
		r := c.do(0, "GET", "/admin/finance/detail?of="+url.QueryEscape(typed), "", ops).want(t, 200, "")
		r.shows(t, strings.TrimPrefix(order.string("id"), "ord_"))
		if !strings.Contains(strings.ToLower(string(r.text)), strings.ToLower(typed)) {
			t.Errorf("the detail does not show %q: %s", typed, r.text)
		}
	}
	c.do(0, "GET", "/admin/finance/detail?of=paid", "", ops).want(t, 404, "not-found")

	const export = "/admin/finance/exports/"
	rows := strings.Split(string(c.do(0, "GET", export+"orders?event="+c.slug, "", ops).want(t, 200, "").text), "\r\n")
	want := []string{",charged_back,reference,metadata,provider,payment_reference",
		`,` + reference + `,"{""account"": ""customer 77""}",adyen,'` + payment, ",,,desk,Slip-12", ""}
	if !slices.EqualFunc(rows, want, strings.HasSuffix) {
		t.Errorf("the export is %q, want rows that end in %q", rows, want)
	}
	c.do(0, "GET", export+"orders?event=unknown", "", ops).want(t, 422, "invalid")
	ignored := c.do(0, "GET", export+"settlement?event="+c.slug, "", ops).want(t, 200, "")
	if warning := ignored.header.Get(rest.WarningHeader); !strings.Contains(warning, "event is ignored") {
		t.Errorf("the warning is %q", warning)
	}
}
