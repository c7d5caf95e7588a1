package api

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/boxoffice"
	"ticketrush/stockd/internal/till"
)

// sellAtDesk sells the items and returns the order's path.
func (c *boxOfficeTest) sellAtDesk(method, items string) string {
	c.t.Helper()
	_, path := c.order(items)
	c.do(0, "POST", path+"/payments", deskPayment(method), c.clerk).want(c.t, 201, "")
	return path
}

func (c *boxOfficeTest) deposit(method string, amount int64, reference string) result {
	return c.do(0, "POST", "/v1/till/deposits",
		fmt.Sprintf(`{"method":%q,"amount":%d,"currency":"EUR","reference":%q}`, method, amount, reference),
		bearerKey(opsKey))
}

func (c *boxOfficeTest) payInvoice(order string, amount int64, reference string) result {
	return c.do(1, "POST", order+"/invoice-payments",
		fmt.Sprintf(`{"amount":%d,"currency":"EUR","reference":%q}`, amount, reference), bearerKey(opsKey))
}

func (c *boxOfficeTest) reverseEntry(id string) result {
	return c.do(0, "POST", "/v1/till/entries/"+id+"/reversal", `{"reason":"a mistake"}`, bearerKey(opsKey))
}

// wantLedgerText checks the single value of a query.
func (c *boxOfficeTest) wantLedgerText(query, want string) {
	c.t.Helper()
	var got string
	c.onLedger(func(db *ledger.DB) error { return db.SQL().QueryRowContext(c.t.Context(), query).Scan(&got) })
	if got != want {
		c.t.Errorf("%s: got %q, want %q", query, got, want)
	}
}

// countCreated sends eight requests at once, and returns how many of them got status 201.
func countCreated(send func(i int) result) (created int) {
	var wg sync.WaitGroup
	var results [8]result
	for i := range results {
		wg.Go(func() { results[i] = send(i) })
	}
	wg.Wait()
	for _, r := range results {
		if r.status == 201 {
			created++
		}
	}
	return created
}

func TestTillEntries(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t, 2, "STOCKD_INTERNAL_KEY="+clusterKey)
	// End the business day in 12 hours, so that it cannot roll over during the test.
	cluster.execute(`INSERT INTO ledger.business_day_ends(first_day, time_zone, ends_at, set_by)
		VALUES ('2000-01-01', 'UTC', (now() AT TIME ZONE 'UTC' + interval '12 hours')::time(0), 'test')`)
	c, ops := newBoxOfficeTest(t, cluster, "bank"), bearerKey(opsKey)
	checkDeposits(t, c)
	checkInvoicePayments(t, c)

	c.until("the refunds are posted",
		func() bool { return decoded[boxoffice.TillDoc](t, c.do(0, "GET", "/v1/till", "", ops)).Reconciled })
	c.csv("/v1/till?by=balance", ops, "card,EUR,0.00,50.00,40.00,10.00", "cash,EUR,0.00,50.00,45.00,5.00",
		"invoice,EUR,0.00,100.00,90.00,10.00")
	c.csv("/v1/till?by=balance&day=2099-01-01", ops, "card,EUR,10.00,0.00,0.00,10.00", "cash,EUR,5.00,0.00,0.00,5.00",
		"invoice,EUR,10.00,0.00,0.00,10.00")
	c.csv("/v1/till?by=deposit&day=2020-01-01", ops)
	if bank := decoded[boxoffice.TillDoc](t, c.do(0, "GET", "/v1/till", "", ops)).Bank; len(bank.Entries) != 12 {
		t.Errorf("got %d entries, want 12", len(bank.Entries))
	}
	for _, key := range []option{c.clerk, c.key("stranger", "other", time.Time{}, rest.ScopeOrganiser)} {
		c.do(0, "GET", "/v1/till?by=balance", "", key).want(t, 403, "forbidden")
		if doc := decoded[boxoffice.TillDoc](t, c.do(0, "GET", "/v1/till", "", key)); doc.Bank != nil {
			t.Errorf("a restricted key sees %+v", doc.Bank)
		}
	}
	c.wantLedgerText(`SELECT concat_ws(' ', balance, in_transit, unexplained) FROM ledger.v_clearing_accounts
		WHERE provider = 'desk'`, "2500 2500 0")
	c.wantLedgerText(`SELECT balance FROM ledger.v_trial_balance WHERE account = '1000'`, "17500")
	c.wantLedgerText(`SELECT count(*) FROM ledger.audit_log WHERE action LIKE 'till.%' AND actor = 'Ada'`, "12")
	c.reconcile()
	c.do(0, "GET", "/admin/finance/overview", "", ops).shows(t, `["cash on hand","EUR","50.00","45.00","5.00"]`,
		`"EUR","50.00","40.00","10.00"]],"leads":["order `, `"deposit, reversal","cash","slip","EUR","-50.00"`)

	c.execute("UPDATE ledger.identity SET halted_at = now()")
	c.deposit("cash", 1, "during a halt").want(t, 503, "ledger-halted")
	c.payInvoice("/v1/orders/ord_01890a5d-ac96-8774-bcce-b302099a8057", 1, "x").want(t, 503, "ledger-halted")
	c.reverseEntry("till_01890a5d-ac96-8774-bcce-b302099a8057").want(t, 503, "ledger-halted")
}

