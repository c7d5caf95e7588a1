package order_test

import (
	"errors"
	"net/url"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/payment/stripe/fake"
	"ticketrush/stockd/stock"
)

func as[T error](err error, target *T) bool { return errors.As(err, target) }

// mustLeave calls Leave for an order and checks the resulting state.
func (w *world) mustLeave(id uuid.UUID, want order.State) {
	w.t.Helper()
	if o, err := w.service.Leave(w.t.Context(), id, request()); err != nil || o.State != want {
		w.t.Fatalf("the order is %s, %v; want %s", o.State, err, want)
	}
}

// When a buyer abandons the payment page, the payment is voided and the seats are released at once.
func TestLeaveVoidsPaymentAndReleasesSeats(t *testing.T) {
	t.Parallel()
	w := newWorldOf(t, 2)
	o, p := w.sandboxOrder(2, time.Minute)
	w.mustLeave(o.ID, order.Cancelled)
	if got := w.sandboxState(p); got != order.PaymentVoided {
		t.Errorf("unexpected payment state %s at the provider", got)
	}
	w.mustLeave(o.ID, order.Cancelled) // idempotent
	o, p = w.stripeOrder(1)
	w.mustLeave(o.ID, order.Cancelled)
	if got := w.fakeStripe.Get(p.ProviderRef)["status"]; got != "expired" {
		t.Errorf("Checkout session status = %s, want expired", got)
	}
	w.mustSendStripeWebhook("checkout.session.expired", w.fakeStripe.Get(p.ProviderRef))
	wide := w.orderOf(w.multiSegmentHold(2, 1, time.Minute))
	if _, _, err := w.service.StartPayment(t.Context(), wide.ID, uuid.New(), cardName, "/"); err != nil {
		t.Fatal(err)
	}
	w.mustLeave(wide.ID, order.Cancelled)
	pending := w.openOrder(1, time.Minute) // no payment was started
	w.mustLeave(pending.ID, order.Cancelled)
	w.until("all seats are free", func() bool { return w.countSeats(stock.Held)+w.countSeats(stock.Paying) == 0 })
	w.mustReconcile()
}

// If the buyer has paid in another window, the payment wins, whether or not its webhook has arrived. Repeating Leave
// refunds nothing.
func TestLeaveKeepsPaidOrder(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.cardOrder(1)
	w.card.setState(p.ProviderRef, order.PaymentAuthorized, p.Amount)
	w.mustLeave(o.ID, order.Paid)
	w.awaitState(o.ID, order.Issued)
	w.mustLeave(o.ID, order.Issued)
	if got := w.card.balance(p.ProviderRef); got != p.Amount {
		t.Errorf("the provider has charged %d, want the full amount", got)
	}
	w.mustReconcile()
}

// If the buyer pays between the status query and the void, the payment wins.
func TestPaidWhileLeaving(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.cardOrder(1)
	w.card.beforeVoid = func() { w.card.setState(p.ProviderRef, order.PaymentCaptured, p.Amount) }
	if o, err := w.service.Leave(t.Context(), o.ID, request()); err != nil || o.State != order.Paid {
		t.Errorf("the order is %s, %v", o.State, err)
	}
	w.awaitState(o.ID, order.Issued)
	w.mustReconcile()
}

// If the provider is unresponsive, the order becomes stuck and keeps its seats. The workers end it later.
func TestLeaveWithUnresponsiveProvider(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, paid := range []bool{false, true} {
		w.card.setFaults(false, false)
		o, p := w.cardOrder(1)
		if paid {
			w.card.setState(p.ProviderRef, order.PaymentAuthorized, p.Amount)
		}
		w.card.setFaults(true, false)
		w.mustLeave(o.ID, order.Stuck)
		w.mustLeave(o.ID, order.Stuck)
		if w.countSeats(stock.Paying) != 1 {
			t.Error("the seat was unpinned although the payment may still succeed")
		}
		w.card.setFaults(false, false)
		w.tidy(w.service)
		if paid {
			w.awaitState(o.ID, order.Issued)
		} else {
			w.awaitState(o.ID, order.Expired)
			w.until("the payment is void", func() bool { return w.card.stateOf(p.ProviderRef) == order.PaymentVoided })
		}
	}
	w.mustReconcile()
}

// The process crashes after the void but before recording it. A retry or the deadline then ends the attempt.
func TestLeaveAfterACrash(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, retried := range []bool{true, false} {
		o, p := w.cardOrder(1)
		if err := w.card.Void(t.Context(), p.ProviderRef); err != nil {
			t.Fatal(err)
		}
		if retried {
			w.mustLeave(o.ID, order.Cancelled)
			continue
		}
		w.advanceClock(2 * time.Minute)
		w.tidy(w.service)
		w.awaitState(o.ID, order.Expired)
	}
	w.until("all seats are free", func() bool { return w.countSeats(stock.Held)+w.countSeats(stock.Paying) == 0 })
	w.mustReconcile()
}

