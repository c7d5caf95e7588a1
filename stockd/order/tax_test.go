package order_test

import (
	"encoding/csv"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/finance"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// ratedOrder starts the payment of an order with a ticket at 7 % and its fee at 19 %, and one with only a tax amount.
func (w *world) ratedOrder() (ledger.Order, ledger.Payment) {
	w.t.Helper()
	rated := stock.OrderLine{Face: 1000, Fee: 100, Tax: 89}
	rated.SetDetails(stock.LineDetails{7000, 19000, 19, -1, -1, -1})
	o := w.pricedOrder(w.newHold(1, 2, time.Minute), rated, stock.OrderLine{Face: 500, Tax: 5})
	p, _, err := w.service.StartPayment(w.t.Context(), o.ID, uuid.New(), cardName, "/tickets")
	if err != nil {
		w.t.Fatal(err)
	}
	return o, p
}

// The single and the batched commit point post the same legs, and a declined capture reverses each of them.
func TestTaxLegsOfBothCommitPoints(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	single, payment := w.ratedOrder()
	w.count(`SELECT ledger.decide($1, 1, $2, ledger.open_day(), now())`, single.ID, payment.ID)
	batched, payment := w.ratedOrder()
	w.card.setState(payment.ProviderRef, order.PaymentAuthorized, payment.Amount)
	w.count(`INSERT INTO ledger.payment_events(provider, event_id, provider_ref, kind, amount, currency, provider_at,
		payload_sha256) VALUES ($1, 'ok', $2, 'authorized', $3, 'EUR', now(), sha256('')) RETURNING 1`, cardName,
		payment.ProviderRef, payment.Amount)
	w.count(`SELECT cardinality(ledger.decide_together(ARRAY[$1], '{ok}', ARRAY[$2], '{authorized}', ARRAY[$3::bigint],
		'{EUR}', ledger.open_day(), now()))`, cardName, payment.ProviderRef, payment.Amount)
	for _, id := range []uuid.UUID{single.ID, batched.ID} {
		if n := w.count(`SELECT count(*) FROM ledger.transfers WHERE order_id = $1 AND (leg, credit, amount) IN
			((3, '2300', 5), (20001, '2300:7', 70), (20002, '2300:19', 19))`, id); n != 3 {
			t.Errorf("order %s has %d of its 3 tax legs", id, n)
		}
	}
	w.card.setFaults(false, true)
	if err := w.newService().Follow(t.Context(), batched.ID); err != nil {
		t.Fatal(err)
	}
	const want = "1200 EUR 1694, 2300 EUR -5, 2300:19 EUR -19, 2300:7 EUR -70, 2400:1 EUR -1500, 2410:1 EUR -100"
	if got := w.balances(); got != want {
		t.Errorf("the balances are %s, want %s", got, want)
	}
}

// wantTaxBalances checks the balances of the tax accounts, and that the tax report has the same amounts.
func (w *world) wantTaxBalances(want string) {
	w.t.Helper()
	posted := w.queryStrings(`SELECT account || ' ' || -balance FROM ledger.v_trial_balance
		WHERE account LIKE '2300%' AND balance <> 0`)
	var export strings.Builder
	if _, err := finance.New(w.ledger).Export(w.t.Context(), finance.ExportOptions{Kind: "tax", Format: "csv"},
		&export); err != nil {
		w.t.Fatal(err)
	}
	rows, err := csv.NewReader(strings.NewReader(export.String())).ReadAll()
	if err != nil {
		w.t.Fatal(err)
	}
	sums := map[string]int{} // the test may span two periods
	for _, row := range rows[1:] {
		tax, _ := strconv.Atoi(row[slices.Index(rows[0], "tax_minor")])
		sums[row[slices.Index(rows[0], "account")]] += tax
	}
	var reported []string
	for account, tax := range sums {
		if tax != 0 {
			reported = append(reported, account+" "+strconv.Itoa(tax))
		}
	}
	slices.Sort(posted)
	slices.Sort(reported)
	if strings.Join(posted, ", ") != want || !slices.Equal(posted, reported) {
		w.t.Errorf("posted %q and reported %q, want %s", posted, reported, want)
	}
}

// A late payment keeps its rates on other seats. A refund reverses its tax once, even if it is sent, fails, is rejected
// and is then paid by other means.
func TestTaxOfLatePaymentAndRejectedRefund(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.ratedOrder()
	w.expire(o, p)
	w.takeSeats(o)
	w.payLate(o, p, order.PaymentAuthorized)
	w.tidy(w.service)
	w.wantTaxBalances("")
	if _, err := w.service.AnswerOffer(t.Context(), o.ID, true); err != nil {
		t.Fatal(err)
	}
	w.runUntilState(o, order.Issued)
	w.wantTaxBalances("2300 5, 2300:19 19, 2300:7 70")

	moved, err := w.service.Get(t.Context(), o.ID)
	if err != nil || moved.Lines[0].Seat == o.Lines[0].Seat || moved.Lines[0].Rates != o.Lines[0].Rates {
		t.Fatalf("the lines are %+v, %v", moved.Lines, err)
	}
	w.service.Stop() // its workers would send the refund
	refund := refundRequest(o, moved.Lines[0].Seat)
	w.refund(refund)
	w.mustExec(`SELECT ledger.refund_sent($1, now())`, refund.ID)
	w.mustExec(`SELECT ledger.refund_failed($1, now())`, refund.ID)
	w.mustExec(`SELECT ledger.refund_reject(id, key, 'too old', now()) FROM ledger.refunds WHERE id = $1`, refund.ID)
	w.wantTaxBalances("2300 5")
	if code := w.count(`SELECT ledger.refund_pay($1, 'SEPA 1', 'ops', '', NULL, now())`, refund.ID); code != 0 {
		t.Fatalf("refund_pay returns %d", code)
	}
	w.wantTaxBalances("2300 5")
	w.mustReconcile()
}