func checkDeposits(t *testing.T, c *boxOfficeTest) {
	cash := c.sellAtDesk("cash", `{"seat":"S-1-1"},{"seat":"S-1-2"}`)
	c.sellAtDesk("card", `{"seat":"S-1-3"}`)
	c.do(0, "POST", cash+"/refunds", `{"items":[{"seat":"S-1-2"}]}`, c.clerk).want(t, 201, "")
	c.payInvoice(cash, 1, "not on invoice").want(t, 404, "not-found")

	if r := c.deposit("cash", 5001, "slip").want(t, 409, "till-entry-rejected"); !strings.Contains(string(r.text),
		"50.00 EUR") {
		t.Errorf("the response lacks the cash on hand: %s", r.text)
	}
	c.deposit("cash", 0, "slip").want(t, 422, "invalid")
	c.deposit("invoice", 1, "slip").want(t, 422, "invalid")
	c.deposit("cash", 1, " ").want(t, 422, "invalid")
	c.deposit("cash", 1, strings.Repeat("x", 201)).want(t, 422, "invalid")

	first := c.deposit("cash", 5000, "slip").want(t, 201, "").string("id")
	if again := c.deposit("cash", 5000, "slip").want(t, 200, "").string("id"); again != first {
		t.Errorf("a retry returned %s, want %s", again, first)
	}
	c.deposit("cash", 4500, "slip").want(t, 409, "reference-taken")
	reversal := c.reverseEntry(first).want(t, 201, "").string("id")
	c.reverseEntry(first).want(t, 200, "")
	c.reverseEntry(reversal).want(t, 409, "till-entry-rejected")
	c.reverseEntry("till_nonsense").want(t, 404, "not-found")
	c.deposit("cash", 5000, "slip").want(t, 409, "reference-taken") // a late retry does not undo the reversal
	c.deposit("cash", 4500, "slip").want(t, 201, "")

	if n := countCreated(func(i int) result { return c.deposit("card", 2000, fmt.Sprint("payout ", i)) }); n != 2 {
		t.Errorf("%d concurrent payouts of 20.00 were taken from 50.00, want 2", n)
	}
}

