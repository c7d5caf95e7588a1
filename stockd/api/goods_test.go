package api

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"ticketrush/ledger"
	"ticketrush/ledger/db"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/orders"
	"ticketrush/stockd/stock"
)

const sneakers = `[{"sku":"EU42","name":"Runner <42>","quantity":3,"face":13900,"fee":100,"tax":2660},
	{"sku":"EU43/W","quantity":2,"face":"149.00"}]`

func goodsBody(slug, stock, more string) string {
	return fmt.Sprintf(`{"slug":%q,"name":"Drop","currency":"EUR","stock":%s,"open":true%s}`, slug, stock, more)
}

// newGoodsTest puts sneakers on sale. more has further fields of the event, each with a leading comma.
func newGoodsTest(t *testing.T, c *cluster, slug, more string) *ownShopTest {
	c.do(0, "POST", "/v1/events", goodsBody(slug, sneakers, more), bearerKey(opsKey)).want(t, 201, "")
	for i := range c.nodes {
		c.until("the sale is known", func() bool { return c.raw(i, "/v1/events/"+slug) == http.StatusOK })
	}
	return &ownShopTest{&boxOfficeTest{c, t, slug, "/v1/events/" + slug, bearerKey(opsKey)},
		c.key("shop-"+slug, "", time.Time{}, rest.ScopeSell)}
}

// buy records an external payment for the items, and returns the issued order and its path.
func (c *ownShopTest) buy(items, reference string) (orders.OrderDoc, string) {
	c.t.Helper()
	doc := c.await(c.record(c.hold(items, ""), reference, isPaid).want(c.t, 201, ""), "issued")
	return doc, "/v1/orders/" + doc.ID
}

// awaitCounts waits until every node reports the free units of each SKU or section to an anonymous client.
func (c *ownShopTest) awaitCounts(want string) {
	c.t.Helper()
	type counts struct {
		Segments []struct {
			Section string
			Free    int
		}
	}
	for i := range c.nodes {
		c.until("the free units are "+want, func() bool {
			return fmt.Sprint(decoded[counts](c.t, c.do(i, "GET", c.path+"/availability", "")).Segments) == want
		})
	}
}

// wantRevenue checks the total amount of each kind of report.
func (c *ownShopTest) wantRevenue(want int64) {
	c.t.Helper()
	for _, by := range []string{"section", "category", "type", "allocation", "hour"} {
		r, sum := c.do(0, "GET", c.path+"/report?by="+by, "", bearerKey(opsKey)), int64(0)
		for _, row := range decoded[struct{ Rows []struct{ Amount int64 } }](c.t, r).Rows {
			sum += row.Amount
		}
		if sum != want {
			c.t.Errorf("the report by %s has %d, want %d: %s", by, sum, want, r.text)
		}
	}
}

func TestGoods(t *testing.T) {
	t.Parallel()
	c := newOwnShopCluster(t, 2)
	for slug, test := range map[string]func(*testing.T, *ownShopTest){
		"dates": goodsHaveNoDateOrTickets, "basket": basketIsAllOrNothing, "allocation": goodsFollowAllocations,
		"change": goodsAreRepricedAndRestocked, "late": latePaymentKeepsItsSKU, "write-off": writtenOffUnitsStaySold,
		"end": goodsEndWhenClosed, "retention": goodsRetentionCountsFromOrder, "settings": settingsAreChanged,
		"invalid": badGoodsAreRejected, "cancel": cancelledGoodsGetNoMail,
	} {
		t.Run(slug, func(t *testing.T) { test(t, newGoodsTest(t, c, slug, "")) })
	}
	t.Run("limits", func(t *testing.T) {
		goodsFollowLimits(t, newGoodsTest(t, c, "limits", `,"room":"e2e","holds":"key","limits":{"tid":1,"account":1}`))
	})
	t.Run("seats", func(t *testing.T) { writtenOffSeatsStaySold(t, newOwnShopTest(t, c, "seats")) })
	c.reconcile()
	if breaks := c.query(`SELECT count(*) FROM ledger.v_seat_order_breaks`); breaks != "0" {
		t.Errorf("v_seat_order_breaks has %s rows", breaks)
	}
	t.Run("unfinalized", func(t *testing.T) { featuresNeedFinishedUpgrade(t, newOwnShopTest(t, c, "unfinalized")) })
}

