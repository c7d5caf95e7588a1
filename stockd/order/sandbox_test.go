package order_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/order"
	"ticketrush/stockd/payment/paypage"
	"ticketrush/stockd/payment/sandbox"
)

// countEvents returns the number of stored sandbox events of a kind.
func (w *world) countEvents(kind string) (n int) {
	w.t.Helper()
	if err := w.ledger.SQL().QueryRowContext(w.t.Context(),
		`SELECT count(*) FROM ledger.payment_events WHERE provider = 'sandbox' AND kind = $1`, kind).Scan(&n); err != nil {
		w.t.Fatal(err)
	}
	return n
}

// A slow authorisation completes only after its delay and then sends a webhook. It cannot be voided in the meantime.
func TestSlowAuthorisation(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sandboxOrder(1, time.Minute)
	w.submitPayPage(p, paypage.ActionSlow)
	if got := w.sandboxState(p); got != order.PaymentCreated {
		t.Errorf("payment state before the delay = %s, want created", got)
	}
	if err := w.sandbox.Void(t.Context(), p.ProviderRef); err == nil || errors.Is(err, order.ErrDeclined) {
		t.Errorf("Void during authorisation: got %v, want a retryable error", err)
	}
	w.submitPayPage(p, paypage.ActionDecline) // ignored, because the buyer has already paid
	w.tidy(w.service)
	if got := w.state(o.ID); got != order.Paying {
		t.Fatalf("order state during authorisation = %s, want paying", got)
	}
	w.setClockAndDrop(5*time.Second, false)
	w.tidy(w.service)
	w.awaitState(o.ID, order.Issued)
	w.mustReconcile()
}

// If the authorisation completes after the deadline, the order expires and the void fails at first. The payment must
// end up either reversed or with seats.
func TestAuthorisationAfterDeadline(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sandboxOrder(1, time.Minute)
	w.submitPayPage(p, paypage.ActionLate)
	w.setClockAndDrop(time.Minute+time.Second, false) // past the deadline, but the authorisation is still pending
	_ = w.service.Tidy(t.Context())                   // the void fails
	w.awaitState(o.ID, order.Expired)
	w.setClockAndDrop(2*time.Minute, false)
	_ = w.service.Tidy(t.Context())
	w.until("the authorisation webhook has arrived", func() bool { return w.countEvents(order.PaymentAuthorized) == 1 })
	w.setClockAndDrop(10*time.Minute, false)
	w.until("the payment is voided or the order is issued", func() bool {
		_ = w.service.Tidy(t.Context())
		return w.sandboxState(p) == order.PaymentVoided || w.state(o.ID) == order.Issued
	})
	w.mustReconcile()
}

// If the provider charges a second time under an unknown reference, that payment is refunded.
func TestDuplicateChargeIsRefunded(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sandboxOrder(1, time.Minute)
	w.submitPayPage(p, paypage.ActionTwice)
	w.awaitState(o.ID, order.Issued)
	again := p
	again.ProviderRef += "-again"
	if got := w.sandboxState(again); got != order.PaymentCaptured {
		t.Fatalf("the second payment is %s", got)
	}
	w.mustReconcile() // posted to the suspense account 2900
	w.setClockAndDrop(time.Minute, false)
	w.tidy(w.service)
	w.awaitSandboxState(again, order.PaymentRefunded)
	if got := w.sandboxState(p); got != order.PaymentCaptured {
		t.Errorf("the first payment is %s", got)
	}
	w.mustReconcile()
}

// A declined payment succeeds after the buyer has paid with another one.
func TestDeclinedPaymentSucceedsLater(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sandboxOrder(1, time.Minute)
	w.submitPayPage(p, paypage.ActionDecline)
	w.awaitState(o.ID, order.PendingPayment)
	q, _, err := w.service.StartPayment(t.Context(), o.ID, uuid.New(), sandbox.Name, "/tickets")
	if err != nil {
		t.Fatal(err)
	}
	w.submitPayPage(q, paypage.ActionSuccess)
	w.awaitState(o.ID, order.Issued)
	w.submitPayPage(p, paypage.ActionAfterAll)
	w.tidy(w.service)
	w.awaitSandboxState(p, order.PaymentVoided)
	if got := w.sandboxState(q); got != order.PaymentCaptured {
		t.Errorf("the order's payment is %s, want captured", got)
	}
	w.mustReconcile()
}