func checkInvoicePayments(t *testing.T, c *boxOfficeTest) {
	wantOwed := func(want string) {
		t.Helper()
		var owed []int64
		for _, r := range decoded[till.OpenInvoices](t, c.do(0, "GET", "/v1/till/invoices", "", bearerKey(opsKey))).Rows {
			owed = append(owed, r.Owed)
		}
		if got := fmt.Sprint(owed); got != want {
			t.Errorf("owed: got %s, want %s", got, want)
		}
	}
	order := c.sellAtDesk("invoice", `{"seat":"S-1-4"},{"seat":"S-1-5"}`)
	wantOwed("[10000]")
	c.csv("/v1/till/invoices?locale=de", c.key("outsider", "other", time.Time{}, rest.ScopeOrganiser))
	c.do(0, "POST", order+"/invoice-payments", `{"amount":1,"currency":"USD","reference":"x"}`,
		bearerKey(opsKey)).want(t, 422, "invalid")
	c.payInvoice(order, -1, "nothing is overpaid").want(t, 409, "till-entry-rejected")
	c.payInvoice(order, 2000, "first").want(t, 201, "")
	c.payInvoice(order, 2000, "first").want(t, 200, "")
	c.payInvoice(order, 2001, "first").want(t, 409, "reference-taken")
	c.payInvoice(order, 8001, "rest").want(t, 409, "till-entry-rejected")
	rest := c.payInvoice(order, 8000, "rest").want(t, 201, "").string("id")
	wantOwed("[]")

	c.do(0, "POST", order+"/refunds", `{"items":[{"seat":"S-1-5"}]}`, c.clerk).want(t, 201, "")
	wantOwed("[-5000]")
	c.payInvoice(order, 1, "more").want(t, 409, "till-entry-rejected")
	c.payInvoice(order, -5001, "back").want(t, 409, "till-entry-rejected")
	back := c.payInvoice(order, -5000, "back").want(t, 201, "").string("id")
	c.reverseEntry(rest).want(t, 409, "till-entry-rejected")
	c.reverseEntry(back).want(t, 201, "")
	c.payInvoice(order, -5000, "back again").want(t, 201, "")

	other := c.sellAtDesk("invoice", `{"seat":"S-1-6"}`)
	if n := countCreated(func(i int) result { return c.payInvoice(other, 2000, fmt.Sprint("part ", i)) }); n != 2 {
		t.Errorf("%d concurrent payments of 20.00 were accepted for 50.00, want 2", n)
	}
	wantOwed("[1000]")
}

// checkReportPrices sells a ticket at the full price, one with a discount and one for free.
func checkReportPrices(t *testing.T, c *boxOfficeTest) {
	code := saleCode(c.codes(c.slug, "tenth", 1, `"discount":{"percent":10}`)[0])
	hold := c.do(0, "POST", c.path+"/holds", `{"items":[{"seat":"S-1-1"}]}`, c.clerk, code).want(t, 201, "")
	order := c.do(0, "POST", "/v1/holds/"+hold.string("id")+"/order", "", c.clerk).want(t, 201, "")
	c.do(0, "POST", "/v1/orders/"+order.string("id")+"/payments", deskPayment("cash"), c.clerk).want(t, 201, "")
	c.sellAtDesk("cash", `{"seat":"S-1-2"}`)
	c.sellAtDesk("free", `{"area":"floor"}`)
	sum := func(by string) (all boxoffice.ReportRow) {
		for _, r := range decoded[boxoffice.ReportDoc](t, c.do(0, "GET", c.path+"/report?by="+by, "",
			bearerKey(opsKey))).Rows {
			if r.Paid+r.Complimentary != r.Sold && all.Key == "" {
				all.Key = "row " + r.Key + " does not add up"
			}
			all.Sold, all.Paid, all.Average = all.Sold+r.Sold, all.Paid+r.Paid, all.Average+r.Average*r.Paid
			all.Complimentary, all.ComplimentaryValue = all.Complimentary+r.Complimentary,
				all.ComplimentaryValue+r.ComplimentaryValue
			all.Discounted, all.Discount = all.Discounted+r.Discounted, all.Discount+r.Discount
		}
		return all
	}
	c.until("the tickets are sold", func() bool { return sum("status").Sold == 3 })
	want := boxoffice.ReportRow{Sold: 3, Prices: boxoffice.Prices{Paid: 2, Average: 2 * 4750, Complimentary: 1,
		ComplimentaryValue: 5000, Discounted: 1, Discount: 500}}
	for _, by := range []string{"status", "category", "type", "allocation", "hour", "section", "segment"} {
		if got := sum(by); got != want {
			t.Errorf("by %s: got %+v, want %+v", by, got, want)
		}
	}
	c.wantLedgerText(`SELECT string_agg(concat_ws(' ', section, type, total, discount, complimentary), ', ' ORDER BY total)
		FROM ledger.v_ticket_lines WHERE event = '`+c.slug+`'`,
		"floor adult 0 5000 t, S adult 4500 500 f, S adult 5000 0 f")
}
