package order_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/payment/stripe"
	"ticketrush/stockd/payment/stripe/fake"
)

// startStripe starts a fake Stripe server and adds it as a provider.
func (w *world) startStripe() {
	w.t.Helper()
	w.fakeStripe = &fake.Stripe{}
	server := httptest.NewServer(w.fakeStripe)
	w.t.Cleanup(server.Close)
	w.useStripe(server.URL)
}

// useStripe configures the Stripe provider for a running server.
func (w *world) useStripe(url string) {
	w.t.Helper()
	var err error
	w.stripe, err = stripe.New(stripe.Config{
		Key: fake.Key, WebhookSecrets: []string{fake.Secret}, ShopURL: "https://shop.example.org", URL: url,
		Pause: time.Millisecond, Timeout: testkit.Timeout, ImmediateMethods: true,
	})
	if err != nil {
		w.t.Fatal(err)
	}
}

// stripeOrder opens an order and starts its payment at Stripe.
func (w *world) stripeOrder(quantity int32) (ledger.Order, ledger.Payment) {
	w.t.Helper()
	o := w.openOrder(quantity, time.Minute)
	p, _, err := w.service.StartPayment(w.t.Context(), o.ID, uuid.New(), stripe.Name, "/tickets")
	if err != nil {
		w.t.Fatal(err)
	}
	return o, p
}

// sendStripeWebhook delivers a webhook for a Stripe object.
func (w *world) sendStripeWebhook(kind string, object fake.Object) error {
	body, signature := w.fakeStripe.Event(kind, object, w.now())
	return w.service.Webhook(w.t.Context(), stripe.Name, body, http.Header{"Stripe-Signature": {signature}})
}

// mustSendStripeWebhook is like sendStripeWebhook but fails the test on error.
func (w *world) mustSendStripeWebhook(kind string, object fake.Object) {
	w.t.Helper()
	if err := w.sendStripeWebhook(kind, object); err != nil {
		w.t.Fatalf("%s: %v", kind, err)
	}
}

// A Stripe sale with all its webhooks issues the order and matches the settlement, which refers to the PaymentIntent.
func TestSaleByStripe(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.stripeOrder(2)
	if !strings.HasPrefix(p.PayUrl, "https://") || p.ProviderRef == "" {
		t.Fatalf("the payment is %+v", p)
	}
	pi := w.fakeStripe.Pay(p.ProviderRef)
	w.mustSendStripeWebhook("checkout.session.completed", w.fakeStripe.Get(p.ProviderRef))
	if got := w.state(o.ID); got != order.Paying {
		t.Fatalf("the order is %s before the money was authorised", got)
	}
	w.mustSendStripeWebhook("payment_intent.amount_capturable_updated", w.fakeStripe.Get(pi))
	w.awaitState(o.ID, order.Issued)
	if got := w.fakeStripe.Get(pi)["status"]; got != "succeeded" {
		t.Errorf("PaymentIntent status = %s, want succeeded", got)
	}
	w.mustSendStripeWebhook("payment_intent.succeeded", w.fakeStripe.Get(pi))
	w.mustReconcile()
	w.exec(`INSERT INTO ledger.settlement_files(id, provider, sha256, name, lines, imported_by) OVERRIDING SYSTEM
		VALUE VALUES (1, 'stripe', sha256('x'), 'june.csv', 1, 'a test')`)
	w.exec(`INSERT INTO ledger.settlement_lines(provider, balance_txn, file, line_no, category, provider_ref, gross,
		fee, net, currency, occurred_at)
		VALUES ('stripe', 'txn_1', 1, 1, 'charge', $1, $2, 0, $2, 'EUR', now())`, pi, p.Amount)
	var verdict string
	if err := w.ledger.SQL().QueryRowContext(t.Context(),
		`SELECT string_agg(verdict, ' ') FROM ledger.v_settlement_breaks`).Scan(&verdict); err != nil ||
		verdict != "matched" {
		t.Errorf("the settlement is %q (%v), want matched", verdict, err)
	}
}

// Without webhooks, Stripe is queried at the deadline and the PaymentIntent ID is stored.
func TestStripeIsPolledWithoutWebhook(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.stripeOrder(1)
	pi := w.fakeStripe.Pay(p.ProviderRef)
	w.setClockAndDrop(2*time.Minute, false)
	w.tidy(w.service)
	w.awaitState(o.ID, order.Issued)
	if ref, err := w.ledger.PaymentNamed(t.Context(), stripe.Name, pi, "", uuid.Nil); err != nil || ref != p.ProviderRef {
		t.Errorf("PaymentNamed(%s) = %q, %v", pi, ref, err)
	}
	w.mustReconcile()
}

// The Checkout session expires together with an unpaid order.
func TestUnpaidStripeSessionExpires(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.stripeOrder(1)
	w.setClockAndDrop(2*time.Minute, false)
	w.tidy(w.service)
	w.awaitState(o.ID, order.Expired)
	w.until("the Checkout session has expired", func() bool {
		return w.fakeStripe.Get(p.ProviderRef)["status"] == "expired"
	})
	w.mustSendStripeWebhook("checkout.session.expired", w.fakeStripe.Get(p.ProviderRef))
	w.mustReconcile()
}

// After a declined card, the buyer can try another in the same Checkout session.
func TestAnotherCardAtStripe(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.stripeOrder(1)
	pi := w.fakeStripe.Pay(p.ProviderRef)
	declined := w.fakeStripe.Get(pi)
	declined["status"] = "requires_payment_method"
	w.mustSendStripeWebhook("payment_intent.payment_failed", declined)
	if got := w.state(o.ID); got != order.Paying {
		t.Errorf("the order is %s after one card was declined", got)
	}
	w.mustSendStripeWebhook("payment_intent.amount_capturable_updated", w.fakeStripe.Get(pi))
	w.awaitState(o.ID, order.Issued)
	w.mustReconcile()
}
