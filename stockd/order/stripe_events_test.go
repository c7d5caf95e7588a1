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

// stripeSends delivers each pending Stripe event twice, in reverse order if turned is set.
func (w *world) stripeSends(version string, turned bool) {
	w.t.Helper()
	list := w.bankS.Webhooks(version, w.now())
	if turned {
		slices.Reverse(list)
	}
	for _, m := range append(list, list...) {
		if err := w.service.Webhook(w.t.Context(), stripe.Name, m.Body,
			http.Header{"Stripe-Signature": {m.Signature}}); err != nil {
			w.t.Fatalf("%s: %v", m.Kind, err)
		}
	}
}

// soldByStripe returns an issued order that was paid at Stripe, and its PaymentIntent.
func (w *world) soldByStripe(version string) (o ledger.Order, intent string) {
	w.t.Helper()
	o, p := w.byStripe(2)
	intent = w.bankS.Pay(p.ProviderRef)
	w.stripeSends(version, false)
	w.awaitState(o.ID, order.Issued)
	w.stripeSends(version, false)
	return o, intent
}

// An operator cancels an uncaptured payment in Stripe's dashboard, which Stripe reports as a refund. The order ends,
// and nothing is posted because nothing was captured.
func TestAuthorisationReleasedAtStripe(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, version := range versions {
		for _, turned := range []bool{false, true} {
			o, p := w.byStripe(1)
			pi := w.bankS.Pay(p.ProviderRef)
			w.applyEvent(ledger.PaymentFact{Provider: stripe.Name, ID: "evt_" + pi, Ref: p.ProviderRef,
				Kind:   order.PaymentAuthorized,
				Amount: p.Amount, Currency: "EUR", At: w.now()})
			if got := w.state(o.ID); got != order.Paid {
				t.Fatalf("the order is %s", got)
			}
			w.bankS.Cancel(pi)
			w.stripeSends(version, turned)
			_ = w.newService().Follow(t.Context(), o.ID) // may race with the workers
			w.awaitState(o.ID, order.Cancelled)
			w.tidy(w.service)
			w.until("no seat is sold", func() bool { return w.seats(stock.Sold) == 0 })
			w.reconciles()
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
		o, _ := w.soldByStripe(version)
		w.refund(refundRequest(o))
		w.settled(o, order.Refunded)
		w.stripeSends(version, false)
		sent := w.bankS.Refunds("succeeded")
		w.bankS.FailRefund(sent[0])
		w.stripeSends(version, false)
		w.set(time.Duration(i+1)*time.Minute, false)
		w.until(version+": the money has gone out again", func() bool {
			_ = w.service.Tidy(t.Context())
			return len(w.bankS.Refunds("succeeded")) == len(sent)
		})
		w.stripeSends(version, false)
		w.until("all balances are zero", func() bool { return w.balances() == "" })
		w.reconciles()
	}
}

// A prevented dispute leaves the order unchanged, unless Stripe has withdrawn the funds for the cardholder.
func TestPreventedDisputeAtStripe(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	kept, intent := w.soldByStripe(fake.Version)
	w.bankS.Dispute(intent, "prevented")
	lost, intent := w.soldByStripe(fake.Version)
	w.bankS.Dispute(intent, "prevented", -lost.Total)
	w.stripeSends(fake.Version, false)
	w.tidy(w.service)
	if a, b := w.state(kept.ID), w.state(lost.ID); a != order.Issued || b == order.Issued || b == order.Disputed {
		t.Errorf("the orders are %s and %s", a, b)
	}
	w.reconciles()
}

// While Stripe is rate limiting, a buyer gets a retryable error and keeps the seats. Outbox jobs are postponed without
// becoming dead, and complete afterwards.
func TestStripeRateLimit(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, key := w.opened(2, time.Minute), uuid.New()
	start := func() (ledger.Payment, error) {
		p, _, err := w.service.StartPayment(t.Context(), o.ID, key, stripe.Name, "/tickets")
		return p, err
	}
	w.bankS.Allow(0)
	if _, err := start(); !errors.Is(err, order.ErrNoPayments) || w.state(o.ID) != order.Paying ||
		w.seats(stock.Paying) != 2 {
		t.Fatalf("%v; the order is %s with %d seats", err, w.state(o.ID), w.seats(stock.Paying))
	}
	w.bankS.Allow(-1)
	p, err := start()
	if err != nil {
		t.Fatal(err)
	}
	pi := w.bankS.Pay(p.ProviderRef)
	w.bankS.Allow(0)
	w.stripeSends(fake.Version, false)
	if w.state(o.ID) != order.Paid || w.service.Follow(t.Context(), o.ID) == nil {
		t.Errorf("the order is %s, and Stripe has captured nothing", w.state(o.ID))
	}
	w.refund(refundRequest(o))
	for day := range 15 { // more than callAttemptsMax
		w.set(time.Duration(day+1)*24*time.Hour, false)
		_ = w.service.Tidy(t.Context())
	}
	if calls, err := w.ledger.OutboxCount(t.Context()); calls.Waiting == 0 || calls.Dead != 0 || err != nil {
		t.Errorf("the calls are %+v, %v", calls, err)
	}
	w.bankS.Allow(-1)
	w.set(17*24*time.Hour, false)
	w.settled(o, order.Refunded)
	if s := w.bankS.Get(pi)["status"]; s != "canceled" {
		t.Errorf("Stripe's payment is %s", s)
	}
	w.reconciles()
}
