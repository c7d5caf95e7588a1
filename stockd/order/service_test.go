package order_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/payment/sandbox"
	"ticketrush/stockd/stock"
)

func TestFromHoldToTickets(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sandboxOrder(3, time.Minute)
	if w.state(o.ID) != order.Paying {
		t.Fatal("an order with a payment is not paying")
	}
	w.submitPayPage(p, "success")
	w.awaitState(o.ID, order.Issued)
	tickets, err := w.service.Tickets(t.Context(), o.ID)
	if err != nil || len(tickets) != 3 {
		t.Fatalf("%d tickets, %v", len(tickets), err)
	}
	for _, ticket := range tickets {
		code, err := w.service.TicketKeys().Parse(ticket.Code)
		if err != nil || code.Ticket != ticket.ID || code.Seat != ticket.Seat || code.Event != w.event.ID {
			t.Errorf("code %+v, %v", code, err)
		}
	}
	if got := w.sandboxState(p); got != order.PaymentCaptured {
		t.Errorf("unexpected payment state %s at the provider", got)
	}
	w.mustReconcile()
}

func TestStartPaymentTwiceIsOnePayment(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sandboxOrder(1, time.Minute)
	q, again, err := w.service.StartPayment(t.Context(), o.ID, uuid.New(), sandbox.Name, "/tickets")
	if err != nil || !again || q.ID != p.ID {
		t.Fatalf("second StartPayment: %+v, replay %v, %v", q, again, err)
	}
}

func TestDeclineThenPay(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sandboxOrder(2, time.Minute)
	w.submitPayPage(p, "decline")
	w.awaitState(o.ID, order.PendingPayment)
	q, again, err := w.service.StartPayment(t.Context(), o.ID, uuid.New(), sandbox.Name, "/tickets")
	if err != nil || again || q.ID == p.ID || q.Attempt != 2 {
		t.Fatalf("second attempt: %+v, replay %v, %v", q, again, err)
	}
	w.submitPayPage(q, "success")
	w.awaitState(o.ID, order.Issued)
	w.mustReconcile()
}

func TestFourthAttemptIsRejected(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sandboxOrder(1, time.Minute)
	for range 2 {
		w.submitPayPage(p, "decline")
		w.awaitState(o.ID, order.PendingPayment)
		var err error
		if p, _, err = w.service.StartPayment(t.Context(), o.ID, uuid.New(), sandbox.Name, "/"); err != nil {
			t.Fatal(err)
		}
	}
	w.submitPayPage(p, "decline")
	w.awaitState(o.ID, order.PendingPayment)
	_, _, err := w.service.StartPayment(t.Context(), o.ID, uuid.New(), sandbox.Name, "/")
	if !errors.Is(err, order.ErrAttempts) {
		t.Fatalf("fourth attempt: got %v, want ErrAttempts", err)
	}
	w.mustReconcile()
}

// A node that was paused processes a request that the client has already retried elsewhere, and whose attempt has
// failed. It must not begin another attempt, which would keep the client from cancelling.
func TestDelayedDuplicateBeginsNoAttempt(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.openOrder(2, time.Minute)
	key := uuid.New()
	p, again, err := w.service.StartPayment(t.Context(), o.ID, key, sandbox.Name, "/")
	if err != nil || again {
		t.Fatalf("StartPayment: replay %v, error %v", again, err)
	}
	w.submitPayPage(p, "decline")
	w.awaitState(o.ID, order.PendingPayment)
	late, again, err := w.service.StartPayment(t.Context(), o.ID, key, sandbox.Name, "/")
	if err != nil || !again || late.ID != p.ID || w.state(o.ID) != order.PendingPayment {
		t.Errorf("delayed duplicate: payment %v, replay %v, %v; the order is %v", late.ID, again, err, w.state(o.ID))
	}
	next, again, err := w.service.StartPayment(t.Context(), o.ID, uuid.New(), sandbox.Name, "/")
	if err != nil || again || next.ID == p.ID {
		t.Errorf("new request: replay %v, error %v", again, err)
	}
	w.mustReconcile()
}

