package order_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/payment"
	"ticketrush/stockd/payment/paypage"
	"ticketrush/stockd/payment/sandbox"
	"ticketrush/stockd/payment/stripe"
	"ticketrush/stockd/payment/stripe/fake"
)

// webhookFixture is a world with one provider, whose webhooks the test builds itself.
type webhookFixture struct {
	*world
	provider string
	n        int // number of webhooks built
}

// signedWebhook is the body and header of a webhook request.
type signedWebhook struct {
	body   []byte
	header http.Header
}

// startOrder opens an order and starts its payment at the provider.
func (b *webhookFixture) startOrder() (ledger.Order, ledger.Payment) {
	b.t.Helper()
	o := b.openOrder(1, time.Minute)
	return o, b.attempt(o)
}

func (b *webhookFixture) attempt(o ledger.Order) ledger.Payment {
	b.t.Helper()
	p, _, err := b.service.StartPayment(b.t.Context(), o.ID, uuid.New(), b.provider, "/tickets")
	if err != nil {
		b.t.Fatal(err)
	}
	return p
}

// completePayment completes a payment without sending a webhook, and returns the reference that its webhooks would use.
func (b *webhookFixture) completePayment(ref string) string {
	b.t.Helper()
	if b.provider == stripe.Name {
		return b.fakeStripe.Pay(ref)
	}
	b.submitPayPage(ledger.Payment{PayUrl: "/sandbox/pay/" + ref}, paypage.ActionLost)
	return ref
}

// sign builds a signed webhook for a payment with the given amount and currency.
func (b *webhookFixture) sign(name, kind string, amount int64, currency string, at time.Time) signedWebhook {
	b.t.Helper()
	b.n++
	if b.provider == stripe.Name {
		o := b.fakeStripe.Get(name)
		o["amount"], o["amount_capturable"], o["currency"] = amount, amount, strings.ToLower(currency)
		event := map[string]string{order.PaymentAuthorized: "payment_intent.amount_capturable_updated",
			order.PaymentFailed: "payment_intent.canceled"}[kind]
		body, signature := b.fakeStripe.Event(event, o, at)
		return signedWebhook{body, http.Header{"Stripe-Signature": {signature}}}
	}
	body, err := json.Marshal(map[string]any{"id": fmt.Sprintf("msg_%d", b.n), "payment": name, "type": kind,
		"amount": amount, "currency": currency, "at": at.Unix()})
	if err != nil {
		b.t.Fatal(err)
	}
	return signedWebhook{body, http.Header{"Sandbox-Signature": {payment.Signature([]byte("a secret of the sandbox"),
		body, at)}}}
}

// deliver passes a webhook to the service, as the API does.
func (b *webhookFixture) deliver(s signedWebhook) error {
	return b.service.Webhook(b.t.Context(), b.provider, s.body, s.header)
}

// mustDeliver delivers a webhook and checks that it is accepted and its body stored.
func (b *webhookFixture) mustDeliver(s signedWebhook) {
	b.t.Helper()
	if err := b.deliver(s); err != nil {
		b.t.Fatalf("a valid webhook was rejected: %v", err)
	}
	var kept []byte
	if err := b.ledger.SQL().QueryRowContext(b.t.Context(),
		`SELECT b.body FROM ledger.payment_event_bodies b JOIN ledger.payment_events e USING (provider, event_id)
		 WHERE b.provider = $1 AND e.payload_sha256 = sha256($2)`, b.provider, s.body).Scan(&kept); err != nil ||
		!bytes.Equal(kept, s.body) {
		b.t.Fatalf("the webhook body was not stored: %v", err)
	}
}

func (b *webhookFixture) providerState(ref string) string {
	b.t.Helper()
	from := map[string]order.Provider{sandbox.Name: b.sandbox, stripe.Name: b.stripe}[b.provider]
	s, err := from.Status(b.t.Context(), ref)
	if err != nil {
		b.t.Fatal(err)
	}
	return s.State
}

// awaitProviderState advances the clock by 45 seconds and runs the workers until a payment has the wanted state at the
// provider.
func (b *webhookFixture) awaitProviderState(ref, want string) {
	b.t.Helper()
	b.mu.Lock()
	b.clock += 45 * time.Second
	b.mu.Unlock()
	b.until("the payment is "+want, func() bool {
		_ = b.service.Tidy(b.t.Context())
		return b.providerState(ref) == want
	})
}

