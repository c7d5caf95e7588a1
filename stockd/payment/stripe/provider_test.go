package stripe_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/testkit"
	"ticketrush/stockd/order"
	"ticketrush/stockd/payment/stripe"
	"ticketrush/stockd/payment/stripe/fake"
)

// fixture is a provider connected to its own fake Stripe.
type fixture struct {
	*stripe.Provider
	t    *testing.T
	bank *fake.Stripe
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	bank := &fake.Stripe{}
	server := httptest.NewServer(bank)
	t.Cleanup(server.Close)
	p, err := stripe.New(stripe.Config{Key: fake.Key, WebhookSecrets: []string{fake.Secret},
		ShopURL: "https://shop.example.org/", URL: server.URL, Pause: time.Microsecond, Timeout: testkit.Timeout})
	if err != nil {
		t.Fatal(err)
	}
	return &fixture{Provider: p, t: t, bank: bank}
}

func intent(amount int64, currency string) order.Intent {
	return order.Intent{
		ID: uuid.New(), Order: uuid.New(), Attempt: 1, Amount: amount, Currency: currency, ReturnURL: "/tickets?order=1",
		PayBy: time.Now().Add(15 * time.Minute),
	}
}

func (d *fixture) create(in order.Intent) order.Created {
	d.t.Helper()
	c, err := d.Create(d.t.Context(), in)
	if err != nil {
		d.t.Fatal(err)
	}
	return c
}

func (d *fixture) checkStatus(ref, state string, amount int64) {
	d.t.Helper()
	s, err := d.Status(d.t.Context(), ref)
	if err != nil || s.State != state || s.Amount != amount {
		d.t.Errorf("the payment is %+v (%v), want %s of %d", s, err, state, amount)
	}
}

// captured creates, pays and captures a payment. It also returns the PaymentIntent's ID.
func (d *fixture) captured(amount int64) (order.Created, string) {
	d.t.Helper()
	c := d.create(intent(amount, "EUR"))
	pi := d.bank.Pay(c.Ref)
	if err := d.Capture(d.t.Context(), c.Ref, amount); err != nil {
		d.t.Fatal(err)
	}
	return c, pi
}

// checkError checks the class of err: final (order.ErrDeclined), unknown (any other error), or nil if neither is set.
func checkError(t *testing.T, what string, err error, final, unknown bool) {
	t.Helper()
	if errors.Is(err, order.ErrDeclined) != final || (err != nil && !errors.Is(err, order.ErrDeclined)) != unknown {
		t.Errorf("%s: got %v, want final %v, unknown %v", what, err, final, unknown)
	}
}

func TestCreateAuthorizeCapture(t *testing.T) {
	t.Parallel()
	d := newFixture(t)
	in := intent(10640, "EUR")
	c := d.create(in)
	if again := d.create(in); again != c || d.bank.Count("checkout.session") != 1 {
		t.Errorf("the same intent gives %+v and then %+v", c, again)
	}
	if !strings.HasPrefix(c.PayURL, "https://") {
		t.Errorf("the buyer is sent to %q", c.PayURL)
	}
	d.checkStatus(c.Ref, order.PaymentCreated, 10640)
	checkError(t, "a capture before payment", d.Capture(t.Context(), c.Ref, 10640), true, false)
	pi := d.bank.Pay(c.Ref)
	d.checkStatus(c.Ref, order.PaymentAuthorized, 10640)
	d.checkStatus(pi, order.PaymentAuthorized, 10640)
	if s, _ := d.Status(t.Context(), c.Ref); s.Also != pi || s.Currency != "EUR" {
		t.Errorf("the status is %+v, it must name %s", s, pi)
	}
	for range 2 {
		checkError(t, "a capture", d.Capture(t.Context(), c.Ref, 10640), false, false)
	}
	d.checkStatus(c.Ref, order.PaymentCaptured, 10640)
	checkError(t, "the void of captured money", d.Void(t.Context(), c.Ref), true, false)
}