func goodsHaveNoDateOrTickets(t *testing.T, c *ownShopTest) {
	c.execute(`UPDATE ledger.mail_switch SET on_until = 'infinity'`)
	defer c.execute(`UPDATE ledger.mail_switch SET on_until = '-infinity'`)
	ops := bearerKey(opsKey)
	c.do(0, "POST", "/v1/events", goodsBody(c.slug, sneakers, ""), ops).want(t, 200, "").shows(t, "!warnings")
	c.do(1, "GET", c.path, "").shows(t, `"goods":true`, `"holds":"public"`, `!"chart"`, "!starts_at", "!_until",
		`{"sku":"EU43/W","name":"EU43/W","quantity":2,"face":14900,"fee":0,"tax":0}`)
	c.do(1, "GET", "/v1/events", "").shows(t, `"slug":"dates"`, "!0001-01")
	c.do(1, "GET", "/admin/status", "", ops).want(t, 200, "").shows(t, `"slug":"dates"`, "!0001-01")
	hold := c.do(0, "POST", c.path+"/holds", `{"items":[{"sku":"EU42"}]}`).want(t, 201, "").shows(t, `"sku":"EU42"`)
	order := c.do(1, "POST", "/v1/holds/"+hold.string("id")+"/order", `{"buyer":{"email":"ada@example.org"}}`,
		holdToken(hold)).want(t, 201, "").shows(t, `"sku":"EU42"`)
	c.pay(0, order).shows(t, `"tickets":[]`)
	path, own := "/v1/orders/"+order.string("id"), orderToken(order)
	documents := func() string {
		c.onLedger(func(l *ledger.DB) error { _, err := l.InvoicesDue(t.Context(), true, time.Now()); return err })
		return c.query(`SELECT concat_ws(' ', (SELECT count(*) FROM ledger.tickets WHERE 'ord_' || order_id = $1),
			(SELECT count(*) FROM ledger.mails WHERE 'ord_' || order_id = $1),
			(SELECT string_agg(kind, ' ' ORDER BY number) FROM ledger.invoices WHERE 'ord_' || order_id = $1))`,
			order.string("id"))
	}
	// InvoicesDue skips an order while a background job has locked it.
	c.until("there is an invoice, and no ticket or mail", func() bool { return documents() == "0 0 invoice" })
	cookie := header("Cookie", rest.CookieName(order.string("id"))+"="+order.string("token"))
	c.do(0, "GET", "/v1/orders", "", cookie).shows(t, `"event_name":"Drop"`, "!starts_at")
	c.do(0, "POST", "/v1/order-searches", `{"text":"ada@example.org"}`, ops).shows(t, `"event_name":"Drop"`, "!starts_at")
	c.do(0, "GET", path+"/receipt", "", own).want(t, 200, "").shows(t, `"sku":"EU42"`, `"total":16660`)
	c.do(0, "GET", path+"/receipt.html", "", own).want(t, 200, "").
		shows(t, "<bdi>Drop</bdi></strong></p>", ">Runner &lt;42&gt; (EU42)<", ">Item<")
	c.do(0, "GET", path+"/receipt.pdf", "", own).want(t, 200, "")
	for _, at := range []string{path + "/tickets.pdf", path + "/tickets.html", path + "/calendar.ics",
		c.path + "/ticket-rules", c.path + "/gate-bundle", c.path + "/revocations"} {
		c.do(0, "GET", at, "", ops).want(t, 404, "not-found").shows(t, "sale of goods")
	}
	c.invite("", "name\nAda\n").want(t, 404, "not-found").shows(t, "sale of goods")
	c.do(0, "POST", path+"/refunds", "", ops).want(t, 201, "").shows(t, `"restock":true`)
	c.until("there is a credit note too", func() bool { return documents() == "0 0 invoice credit_note" })
	c.awaitCounts("[{EU42 3} {EU43/W 2}]")
}