// wantIssued checks that the order is issued, its payment is captured once and the ledger reconciles.
func (b *webhookFixture) wantIssued(o ledger.Order, p ledger.Payment) {
	b.t.Helper()
	b.awaitState(o.ID, order.Issued)
	if got := b.providerState(p.ProviderRef); got != order.PaymentCaptured {
		b.t.Errorf("unexpected payment state %s at the provider", got)
	}
	b.mustReconcile()
}

const authorized, failed = order.PaymentAuthorized, order.PaymentFailed

// matrix has a test for each kind of webhook anomaly, keyed by its row name in docs/own-shop/payments.md.
var matrix = map[string]func(b *webhookFixture){
	"duplicated": func(b *webhookFixture) {
		o, p := b.startOrder()
		s := b.sign(b.completePayment(p.ProviderRef), authorized, p.Amount, p.Currency, b.now())
		for range 3 {
			b.mustDeliver(s)
		}
		b.wantIssued(o, p)
		b.mustDeliver(s)
		b.wantIssued(o, p)
	},
	"reordered": func(b *webhookFixture) {
		o, p := b.startOrder()
		name := b.completePayment(p.ProviderRef)
		ok, no := b.sign(name, authorized, p.Amount, p.Currency, b.now()),
			b.sign(name, failed, p.Amount, p.Currency, b.now().Add(-time.Minute))
		b.mustDeliver(ok)
		b.mustDeliver(no) // the earlier failure arrives after the success
		b.wantIssued(o, p)
	},
	"delayed": func(b *webhookFixture) {
		o, p := b.startOrder()
		name := b.completePayment(p.ProviderRef)
		b.setClockAndDrop(2*time.Minute, false) // the query at the deadline finds the payment
		b.tidy(b.service)
		b.awaitState(o.ID, order.Issued)
		b.mustDeliver(b.sign(name, authorized, p.Amount, p.Currency, b.now()))
		b.wantIssued(o, p)
	},
	"forged": func(b *webhookFixture) {
		_, p := b.startOrder()
		s := b.sign(b.completePayment(p.ProviderRef), authorized, p.Amount, p.Currency, b.now())
		s.body = append(s.body, ' ')
		b.wantRejected(s, p)
	},
	"too old": func(b *webhookFixture) {
		_, p := b.startOrder()
		name := b.completePayment(p.ProviderRef)
		for _, off := range []time.Duration{-302 * time.Second, 302 * time.Second} {
			b.wantRejected(b.sign(name, authorized, p.Amount, p.Currency, b.now().Add(off)), p)
		}
	},
	"unknown order": func(b *webhookFixture) {
		from := map[string]order.Provider{sandbox.Name: b.sandbox, stripe.Name: b.stripe}[b.provider]
		c, err := from.Create(b.t.Context(), order.Intent{ID: uuid.New(), Order: uuid.New(), Amount: 700, Currency: "EUR",
			ReturnURL: "/", PayBy: b.now().Add(time.Minute)})
		if err != nil {
			b.t.Fatal(err)
		}
		b.mustDeliver(b.sign(b.completePayment(c.Ref), authorized, 700, "EUR", b.now()))
		b.awaitProviderState(c.Ref, order.PaymentVoided)
		b.mustReconcile()
	},
	"wrong amount": func(b *webhookFixture) {
		_, p := b.startOrder()
		b.mustDeliver(b.sign(b.completePayment(p.ProviderRef), authorized, p.Amount-1, p.Currency, b.now()))
		b.wantReversed(p)
	},
	"wrong currency": func(b *webhookFixture) {
		_, p := b.startOrder()
		b.mustDeliver(b.sign(b.completePayment(p.ProviderRef), authorized, p.Amount, "USD", b.now()))
		b.wantReversed(p)
	},
	"second payment": func(b *webhookFixture) {
		o, first := b.startOrder()
		name := b.completePayment(first.ProviderRef)
		b.mustDeliver(b.sign(name, failed, first.Amount, first.Currency, b.now()))
		b.awaitState(o.ID, order.PendingPayment)
		second := b.attempt(o)
		b.mustDeliver(b.sign(b.completePayment(second.ProviderRef), authorized, second.Amount, second.Currency, b.now()))
		b.wantIssued(o, second)
		b.mustDeliver(b.sign(name, authorized, first.Amount, first.Currency, b.now()))
		b.awaitProviderState(first.ProviderRef, order.PaymentVoided)
		b.wantIssued(o, second)
	},
}