func TestVoid(t *testing.T) {
	t.Parallel()
	d := newFixture(t)
	open := d.create(intent(500, "EUR"))
	paid := d.create(intent(500, "EUR"))
	// A payment unknown to the ledger is identified only by its PaymentIntent.
	stray := d.bank.Pay(d.create(intent(500, "EUR")).Ref)
	d.bank.Pay(paid.Ref)
	for _, ref := range []string{open.Ref, paid.Ref, stray} {
		for range 2 {
			checkError(t, "the void of "+ref, d.Void(t.Context(), ref), false, false)
		}
	}
	d.checkStatus(open.Ref, order.PaymentFailed, 500)
	d.checkStatus(paid.Ref, order.PaymentVoided, 500)
	d.checkStatus(stray, order.PaymentVoided, 500)
	if s := d.bank.Get(open.Ref)["status"]; s != "expired" {
		t.Errorf("the session is %s, want expired", s)
	}
	checkError(t, "a capture after a void", d.Capture(t.Context(), paid.Ref, 500), true, false)
}

// If the buyer pays while Void is expiring the session, Void cancels the authorisation.
func TestVoidRacesWithPayment(t *testing.T) {
	t.Parallel()
	d := newFixture(t)
	c := d.create(intent(500, "EUR"))
	pi := d.bank.Pay(c.Ref)
	d.bank.Set(c.Ref, fake.Object{"status": "open", "payment_intent": nil})
	d.bank.FailNext(fake.Fault{Pass: true,
		Then: map[string]fake.Object{c.Ref: {"status": "complete", "payment_intent": pi}}})
	checkError(t, "the void", d.Void(t.Context(), c.Ref), false, false)
	d.checkStatus(c.Ref, order.PaymentVoided, 500)
}

func TestRefunds(t *testing.T) {
	t.Parallel()
	d := newFixture(t)
	c, pi := d.captured(1000)
	part, rest := uuid.New(), uuid.New()
	for range 2 {
		checkError(t, "a partial refund", d.Refund(t.Context(), c.Ref, part, 400), false, false)
	}
	d.checkStatus(c.Ref, order.PaymentCaptured, 1000)
	checkError(t, "a refund of more than is left", d.Refund(t.Context(), c.Ref, uuid.New(), 601), true, false)
	checkError(t, "a refund of the rest", d.Refund(t.Context(), pi, rest, 600), false, false)
	d.checkStatus(c.Ref, order.PaymentRefunded, 1000)
	if n := d.bank.Count("refund"); n != 2 {
		t.Errorf("%d refunds were made, want 2", n)
	}
	checkError(t,
		"a refund of an unpaid session", d.Refund(t.Context(), d.create(intent(500, "EUR")).Ref, rest, 1), true, false)
}

// Retrying a failed refund creates exactly one new refund.
func TestFailedRefundIsRecreatedOnce(t *testing.T) {
	t.Parallel()
	d := newFixture(t)
	c, _ := d.captured(1000)
	id := uuid.New()
	checkError(t, "a refund", d.Refund(t.Context(), c.Ref, id, 1000), false, false)
	d.bank.FailRefund(d.bank.Refunds("succeeded")[0])
	for range 2 {
		checkError(t, "the refund after it failed", d.Refund(t.Context(), c.Ref, id, 1000), false, false)
	}
	if good, bad := len(d.bank.Refunds("succeeded")), len(d.bank.Refunds("failed")); good != 1 || bad != 1 {
		t.Errorf("%d refunds succeeded and %d failed, want one each", good, bad)
	}
}