func TestCancelFreesTheSeats(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.openOrder(4, time.Minute)
	after, err := w.service.Cancel(t.Context(), o.ID, request())
	if err != nil || after.State != order.Cancelled {
		t.Fatalf("cancel: %v, %v", after.State, err)
	}
	if again, err := w.service.Cancel(t.Context(), o.ID, request()); err != nil || again.Ver != after.Ver {
		t.Errorf("cancelling twice: version %d, %v", again.Ver, err)
	}
	_, _, err = w.service.StartPayment(t.Context(), o.ID, uuid.New(), sandbox.Name, "/")
	var illegal *order.IllegalTransition
	if !errors.As(err, &illegal) || illegal.From != order.Cancelled {
		t.Errorf("paying a cancelled order: got %v, want IllegalTransition", err)
	}
	w.mustReconcile()
	p, _ := w.sandboxOrder(1, time.Minute)
	if _, err := w.service.Cancel(t.Context(), p.ID, request()); !errors.As(err, &illegal) ||
		illegal.From != order.Paying {
		t.Errorf("cancelling a paying order: got %v, want IllegalTransition", err)
	}
}

func TestOrderExpiresWithHold(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.openOrder(2, 3*time.Second)
	w.awaitState(o.ID, order.Expired)
	w.mustReconcile()
}

// Pinned seats stay reserved after the hold's deadline.
func TestPinnedSeatsOutliveTheHold(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sandboxOrder(2, 3*time.Second)
	other := w.openOrder(1, 3*time.Second) // when this one expires, the first hold's deadline has passed too
	w.awaitState(other.ID, order.Expired)
	w.submitPayPage(p, "success")
	w.awaitState(o.ID, order.Issued)
	w.mustReconcile()
}

func TestPaymentAfterExpiryIsReversed(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sandboxOrder(2, time.Minute)
	w.setClockAndDrop(0, true) // drop webhooks
	w.submitPayPage(p, "decline")
	w.setClockAndDrop(2*time.Minute, false)
	w.tidy(w.service)
	w.awaitState(o.ID, order.Expired)
	// The provider now reports a success for the ended order.
	body, _ := json.Marshal(map[string]any{"id": "late", "payment": p.ProviderRef, "type": "authorized",
		"amount": p.Amount, "currency": "EUR", "at": w.now().Unix()})
	if err := w.sandbox.Send(t.Context(), w.webhookServer.URL, body, w.now()); err != nil {
		t.Fatal(err)
	}
	w.tidy(w.service)
	w.awaitSandboxState(p, order.PaymentVoided)
	if w.state(o.ID) != order.Expired {
		t.Errorf("unexpected order state %s", w.state(o.ID))
	}
	w.mustReconcile()
}

func TestOverduePollsProvider(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sandboxOrder(2, time.Minute)
	w.setClockAndDrop(0, true)
	w.submitPayPage(p, "success") // paid, but the webhook is dropped
	if w.state(o.ID) != order.Paying {
		t.Fatal("a dropped webhook changed the order")
	}
	w.setClockAndDrop(2*time.Minute, false)
	w.tidy(w.service)
	w.awaitState(o.ID, order.Issued)
	w.mustReconcile()
}

// A buyer may have open payments at two providers, so both are queried at the deadline.
func TestOverduePollsEachProvider(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sandboxOrder(2, time.Minute)
	second, _, err := w.service.StartPayment(t.Context(), o.ID, uuid.New(), cardName, "/")
	if err != nil {
		t.Fatal(err)
	}
	w.card.setState(second.ProviderRef, order.PaymentAuthorized, second.Amount) // no webhook is sent
	w.setClockAndDrop(2*time.Minute, false)
	w.tidy(w.service)
	w.awaitState(o.ID, order.Issued)
	if first, second := w.sandboxState(p), w.card.stateOf(second.ProviderRef); first != order.PaymentCreated ||
		second != order.PaymentCaptured {
		t.Errorf("the first payment is %s, the second %s", first, second)
	}
	w.mustReconcile()
}