// Stripe authorises the payment while its session is being closed. The authorisation is voided regardless of which
// webhooks arrive and in what order.
func TestPaidWhileLeavingStripe(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.stripeOrder(1)
	pi := w.fakeStripe.Pay(p.ProviderRef)
	paid := w.fakeStripe.Get(pi)
	w.fakeStripe.Set(p.ProviderRef, fake.Object{"status": "open", "payment_intent": nil})
	// Pay between the status query and the void.
	w.fakeStripe.FailNext(fake.Fault{Pass: true,
		Then: map[string]fake.Object{p.ProviderRef: {"status": "complete", "payment_intent": pi}}})
	w.mustLeave(o.ID, order.Cancelled)
	if got := w.fakeStripe.Get(pi)["status"]; got != "canceled" {
		t.Errorf("PaymentIntent status = %s, want canceled", got)
	}
	w.mustSendStripeWebhook("payment_intent.amount_capturable_updated", paid)
	w.mustSendStripeWebhook("payment_intent.canceled", w.fakeStripe.Get(pi))
	w.until("the order has ended", func() bool {
		_ = w.service.Tidy(t.Context())
		state := w.state(o.ID)
		return state == order.Cancelled || state == order.Expired || state == order.Refunded
	})
	w.advanceClock(time.Hour)
	w.tidy(w.service)
	w.mustReconcile()
}

// After the last attempt, AttemptsLeft is 0 and the order can still be cancelled.
func TestAttemptsLeft(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.openOrder(1, time.Minute)
	for left := int32(2); left >= 0; left-- {
		p, _, err := w.service.StartPayment(t.Context(), o.ID, uuid.New(), "sandbox", "/")
		if err != nil {
			t.Fatal(err)
		}
		if u, err := url.Parse(p.PayUrl); err != nil || u.Query().Has("last") != (left == 0) {
			t.Errorf("with %d attempts left: unexpected payment URL %s, %v", left, p.PayUrl, err)
		}
		w.submitPayPage(p, "decline")
		w.awaitState(o.ID, order.PendingPayment)
		if now, err := w.service.Get(t.Context(), o.ID); err != nil || w.service.AttemptsLeft(&now) != left {
			t.Errorf("%d attempts are left, want %d (%v)", w.service.AttemptsLeft(&now), left, err)
		}
	}
	if _, _, err := w.service.StartPayment(t.Context(), o.ID, uuid.New(), "sandbox", "/"); !errors.Is(err,
		order.ErrAttempts) {
		t.Errorf("fourth attempt: got %v, want ErrAttempts", err)
	}
	w.mustLeave(o.ID, order.Cancelled)
	w.until("the seat is free", func() bool { return w.countSeats(stock.Held)+w.countSeats(stock.Paying) == 0 })
	w.mustReconcile()
}

// Paying for a cancelled event returns ErrEventCancelled.
func TestPayForACancelledEvent(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.openOrder(1, time.Minute)
	w.cancelTestEvent()
	if _, _, err := w.service.StartPayment(t.Context(), o.ID, uuid.New(), "sandbox", "/"); !errors.Is(err,
		order.ErrEventCancelled) {
		t.Errorf("got %v, want ErrEventCancelled", err)
	}
}

func TestCancelURL(t *testing.T) {
	t.Parallel()
	for given, want := range map[string]string{
		"": "/?payment=cancelled", "/tickets": "/tickets?payment=cancelled",
		"/tickets?order=1#x": "/tickets?order=1&payment=cancelled#x",
	} {
		if got := (order.Intent{ReturnURL: given}).CancelURL(); got != want {
			t.Errorf("CancelURL for %q = %q, want %q", given, got, want)
		}
	}
}

// The buyer's own refund skips a transferred ticket until it is transferred back.
func TestBuyerRefundSkipsTransferredTicket(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	id, tickets := w.orderWithTickets(3)
	o, err := w.service.Get(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	own := func(back []uuid.UUID, seats ...stock.SeatID) *ledger.RefundRequest {
		r := refundRequest(o, seats...)
		r.Own, r.Tickets = true, back
		return r
	}
	transferred := w.transferTicket(tickets[0].ID)
	for _, seats := range [][]stock.SeatID{{tickets[0].Seat}, {tickets[0].Seat, tickets[1].Seat}} {
		if _, err := w.service.Refund(t.Context(), own(nil, seats...)); !errors.Is(err, order.ErrPassedOn) {
			t.Errorf("refund of %v: got %v, want ErrPassedOn", seats, err)
		}
	}
	w.refund(own(nil, tickets[1].Seat))
	rest := own(nil)
	w.refund(rest)
	if again, err := w.service.Refund(t.Context(), rest); err != nil || !again {
		t.Errorf("repeated refund: replay %v, error %v", again, err)
	}
	w.runUntilState(o, order.Issued)
	if left := w.validTickets(id, tickets[0].Seat); len(left) != 1 || left[0].ID != transferred || w.countValid(o) != 1 {
		t.Errorf("the friend's ticket: %+v", left)
	}
	if _, err := w.service.Refund(t.Context(), own(nil)); !errors.Is(err, order.ErrPassedOn) {
		t.Errorf("refund with only a transferred ticket left: got %v, want ErrPassedOn", err)
	}
	back := w.transferTicket(transferred)
	w.refund(own([]uuid.UUID{back}))
	w.runUntilState(o, order.Refunded)
	w.mustReconcile()
}

// transferTicket transfers a ticket and returns the ID of the recipient's new ticket.
func (w *world) transferTicket(ticket uuid.UUID) uuid.UUID {
	w.t.Helper()
	offer, _, err := w.service.OfferTicket(w.t.Context(), ticket, uuid.New(), time.Now().Add(time.Hour))
	if err != nil {
		w.t.Fatal(err)
	}
	theirs, _, err := w.service.AcceptOffer(w.t.Context(), offer.Code, "", uuid.New())
	if err != nil {
		w.t.Fatal(err)
	}
	return theirs.ID
}