func TestRefundErrorClassification(t *testing.T) {
	t.Parallel()
	for code, final := range map[string]bool{"charge_not_refundable": true, "charge_disputed": true, "": true,
		"balance_insufficient": false} {
		d := newFixture(t)
		c, _ := d.captured(1000)
		id := uuid.New()
		d.bank.FailNext(fake.Fault{Pass: true}, fake.Fault{Pass: true},
			fake.Fault{Status: 400, Type: "invalid_request_error", Code: code})
		checkError(t, code, d.Refund(t.Context(), c.Ref, id, 1000), final, !final)
		d.bank.FailNext(fake.Fault{Pass: true}, fake.Fault{Pass: true},
			fake.Fault{Status: 400, Code: code, Header: map[string]string{"Idempotent-Replayed": "true"}})
		checkError(t, "a retry after "+code, d.Refund(t.Context(), c.Ref, id, 1000), false, false)
	}
	for reason, final := range map[string]bool{"expired_or_canceled_card": true, "lost_or_stolen_card": true,
		"declined": true, "insufficient_funds": false, "unknown": false} {
		d := newFixture(t)
		c, _ := d.captured(1000)
		checkError(t, "a refund", d.Refund(t.Context(), c.Ref, uuid.New(), 1000), false, false)
		failed := d.bank.Refunds("succeeded")[0]
		d.bank.FailRefund(failed)
		d.bank.Set(failed, fake.Object{"failure_reason": reason})
		checkError(t, "a retry after "+reason, d.Refund(t.Context(), c.Ref, uuid.New(), 1000), final, false)
	}
}

// Stripe replays a server error for the same idempotency key for a day. A retry must still create exactly one refund.
func TestReplayedServerErrorUsesNewKey(t *testing.T) {
	t.Parallel()
	d := newFixture(t)
	c, pi := d.captured(1000)
	id := uuid.New()
	d.bank.Set(pi, fake.Object{"status": "processing"}) // so that the failed request creates no refund
	d.bank.FailNext(fake.Fault{Pass: true}, fake.Fault{Pass: true}, fake.Fault{Status: 500, After: true})
	_ = d.Refund(t.Context(), c.Ref, id, 1000)
	d.bank.Set(pi, fake.Object{"status": "succeeded"})
	checkError(t, "the refund later", d.Refund(t.Context(), c.Ref, id, 1000), false, false)
	if n := d.bank.Count("refund"); n != 1 {
		t.Errorf("%d refunds were made, want 1", n)
	}
	in := intent(700, "EUR")
	d.bank.FailNext(fake.Fault{Status: 500, After: true})
	if c, err := d.Create(t.Context(), in); err != nil || c.PayURL == "" {
		t.Errorf("Create after a replayed error: %+v, %v", c, err)
	}
}

// Only permanent rejections are final, and only transient errors are retried. No other error may fail an order.
func TestErrors(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		fault   fake.Fault
		final   bool
		tries   int
		succeed bool
	}{
		"invalid request":    {fake.Fault{Status: 400, Type: "invalid_request_error"}, true, 1, false},
		"card error":         {fake.Fault{Status: 402, Type: "card_error"}, true, 1, false},
		"idempotency error":  {fake.Fault{Status: 400, Type: "idempotency_error"}, false, 1, false},
		"invalid API key":    {fake.Fault{Status: 401, Type: "invalid_request_error"}, false, 1, false},
		"not permitted":      {fake.Fault{Status: 403, Type: "invalid_request_error"}, false, 1, false},
		"not found":          {fake.Fault{Status: 404, Type: "invalid_request_error"}, false, 1, false},
		"lock timeout":       {fake.Fault{Status: 409, Code: "lock_timeout"}, false, 3, true},
		"rate limit":         {fake.Fault{Status: 429}, false, 3, true},
		"long Retry-After":   {fake.Fault{Status: 429, Header: map[string]string{"Retry-After": "30"}}, false, 1, false},
		"server error":       {fake.Fault{Status: 500}, false, 3, true},
		"bad gateway":        {fake.Fault{Status: 502}, false, 3, true},
		"connection aborted": {fake.Fault{}, false, 3, true},
		"redirect": {fake.Fault{Status: 307, Header: map[string]string{"Location": "http://127.0.0.1:1/"}}, false,
			1, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := newFixture(t)
			d.bank.FailNext(c.fault, c.fault, c.fault)
			_, err := d.Create(t.Context(), intent(500, "EUR"))
			checkError(t, "create", err, c.final, !c.final)
			if n := len(d.bank.Calls()); n != c.tries {
				t.Errorf("it was tried %d times, want %d: %v", n, c.tries, d.bank.Calls())
			}
			if !c.succeed {
				return
			}
			d = newFixture(t)
			d.bank.FailNext(c.fault)
			if _, err := d.Create(t.Context(), intent(500, "EUR")); err != nil {
				t.Errorf("the second try gives %v", err)
			}
			if n := d.bank.Count("checkout.session"); n != 1 {
				t.Errorf("%d sessions were made", n)
			}
		})
	}
}

