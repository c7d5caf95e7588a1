package ledger_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/finance"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// ordersInEachState creates one order in each state, and returns them by state name.
func (c *closer) ordersInEachState() map[string]uuid.UUID {
	c.t.Helper()
	orders := map[string]uuid.UUID{}
	open := func() (hold, id uuid.UUID, seat stock.SeatID) {
		seat = seatID(c.next)
		c.next++
		hold, h := c.hold(seat)
		c.want(c.flush(h), applied)
		id = uuid.New()
		c.want(c.flush(c.openOrderOp(hold, id, seat)), applied)
		return hold, id, seat
	}
	_, orders["pending_payment"], _ = open()
	hold, id, seat := open()
	cancel := c.op(release, hold, held, available, seat)
	cancel.Order = id
	c.want(c.flush(cancel), applied)
	orders["cancelled"] = id

	_, orders["paying"], _, _, _ = c.order(1)
	_, orders["stuck"], _, _, _ = c.order(1)
	c.orderTo(orders["stuck"], "deadline", 10, 1)
	hold, id, _, _, seats := c.order(1)
	if ok, err := c.db.OrderExpire(c.t.Context(), id, steps.Paying, 1, "not paid in time", c.now); err != nil ||
		!ok {
		c.t.Fatalf("expire: %v, %v", ok, err)
	}
	free := c.orderOp(unpin, hold, id, paying, available, seats...)
	free.Free = true
	c.want(c.flush(free), applied)
	orders["expired"] = id

	_, orders["paid"], _, _, _ = c.order(1)
	c.orderTo(orders["paid"], "pay_ok", 3, 1)
	orders["issued"], _ = c.sale(2, 0)
	var ref string
	orders["disputed"], ref = c.sale(1, 0)
	c.dispute(ref, 5300, 0, 0)
	orders["refunding"], _ = c.sale(1, 0)
	c.orderTo(orders["refunding"], "cancel", 7, 1)
	orders["refunded"], _ = c.sale(1, 0)
	c.orderTo(orders["refunded"], "cancel", 7, 1)
	c.exec("UPDATE ledger.seats SET state = 0, hold = NULL, order_id = NULL WHERE order_id = $1", orders["refunded"])
	c.orderTo(orders["refunded"], "refund_ok", 8, 1)
	return orders
}

func (c *closer) detail(of string) map[string]finance.Table {
	c.t.Helper()
	tables, err := c.desk.Detail(c.t.Context(), of)
	if err != nil {
		c.t.Errorf("%s: %v", of, err)
	}
	by := map[string]finance.Table{}
	for _, t := range tables {
		by[t.ID] = t
	}
	return by
}

// cell returns a column of the table's first row.
func cell(t finance.Table, column string) string {
	i := slices.Index(t.Columns, column)
	if i < 0 || len(t.Rows) == 0 {
		return "no " + column
	}
	return t.Rows[0][i]
}

// The finance page shows an order in any state, even if its seats are now free, held or sold to another order.
func TestDetailOfEachOrder(t *testing.T) {
	t.Parallel()
	c := newCloser(t)
	orders := c.ordersInEachState()
	if want := c.queryInt("SELECT count(*) FROM ledger.order_states WHERE name <> 'none'"); len(orders) != want {
		t.Fatalf("%d states are tried, there are %d", len(orders), want)
	}
	ours := []string{"paying", "stuck", "paid", "issued", "disputed", "refunding"}
	for state, id := range orders {
		of := c.detail("order " + id.String())
		want := "false"
		if slices.Contains(ours, state) {
			want = "true"
		}
		if cell(of["order"], "state") != state || cell(of["seats"], "by this order") != want {
			t.Errorf("%s: %v, seats %v", state, of["order"].Rows, of["seats"])
		}
		for _, p := range of["payments"].Rows {
			if by := c.detail("payment " + p[0] + " " + p[1]); cell(by["order"], "order") != id.String() {
				t.Errorf("the payment of the %s order leads to %v", state, by["order"])
			}
		}
	}
}

