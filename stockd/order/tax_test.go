package order_test

import (
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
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
