package api

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/orders"
)

// ownShopTest is a cluster with one event, and a shop that takes payments at the external provider adyen.
type ownShopTest struct {
	*boxOfficeTest
	shop option // its API key, with the role sell
}

func newOwnShopCluster(t *testing.T, nodes int, environ ...string) *cluster {
	environ = append(environ, "STOCKD_INTERNAL_KEY="+clusterKey, "STOCKD_EXTERNAL_PROVIDERS=adyen,mollie")
	return newCluster(t, nodes, environ...)
}

func newOwnShopTest(t *testing.T, c *cluster, slug string) *ownShopTest {
	return &ownShopTest{newBoxOfficeTest(t, c, slug), c.key("shop-"+slug, "", time.Time{}, rest.ScopeSell)}
}

// hold holds the items. more has further fields of the body, each with a leading comma.
func (c *ownShopTest) hold(items, more string) result {
	c.t.Helper()
	return c.do(0, "POST", c.path+"/holds", `{"items":[`+items+`]`+more+`}`, c.shop).want(c.t, 201, "")
}

// record records a payment for a hold. The event's slug makes the reference unique.
func (c *ownShopTest) record(hold result, reference, more string, options ...option) result {
	c.t.Helper()
	return c.do(1, "POST", "/v1/holds/"+hold.string("id")+"/payments",
		fmt.Sprintf(`{"provider":"adyen","reference":%q%s}`, c.slug+reference, more),
		append([]option{c.shop, holdToken(hold)}, options...)...)
}

const isPaid = `,"paid":true`

func (c *ownShopTest) report(reference, outcome, more string, options ...option) result {
	c.t.Helper()
	return c.do(0, "POST", "/v1/payment-outcomes",
		fmt.Sprintf(`{"provider":"adyen","reference":%q,"outcome":%q%s}`, c.slug+reference, outcome, more),
		append([]option{c.shop}, options...)...)
}

// await waits until an order is in a state, and returns it.
func (c *ownShopTest) await(order result, state string) (doc orders.OrderDoc) {
	c.t.Helper()
	c.until("the order is "+state, func() bool {
		doc = decoded[orders.OrderDoc](c.t, c.do(0, "GET", "/v1/orders/"+order.string("id"), "", c.shop))
		return doc.State == state
	})
	return doc
}

func (c *ownShopTest) wantState(r result, status int, states ...string) result {
	c.t.Helper()
	if got := r.want(c.t, status, "").string("state"); !strings.Contains(strings.Join(states, " "), got) {
		c.t.Fatalf("the order is %s, want %v: %s", got, states, r.text)
	}
	return r
}

func (c *cluster) query(statement string, args ...any) (value string) {
	c.t.Helper()
	c.onLedger(func(db *ledger.DB) error {
		return db.SQL().QueryRowContext(c.t.Context(), statement, args...).Scan(&value)
	})
	return value
}

// unchanged fails the test if do changes an order, a payment or the accounts.
func (c *ownShopTest) unchanged(do func()) {
	c.t.Helper()
	const state = `SELECT concat_ws(' ', (SELECT count(*) FROM ledger.order_events), (SELECT count(*) FROM ledger.transfers),
		(SELECT count(*) FROM ledger.payment_events), (SELECT count(*) FROM ledger.refunds),
		(SELECT md5(string_agg(p::text, '' ORDER BY id)) FROM ledger.payments p))`
	c.until("all paid orders are issued", func() bool {
		return c.query(`SELECT count(*) FROM ledger.orders WHERE state = ledger.order_state('paid')`) == "0"
	})
	before := c.query(state)
	if do(); c.query(state) != before {
		c.t.Errorf("the ledger changed from %s to %s", before, c.query(state))
	}
}

// awaitFree waits until the event has no held or pinned seat, and the given number of sold ones.
func (c *ownShopTest) awaitFree(sold int) {
	c.t.Helper()
	c.until("the seats are free", func() bool {
		return c.query(`SELECT sum(held + paying) || ' ' || sum(sold) FROM ledger.segments g
			JOIN ledger.events e ON e.id = g.event WHERE e.slug = $1`, c.slug) == fmt.Sprint("0 ", sold)
	})
}

func (c *ownShopTest) reachDeadline(order result) {
	c.execute(`UPDATE ledger.orders SET paying_until = now() WHERE 'ord_' || id = '` + order.string("id") + `'`)
	c.await(order, "expired")
}