// The sandbox allows partial refunds up to the captured amount, deduplicates them, and declines or fails them as
// selected on its page.
func TestSandboxRefunds(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sandboxOrder(2, time.Minute)
	w.submitPayPage(p, paypage.ActionSuccess)
	w.awaitState(o.ID, order.Issued)
	refund := func(id uuid.UUID, amount int64, want error) {
		t.Helper()
		if err := w.sandbox.Refund(t.Context(), p.ProviderRef, id, amount); !wraps(err, want) {
			t.Fatalf("refund of %d: got %v, want %v", amount, err, want)
		}
	}
	refunded := func(want int64) {
		t.Helper()
		if s, err := w.ledger.SandboxGet(t.Context(), p.ProviderRef); err != nil || s.Refunded != want {
			t.Fatalf("refunded %d (%v), want %d", s.Refunded, err, want)
		}
	}
	part, rest := uuid.New(), uuid.New()
	refund(part, 5320, nil)
	refund(part, 5320, nil) // a replay
	refunded(5320)
	refund(uuid.New(), 5321, order.ErrDeclined) // more than remains
	refund(uuid.New(), 0, order.ErrDeclined)
	w.submitPayPage(p, paypage.ActionRefuseRefunds)
	refund(rest, 5320, order.ErrDeclined)
	w.submitPayPage(p, paypage.ActionFailRefunds)
	refund(rest, 5320, nil)
	refunded(5320)
	w.submitPayPage(p, paypage.ActionSendRefunds)
	refund(rest, 5320, nil) // retry of the failed refund
	refunded(10640)
	if got := w.sandboxState(p); got != order.PaymentRefunded {
		t.Errorf("the payment is %s", got)
	}
	if err := w.sandbox.Refund(t.Context(), "sbx_unknown", rest, 1); !wraps(err, order.ErrDeclined) {
		t.Errorf("refund of an unknown payment: got %v, want ErrDeclined", err)
	}
	w.setClockAndDrop(10*time.Second, false)
	w.tidy(w.service)
	w.until("all refund webhooks have arrived", func() bool {
		return w.countEvents(order.RefundSent) == 2 &&
			w.countEvents(order.RefundFailed) == 1
	})
}

// The sandbox opens and closes a dispute at most once.
func TestSandboxDisputes(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sandboxOrder(1, time.Minute)
	w.submitPayPage(p, paypage.ActionDispute) // not captured yet
	w.submitPayPage(p, paypage.ActionSuccess)
	w.awaitState(o.ID, order.Issued)
	w.submitPayPage(p, paypage.ActionDisputeLost) // nothing is disputed yet
	for range 2 {
		w.submitPayPage(p, paypage.ActionDispute)
	}
	w.submitPayPage(p, paypage.ActionDisputeWon)
	w.submitPayPage(p, paypage.ActionDisputeLost)
	for kind, want := range map[string]int{order.DisputeOpened: 1, order.DisputeWon: 1, order.DisputeLost: 0} {
		if got := w.countEvents(kind); got != want {
			t.Errorf("got %d %s events, want %d", got, kind, want)
		}
	}
}

// The page of a captured payment offers the provider's actions, and an action redirects back to it.
func TestPayPageOfCapturedPayment(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sandboxOrder(1, time.Minute)
	w.submitPayPage(p, paypage.ActionSuccess)
	w.awaitState(o.ID, order.Issued)
	if err := w.sandbox.Refund(t.Context(), p.ProviderRef, uuid.New(), 1234); err != nil {
		t.Fatal(err)
	}
	post := httptest.NewRequest(http.MethodPost, p.PayUrl, strings.NewReader("action="+paypage.ActionDispute))
	post.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	rec := httptest.NewRecorder()
	w.sandbox.Handler().ServeHTTP(rec, post)
	if rec.Code != http.StatusSeeOther || rec.Header().Get("Location") != p.PayUrl {
		t.Errorf("the form: %d to %q", rec.Code, rec.Header().Get("Location"))
	}
	rec = httptest.NewRecorder()
	w.sandbox.Handler().ServeHTTP(rec, httptest.NewRequest(http.MethodGet, p.PayUrl, nil))
	for _, want := range []string{"Refunded: €12.34", "You’ve disputed this payment", `value="dispute-lost"`} {
		if !strings.Contains(rec.Body.String(), want) {
			t.Errorf("the page does not contain %q", want)
		}
	}
}

// wraps reports whether err matches want, which may be nil.
func wraps(err, want error) bool {
	if want == nil {
		return err == nil
	}
	return errors.Is(err, want)
}
