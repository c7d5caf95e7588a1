package ledger_test

import (
	"slices"
	"testing"

	"ticketrush/ledger/finance"
	"ticketrush/ledger/reconcile"
	"ticketrush/stockd/stock"
)

// A refund has no fee, so it has no postings until a later report adds its currency conversion.
func TestReconcileAcceptsConversionFromLaterFile(t *testing.T) {
	t.Parallel()
	x := newTrade(t, database(t).DSN, 0)
	const header = "balance_transaction_id,created_utc,currency,gross,fee,net,reporting_category,payment_intent_id"
	line := "\nt1,2026-06-02 10:00:00,chf,-49.90,0.00,-49.90,refund," + x.late(1, 0)
	for _, file := range [][2]string{
		{"activity.csv", header + line},
		{"payout.csv", header + ",automatic_payout_id,customer_facing_amount,customer_facing_currency" + line +
			",po_1,53.00,eur"},
	} {
		if _, err := finance.New(x.db).ImportSettlement(t.Context(), fileOf(file[0], []byte(file[1]))); err != nil {
			t.Fatal(err)
		}
	}
	x.wantCount(2, "ledger.transfers WHERE source LIKE 'settlement:%'")
	x.wantChecksOK("postings", "imports")
	for _, name := range []string{"payout.csv", "activity.csv"} {
		x.withdraw(name)
		x.wantChecksOK("postings", "imports")
	}
}

// After a failed capture, a late payment moves one line to the seat that was sold for another line.
func TestReconcileAcceptsMovedLines(t *testing.T) {
	t.Parallel()
	x := newTrade(t, database(t).DSN, 0)
	hold, order, payment, ref, seats := x.order(2)
	x.exec(`UPDATE ledger.order_lines SET face = CASE seat WHEN $1 THEN 7000 ELSE 3000 END`, seats[0])
	x.take("authorized", ref, "EUR", 10600)
	x.want(x.flush(x.orderOp(sell, hold, order, paying, sold, seats...)), applied)
	x.exec(`SELECT ledger.capture_fail($1, $2, 'declined', $3)`, order, payment, x.now)
	x.want(x.flush(x.orderOp(stock.KindRefund, hold, order, sold, available, seats...)), applied)
	x.take("captured", ref, "EUR", 10600)
	others := []stock.SeatID{seats[1], seatID(x.next)}
	hold, op := x.hold(others...)
	x.want(x.flush(op), applied)
	if ok, err := x.db.LateAdopt(t.Context(), order, 2, hold, others, x.now); err != nil || !ok {
		t.Fatalf("the lines have not moved: %v", err)
	}
	x.wantChecksOK("prices")
}

func (b *bench) wantChecksOK(names ...string) {
	b.t.Helper()
	for _, c := range b.reconcile(reconcile.Options{}).Checks {
		if slices.Contains(names, c.Name) && len(c.Breaks) > 0 {
			b.t.Errorf("%s: %v", c.Name, c.Breaks)
		}
	}
}