// Duplicates of a webhook, concurrent or later, result in one sale.
func TestDoubleWebhook(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sandboxOrder(1, time.Minute)
	w.submitPayPage(p, "double")
	w.awaitState(o.ID, order.Issued)
	w.mustReconcile()
}

func TestForgedWebhooks(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	_, p := w.sandboxOrder(1, time.Minute)
	now := time.Now()
	other, err := sandbox.New(w.ledger, []byte("another secret of somebody"), w.webhookServer.URL)
	if err != nil {
		t.Fatal(err)
	}
	body, _ := json.Marshal(map[string]any{"id": "x", "payment": p.ProviderRef, "type": "authorized", "amount": p.Amount,
		"currency": "EUR", "at": now.Unix()})
	if err := other.Send(t.Context(), w.webhookServer.URL, body, now); err == nil {
		t.Error("a webhook signed with another secret was accepted")
	}
	if err := w.sandbox.Send(t.Context(), w.webhookServer.URL, body, now.Add(-time.Hour)); err == nil {
		t.Error("an hour-old webhook was accepted")
	}
	for name, header := range map[string]string{"none": "", "no mac": "t=1", "not hex": "t=1,v1=zz",
		"invalid timestamp": "t=x,v1=00"} {
		err := w.service.Webhook(t.Context(), sandbox.Name, body, http.Header{"Sandbox-Signature": {header}})
		if !errors.Is(err, order.ErrSignature) {
			t.Errorf("%s: %v, want ErrSignature", name, err)
		}
	}
	if err := w.service.Webhook(t.Context(), "nobody", body, nil); !errors.Is(err, order.ErrNoProvider) {
		t.Errorf("unknown provider: got %v, want ErrNoProvider", err)
	}
}

func TestWrongAmountAndUnknownPayments(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(map[string]any){
		"lower amount":     func(m map[string]any) { m["amount"] = 1 },
		"another currency": func(m map[string]any) { m["currency"] = "USD" },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			o, p := w.sandboxOrder(1, time.Minute)
			m := map[string]any{"id": "x", "payment": p.ProviderRef, "type": "authorized", "amount": p.Amount,
				"currency": "EUR", "at": time.Now().Unix()}
			change(m)
			body, _ := json.Marshal(m)
			if err := w.sandbox.Send(t.Context(), w.webhookServer.URL, body, time.Now()); err != nil {
				t.Fatal("a signed event was rejected:", err)
			}
			w.tidy(w.service)
			w.awaitSandboxState(p, order.PaymentVoided)
			if w.state(o.ID) != order.Paying {
				t.Errorf("unexpected order state %s", w.state(o.ID))
			}
			w.setClockAndDrop(2*time.Minute, false)
			w.tidy(w.service)
			w.awaitState(o.ID, order.Expired)
			w.mustReconcile()
		})
	}
	w := newWorld(t)
	body := fmt.Appendf(nil, `{"id":"y","payment":"sbx_unknown","type":"authorized","amount":1,"currency":"EUR","at":%d}`,
		time.Now().Unix())
	if err := w.sandbox.Send(t.Context(), w.webhookServer.URL, body, time.Now()); err != nil {
		t.Error("a signed event for an unknown payment was rejected:", err)
	}
}

