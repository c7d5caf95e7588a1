package order_test

import (
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/payment"
	"ticketrush/stockd/payment/sandbox"
	"ticketrush/stockd/stock"
)

// If two payments of one attempt succeed, the first is captured and the second is voided.
func TestSecondSuccessfulPaymentIsVoided(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sandboxOrder(2, time.Minute)
	q, again, err := w.service.StartPayment(t.Context(), o.ID, uuid.New(), cardName, "/")
	if err != nil || !again || q.ID == p.ID {
		t.Fatalf("payment at a second provider: %+v, replay %v, %v", q, again, err)
	}
	w.card.setState(q.ProviderRef, order.PaymentAuthorized, q.Amount)
	w.submitPayPage(p, "success")
	if v := w.applyEvent(paymentEvent("second", order.PaymentAuthorized, q)); v.Code != steps.FactOther {
		t.Errorf("second success: got %+v, want FactOther", v)
	}
	w.awaitState(o.ID, order.Issued)
	w.tidy(w.service)
	w.until("the second payment is voided", func() bool { return w.card.stateOf(q.ProviderRef) == order.PaymentVoided })
	if got := w.sandboxState(p); got != order.PaymentCaptured {
		t.Errorf("the first payment is %s", got)
	}
	if got := w.outcome(cardName, "second"); got != "conflict: another payment has paid the order" {
		t.Errorf("stored outcome = %q, want a conflict", got)
	}
	w.mustReconcile()
}

// With a provider that captures immediately, a second payment is posted as payable and refunded.
func TestCapturedSecondPaymentIsRefunded(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sandboxOrder(1, time.Minute)
	q, _, err := w.service.StartPayment(t.Context(), o.ID, uuid.New(), cardName, "/")
	if err != nil {
		t.Fatal(err)
	}
	w.submitPayPage(p, "success")
	w.awaitState(o.ID, order.Issued)
	w.card.setState(q.ProviderRef, order.PaymentCaptured, q.Amount)
	w.card.setFaults(true, false)
	if v := w.applyEvent(paymentEvent("taken", order.PaymentCaptured, q)); v.Code != steps.FactOther {
		t.Errorf("second success: got %+v, want FactOther", v)
	}
	if err := w.service.Tidy(t.Context()); !errors.Is(err, errUnavailable) {
		t.Errorf("refund at an unavailable provider: got %v, want errUnavailable", err)
	}
	w.mustReconcile() // a refund in flight is not a discrepancy
	w.card.setFaults(false, false)
	w.setClockAndDrop(time.Minute, false)
	w.tidy(w.service)
	w.applyEvent(paymentEvent("taken again", order.PaymentCaptured, q))
	w.tidy(w.service)
	w.until("the payment is refunded", func() bool { return w.card.refunded() == q.Amount })
	w.mustReconcile()
}

// A void that arrives after the capture becomes a refund.
func TestVoidOfCapturedPaymentBecomesRefund(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.cardOrder(1)
	w.setClockAndDrop(2*time.Minute, false)
	w.card.setState(p.ProviderRef, order.PaymentCreated, p.Amount)
	w.tidy(w.service)
	w.awaitState(o.ID, order.Expired)
	w.exec(`UPDATE ledger.events SET starts_at = now() - interval '1 hour'`) // too late for seats
	w.card.setState(p.ProviderRef, order.PaymentCaptured, p.Amount)
	w.applyEvent(paymentEvent("late", order.PaymentAuthorized, p))
	_ = w.service.Tidy(t.Context()) // the void fails because the payment is captured
	w.setClockAndDrop(4*time.Minute, false)
	w.tidy(w.service)
	w.until("the payment is refunded", func() bool { return w.card.refunded() == p.Amount })
	if w.countSeats(stock.Sold) != 0 {
		t.Error("a seat is sold")
	}
	w.mustReconcile()
}

// Payments that the ledger does not know are voided or refunded.
func TestOrphans(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for ref, state := range map[string]string{"card_a": order.PaymentAuthorized, "card_c": order.PaymentCaptured} {
		w.card.setState(ref, state, 700)
		if v := w.applyEvent(ledger.PaymentFact{Provider: cardName, ID: ref, Ref: ref, Kind: state, Amount: 700,
			Currency: "EUR"}); v.Code != steps.FactOrphan || v.Order != uuid.Nil {
			t.Errorf("%s: got %+v, want FactOrphan", ref, v)
		}
	}
	w.mustReconcile()
	w.setClockAndDrop(time.Minute, false)
	w.tidy(w.service)
	w.until("both payments are reversed", func() bool {
		return w.card.stateOf("card_a") == order.PaymentVoided &&
			w.card.stateOf("card_c") == order.PaymentRefunded && w.card.refunded() == 700
	})
	w.mustReconcile()
}