func TestExternalPayments(t *testing.T) {
	t.Parallel()
	c := newOwnShopCluster(t, 2)
	for slug, test := range map[string]func(*testing.T, *ownShopTest){
		"confirm": oneCallConfirmsHold, "outcome": outcomeFollowsPin, "conflict": conflictsChangeNothing,
		"race": referencePaysOneOrder, "late": endedHoldIsPaidLate, "taken": latePaymentWithoutSeatsIsOwed,
		"deadline": unreportedPaymentExpires, "refund": shopSendsRefunds, "chargeback": chargebackVoidsTickets,
		"documents": externalSaleGetsNoDocuments, "access": shopReachesOnlyExternalOrders, "free": freeOrderAwaitsOutcome,
		"annotations": annotationsFollowTheOrder, "oversized": badAnnotationsAreRejected,
		"interrupted": outcomeCompletesInterruptedStart,
	} {
		t.Run(slug, func(t *testing.T) { test(t, newOwnShopTest(t, c, slug)) })
	}
	c.reconcile()
	if jobs := c.query(`SELECT count(*) FROM ledger.outbox WHERE payload ->> 'provider' = 'adyen'`); jobs != "0" {
		t.Errorf("%s jobs would call the external provider", jobs)
	}
	t.Run("unfinalized", func(t *testing.T) {
		shop := newOwnShopTest(t, c, "unfinalized")
		c.execute(`UPDATE ledger.identity SET format_level = 1`)
		shop.record(shop.hold(`{"seat":"N-1-1"}`, ""), "1", isPaid).want(t, 409, "upgrade-pending")
	})
}

func oneCallConfirmsHold(t *testing.T, c *ownShopTest) {
	for i, items := range []string{`{"seat":"N-1-1"}`, `{"area":"floor","quantity":2}`,
		`{"seat":"N-1-3"},{"area":"floor"}`} {
		hold, reference, request := c.hold(items, ""), fmt.Sprint("/a:b é'", i), key(fmt.Sprint("request-", i))
		sold := c.wantState(c.record(hold, reference, isPaid, request), 201, "paid")
		issued := c.await(sold, "issued")
		if p := issued.Payments[0]; p.Reference != c.slug+reference || p.State != "captured" ||
			len(issued.Lines) != len(hold.body["items"].([]any)) ||
			issued.Version != 1+decoded[orders.OrderDoc](t, sold).Version {
			t.Errorf("%+v after %s", issued, sold.text)
		}
		c.unchanged(func() {
			c.wantState(c.record(hold, reference, isPaid, request), 200, "issued")
			c.record(hold, "other", isPaid, request).want(t, 422, "key-reused")
			c.record(hold, "other", isPaid).want(t, 409, "illegal-transition")
		})
		c.do(0, "GET", "/v1/orders/"+sold.string("id")+"/tickets", "", orderToken(sold)).want(t, 200, "")
	}
	c.awaitFree(5)
}

func outcomeFollowsPin(t *testing.T, c *ownShopTest) {
	hold := c.hold(`{"seat":"N-1-1"},{"area":"floor"}`, "")
	order := c.wantState(c.record(hold, "1", ""), 201, "paying")
	if state := c.do(0, "GET", "/v1/holds/"+hold.string("id"), "", holdToken(hold)).string("state"); state != "paying" {
		t.Errorf("the hold is %s", state)
	}
	c.record(hold, "2", "").want(t, 409, "illegal-transition")
	c.wantState(c.report("1", "failed", ""), 201, "pending_payment")
	c.wantState(c.record(hold, "2", ""), 201, "paying")
	c.wantState(c.report("2", "failed", ""), 201, "pending_payment")
	third := c.do(0, "POST", "/v1/orders/"+order.string("id")+"/payments",
		`{"provider":"adyen","reference":"`+c.slug+`3"}`, c.shop, orderToken(order)).want(t, 201, "")
	if third.string("order_state") != "paying" || third.body["attempt"] != 3.0 {
		t.Errorf("%s", third.text)
	}
	c.wantState(c.report("3", "paid", "", key("the-report")), 201, "paid", "issued")
	c.await(order, "issued")
	c.unchanged(func() { c.wantState(c.report("3", "paid", "", key("the-report")), 200, "issued") })
	c.awaitFree(2)
}