// wantRejected checks that a webhook fails with ErrSignature and that nothing is stored.
func (b *webhookFixture) wantRejected(s signedWebhook, p ledger.Payment) {
	b.t.Helper()
	if err := b.deliver(s); !errors.Is(err, order.ErrSignature) {
		b.t.Errorf("got %v, want ErrSignature", err)
	}
	var n int
	if err := b.ledger.SQL().QueryRowContext(b.t.Context(),
		`SELECT (SELECT count(*) FROM ledger.payment_events) + (SELECT count(*) FROM ledger.payment_event_bodies)`).Scan(
		&n); err != nil || n != 0 {
		b.t.Errorf("stored %d rows (%v), want 0", n, err)
	}
	if got := b.state(p.OrderID); got != order.Paying {
		b.t.Errorf("unexpected order state %s", got)
	}
}

// wantReversed checks that a payment has not paid its order and is reversed.
func (b *webhookFixture) wantReversed(p ledger.Payment) {
	b.t.Helper()
	b.awaitProviderState(p.ProviderRef, order.PaymentVoided)
	if got := b.state(p.OrderID); got == order.Paid || got == order.Issued {
		b.t.Errorf("unexpected order state %s", got)
	}
	b.mustReconcile()
}

func TestWebhookMatrix(t *testing.T) {
	t.Parallel()
	docs, err := os.ReadFile("../../docs/own-shop/payments.md")
	if err != nil {
		t.Fatal(err)
	}
	for name, run := range matrix {
		if !bytes.Contains(docs, []byte("\n| "+name+" |")) {
			t.Errorf("docs/own-shop/payments.md has no row for %q", name)
		}
		for _, provider := range []string{sandbox.Name, stripe.Name} {
			t.Run(provider+" "+name, func(t *testing.T) {
				t.Parallel()
				run(&webhookFixture{world: newWorld(t), provider: provider})
			})
		}
	}
}

// Webhooks for other systems' payments on the same Stripe account are acknowledged and ignored.
func TestForeignPaymentsAtStripe(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	c, err := w.stripe.Create(t.Context(), order.Intent{ID: uuid.New(), Order: uuid.New(), Amount: 700, Currency: "EUR",
		ReturnURL: "/"})
	if err != nil {
		t.Fatal(err)
	}
	pi := w.fakeStripe.Pay(c.Ref)
	for name, meta := range map[string]fake.Object{"another system's": {"shop": "t-shirts"},
		"another cluster's": {"ticketrush_cluster": "staging", "ticketrush_payment": uuid.NewString()}} {
		o := w.fakeStripe.Get(pi)
		o["metadata"] = meta
		w.mustSendStripeWebhook("payment_intent.amount_capturable_updated", o)
		w.mustSendStripeWebhook("charge.dispute.created", fake.Object{"id": "dp_" + name, "object": "dispute",
			"payment_intent": "pi_unknown",
			"amount":         700, "currency": "eur", "status": "needs_response"})
	}
	w.setClockAndDrop(time.Minute, false)
	w.tidy(w.service)
	if got := w.fakeStripe.Get(pi)["status"]; got != "requires_capture" {
		t.Errorf("foreign payment status = %s, want requires_capture", got)
	}
	var n int
	if err := w.ledger.SQL().QueryRowContext(t.Context(),
		`SELECT count(*) FROM ledger.payment_events`).Scan(&n); err != nil || n != 0 {
		t.Errorf("stored %d events (%v), want 0", n, err)
	}
}

// A failure event that arrives after a later success changes nothing, even before the capture.
func TestDelayedFailureEventIsIgnored(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.cardOrder(1)
	w.card.setState(p.ProviderRef, order.PaymentAuthorized, p.Amount)
	if v := w.applyEvent(paymentEvent("ok", authorized, p)); v.Code != steps.FactPaid {
		t.Fatalf("success event: got %+v, want FactPaid", v)
	}
	if v := w.applyEvent(paymentEvent("no", failed, p)); v.Code != steps.FactNothing {
		t.Errorf("delayed failure event: got %+v, want FactNothing", v)
	}
	after, err := w.service.Get(t.Context(), o.ID)
	if err != nil || after.State != order.Paid || after.Payments[0].State != authorized {
		t.Errorf("the order is %s, its payment %+v, %v", after.State, after.Payments, err)
	}
	w.mustIssue(after)
	w.awaitState(o.ID, order.Issued)
	w.mustReconcile()
}