// If a webhook arrives before its payment is stored, the orphan job finds the payment and does not reverse it.
func TestOrphanRecordedLaterPaysOrder(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.cardOrder(2)
	early := p
	early.ProviderRef = "card_early"
	w.card.setState(early.ProviderRef, order.PaymentAuthorized, p.Amount)
	if v := w.applyEvent(paymentEvent("early", order.PaymentAuthorized, early)); v.Code != steps.FactOrphan {
		t.Fatalf("unknown payment: got %+v, want FactOrphan", v)
	}
	w.exec(`UPDATE ledger.payments SET provider_ref = $2 WHERE id = $1`, p.ID, early.ProviderRef)
	w.setClockAndDrop(45*time.Second, false)
	w.tidy(w.service)
	w.awaitState(o.ID, order.Issued)
	w.mustReconcile()
}

// If the provider declines the capture, the sale is undone in both the stock journal and the accounts.
func TestDeclinedCaptureUndoesSale(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.cardOrder(3)
	w.card.setState(p.ProviderRef, order.PaymentAuthorized, p.Amount)
	w.card.setFaults(false, true)
	w.applyEvent(paymentEvent("ok", order.PaymentAuthorized, p))
	if w.state(o.ID) != order.Paid {
		t.Fatalf("unexpected order state %s", w.state(o.ID))
	}
	if err := w.newService().Follow(t.Context(), o.ID); err != nil {
		t.Fatal(err)
	}
	if w.state(o.ID) != order.Cancelled {
		t.Errorf("unexpected order state %s", w.state(o.ID))
	}
	w.tidy(w.service)
	w.until("no seat is sold", func() bool { return w.countSeats(stock.Sold) == 0 })
	w.until("the authorisation is voided",
		func() bool { return w.card.stateOf(p.ProviderRef) == order.PaymentVoided })
	w.mustReconcile()
	if tickets, err := w.service.Tickets(t.Context(), o.ID); err != nil || len(tickets) != 0 {
		t.Errorf("%d tickets, %v", len(tickets), err)
	}
	w.openOrder(10, time.Minute) // the seats and the buyer's purchase limit were released
}

func TestDeclinedCreateFailsAttempt(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.card.setFaults(false, true)
	o := w.openOrder(1, time.Minute)
	if _, _, err := w.service.StartPayment(t.Context(), o.ID, uuid.New(), cardName, "/"); !errors.Is(err,
		order.ErrDeclined) {
		t.Errorf("declined payment: got %v, want ErrDeclined", err)
	}
	if w.state(o.ID) != order.PendingPayment || w.countSeats(stock.Paying) != 0 {
		t.Errorf("the order is %s with %d seats pinned", w.state(o.ID), w.countSeats(stock.Paying))
	}
	// If the provider is unavailable, the attempt stays open and a retry continues it.
	w.card.setFaults(true, false)
	if _, _, err := w.service.StartPayment(t.Context(), o.ID, uuid.New(), cardName, "/"); !errors.Is(err, errUnavailable) {
		t.Errorf("unavailable provider: got %v, want errUnavailable", err)
	}
	w.card.setFaults(false, false)
	p, again, err := w.service.StartPayment(t.Context(), o.ID, uuid.New(), cardName, "/")
	if err != nil || !again || p.Attempt != 2 {
		t.Errorf("retry: got %+v, replay %v, %v, want a replay of attempt 2", p, again, err)
	}
	w.mustReconcile()
}

// An unresponsive provider cannot keep seats pinned indefinitely. A success that it reports later is handled as a late
// payment.
func TestStuck(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	paid, p1 := w.cardOrder(1)
	unpaid, p2 := w.cardOrder(1)
	w.card.setState(p1.ProviderRef, order.PaymentAuthorized, p1.Amount)
	w.card.setFaults(true, false)
	w.setClockAndDrop(2*time.Minute, false)
	w.tidy(w.service)
	w.awaitState(paid.ID, order.Stuck)
	w.awaitState(unpaid.ID, order.Stuck)
	w.tidy(w.service)
	w.awaitState(unpaid.ID, order.Stuck)
	w.mustReconcile()
	w.exec(`UPDATE ledger.orders SET paying_until = now() + interval '1 hour' WHERE id = $1`, unpaid.ID)
	w.card.setFaults(false, false)
	w.tidy(w.service)
	w.awaitState(paid.ID, order.Issued)
	w.awaitState(unpaid.ID, order.Expired) // the provider now reports it as unpaid
	if got := w.countSeats(stock.Paying); got != 0 {
		t.Errorf("%d seats are pinned", got)
	}
	w.card.setState(p2.ProviderRef, order.PaymentAuthorized, p2.Amount)
	if v := w.applyEvent(paymentEvent("late", order.PaymentAuthorized, p2)); v.Code != steps.FactLate {
		t.Errorf("late success: got %+v, want FactLate", v)
	}
	w.runUntilState(unpaid, order.Issued) // its seats were free
	w.mustReconcile()
}

