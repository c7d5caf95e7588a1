package order_test

import (
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/payment/stripe"
	"ticketrush/stockd/stock"
)

// A free order is issued without calling the requested provider, and can be refunded like any other.
func TestFreeOrder(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, provider := range []string{stripe.Name, "sandbox", "nobody"} {
		o, key := w.pricedOrder(w.newHold(1, 2, time.Minute), stock.OrderLine{}), uuid.New()
		p, again, err := w.service.StartPayment(t.Context(), o.ID, key, provider, "/tickets?order=1")
		if err != nil || again || p.Provider != "free" || p.PayUrl != "/tickets?order=1" ||
			p.State != order.PaymentAuthorized {
			t.Fatalf("%s: %+v, replay %v, %v", provider, p, again, err)
		}
		w.awaitState(o.ID, order.Issued)
		if same, again, err := w.service.StartPayment(t.Context(), o.ID, key, provider, "/"); err != nil ||
			!again || same.ID != p.ID {
			t.Errorf("retry: got %+v, replay %v, %v, want a replay", same, again, err)
		}
		if n := w.countValid(o); n != 2 {
			t.Errorf("got %d valid tickets, want 2", n)
		}
		w.mustReconcile()
		w.refund(refundRequest(o, o.Lines[0].Seat))
		w.runUntilState(o, order.Issued)
		w.refund(refundRequest(o))
		w.runUntilState(o, order.Refunded)
	}
	if calls := w.fakeStripe.Calls(); len(calls) > 0 {
		t.Errorf("got Stripe calls %v, want none", calls)
	}
	w.until("all seats are free", func() bool { return w.countSeats(stock.Sold) == 0 })
	w.mustReconcile()
}

// In an order with a free and a priced ticket, the buyer pays for the priced one.
func TestOrderWithFreeAndPaidTickets(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.pricedOrder(w.newHold(1, 2, time.Minute), stock.OrderLine{}, stock.OrderLine{Face: 5000})
	p, _, err := w.service.StartPayment(t.Context(), o.ID, uuid.New(), stripe.Name, "/tickets")
	if err != nil || p.Provider != stripe.Name || p.Amount != 5000 {
		t.Fatalf("%+v, %v", p, err)
	}
	w.mustSendStripeWebhook("payment_intent.amount_capturable_updated", w.fakeStripe.Get(w.fakeStripe.Pay(p.ProviderRef)))
	w.awaitState(o.ID, order.Issued)
	w.refund(refundRequest(o, o.Lines[0].Seat))
	w.runUntilState(o, order.Issued)
	w.mustReconcile()
}

// The workers complete a free order after a crash before or after its payment is stored.
func TestFreeOrderAfterACrash(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, written := range []string{"attempt", "payment"} {
		o := w.pricedOrder(w.newHold(1, 1, time.Minute), stock.OrderLine{})
		if _, err := w.ledger.PaymentBegin(t.Context(), o.ID, 1, w.now().Add(time.Second), w.now()); err != nil {
			t.Fatal(err)
		}
		if written == "payment" {
			w.do(stock.Command{Kind: stock.KindPin, Event: w.event.Number, Segment: 1, Hold: o.Hold, Order: o.ID, Attempt: 1})
			p := ledger.Payment{ID: uuid.New(), OrderID: o.ID, Attempt: 1, Provider: "free", ProviderRef: "EUR-" + o.ID.String(),
				Key: uuid.New(), Currency: "EUR"}
			if err := w.ledger.PaymentInsert(t.Context(), p); err != nil {
				t.Fatal(err)
			}
		}
		w.advanceClock(2 * time.Second)
		w.tidy(w.service)
		w.awaitState(o.ID, order.Issued)
	}
	w.mustReconcile()
}

// A client retries after a lost response, and another process completes the payment that the first one began.
func TestFreeOrderPaymentIsIdempotent(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.pricedOrder(w.newHold(1, 1, time.Minute), stock.OrderLine{})
	if _, err := w.ledger.PaymentBegin(t.Context(), o.ID, 1, w.now().Add(time.Minute), w.now()); err != nil {
		t.Fatal(err)
	}
	if _, again, err := w.service.StartPayment(t.Context(), o.ID, uuid.New(), "sandbox", "/"); err != nil || !again {
		t.Fatalf("StartPayment: replay %v, error %v", again, err)
	}
	w.awaitState(o.ID, order.Issued)
	w.mustReconcile()
}

// A total below the provider's minimum is rejected without changing the order, which can still be paid elsewhere.
func TestTotalBelowStripeMinimum(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.pricedOrder(w.newHold(1, 1, time.Minute), stock.OrderLine{Face: 30})
	_, _, err := w.service.StartPayment(t.Context(), o.ID, uuid.New(), stripe.Name, "/")
	var little *order.TooLittle
	if !as(err, &little) || little.Least != 50 || little.Total != 30 {
		t.Fatalf("30 cents at Stripe: %v", err)
	}
	if now, err := w.service.Get(t.Context(), o.ID); err != nil || now.State != order.PendingPayment ||
		now.Attempt != 0 || w.countSeats(stock.Paying) != 0 {
		t.Errorf("%+v, %v", now, err)
	}
	if least, provider := w.service.LeastPayment("EUR"); least != 50 || provider != stripe.Name {
		t.Errorf("LeastPayment = %d, %s, want 50 at Stripe", least, provider)
	}
	if _, _, err := w.service.StartPayment(t.Context(), o.ID, uuid.New(), "sandbox", "/"); err != nil {
		t.Errorf("30 cents at the sandbox: %v", err)
	}
}