func basketIsAllOrNothing(t *testing.T, c *ownShopTest) {
	const basket = `{"sku":"EU42","quantity":2},{"sku":"EU43/W","quantity":1}`
	c.do(0, "GET", c.path+"/report?by=category", "", bearerKey(opsKey)).shows(t, `{"key":"EU42","seats":3,"held":0`)
	order, _ := c.buy(basket, "1")
	if len(order.Lines) != 3 || order.Lines[2].SKU != "EU43/W" || order.Total != 2*16660+14900 {
		t.Errorf("%+v", order)
	}
	c.awaitCounts("[{EU42 1} {EU43/W 1}]")
	for items, sku := range map[string]string{basket: "EU42", `{"sku":"EU43/W","quantity":2}`: "EU43/W",
		`{"sku":"EU42"},{"sku":"EU43/W","quantity":2}`: "EU43/W"} {
		c.until("the rejection has the current counts of "+sku, func() bool {
			r := c.do(1, "POST", c.path+"/holds", `{"items":[`+items+`]}`, c.shop).want(t, 409, "all-held")
			return strings.Contains(string(r.text), `{"sku":"`+sku+`","requested":2,"free":1,"held":0}`) &&
				strings.Contains(string(r.text), sku+": 2 requested, 1 free and 0 held.")
		})
		c.awaitFree(3)
	}
	c.buy(`{"sku":"EU42"},{"sku":"EU43/W"}`, "2")
	c.awaitCounts("[{EU42 0} {EU43/W 0}]")
	c.do(0, "POST", c.path+"/holds", `{"items":[{"sku":"EU42"}]}`, c.shop).want(t, 409, "sold-out")
	c.wantRevenue(3*16660 + 2*14900)
}

func goodsFollowLimits(t *testing.T, c *ownShopTest) {
	hold := func(visitor int, account, sku string) result {
		r, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
		c.visitor(visitor)(r)
		return c.do(visitor, "POST", c.path+"/holds",
			fmt.Sprintf(`{"items":[{"sku":%q}],"buyer":{"account":%q}}`, sku, account),
			c.shop, header("X-Wr-Pass", strings.TrimPrefix(r.Header.Get("Authorization"), "WaitingRoom ")))
	}
	for _, caller := range [][]option{nil, {c.visitor(1)}} {
		c.do(0, "POST", c.path+"/holds", `{"items":[{"sku":"EU42"}]}`, caller...).want(t, 403, "forbidden")
	}
	hold(1, "ada", "EU43/W").want(t, 201, "")
	hold(1, "bob", "EU42").wantLimit(t, "tid", 1, 1)
	hold(2, "ada", "EU42").wantLimit(t, "account", 1, 1)
	var all sync.WaitGroup
	granted := make(chan struct{}, 12)
	for i := range cap(granted) {
		all.Go(func() {
			if hold(10+i, fmt.Sprint("buyer", i), "EU42").status == http.StatusCreated {
				granted <- struct{}{}
			}
		})
	}
	if all.Wait(); len(granted) != 3 {
		t.Errorf("%d buyers hold one of 3 units", len(granted))
	}
	c.awaitCounts("[{EU42 0} {EU43/W 1}]")
}

func goodsFollowAllocations(t *testing.T, c *ownShopTest) {
	ops := bearerKey(opsKey)
	c.do(0, "PUT", c.path+"/allocations/stores", `{"access":"key"}`, ops).want(t, 200, "")
	c.do(0, "POST", c.path+"/moves", `{"to":"stores","area":"EU42","quantity":2}`, ops).want(t, 201, "")
	c.awaitCounts("[{EU42 1} {EU43/W 2}]")
	const pair = `{"sku":"EU42","quantity":2}`
	if r := c.do(0, "POST", c.path+"/holds", `{"items":[`+pair+`]}`, c.shop); r.status != http.StatusConflict {
		t.Errorf("allocated units were held: %s", r.text)
	}
	c.await(c.record(c.hold(pair, `,"allocation":"stores"`), "1", isPaid), "issued")
	c.awaitCounts("[{EU42 1} {EU43/W 2}]")
}