func TestStuckOrderExpires(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, _ := w.cardOrder(2)
	w.card.setFaults(true, false)
	w.setClockAndDrop(2*time.Minute, false)
	w.tidy(w.service)
	w.awaitState(o.ID, order.Stuck)
	w.setClockAndDrop(13*time.Minute, false)
	_ = w.service.Tidy(t.Context()) // the void still fails
	w.awaitState(o.ID, order.Expired)
	if got := w.countSeats(stock.Paying) + w.countSeats(stock.Held); got != 0 {
		t.Errorf("%d seats are still taken", got)
	}
	w.mustReconcile()
}

// A payment's failure and success events may arrive in either order.
func TestReorderedPaymentEvents(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.cardOrder(1)
	w.card.setState(p.ProviderRef, order.PaymentAuthorized, p.Amount)
	w.applyEvent(paymentEvent("ok", order.PaymentAuthorized, p))
	if v := w.applyEvent(paymentEvent("no", order.PaymentFailed, p)); v.Code != steps.FactNothing {
		t.Errorf("failure after the success: got %+v, want FactNothing", v)
	}
	w.setClockAndDrop(time.Minute, false)
	w.tidy(w.service)
	w.awaitState(o.ID, order.Issued)
	w.setClockAndDrop(0, false)
	o, p = w.cardOrder(1)
	w.card.setState(p.ProviderRef, order.PaymentAuthorized, p.Amount)
	if v := w.applyEvent(paymentEvent("no 2", order.PaymentFailed, p)); v.Code != steps.FactFailed {
		t.Errorf("failure event: unexpected verdict %+v", v)
	}
	if v := w.applyEvent(paymentEvent("ok 2", order.PaymentAuthorized, p)); v.Code != steps.FactNotPaying {
		t.Errorf("success after the failure: got %+v, want FactNotPaying", v)
	}
	w.setClockAndDrop(2*time.Minute, false)
	w.tidy(w.service)
	w.until("the payment is voided", func() bool { return w.card.stateOf(p.ProviderRef) == order.PaymentVoided })
	if s := w.state(o.ID); s != order.PendingPayment && s != order.Expired {
		t.Errorf("unexpected order state %s", s)
	}
	w.mustReconcile()
}

// Each event in a batch gets its own verdict, and one that the ledger rejects does not fail the others.
func TestBatchIsolatesPaymentEvents(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	var facts []ledger.PaymentFact
	for range 4 {
		_, p := w.cardOrder(1)
		w.card.setState(p.ProviderRef, order.PaymentAuthorized, p.Amount)
		facts = append(facts, paymentEvent("ok "+p.ProviderRef, order.PaymentAuthorized, p))
	}
	facts[1].Amount++
	facts = append(facts, facts[0], ledger.PaymentFact{Provider: cardName, ID: "?", Ref: "?", Kind: "other"})
	verdicts, err := w.ledger.PaymentTake(t.Context(), facts, w.now())
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []int16{steps.FactPaid, steps.FactMismatch, steps.FactPaid, steps.FactPaid,
		steps.FactPaid, steps.FactOrphan} {
		if v := verdicts[i]; v.Code != want || v.Again != (i == 4) {
			t.Errorf("event %d: got %+v, want code %d", i, v, want)
		}
	}
	w.setClockAndDrop(30*time.Second, false)
	w.tidy(w.service)
	w.until("three orders are issued", func() bool {
		return w.countSeats(stock.Sold) == 3 && w.countSeats(stock.Paying) == 1
	})
}

// If the sandbox crashes between the payment and its webhook, the outbox sends the webhook.
func TestSandboxSendsWebhookAfterCrash(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sandboxOrder(1, time.Minute)
	w.setClockAndDrop(0, true)
	w.submitPayPage(p, "success")
	w.setClockAndDrop(20*time.Second, false)
	w.tidy(w.service)
	w.awaitState(o.ID, order.Issued)
	w.mustReconcile()
}