// A node that fails between storing a payment and pinning its seats leaves a paying order whose seats are only held.
func outcomeCompletesInterruptedStart(t *testing.T, c *ownShopTest) {
	for i, items := range []string{`{"seat":"N-1-1"}`, `{"seat":"N-1-3"},{"area":"floor"}`} {
		order, _ := c.order(items)
		reference, id := fmt.Sprint(i), strings.TrimPrefix(order.string("id"), rest.PrefixOrder)
		if attempt := c.query(`SELECT ledger.external_begin($1, 1, false, gen_random_uuid(), 'adyen', $2,
			gen_random_uuid(), now() + interval '5 minutes', now())`, id, c.slug+reference); attempt != "1" {
			t.Fatalf("the attempt is %s", attempt)
		}
		c.wantState(c.report(reference, "paid", ""), 201, "paid", "issued")
		if issued := c.await(order, "issued"); len(issued.Refunds) > 0 || issued.Payments[0].State != "captured" ||
			c.query(`SELECT count(*) FROM ledger.late_payments WHERE order_id = $1`, id) != "0" {
			t.Errorf("the payment did not buy the held seats: %+v", issued)
		}
	}
	c.awaitFree(3)
}

func conflictsChangeNothing(t *testing.T, c *ownShopTest) {
	c.await(c.record(c.hold(`{"seat":"N-1-1"}`, ""), "paid", isPaid), "issued")
	c.record(c.hold(`{"seat":"N-1-3"}`, ""), "failed", "").want(t, 201, "")
	c.report("failed", "failed", "").want(t, 201, "")
	c.record(c.hold(`{"seat":"N-1-5"}`, ""), "open", "").want(t, 201, "")
	spare := c.hold(`{"seat":"N-1-7"}`, "")
	c.unchanged(func() {
		for _, x := range [][3]string{
			{"paid", "paid", "repeated"}, {"paid", "failed", "contradicts"}, {"failed", "failed", "repeated"},
			{"failed", "paid", "contradicts"}, {"failed", "refunded", "contradicts"}, {"open", "refunded", "contradicts"},
			{"open", "charged_back", "contradicts"},
		} {
			if r := c.report(x[0], x[1], "").want(t, 409, "outcome-conflict"); r.string("reason") != x[2] {
				t.Errorf("%v: %s", x, r.text)
			}
		}
		c.report("unknown", "paid", "").want(t, 404, "not-found")
		c.report("open", "paid", "", c.key("other", "other", time.Time{}, rest.ScopeSell)).want(t, 404, "not-found")
		c.report("open", "settled", "").want(t, 422, "invalid")
		c.report("open", "paid", `,"amount":1`).want(t, 409, "payment-mismatch")
		c.report("paid", "refunded", `,"amount":1`).want(t, 409, "payment-mismatch")
		c.report("paid", "charged_back", `,"amount":99999999`).want(t, 409, "payment-mismatch")
		c.report("paid", "refunded", `,"refund":"ref_0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a11"`).want(t, 422, "invalid")
		for _, used := range []string{"paid", "failed", "open"} {
			c.record(spare, used, isPaid).want(t, 409, "reference-taken")
		}
		c.record(spare, "new", isPaid+`,"amount":1`).want(t, 409, "payment-mismatch")
		c.record(spare, strings.Repeat("x", rest.ReferenceMax), "").want(t, 422, "invalid")
		for _, provider := range []string{"paypal", "sandbox", "desk"} {
			c.do(0, "POST", "/v1/holds/"+spare.string("id")+"/payments", `{"provider":"`+provider+`","reference":"1"}`,
				c.shop, holdToken(spare)).want(t, 422, "invalid")
		}
	})
	// A reference is unique only at its own provider.
	c.do(0, "POST", "/v1/holds/"+spare.string("id")+"/payments",
		`{"provider":"mollie","paid":true,"reference":"`+c.slug+`paid"}`, c.shop, holdToken(spare)).want(t, 201, "")
}

func referencePaysOneOrder(t *testing.T, c *ownShopTest) {
	statuses := make([]int, 12)
	holds := make([]result, len(statuses)/2)
	for i := range holds {
		holds[i] = c.hold(`{"area":"floor"}`, "")
	}
	var all sync.WaitGroup
	for i := range statuses {
		all.Go(func() { statuses[i] = c.record(holds[i/2], "1", isPaid).status })
	}
	all.Wait()
	if text := fmt.Sprint(statuses); strings.Count(text, "201") != 1 || strings.Count(text, "409") != len(statuses)-1 {
		t.Errorf("the statuses are %v, want one 201 and otherwise 409", statuses)
	}
}