func goodsAreRepricedAndRestocked(t *testing.T, c *ownShopTest) {
	before := c.hold(`{"sku":"EU42"}`, "")
	c.change(c.slug, `{"prices":[{"sku":"EU42","face":9900}]}`).want(t, 200, "").shows(t, `"face":9900,"fee":100`)
	if old := c.await(c.record(before, "1", isPaid), "issued"); old.Total != 16660 {
		t.Errorf("the earlier hold cost %d", old.Total)
	}
	c.hold(`{"sku":"EU42"}`, "").shows(t, `"face":9900`)
	c.do(0, "PUT", c.path+"/areas/EU43%2FW", `{"capacity":7}`, bearerKey(opsKey)).want(t, 200, "")
	c.awaitCounts("[{EU42 1} {EU43/W 7}]")
	c.do(0, "GET", c.path, "").shows(t, `"quantity":7`)
	c.do(0, "POST", "/v1/events", goodsBody(c.slug, sneakers, ""), bearerKey(opsKey)).want(t, 200, "")
}

func latePaymentKeepsItsSKU(t *testing.T, c *ownShopTest) {
	var ended []result
	for range 2 {
		hold := c.hold(`{"sku":"EU43/W","quantity":2}`, "")
		c.do(0, "DELETE", "/v1/holds/"+hold.string("id"), "", holdToken(hold)).want(t, 204, "")
		ended = append(ended, hold)
	}
	first := c.await(c.record(ended[0], "1", isPaid).want(t, 201, ""), "issued")
	if first.Lines[0].SKU != "EU43/W" || first.Lines[1].SKU != "EU43/W" {
		t.Errorf("%+v", first)
	}
	// The other SKU costs more and is free, so seats of that kind would be offered.
	second := c.await(c.record(ended[1], "2", isPaid).want(t, 201, ""), "refunding")
	c.onLedger(func(l *ledger.DB) error {
		id, _ := rest.ParseID(second.ID, rest.PrefixOrder)
		categories, err := l.LateCategories(t.Context(), id)
		if len(categories) > 0 || second.Offer != nil {
			t.Errorf("the categories %v can replace the SKU of %+v", categories, second)
		}
		return err
	})
	c.awaitCounts("[{EU42 3} {EU43/W 0}]")
}

func writtenOffUnitsStaySold(t *testing.T, c *ownShopTest) {
	order, path := c.buy(`{"sku":"EU42","quantity":3}`, "1")
	refund := func(line int, more string) string {
		return fmt.Sprintf(`{"items":[{"sku":"EU42","unit":%d}]%s}`, order.Lines[line].Unit, more)
	}
	const broken = `,"restock":false`
	c.unchanged(func() {
		c.do(0, "POST", path+"/refunds", refund(0, broken), header("X-Order-Token", order.Token)).
			want(t, 403, "forbidden").shows(t, "without restocking")
		c.do(0, "POST", path+"/refunds", `{"items":[{"sku":"EU43/W","unit":1}]}`, c.shop).want(t, 422, "invalid")
	})
	c.do(0, "POST", path+"/refunds", refund(0, broken), c.shop, key("broken-pair")).want(t, 201, "").
		shows(t, `"restock":false`)
	c.do(1, "POST", path+"/refunds", refund(0, broken), c.shop, key("broken-pair")).want(t, 200, "")
	c.do(1, "POST", path+"/refunds", refund(0, ""), c.shop, key("broken-pair")).want(t, 422, "key-reused")
	c.do(0, "POST", path+"/refunds", refund(1, ""), c.shop).want(t, 201, "").shows(t, `"restock":true`)
	c.awaitFree(2)
	c.wantRevenue(16660)
	c.wantState(c.report("1", "charged_back", ""), 201, "refunded")
	c.awaitUnsold()
	c.awaitFree(1)
	c.wantRevenue(0)
	c.buy(`{"sku":"EU42","quantity":2}`, "2")
	c.awaitCounts("[{EU42 0} {EU43/W 2}]")
	c.reconcile()
}

// awaitUnsold waits until the jobs that free refunded seats have run.
func (c *cluster) awaitUnsold() {
	c.until("no seat is being freed", func() bool {
		return c.query(`SELECT count(*) FROM ledger.outbox WHERE topic = 'unsell' AND done_at IS NULL`) == "0"
	})
}

