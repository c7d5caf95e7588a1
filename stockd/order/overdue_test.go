package order_test

import (
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/payment/stripe/fake"
	"ticketrush/stockd/stock"
)

// slowPayments replaces the service with one whose payment timeouts far exceed a hold's TTL.
func (w *world) slowPayments() {
	w.service.Stop()
	w.service = w.newServiceWith(func(c *order.Config) { c.PayFor, c.StuckFor = time.Hour, time.Hour })
	w.service.Start()
}

// wantWithinBound checks that an order's deadline is four to five minutes after its hold's maximum.
func (w *world) wantWithinBound(id uuid.UUID, hold stock.HoldView) {
	w.t.Helper()
	o, err := w.service.Get(w.t.Context(), id)
	if over := o.PayingUntil.Sub(time.UnixMilli(hold.MaxExpires)); err != nil || over < 4*time.Minute ||
		over > 5*time.Minute {
		w.t.Fatalf("the %s order keeps its seats for %v beyond the hold's maximum, %v", o.State, over, err)
	}
}

func (w *world) startCardPayment(id uuid.UUID) ledger.Payment {
	w.t.Helper()
	p, _, err := w.service.StartPayment(w.t.Context(), id, uuid.New(), cardName, "/")
	if err != nil {
		w.t.Fatal(err)
	}
	return p
}

// wantReleasedAtBound moves the clock to five minutes after a hold's maximum, and checks that no seat is kept.
func (w *world) wantReleasedAtBound(hold stock.HoldView) {
	w.t.Helper()
	w.setClockAndDrop(time.Until(time.UnixMilli(hold.MaxExpires))+5*time.Minute, false)
	_ = w.service.Tidy(w.t.Context()) // voids fail while the provider is unresponsive
	if got := w.countSeats(stock.Paying) + w.countSeats(stock.Held); got != 0 {
		w.t.Errorf("%d seats are still taken", got)
	}
	w.mustReconcile()
}

func TestPaymentEndsFiveMinutesAfterHoldMaximum(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.slowPayments()
	hold := w.newHold(1, 2, time.Minute)
	o := w.orderOf(hold)
	first := w.startCardPayment(o.ID)
	w.wantWithinBound(o.ID, hold)

	w.applyEvent(paymentEvent("declined", order.PaymentFailed, first))
	w.startCardPayment(o.ID)
	w.wantWithinBound(o.ID, hold)

	w.card.setFaults(true, false)
	if _, err := w.service.Leave(t.Context(), o.ID, request()); err != nil {
		t.Fatal(err)
	}
	w.awaitState(o.ID, order.Stuck)
	w.wantWithinBound(o.ID, hold)
	w.wantReleasedAtBound(hold)
	w.awaitState(o.ID, order.Expired)
}

func TestHangingProviderDoesNotExtendPayments(t *testing.T) {
	t.Parallel()
	const orders = 20
	w := newWorld(t)
	w.slowPayments()
	var hold stock.HoldView
	for range orders {
		hold = w.newHold(1, 1, time.Minute)
		w.startCardPayment(w.orderOf(hold).ID)
	}
	w.card.hangs.Store(true)
	w.wantReleasedAtBound(hold)
	if n := w.card.hung.Load(); n >= orders {
		t.Errorf("%d queries waited for their timeout, want fewer than the %d orders", n, orders)
	}
}

// Stripe's session outlasts the bound, and a payment that is processing cannot be voided.
func TestStripePaymentAfterBoundIsRejectedOrRefunded(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.slowPayments()
	processing, p := w.idealOrder()
	idle, open := w.stripeOrder(1)
	w.advanceClock(7 * time.Minute) // the holds' maximum is two minutes
	w.tidyIgnoringErrors("both orders have expired and the unused session is closed", func() bool {
		return w.state(processing.ID) == order.Expired && w.state(idle.ID) == order.Expired &&
			w.count(`SELECT count(*) FROM ledger.payments WHERE id = $1 AND state = 'voided'`, open.ID) == 1
	})
	if status := w.fakeStripe.Get(open.ProviderRef)["status"]; status != "expired" {
		t.Errorf("the unused session is %v", status)
	}

	w.cancelTestEvent() // so that the late payment gets no seats
	w.fakeStripe.Settle(p.ProviderRef, true)
	w.deliverStripeEvents(fake.Version, false)
	w.tidyIgnoringErrors("the late payment is refunded", func() bool {
		return w.count(`SELECT count(*) FROM ledger.refunds WHERE state = 'sent'`) == 1
	})
	if refunds := w.fakeStripe.Refunds("succeeded"); len(refunds) != 1 {
		t.Errorf("refunds at Stripe: %v", refunds)
	}
	w.mustReconcile()
}