func endedHoldIsPaidLate(t *testing.T, c *ownShopTest) {
	var holds []result
	for _, items := range []string{`{"seat":"N-1-1"},{"seat":"N-1-2","type":"child"}`, `{"area":"floor","quantity":2}`,
		`{"seat":"N-1-5"},{"area":"floor"}`} {
		holds = append(holds, c.hold(items, `,"ttl_s":1,"reference":"cart"`))
	}
	released := c.hold(`{"seat":"S-1-1"}`, `,"reference":"cart"`)
	c.do(0, "DELETE", "/v1/holds/"+released.string("id"), "", holdToken(released)).want(t, 204, "")
	c.awaitFree(0)
	for i, hold := range append(holds, released) {
		reference, request := fmt.Sprint(i), key(fmt.Sprint("request-", i))
		c.unchanged(func() { c.record(hold, reference, "").want(t, 410, "hold-expired") })
		issued := c.await(c.wantState(c.record(hold, reference, isPaid, request), 201, "paid", "issued"), "issued")
		for j, item := range decoded[struct{ Items []rest.ItemDoc }](t, hold).Items {
			if line := issued.Lines[j]; line.Seat != item.Seat || line.Type != item.Type || line.Price != item.Price ||
				issued.Reference != "cart" {
				t.Errorf("the order %+v differs from the hold %s", issued, hold.text)
			}
		}
		c.unchanged(func() { c.wantState(c.record(hold, reference, isPaid, request), 200, "issued") })
	}
	c.awaitFree(7)
}

func latePaymentWithoutSeatsIsOwed(t *testing.T, c *ownShopTest) {
	late := c.hold(`{"seat":"N-1-1"}`, `,"ttl_s":1`)
	c.awaitFree(0)
	c.do(0, "POST", c.path+"/holds", `{"best_available":{"quantity":20,"categories":["A"]}}`, c.shop).want(t, 201, "")
	order := c.wantState(c.record(late, "1", isPaid), 201, "refunding")
	refund := decoded[orders.OrderDoc](t, order).Refunds[0]
	if refund.State != "decided" || refund.Amount != decoded[orders.OrderDoc](t, order).Total {
		t.Errorf("%s", order.text)
	}
	c.reconcile()
	c.wantState(c.report("1", "refunded", ""), 201, "refunded")
}

func unreportedPaymentExpires(t *testing.T, c *ownShopTest) {
	order := c.record(c.hold(`{"seat":"N-1-1"}`, ""), "1", "").want(t, 201, "")
	c.reachDeadline(order)
	stopped := c.record(c.hold(`{"seat":"N-1-3"}`, ""), "2", "").want(t, 201, "")
	c.wantState(c.do(0, "POST", "/v1/orders/"+stopped.string("id")+"/cancel", `{"stop_payment":true}`,
		orderToken(stopped)), 200, "cancelled")
	hold := c.hold(`{"seat":"N-1-5"}`, `,"ttl_s":2`)
	opened := c.do(0, "POST", "/v1/holds/"+hold.string("id")+"/order", "", holdToken(hold))
	c.awaitFree(0)
	c.wantState(c.report("1", "paid", ""), 201, "paid", "issued")
	c.wantState(c.report("2", "paid", ""), 201, "paid", "issued")
	if sold := c.wantState(c.record(hold, "3", isPaid), 201, "paid", "issued"); opened.status == http.StatusCreated &&
		sold.string("id") != opened.string("id") {
		t.Errorf("the hold has a second order: %s", sold.text)
	}
	c.awaitFree(3)
}

func shopSendsRefunds(t *testing.T, c *ownShopTest) {
	order := c.record(c.hold(`{"seat":"N-1-1"},{"seat":"N-1-2"},{"seat":"N-1-3"}`, ""), "1", isPaid).want(t, 201, "")
	partial := c.do(0, "POST", "/v1/orders/"+order.string("id")+"/refunds", `{"items":[{"seat":"N-1-2"}]}`, c.shop)
	refund := decoded[orders.OrderDoc](t, c.wantState(partial, 201, "refunding")).Refunds[0]
	c.awaitFree(2)
	c.reconcile()
	c.unchanged(func() { c.report("1", "refunded", "").want(t, 409, "payment-mismatch").shows(t, "name it in refund") })
	named := fmt.Sprintf(`,"refund":%q,"amount":%d`, refund.ID, refund.Amount)
	c.wantState(c.report("1", "refunded", named), 201, "issued")
	c.unchanged(func() { c.report("1", "refunded", named).want(t, 409, "outcome-conflict") })
	c.wantState(c.report("1", "refunded", ""), 201, "refunded")
	c.awaitFree(0)
	c.unchanged(func() { c.report("1", "refunded", "").want(t, 409, "outcome-conflict") })

	cancelled := c.record(c.hold(`{"seat":"N-1-1"}`, ""), "2", isPaid).want(t, 201, "")
	unpaid := c.hold(`{"seat":"N-1-5"}`, "")
	c.do(0, "POST", c.path+"/cancellation", `{"reason":"ill"}`, bearerKey(opsKey)).want(t, 202, "")
	c.await(cancelled, "refunding")
	c.unchanged(func() { c.record(unpaid, "3", isPaid).want(t, 409, "illegal-transition") })
	c.wantState(c.report("2", "refunded", ""), 201, "refunded")
}