func writtenOffSeatsStaySold(t *testing.T, c *ownShopTest) {
	order := c.record(c.hold(`{"seat":"N-1-1"},{"area":"floor"}`, ""), "1", isPaid).want(t, 201, "")
	path := "/v1/orders/" + order.string("id")
	c.do(0, "POST", path+"/refunds", `{"restock":false}`, c.shop).want(t, 201, "") // possibly before it is issued
	c.wantState(c.report("1", "refunded", ""), 201, "refunded")
	c.awaitUnsold()
	c.awaitFree(2)
	c.wantRevenue(0)
	c.do(0, "POST", c.path+"/holds", `{"items":[{"seat":"N-1-1"}]}`, c.shop).want(t, 409, "seat-taken")
	c.do(0, "POST", c.path+"/holds", `{"items":[{"sku":"floor"}]}`, c.shop).want(t, 422, "invalid")

	// Reconciliation notices a write-off of a seat that is for sale.
	c.execute(`INSERT INTO ledger.write_offs SELECT order_id, seat + 1, event, refund FROM ledger.write_offs
		WHERE 'ord_' || order_id = '` + order.string("id") + `'`)
	c.onLedger(func(l *ledger.DB) error {
		breaks, err := db.New(l.SQL()).BreaksOfWriteOffs(t.Context(), 0)
		for _, b := range breaks {
			c.execute(fmt.Sprintf(`DELETE FROM ledger.write_offs WHERE event = %d AND seat = %d`, b.Event, b.Seat))
		}
		if len(breaks) != 2 {
			t.Errorf("discrepancies: %+v", breaks)
		}
		return err
	})
}

func goodsEndWhenClosed(t *testing.T, c *ownShopTest) {
	order, path := c.buy(`{"sku":"EU43/W"}`, "1")
	var number stock.EventID
	fmt.Sscan(c.query(`SELECT id FROM ledger.events WHERE slug = $1`, c.slug), &number)
	check := func(wantLoaded bool, wantRecognition error) {
		t.Helper()
		c.onLedger(func(l *ledger.DB) error {
			if _, err := l.EventRecognise(t.Context(), number, time.Now()); !errors.Is(err, wantRecognition) {
				t.Errorf("recognition: %v, want %v", err, wantRecognition)
			}
			rows, err := db.New(l.SQL()).SegmentsOfParts(t.Context(), []int32{int32(stock.PartitionOf(number, 1))})
			loaded := false
			for _, row := range rows {
				loaded = loaded || row.Event == number
			}
			if loaded != wantLoaded {
				t.Errorf("owners load the sale: %t", loaded)
			}
			return err
		})
	}
	check(true, ledger.ErrEventOnSale)
	c.change(c.slug, `{"state":"closed"}`).want(t, 200, "")
	check(true, nil)
	c.do(0, "GET", path, "", header("X-Order-Token", order.Token)).want(t, 200, "")
	c.execute(`UPDATE ledger.events SET closed_at = closed_at - interval '401 days' WHERE slug = '` + c.slug + `'`)
	c.execute(`UPDATE ledger.catalog_version SET ver = ver + 1`)
	check(false, nil)
	c.until("the buyer's access has ended", func() bool {
		return c.do(0, "GET", path, "", header("X-Order-Token", order.Token)).status == http.StatusGone
	})
	c.do(0, "POST", path+"/refunds", "", c.shop).want(t, 201, "")
	c.awaitFree(0)
	c.change(c.slug, `{"state":"on_sale"}`).want(t, 200, "")
	c.awaitCounts("[{EU42 3} {EU43/W 2}]")
	c.buy(`{"sku":"EU43/W","quantity":2}`, "2")

	c.change(c.slug, `{"sales_until":"2020-01-01T00:00:00Z"}`).want(t, 200, "").shows(t, `"state":"closed"`)
	c.do(0, "POST", c.path+"/holds", `{"items":[{"sku":"EU42"}]}`, bearerKey(opsKey)).
		want(t, 409, "not-on-sale").shows(t, "--sales-until")
}

