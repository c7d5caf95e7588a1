package order_test

import (
	"errors"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/payment/stripe"
	"ticketrush/stockd/payment/stripe/fake"
	"ticketrush/stockd/stock"
)

// versions lists the supported API versions of webhook endpoints.
var versions = []string{fake.OldVersion, fake.Version}

// deliverStripeEvents delivers each pending Stripe event twice, in reverse order if reversed is set.
func (w *world) deliverStripeEvents(version string, reversed bool) {
	w.t.Helper()
	list := w.fakeStripe.Webhooks(version, w.now())
	if reversed {
		slices.Reverse(list)
	}
	for _, m := range append(list, list...) {
		if err := w.service.Webhook(w.t.Context(), stripe.Name, m.Body,
			http.Header{"Stripe-Signature": {m.Signature}}); err != nil {
			w.t.Fatalf("%s: %v", m.Kind, err)
		}
	}
}

// issuedStripeOrder returns an issued order that was paid at Stripe, and its PaymentIntent.
func (w *world) issuedStripeOrder(version string) (o ledger.Order, intent string) {
	w.t.Helper()
	o, p := w.stripeOrder(2)
	intent = w.fakeStripe.Pay(p.ProviderRef)
	w.deliverStripeEvents(version, false)
	w.awaitState(o.ID, order.Issued)
	w.deliverStripeEvents(version, false)
	return o, intent
}

// An operator cancels an uncaptured payment in Stripe's dashboard, which Stripe reports as a refund. The order ends,
// and nothing is posted because nothing was captured.
func TestAuthorisationReleasedAtStripe(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, version := range versions {
		for _, reversed := range []bool{false, true} {
			o, p := w.stripeOrder(1)
			pi := w.fakeStripe.Pay(p.ProviderRef)
			w.applyEvent(ledger.PaymentFact{Provider: stripe.Name, ID: "evt_" + pi, Ref: p.ProviderRef,
				Kind:   order.PaymentAuthorized,
				Amount: p.Amount, Currency: "EUR", At: w.now()})
			if got := w.state(o.ID); got != order.Paid {
				t.Fatalf("unexpected order state %s", got)
			}
			w.fakeStripe.Cancel(pi)
			w.deliverStripeEvents(version, reversed)
			_ = w.newService().Follow(t.Context(), o.ID) // may race with the workers
			w.awaitState(o.ID, order.Cancelled)
			w.tidy(w.service)
			w.until("no seat is sold", func() bool { return w.countSeats(stock.Sold) == 0 })
			w.mustReconcile()
			if taken := w.balances(); taken != "" {
				t.Errorf("%s: the accounts show %s for a payment that was never captured", version, taken)
			}
		}
	}
}

// A card refund that fails days later is recorded as failed and retried.
func TestCardRefundThatFailsLater(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for i, version := range versions {
		o, _ := w.issuedStripeOrder(version)
		w.refund(refundRequest(o))
		w.runUntilState(o, order.Refunded)
		w.deliverStripeEvents(version, false)
		sent := w.fakeStripe.Refunds("succeeded")
		w.fakeStripe.FailRefund(sent[0])
		w.deliverStripeEvents(version, false)
		w.setClockAndDrop(time.Duration(i+1)*time.Minute, false)
		w.until(version+": the refund is resent", func() bool {
			_ = w.service.Tidy(t.Context())
			return len(w.fakeStripe.Refunds("succeeded")) == len(sent)
		})
		w.deliverStripeEvents(version, false)
		w.until("all balances are zero", func() bool { return w.balances() == "" })
		w.mustReconcile()
	}
}

// A prevented dispute leaves the order unchanged, unless Stripe has withdrawn the funds for the cardholder.
func TestPreventedDisputeAtStripe(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	kept, intent := w.issuedStripeOrder(fake.Version)
	w.fakeStripe.Dispute(intent, "prevented")
	lost, intent := w.issuedStripeOrder(fake.Version)
	w.fakeStripe.Dispute(intent, "prevented", -lost.Total)
	w.deliverStripeEvents(fake.Version, false)
	w.tidy(w.service)
	if a, b := w.state(kept.ID), w.state(lost.ID); a != order.Issued || b == order.Issued || b == order.Disputed {
		t.Errorf("the orders are %s and %s", a, b)
	}
	w.mustReconcile()
}

// While Stripe is rate limiting, a buyer gets a retryable error and keeps the seats. Outbox jobs are postponed without
// becoming dead, and complete afterwards.
func TestStripeRateLimit(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, key := w.openOrder(2, time.Minute), uuid.New()
	start := func() (ledger.Payment, error) {
		p, _, err := w.service.StartPayment(t.Context(), o.ID, key, stripe.Name, "/tickets")
		return p, err
	}
	w.fakeStripe.Allow(0)
	if _, err := start(); !errors.Is(err, order.ErrNoPayments) || w.state(o.ID) != order.Paying ||
		w.countSeats(stock.Paying) != 2 {
		t.Fatalf("%v; the order is %s with %d seats", err, w.state(o.ID), w.countSeats(stock.Paying))
	}
	w.fakeStripe.Allow(-1)
	p, err := start()
	if err != nil {
		t.Fatal(err)
	}
	pi := w.fakeStripe.Pay(p.ProviderRef)
	w.fakeStripe.Allow(0)
	w.deliverStripeEvents(fake.Version, false)
	if w.state(o.ID) != order.Paid || w.service.Follow(t.Context(), o.ID) == nil {
		t.Errorf("the order is %s; want it to stay paid and the capture to fail", w.state(o.ID))
	}
	w.refund(refundRequest(o))
	for day := range 15 { // more than callAttemptsMax
		w.setClockAndDrop(time.Duration(day+1)*24*time.Hour, false)
		_ = w.service.Tidy(t.Context())
	}
	if calls, err := w.ledger.OutboxCount(t.Context()); calls.Waiting == 0 || calls.Dead != 0 || err != nil {
		t.Errorf("outbox counts = %+v, %v, want waiting jobs and no dead ones", calls, err)
	}
	w.fakeStripe.Allow(-1)
	w.setClockAndDrop(17*24*time.Hour, false)
	w.runUntilState(o, order.Refunded)
	if s := w.fakeStripe.Get(pi)["status"]; s != "canceled" {
		t.Errorf("Stripe's payment is %s", s)
	}
	w.mustReconcile()
}