// After a crash between any two steps, a new service completes the order.
func TestNewServiceResumesAfterCrash(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ctx := t.Context()
	o := w.openOrder(2, time.Minute)
	now := time.Now()
	// After pay_start, before the pin.
	if _, err := w.ledger.PaymentBegin(ctx, o.ID, 3, now.Add(time.Minute), now); err != nil {
		t.Fatal(err)
	}
	p, again, err := w.newService().StartPayment(ctx, o.ID, uuid.New(), sandbox.Name, "/")
	if err != nil || !again {
		t.Fatalf("resuming after pay_start: replay %v, error %v", again, err)
	}
	// After the order is marked paid, before the sale.
	w.service.Stop()
	w.setClockAndDrop(0, true)
	w.submitPayPage(p, "success")
	w.setClockAndDrop(0, false)
	second := w.newService()
	if v := w.applyEvent(paymentEvent("first", order.PaymentAuthorized, p)); v.Code != steps.FactPaid || v.Order != o.ID {
		t.Fatalf("payment event: got %+v, want FactPaid", v)
	}
	if w.state(o.ID) != order.Paid {
		t.Fatal("the order is not paid after its payment event")
	}
	// After the sale, before the capture.
	w.do(stock.Command{Kind: stock.KindSell, Event: w.event.Number, Segment: 1, Hold: o.Hold, Order: o.ID, Attempt: 1})
	for range 2 {
		if err := second.Follow(ctx, o.ID); err != nil {
			t.Fatal(err)
		}
	}
	if w.state(o.ID) != order.Issued {
		t.Errorf("unexpected order state %s", w.state(o.ID))
	}
	w.mustReconcile()
}

// A crash after a failed payment has left the seats pinned. Cancel unpins them and succeeds.
func TestCancelRemovesStalePins(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, _ := w.sandboxOrder(2, time.Minute)
	if moved, err := w.ledger.OrderMove(t.Context(), o.ID, order.Paying, order.PendingPayment,
		steps.EventPayFail, 1, "", time.Now()); err != nil || !moved {
		t.Fatal(moved, err)
	}
	if after, err := w.service.Cancel(t.Context(), o.ID, request()); err != nil ||
		after.State != order.Cancelled {
		t.Errorf("cancel: %v, %v", after.State, err)
	}
	w.mustReconcile()
}

// A request older than AskedMax begins no attempt, because its client may have retried it and seen that payment fail.
func TestStalePayRequestBeginsNoAttempt(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.openOrder(1, time.Minute)
	w.mu.Lock()
	w.clockStep = 3 * time.Second
	w.mu.Unlock()
	if _, _, err := w.service.StartPayment(t.Context(), o.ID, uuid.New(), sandbox.Name, "/"); !errors.Is(err,
		order.ErrBusy) {
		t.Errorf("stale request: got %v, want ErrBusy", err)
	}
	w.mu.Lock()
	w.clock, w.clockStep = 0, 0
	w.mu.Unlock()
	if after, err := w.service.Get(t.Context(), o.ID); err != nil || after.Attempt != 0 {
		t.Errorf("attempt %d, %v", after.Attempt, err)
	}
	w.mustReconcile()
}

// The sweep removes pins that a crash after pay_fail left behind.
func TestStalePinsAreRemoved(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, _ := w.sandboxOrder(2, time.Minute)
	if moved, err := w.ledger.OrderMove(t.Context(), o.ID, order.Paying, order.PendingPayment,
		steps.EventPayFail, 1, "", time.Now()); err != nil || !moved {
		t.Fatal(moved, err)
	}
	w.tidy(w.service)
	if view, ok, err := w.node.Find(t.Context(), o.Hold); err != nil || !ok || view.State != stock.Held {
		t.Errorf("the hold is %+v %v %v", view, ok, err)
	}
	w.mustReconcile()
}

// A payment that is captured before the seats are pinned is refunded. It must not pay the order once the seats are
// pinned, or the buyer would get both the seats and the refund.
func TestReversedPaymentCannotPayOrder(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.cardOrder(2)
	w.exec(`UPDATE ledger.seats SET attempt = 99 WHERE order_id = $1`, o.ID)
	w.card.setState(p.ProviderRef, order.PaymentCaptured, p.Amount)
	if v := w.applyEvent(paymentEvent("too early", order.PaymentCaptured, p)); v.Code != steps.FactNotPinned {
		t.Fatalf("capture before the seats are pinned: got %+v, want FactNotPinned", v)
	}
	w.exec(`UPDATE ledger.seats SET attempt = 1 WHERE order_id = $1`, o.ID)
	for name, facts := range map[string][]string{"alone": {"asked"}, "together": {"asked again", "and again"}} {
		var list []ledger.PaymentFact
		for _, id := range facts {
			list = append(list, paymentEvent(id, order.PaymentCaptured, p))
		}
		verdicts, err := w.ledger.PaymentTake(t.Context(), list, w.now())
		if err != nil || verdicts[0].Code != steps.FactNotPaying {
			t.Errorf("%s: reversed payment: got %+v, %v, want FactNotPaying", name, verdicts, err)
		}
	}
	if w.state(o.ID) != order.Paying {
		t.Errorf("unexpected order state %s", w.state(o.ID))
	}
	w.setClockAndDrop(time.Hour, false)
	w.runUntilState(o, order.Expired)
	w.until("the payment is refunded", func() bool { return w.card.balance(p.ProviderRef) == 0 })
	w.mustReconcile()
}