func goodsRetentionCountsFromOrder(t *testing.T, c *ownShopTest) {
	order := c.record(c.hold(`{"sku":"EU42","quantity":2}`, ""), "1",
		isPaid+`,"order":{"buyer":{"email":"eve@example.org"}}`)
	body := fmt.Sprintf(`{"items":[{"sku":"EU42","unit":%d}],"reason":"too small"}`,
		c.await(order, "issued").Lines[0].Unit)
	c.do(0, "POST", "/v1/orders/"+order.string("id")+"/refunds", body, c.shop).want(t, 201, "")
	for _, x := range []struct {
		before time.Duration
		kept   string
	}{{-time.Hour, "t t"}, {time.Hour, "f f"}} {
		c.onLedger(func(l *ledger.DB) error {
			if _, err := l.ContactsExpire(t.Context(), time.Now().Add(x.before), 100); err != nil {
				return err
			}
			_, err := l.RefundReasonsExpire(t.Context(), time.Now().Add(x.before), 100)
			return err
		})
		if got := c.query(`SELECT concat_ws(' ', k.sealed IS NOT NULL, r.reason <> '') FROM ledger.contacts k
			JOIN ledger.refunds r USING (order_id) WHERE 'ord_' || order_id = $1`, order.string("id")); got != x.kept {
			t.Errorf("erasing data older than now + %v keeps contact and reason: %s, want %s", x.before, got, x.kept)
		}
	}
}

func cancelledGoodsGetNoMail(t *testing.T, c *ownShopTest) {
	c.execute(`UPDATE ledger.mail_switch SET on_until = 'infinity'`)
	defer c.execute(`UPDATE ledger.mail_switch SET on_until = '-infinity'`)
	c.buy(`{"sku":"EU42"}`, "1")
	c.do(0, "POST", c.path+"/cancellation", `{"reason":"recall"}`, bearerKey(opsKey)).want(t, 202, "")
	c.awaitFree(0)
	if notices := c.query(`SELECT count(*) FROM ledger.mail_notices`); notices != "0" {
		t.Errorf("%s notices are mailed", notices)
	}
}

func settingsAreChanged(t *testing.T, c *ownShopTest) {
	const one = `{"items":[{"sku":"EU42"}]}`
	c.change(c.slug, `{"holds":"key","external_invoices":true}`).want(t, 200, "").
		shows(t, `{"member":"holds","from":"public","to":"key"}`, `"external_invoices":true`)
	c.do(0, "GET", c.path+"/changes", "", bearerKey(opsKey)).shows(t, "external_invoices true, holds key")
	c.do(0, "POST", c.path+"/holds", one).want(t, 403, "forbidden")
	_, path := c.buy(`{"sku":"EU42"}`, "1")
	c.do(0, "GET", path+"/receipt", "", c.shop).shows(t, `"kind":"invoice"`)
	c.change(c.slug, `{"name":"Renamed"}`).shows(t, `"holds":"key"`, `"external_invoices":true`)
	c.change(c.slug, `{"holds":"public"}`).want(t, 200, "")
	c.do(0, "POST", c.path+"/holds", one).want(t, 201, "")
	c.do(0, "POST", "/v1/events", goodsBody(c.slug, sneakers, `,"holds":"key"`), bearerKey(opsKey)).
		want(t, 409, "slug-taken")
}

