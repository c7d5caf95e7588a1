package api

import (
	"encoding/json"
	"strings"
	"testing"

	"ticketrush/stockd/internal/rest"
)

// taxedPrices has an included rate with another rate for the fee, an added rate, and a price with only a tax amount.
const taxedPrices = `{"prices":[
	{"category":"A","type":"adult","face":"107.00","fee":"2.38","tax_rate":7,"fee_tax_rate":"19 %","tax_included":true},
	{"category":"A","type":"child","face":4000,"fee":0,"tax_rate":8.875},
	{"category":"B","type":"adult","face":5000,"fee":0,"tax":500}]}`

// taxedSeats are in one segment. taxedItems spans two, and has one ticket at each of taxedPrices.
const (
	taxedSeats = `{"seat":"N-1-1"},{"seat":"N-1-2","type":"child"}`
	taxedItems = taxedSeats + `,{"area":"floor"}`
)

func TestTaxByRate(t *testing.T) {
	t.Parallel()
	c := newOwnShopCluster(t, 2)
	for slug, run := range map[string]func(*testing.T, *ownShopTest){
		"refunds": refundsKeepRates, "discounts": discountsKeepRates, "terms": holdsKeepRates, "waiver": waiverKeepsPrice,
	} {
		t.Run(slug, func(t *testing.T) {
			c.t = t
			shop := newOwnShopTest(t, c, slug)
			c.change(slug, taxedPrices).want(t, 200, "").shows(t, "107.00 EUR + 2.38 fee (7 % included, fee 19 %)",
				`"face":10000,"fee":200,"tax":738,"tax_rate":7,"fee_tax_rate":19,"fee_tax":38,"tax_included":true`)
			c.until("both nodes have the rates", func() bool {
				return strings.Contains(string(c.do(1, "GET", shop.path, "").text), "tax_rate")
			})
			run(t, shop)
		})
	}
	c.t = t
	c.reconcile()
}

// wantTax checks the legs, accounts and amounts of an order's tax postings with a kind of source.
func (c *ownShopTest) wantTax(order result, source, want string) {
	c.t.Helper()
	if got := c.query(`SELECT coalesce(string_agg(concat_ws(' ', leg, debit, credit, amount), ', ' ORDER BY leg), '')
		FROM ledger.transfers WHERE order_id = $1 AND starts_with(source, $2) AND (debit ~ '^2300' OR credit ~ '^2300')`,
		strings.TrimPrefix(order.string("id"), rest.PrefixOrder), source); got != want {
		c.t.Errorf("%s posts %q, want %q", source, got, want)
	}
}

// wantLines checks an order's lines: face, fee, tax, the two rates, the fee's tax, and the list price.
func (c *ownShopTest) wantLines(order result, want ...string) {
	c.t.Helper()
	if got := c.query(`SELECT string_agg((face, fee, tax, tax_rate, fee_tax_rate, fee_tax, list_face, list_fee,
		list_tax)::text, ' ' ORDER BY seat) FROM ledger.order_lines WHERE order_id = $1`,
		strings.TrimPrefix(order.string("id"), rest.PrefixOrder)); got != strings.Join(want, " ") {
		c.t.Errorf("the lines are %s, want %s", got, want)
	}
}

func refundsKeepRates(t *testing.T, c *ownShopTest) {
	order := c.record(c.hold(taxedItems, ""), "1", isPaid).want(t, 201, "").shows(t, `"total":20793`, `"tax_rate":8.875`)
	c.await(order, "issued")
	c.wantTax(order, "order:", "3 1200 2300 500, 20001 1200 2300:7 700, 20002 1200 2300:8.875 355, 20003 1200 2300:19 38")
	c.do(0, "POST", "/v1/orders/"+order.string("id")+"/refunds", `{"items":[{"seat":"N-1-2"}]}`, c.shop).want(t, 201, "")
	c.wantTax(order, "refund:", "20001 2300:8.875 2500 355")
	c.report("1", "charged_back", "").want(t, 201, "")
	c.wantTax(order, "dispute:", "3 2300 5200 500, 20001 2300:7 5200 700, 20002 2300:19 5200 38")
	c.awaitFree(0)
}

func discountsKeepRates(t *testing.T, c *ownShopTest) {
	code := saleCode(c.codes(c.slug, "ten", 1, `"uses":0,"discount":{"amount":1000}`)[0])
	hold := func(items string) result {
		return c.do(0, "POST", c.path+"/holds", `{"items":[`+items+`]}`, c.shop, code).want(t, 201, "")
	}
	adult, child := "(9065,200,673,7000,19000,38,10000,200,738)", "(3000,0,266,8875,8875,0,4000,0,355)"
	wide := c.orderOf(hold(taxedItems))
	c.wantLines(wide, adult, child, "(4000,0,400,,,,5000,0,500)")
	c.pay(0, wide)
	c.wantTax(wide, "order:", "3 1200 2300 400, 20001 1200 2300:7 635, 20002 1200 2300:8.875 266, 20003 1200 2300:19 38")
	c.wantLines(c.orderOf(hold(`{"seat":"N-1-3"},{"seat":"N-1-4","type":"child"}`)), adult, child)
	external := c.record(hold(`{"seat":"N-1-5","type":"child"}`), "1", isPaid).want(t, 201, "")
	c.await(external, "issued")
	c.wantLines(external, child)
}

func holdsKeepRates(t *testing.T, c *ownShopTest) {
	prices, err := json.Marshal(map[string]any{"prices": c.do(0, "GET", c.path, "").body["prices"]})
	if err != nil {
		t.Fatal(err)
	}
	c.change(c.slug, string(prices)).want(t, 200, "").shows(t, `!"member"`)
	c.change(c.slug, `{"prices":[{"category":"A","type":"adult","face":5000,"tax_rate":119}]}`).
		want(t, 422, "invalid").shows(t, "/prices/0/tax_rate", "from 0 to 100")
	hold := c.hold(taxedSeats, "").shows(t, `"tax_rate":7,`)
	c.change(c.slug, `{"prices":[{"category":"A","type":"adult","face":10700,"tax_rate":0.19}]}`).want(t, 200, "").
		shows(t, "If you mean 19 %")
	c.wantLines(c.orderOf(hold), "(10000,200,738,7000,19000,38,,,)", "(4000,0,355,8875,8875,0,,,)")
}

func waiverKeepsPrice(t *testing.T, c *ownShopTest) {
	order, path := c.order(taxedItems)
	c.do(0, "POST", path+"/payments", deskPayment("free"), c.clerk).want(t, 201, "")
	c.wantLines(order, "(0,0,0,7000,19000,0,10000,200,738)", "(0,0,0,8875,8875,0,4000,0,355)", "(0,0,0,,,,5000,0,500)")
	c.wantTax(order, "order:", "")
}
