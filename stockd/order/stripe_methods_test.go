package order_test

import (
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/contact"
	"ticketrush/stockd/order"
	"ticketrush/stockd/payment/stripe"
	"ticketrush/stockd/payment/stripe/fake"
)

// idealOrder returns an order whose payment is processing at Stripe.
func (w *world) idealOrder() (ledger.Order, ledger.Payment) {
	w.t.Helper()
	w.setClockAndDrop(0, false)
	o, p := w.stripeOrder(1)
	if w.fakeStripe.Submit(p.ProviderRef, "ideal") == "" {
		w.t.Fatal("iDEAL is not offered")
	}
	w.deliverStripeEvents(fake.Version, false)
	return o, p
}

// tidyIgnoringErrors runs the workers until done. A void fails for as long as its payment is processing.
func (w *world) tidyIgnoringErrors(what string, done func() bool) {
	w.t.Helper()
	w.until(what, func() bool {
		_ = w.service.Tidy(w.t.Context())
		return done()
	})
}

func TestImmediateCapturePaysTheOrder(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, reversed := range []bool{false, true} {
		o, p := w.idealOrder()
		w.fakeStripe.Settle(p.ProviderRef, true)
		w.deliverStripeEvents(fake.Version, reversed)
		w.awaitState(o.ID, order.Issued)
		w.mustReconcile()
		w.refund(refundRequest(o))
		w.runUntilState(o, order.Refunded)
	}
	if refunds := w.fakeStripe.Refunds("succeeded"); len(refunds) != 2 {
		t.Errorf("refunds at Stripe: %v", refunds)
	}
	w.deliverStripeEvents(fake.Version, false)
	w.mustReconcile()
}

func TestProcessingPaymentKeepsItsSeatsAtTheDeadline(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for succeeds, want := range map[bool]order.State{true: order.Issued, false: order.Expired} {
		o, p := w.idealOrder()
		w.advanceClock(2 * time.Minute)
		w.tidy(w.service)
		if got := w.state(o.ID); got != order.Stuck {
			t.Fatalf("at the deadline the order is %s", got)
		}
		w.fakeStripe.Settle(p.ProviderRef, succeeds) // no webhook is delivered
		w.tidyUntil(o.ID, want)
		w.awaitEmptyOutbox()
	}
	w.mustReconcile()
}

func TestLateImmediateCapture(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ webhook, cancelled bool }{{true, false}, {true, true}, {false, true}} {
		w := newWorld(t)
		o, p := w.idealOrder()
		w.tidyIgnoringErrors("the order has expired", func() bool {
			w.advanceClock(time.Minute)
			return w.state(o.ID) == order.Expired
		})
		if c.cancelled {
			w.cancelTestEvent()
		}
		if w.fakeStripe.Settle(p.ProviderRef, true); c.webhook {
			w.deliverStripeEvents(fake.Version, false)
		} else { // the next void finds the payment captured
			w.exec(`UPDATE ledger.outbox SET due_at = now() WHERE topic = 'void'`)
		}
		w.tidyIgnoringErrors("the payment is refunded, or has its tickets", func() bool {
			if c.cancelled {
				w.advanceClock(time.Second)
				return w.count(`SELECT count(*) FROM ledger.refunds WHERE state = 'sent'`) == 1
			}
			_, _ = w.service.AnswerOffer(t.Context(), o.ID, true)
			return w.state(o.ID) == order.Issued
		})
		w.deliverStripeEvents(fake.Version, true)
		if refunds := w.fakeStripe.Refunds("succeeded"); (len(refunds) == 1) != c.cancelled {
			t.Errorf("%+v: refunds at Stripe: %v", c, refunds)
		}
		w.mustReconcile()
	}
}

func TestRetriedSessionIgnoresARenamedEvent(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	rename := func(ver int, name string) {
		w.exec(`INSERT INTO ledger.event_changes(event, ver, request, actor, differences)
			SELECT id, $1, gen_random_uuid(), 'test', jsonb_build_array(jsonb_build_object('member', 'name', 'from', name))
			FROM ledger.events`, ver)
		w.exec(`UPDATE ledger.events SET name = $1`, name)
	}
	rename(100, "Gala")
	w.advanceClock(time.Second) // the order is later than the first rename on any clock
	o := w.openOrder(1, time.Minute)
	w.exec(`DELETE FROM ledger.contacts`)
	w.mustSucceed(w.service.Contacts().Put(t.Context(), o.ID, contact.Contact{Name: "Ada", Language: "nl"}))
	lost := fake.Fault{After: true}
	w.fakeStripe.FailNext(lost, fake.Fault{}, fake.Fault{}, fake.Fault{})
	if _, _, err := w.service.StartPayment(t.Context(), o.ID, uuid.New(), stripe.Name, "/tickets"); err == nil {
		t.Fatal("the response was not lost")
	}
	rename(101, "Ball")
	w.exec(`UPDATE ledger.event_changes SET changed_at = changed_at + interval '1 minute' WHERE ver = 101`)
	p, _, err := w.service.StartPayment(t.Context(), o.ID, uuid.New(), stripe.Name, "/tickets")
	params := w.fakeStripe.Params(p.ProviderRef)
	if err != nil || w.fakeStripe.Count("checkout.session") != 1 || params.Get("locale") != "nl" ||
		params.Get("line_items[0][price_data][product_data][name]") != "Gala" {
		t.Errorf("%v, %d sessions, parameters %v", err, w.fakeStripe.Count("checkout.session"), params)
	}
}