func badGoodsAreRejected(t *testing.T, c *ownShopTest) {
	skus := func(n int) string {
		var list []string
		for i := range n {
			list = append(list, fmt.Sprintf(`{"sku":"S%d","quantity":1000000,"face":1000}`, i))
		}
		return "[" + strings.Join(list, ",") + "]"
	}
	const stored = `SELECT (SELECT count(*) FROM ledger.charts) || ' ' || (SELECT sum(ver) FROM ledger.events)`
	ops, before := bearerKey(opsKey), c.query(stored)
	rejected := func(r result, pointer string) {
		t.Helper()
		r.want(t, 422, "invalid").shows(t, `"pointer":"`+pointer+`"`)
	}
	for _, x := range [][3]string{
		{"/stock", `[]`}, {"/stock", skus(65)},
		{"/stock/0/sku", `[{"sku":"=A 1","quantity":1,"face":100}]`},
		{"/stock/1/sku", `[{"sku":"a","quantity":1,"face":100},{"sku":"A","quantity":1,"face":100}]`},
		{"/stock/0/quantity", `[{"sku":"A","face":100}]`}, {"/stock/0/face", `[{"sku":"A","quantity":1}]`},
		{"/stock/0/quantity", `[{"sku":"A","quantity":1000001,"face":100}]`},
		{"/stock/0/tax", `[{"sku":"A","quantity":1,"face":100,"tax":-1}]`},
		{"/stock/0/name", `[{"sku":"A","quantity":1,"face":100,"name":"` + strings.Repeat("x", 65) + `"}]`},
		{"/stock/0/name", `[{"sku":"A","quantity":1,"face":100,"name":"a\tb"}]`},
		{"/starts_at", sneakers, `,"starts_at":"2037-01-01T00:00:00Z"`}, {"/types", sneakers, `,"types":["adult"]`},
		{"/holds", sneakers, `,"holds":"nobody"`}, {"/external_mail", sneakers, `,"external_mail":true`},
	} {
		rejected(c.do(0, "POST", "/v1/events", goodsBody("rejected", x[1], x[2]), ops), x[0])
	}
	rejected(c.change(c.slug, `{"ends_at":"2037-01-01T00:00:00Z"}`), "/ends_at")
	rejected(c.change(c.slug, `{"prices":[{"sku":"EU99","face":100}]}`), "/prices/0/sku")
	rejected(c.do(0, "POST", c.path+"/postponement", `{"starts_at":"2037-01-01T00:00:00Z"}`, ops), "/starts_at")
	rejected(c.do(0, "POST", c.path+"/holds", `{"items":[{"sku":"EU99"}]}`), "/items/0/sku")
	rejected(c.do(0, "POST", c.path+"/holds", `{"items":[{"seat":"N-1-1"}]}`), "/items/0")
	rejected(c.do(0, "POST", c.path+"/holds", `{"best_available":{"quantity":1}}`), "/best_available")
	c.do(0, "POST", "/v1/events?dry_run=true", goodsBody("largest", skus(64), ""), ops).want(t, 200, "").
		shows(t, `"capacity":64000000`, `"sku":"S63"`)
	if after := c.query(stored); after != before {
		t.Errorf("the catalog changed from %s to %s", before, after)
	}
	c.do(0, "POST", "/v1/events", goodsBody("largest", skus(64), ""), ops).want(t, 201, "")
	c.do(0, "POST", "/v1/events/largest/holds", `{"items":[{"sku":"S0"},{"sku":"S63"}]}`).want(t, 201, "").
		shows(t, `"sku":"S63"`)
}

func featuresNeedFinishedUpgrade(t *testing.T, c *ownShopTest) {
	_, path := c.buy(`{"seat":"N-1-1"}`, "1")
	c.execute(`UPDATE ledger.identity SET format_level = 1`)
	c.do(0, "POST", "/v1/events", goodsBody("early", sneakers, ""), bearerKey(opsKey)).want(t, 409, "upgrade-pending")
	c.change(c.slug, `{"holds":"key"}`).want(t, 409, "upgrade-pending")
	c.change(c.slug, `{"prices":[{"category":"A","type":"adult","face":5000,"tax_rate":7}]}`).
		want(t, 409, "upgrade-pending")
	rated := strings.Replace(c.eventBody("rated", "e2e", ""), `"prices":[{`, `"prices":[{"tax_rate":0,`, 1)
	c.do(0, "POST", "/v1/events", rated, bearerKey(opsKey)).want(t, 409, "upgrade-pending")
	c.unchanged(func() { c.do(0, "POST", path+"/refunds", `{"restock":false}`, c.shop).want(t, 409, "upgrade-pending") })
	c.change(c.slug, `{"holds":"public","external_mail":true}`).want(t, 200, "").shows(t, `"external_mail":true`)
	c.do(0, "POST", path+"/refunds", `{"restock":true}`, c.shop).want(t, 201, "")
}