func TestSandboxSecretRotation(t *testing.T) {
	t.Parallel()
	old, next := []byte("the secret of last year"), []byte("the secret of this year")
	verifier, err := sandbox.New(nil, next, "", old)
	if err != nil {
		t.Fatal(err)
	}
	body := []byte(`{"id":"1","payment":"p","type":"authorized"}`)
	for name, c := range map[string]struct {
		secret []byte
		ok     bool
	}{"current": {next, true}, "previous": {old, true}, "foreign": {[]byte("the secret of others"), false}} {
		header := http.Header{"Sandbox-Signature": {payment.Signature(c.secret, body, time.Unix(1_800_000_000, 0))}}
		_, err := verifier.Verify(body, header, time.Unix(1_800_000_060, 0))
		if (err == nil) != c.ok {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := sandbox.New(nil, next, "", []byte("short")); err == nil {
		t.Error("a short secret was accepted")
	}
}

// Several nodes can fulfil the same orders concurrently without errors.
func TestConcurrentFollowIsSafe(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	var orders []uuid.UUID
	for range 6 {
		o, p := w.cardOrder(2)
		w.card.setState(p.ProviderRef, order.PaymentAuthorized, p.Amount)
		w.applyEvent(paymentEvent("ok "+p.ProviderRef, order.PaymentAuthorized, p))
		orders = append(orders, o.ID)
	}
	services := []*order.Service{w.newService(), w.newService(), w.newService()}
	parallel(len(services), len(services), func(i int) {
		for _, id := range orders {
			if err := services[i].Follow(t.Context(), id); err != nil {
				t.Error(err)
			}
		}
	})
	for _, id := range orders {
		if w.state(id) != order.Issued {
			t.Errorf("unexpected order state %s", w.state(id))
		}
	}
	w.mustReconcile()
}

// The delay between status queries to an unresponsive provider grows.
func TestStuckOrderIsPolledWithBackoff(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.openOrder(1, 210*time.Second) // long enough that the payment deadline shortens only the last delay
	w.startCardPayment(o.ID)
	w.card.setFaults(true, false)
	w.advanceClock(2 * time.Minute)
	w.tidy(w.service)
	w.awaitState(o.ID, order.Stuck)
	for _, c := range []struct{ after, least, most time.Duration }{{0, 2 * time.Second, 5 * time.Second},
		{time.Minute, 29 * time.Second, 63 * time.Second}, {7 * time.Minute, 59 * time.Second, 2 * time.Minute}} {
		w.advanceClock(c.after)
		w.tidy(w.service)
		now := w.now()
		for d, want := range map[time.Duration]int{c.least: 0, c.most + time.Second: 1} {
			if due, err := w.ledger.OrdersOverdue(t.Context(), now.Add(d), false, 10); err != nil || len(due) != want {
				t.Errorf("clock advanced by %s, %s after the status query: got %d due orders, %v, want %d",
					c.after, d, len(due), err, want)
			}
		}
	}
	w.mustReconcile()
}

// A captured payment whose webhook arrived before it was stored pays its order and leaves the suspense account.
func TestCapturedOrphanRecordedLaterPaysOrder(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.cardOrder(2)
	early := p
	early.ProviderRef = "card_early"
	w.card.setState(early.ProviderRef, order.PaymentCaptured, p.Amount)
	if v := w.applyEvent(paymentEvent("early", order.PaymentCaptured, early)); v.Code != steps.FactOrphan {
		t.Fatalf("unknown payment: got %+v, want FactOrphan", v)
	}
	w.exec(`UPDATE ledger.payments SET provider_ref = $2 WHERE id = $1`, p.ID, early.ProviderRef)
	w.setClockAndDrop(45*time.Second, false)
	w.tidy(w.service)
	w.awaitState(o.ID, order.Issued)
	w.tidy(w.service)
	if back := w.card.refunded(); back != 0 {
		t.Errorf("refunded %d of a paid order, want 0", back)
	}
	w.awaitEmptyOutbox()
	if sum := w.accounts()["2900"]; sum != 0 {
		t.Errorf("suspense balance = %d, want 0", sum)
	}
	w.mustReconcile()
}

// If an orphan is refunded before its payment is stored, the order expires and no outbox job remains.
func TestOrphanRecordedAfterRefund(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.cardOrder(1)
	early := p
	early.ProviderRef = "card_early"
	w.card.setState(early.ProviderRef, order.PaymentCaptured, p.Amount)
	w.applyEvent(paymentEvent("early", order.PaymentCaptured, early))
	w.setClockAndDrop(45*time.Second, false)
	w.tidy(w.service)
	w.until("the payment is refunded", func() bool { return w.card.refunded() == p.Amount })
	w.exec(`UPDATE ledger.payments SET provider_ref = $2 WHERE id = $1`, p.ID, early.ProviderRef)
	w.advanceClock(2 * time.Minute)
	w.tidy(w.service)
	w.awaitState(o.ID, order.Expired)
	w.tidy(w.service)
	w.awaitEmptyOutbox()
	w.mustReconcile()
}