// Any identifier that relates to an order finds it.
func TestDetailByAnyNumber(t *testing.T) {
	t.Parallel()
	c := newCloser(t)
	first, ref := c.sale(2, 130)
	second, _ := c.sale(1, 50)
	c.addAlias(ref)
	if made, err := c.db.InvoicesDue(t.Context(), true, c.now); err != nil || made != 2 {
		t.Fatalf("%d, %v", made, err)
	}
	c.importLines(plain, c.lines)
	text := func(query string) (s string) {
		t.Helper()
		if err := c.db.SQL().QueryRowContext(t.Context(), query, first).Scan(&s); err != nil {
			t.Fatal(err)
		}
		return s
	}
	id := first.String()
	invoice := text("SELECT series || '-' || lpad(number::text, 6, '0') FROM ledger.invoices WHERE order_id = $1")
	ticket := text("SELECT id FROM ledger.tickets WHERE order_id = $1 LIMIT 1")
	for _, of := range []string{
		"order " + id, id, strings.ToUpper(id), "ord_" + id, " ORD_" + strings.ToUpper(id) + "\t", id[24:],
		"\u00a0" + strings.ToUpper(id[24:]) + " ", "order " + id[24:], "Order ord_" + id,
		ticket, "tkt_" + ticket, ticket[24:], invoice, strings.ToUpper(invoice), "Invoice " + invoice,
		strings.ReplaceAll(invoice, "-", " "),
		ref, strings.ToUpper(ref), "other_" + ref, "payment " + ref, "payment sandbox " + ref, "txn_1",
	} {
		if got := cell(c.detail(of)["order"], "order"); got != id {
			t.Errorf("%q leads to %s, want %s", of, got, id)
		}
	}
	// If two series have the same invoice number, both are listed, each with a link to its order.
	c.exec("INSERT INTO ledger.invoice_series(series, last) VALUES ('club', 1)")
	c.exec("ALTER TABLE ledger.invoices DISABLE TRIGGER append_only; DROP INDEX ledger.invoices_one_per_order")
	c.exec("INSERT INTO ledger.invoices SELECT 'club', 1, kind, order_id, refund, currency, net, tax, issuer, at FROM "+
		"ledger.invoices WHERE order_id = $1", second)
	house := text("SELECT number FROM ledger.invoices WHERE order_id = $1 AND series = 'house'")
	c.exec("UPDATE ledger.invoices SET number = $1::bigint WHERE series = 'club'", house)
	found := c.detail(house)["found"]
	if len(found.Rows) != 2 || !slices.Contains(found.Leads, "order "+id) ||
		!slices.Contains(found.Leads, "order "+second.String()) {
		t.Errorf("invoices with the number %s: %+v", house, found)
	}
	if _, err := c.desk.Order(t.Context(), house); !errors.Is(err, finance.ErrManyOrders) ||
		!strings.Contains(err.Error(), id) {
		t.Errorf("the order of invoice %s: %v", house, err)
	}
	if got, err := c.desk.Order(t.Context(), id[24:]); err != nil || got != first {
		t.Errorf("%v, %v", got, err)
	}
	for _, of := range []string{"ffffffffffff", "pi_nobody", "HOUSE-000099", "a\x00b", "\xff"} {
		if tables, err := c.desk.Detail(t.Context(), of); !errors.Is(err, finance.ErrNoDetail) {
			t.Errorf("%q: %v, %v", of, tables, err)
		}
		if _, err := c.desk.Order(t.Context(), of); !errors.Is(err, finance.ErrNoDetail) {
			t.Errorf("the order of %q: %v", of, err)
		}
	}
}

// The provider's IDs of a charge, refund or dispute also find the order, since its reports show no others.
func TestDetailByProviderReference(t *testing.T) {
	t.Parallel()
	c := newCloser(t)
	id, ref := c.sale(2, 50)
	c.sale(1, 50)
	f := ledger.PaymentFact{Provider: bank, ID: "re_Abc1:refund_sent", Ref: ref, Kind: "refund_sent", Amount: 1000,
		Currency: "EUR", At: c.now}
	if _, err := c.db.PaymentTake(t.Context(), []ledger.PaymentFact{f}, c.now); err != nil {
		t.Fatal(err)
	}
	report := "balance_transaction_id,created_utc,currency,gross,fee,net,reporting_category,source_id," +
		"payment_intent_id\n" +
		"txn_1,2026-06-03 10:00:00,eur,106.00,0.50,105.50,charge,ch_Abc1," + ref + "\n"
	if _, err := c.desk.ImportSettlement(t.Context(), fileOf("balance.csv", []byte(report))); err != nil {
		t.Fatal(err)
	}
	for _, of := range []string{"re_Abc1", "refund re_abc1", "ch_Abc1"} {
		if got := cell(c.detail(of)["order"], "order"); got != id.String() {
			t.Errorf("%q leads to %s, want %s", of, got, id)
		}
	}
	// A free order has no provider events and no settlement.
	c.exec("UPDATE ledger.payments SET provider = 'free' WHERE order_id = $1", id)
	for _, of := range []string{"order " + id.String(), "payment free " + ref} {
		if d := c.detail(of); cell(d["order"], "order") != id.String() ||
			len(d["facts"].Columns)+len(d["lines"].Columns) > 0 {
			t.Errorf("%s: %+v", of, d)
		}
	}
}