// If a response is lost after Stripe has executed the request, the retry creates no duplicate.
func TestLostResponsesCauseNoDuplicates(t *testing.T) {
	t.Parallel()
	d := newFixture(t)
	lost := fake.Fault{After: true}
	d.bank.FailNext(lost)
	c := d.create(intent(1000, "EUR"))
	pi := d.bank.Pay(c.Ref)
	d.bank.FailNext(fake.Fault{Pass: true}, lost)
	checkError(t, "the capture", d.Capture(t.Context(), c.Ref, 1000), false, false)
	d.bank.FailNext(fake.Fault{Pass: true}, fake.Fault{Pass: true}, lost)
	checkError(t, "the refund", d.Refund(t.Context(), pi, uuid.New(), 1000), false, false)
	if d.bank.Count("checkout.session") != 1 || d.bank.Count("refund") != 1 {
		t.Errorf("%d sessions and %d refunds were made, want one each",
			d.bank.Count("checkout.session"), d.bank.Count("refund"))
	}
	d.checkStatus(pi, order.PaymentRefunded, 1000)
}

// The returned error exposes Stripe's Retry-After.
func TestRetryAfter(t *testing.T) {
	t.Parallel()
	d := newFixture(t)
	d.bank.FailNext(fake.Fault{Status: 429, Header: map[string]string{"Retry-After": "30"}})
	err := d.Void(t.Context(), "cs_1")
	var later interface{ RetryAfter() time.Duration }
	if !errors.As(err, &later) || later.RetryAfter() != 30*time.Second {
		t.Errorf("got %v, want a Retry-After of 30s", err)
	}
}

func TestEveryPostHasUniqueIdempotencyKey(t *testing.T) {
	t.Parallel()
	d := newFixture(t)
	c, _ := d.captured(1000)
	_ = d.Refund(t.Context(), c.Ref, uuid.New(), 300)
	_ = d.Refund(t.Context(), c.Ref, uuid.New(), 300)
	_ = d.Void(t.Context(), d.create(intent(500, "EUR")).Ref)
	keys := map[string]bool{}
	posts := 0
	for _, call := range d.bank.Calls() {
		if rest, ok := strings.CutPrefix(call, "POST "); ok {
			_, key, _ := strings.Cut(rest, " ")
			posts++
			keys[key] = key != ""
		}
	}
	if len(keys) != posts || keys[""] {
		t.Errorf("%d POST requests have the keys %v", posts, keys)
	}
}

func TestUnresponsiveStripeTimesOut(t *testing.T) {
	t.Parallel()
	silent := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		<-r.Context().Done()
	}))
	defer silent.Close()
	p, err := stripe.New(stripe.Config{Key: fake.Key, WebhookSecrets: []string{fake.Secret},
		ShopURL: "https://shop.example.org", URL: silent.URL, Timeout: 20 * time.Millisecond, Pause: time.Microsecond})
	if err != nil {
		t.Fatal(err)
	}
	_, err = p.Create(t.Context(), intent(500, "EUR"))
	checkError(t, "an unresponsive server", err, false, true)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = p.Status(ctx, "cs_1")
	checkError(t, "a canceled context", err, false, true)
}