func chargebackVoidsTickets(t *testing.T, c *ownShopTest) {
	c.record(c.hold(`{"seat":"N-1-1"}`, ""), "1", isPaid).want(t, 201, "")
	order := decoded[orders.OrderDoc](t, c.wantState(c.report("1", "charged_back", ""), 201, "refunded"))
	if order.Lines[0].State != "charged_back" {
		t.Errorf("%+v", order)
	}
	c.unchanged(func() {
		c.report("1", "charged_back", "").want(t, 409, "outcome-conflict")
		c.report("1", "refunded", "").want(t, 409, "outcome-conflict")
	})
	// The bank's payment replaces a refund that the shop had not sent yet.
	owed := c.record(c.hold(`{"seat":"N-1-3"}`, ""), "2", isPaid).want(t, 201, "")
	c.wantState(c.do(0, "POST", "/v1/orders/"+owed.string("id")+"/refunds", "", c.shop), 201, "refunding")
	c.wantState(c.report("2", "charged_back", ""), 201, "refunded")
	c.awaitFree(0)
}

func externalSaleGetsNoDocuments(t *testing.T, c *ownShopTest) {
	c.execute(`UPDATE ledger.mail_switch SET on_until = 'infinity'`)
	defer c.execute(`UPDATE ledger.mail_switch SET on_until = '-infinity'`)
	documents := func(reference, seat string) string {
		order := c.record(c.hold(`{"seat":"`+seat+`"}`, ""), reference,
			isPaid+`,"order":{"buyer":{"email":"ada@example.org"}}`).want(t, 201, "")
		c.await(order, "issued")
		c.do(0, "GET", "/v1/orders/"+order.string("id")+"/receipt", "", c.shop).want(t, 200, "")
		return c.query(`SELECT (SELECT count(*) FROM ledger.invoices WHERE 'ord_' || order_id = $1) || ' invoices, '
			|| (SELECT count(*) FROM ledger.mails WHERE 'ord_' || order_id = $1) || ' mails'`, order.string("id"))
	}
	for i, x := range [][2]string{
		{"external_mail = false", "0 invoices, 0 mails"}, {"external_mail = true", "0 invoices, 1 mails"},
		{"external_mail = false, external_invoices = true", "1 invoices, 0 mails"},
	} {
		c.execute(`UPDATE ledger.events SET ` + x[0] + ` WHERE slug = '` + c.slug + `'`)
		if got := documents(fmt.Sprint(i), fmt.Sprint("N-1-", 2*i+1)); got != x[1] {
			t.Errorf("with %s: %s, want %s", x[0], got, x[1])
		}
	}
}

func shopReachesOnlyExternalOrders(t *testing.T, c *ownShopTest) {
	native, path := c.order(`{"seat":"N-1-1"}`)
	c.do(0, "GET", path, "", c.shop).want(t, 403, "hold-not-yours")
	body := `{"provider":"adyen","reference":"` + c.slug + `","paid":true}`
	c.do(0, "POST", path+"/payments", body, c.shop).want(t, 403, "hold-not-yours")
	c.do(0, "POST", path+"/payments", body, orderToken(native)).want(t, 401, "unauthorized")

	external := c.record(c.hold(`{"seat":"N-1-3"}`, ""), "1", "").want(t, 201, "")
	c.report("1", "failed", "").want(t, 201, "")
	path = "/v1/orders/" + external.string("id")
	c.do(0, "GET", path, "", c.shop).want(t, 200, "")
	c.do(0, "GET", path, "", c.key("stranger", "other", time.Time{}, rest.ScopeSell)).want(t, 403, "hold-not-yours")
	c.do(0, "POST", path+"/payments", deskPayment("cash"), c.shop, orderToken(external)).want(t, 403, "forbidden")
}

// A shop that prices its goods itself may set prices of 0. Its unreported payments must not become free sales.
func freeOrderAwaitsOutcome(t *testing.T, c *ownShopTest) {
	c.change(c.slug, `{"prices":[{"category":"A","type":"adult","face":0,"fee":0,"tax":0}]}`).want(t, 200, "")
	order := c.record(c.hold(`{"seat":"N-1-1"}`, ""), "1", `,"amount":0`).want(t, 201, "")
	c.reachDeadline(order)
	c.await(c.record(c.hold(`{"seat":"N-1-3"}`, ""), "2", isPaid), "issued")
	c.wantState(c.report("2", "refunded", ""), 201, "refunded")
}