func TestDecideNeedsEverySeatPinned(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ctx := t.Context()
	o := w.openOrder(2, time.Minute)
	now := time.Now()
	if _, err := w.ledger.PaymentBegin(ctx, o.ID, 3, now.Add(time.Minute), now); err != nil {
		t.Fatal(err)
	}
	p := ledger.Payment{ID: uuid.New(), OrderID: o.ID, Attempt: 1, Provider: sandbox.Name, ProviderRef: "sbx_1",
		Amount: o.Total, Currency: "EUR"}
	if err := w.ledger.PaymentInsert(ctx, p); err != nil {
		t.Fatal(err)
	}
	if v := w.applyEvent(paymentEvent("1", order.PaymentAuthorized, p)); v.Code != steps.FactNotPinned || v.Again {
		t.Fatalf("payment without pins: got %+v, want FactNotPinned", v)
	}
	if v := w.applyEvent(paymentEvent("1", order.PaymentAuthorized, p)); v.Code != steps.FactNotPinned || !v.Again {
		t.Fatalf("duplicate event: got %+v, want a replay of FactNotPinned", v)
	}
	if w.state(o.ID) != order.Paying {
		t.Errorf("unexpected order state %s", w.state(o.ID))
	}
}

// If the success webhook is lost, the service queries the provider at the attempt's deadline.
func TestLostWebhookIsPolled(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sandboxOrder(1, time.Minute)
	w.submitPayPage(p, "lost")
	w.setClockAndDrop(20*time.Second, false) // longer than the sandbox's redelivery delay
	w.tidy(w.service)
	if got := w.state(o.ID); got != order.Paying {
		t.Fatalf("the order is %v although the webhook was dropped", got)
	}
	w.setClockAndDrop(2*time.Minute, false)
	w.tidy(w.service)
	w.awaitState(o.ID, order.Issued)
	w.mustReconcile()
}

func TestPayPage(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	_, p := w.sandboxOrder(1, time.Minute)
	get := func(method, path, contentType, body string) *httptest.ResponseRecorder {
		r := httptest.NewRequest(method, path, strings.NewReader(body))
		r.Header.Set("Content-Type", contentType)
		rec := httptest.NewRecorder()
		w.sandbox.Handler().ServeHTTP(rec, r)
		return rec
	}
	if rec := get("GET", p.PayUrl, "", ""); rec.Code != 200 || !bytes.Contains(rec.Body.Bytes(), []byte("53.20")) {
		t.Errorf("the page: %d\n%s", rec.Code, rec.Body)
	}
	for path, c := range map[string]struct {
		body string
		want int
	}{
		"/sandbox/pay/unknown": {`{"action":"success"}`, 404},
		p.PayUrl:               {`{"action":"steal"}`, 400},
		p.PayUrl + "#":         {`{`, 400},
	} {
		if rec := get("POST", strings.TrimSuffix(path, "#"), "application/json", c.body); rec.Code != c.want {
			t.Errorf("POST %s %s: %d, want %d", path, c.body, rec.Code, c.want)
		}
	}
	rec := get("POST", p.PayUrl, "application/x-www-form-urlencoded", "action=success")
	if rec.Code != http.StatusSeeOther || rec.Header().Get("Location") != "/tickets" {
		t.Errorf("the form: %d to %q", rec.Code, rec.Header().Get("Location"))
	}
}
