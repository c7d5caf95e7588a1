// Package sandbox is the payment provider for the demo and for tests. It moves no money; the user chooses the outcome
// of each payment on a web page.
package sandbox

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/batch"
	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/payment"
)

// pending is the state of a payment that the buyer has submitted and the bank has not yet authorised. The Status method
// reports it as order.PaymentCreated.
const pending = "pending"

// captureBatchMax is the maximum number of captures in one database call.
const captureBatchMax = 256

// Name is the provider's name in URLs and in the ledger.
const Name = "sandbox"

// store is the part of the ledger that the sandbox uses.
type store interface {
	SandboxInsert(ctx context.Context, p ledger.SandboxPayment) error
	SandboxGet(ctx context.Context, ref string) (ledger.SandboxPayment, error)
	SandboxMove(ctx context.Context, to string, refs, from []string) ([]string, error)
	SandboxTransition(ctx context.Context, ref, from, to string, resendAt time.Time) (ledger.SandboxPayment, error)
	SandboxDecide(ctx context.Context, ref, from, to string, note ledger.SandboxNote) (bool, error)
	SandboxDispute(ctx context.Context, ref, from, to string, note ledger.SandboxNote) (bool, error)
	SandboxRefund(ctx context.Context, ref string, id uuid.UUID, amount int64, topic string, sent, failed any,
		due time.Time) (int16, error)
	SandboxRefundsAre(ctx context.Context, refunds, ref string) error
	OutboxDoneByKey(ctx context.Context, now time.Time, dedup string) error
}

// Provider implements order.Provider with simulated payments. It stores them in a ledger table, so any node can serve
// any payment.
type Provider struct {
	store      store
	secrets    [][]byte // the first one signs; all are accepted
	webhookURL string
	client     *http.Client
	captured   *batch.Batcher[string, bool] // batches captures by payment reference; the result is whether it succeeded
}

// New returns a provider that signs webhooks with secret and posts them to webhookURL, as an external provider would.
// It also accepts the previous secrets, to allow key rotation.
func New(l *ledger.DB, secret []byte, webhookURL string, previous ...[]byte) (*Provider, error) {
	secrets := append([][]byte{secret}, previous...)
	for _, s := range secrets {
		if len(s) < 16 {
			return nil, errors.New("the sandbox provider needs webhook secrets of at least 16 bytes")
		}
	}
	s := &Provider{secrets: secrets, webhookURL: webhookURL, client: &http.Client{Timeout: 5 * time.Second}}
	if transport, ok := http.DefaultTransport.(*http.Transport); ok {
		s.SetTransport(reuseConnections(transport.Clone()))
	}
	s.SetLedger(l)
	return s, nil
}

// SetLedger sets the ledger of a provider that was created without one. Call it before the first payment.
func (s *Provider) SetLedger(l *ledger.DB) {
	if l != nil { // a nil pointer would make the interface non-nil
		s.store = l
	}
	s.captured = batch.New(captureBatchMax, l.Turns(), s.captureAll)
}

// webhookConnections is the number of idle connections that are kept for webhooks. With the default of two, most
// webhooks of a rush would open a new connection.
const webhookConnections = 256

func reuseConnections(t *http.Transport) *http.Transport {
	t.MaxIdleConns, t.MaxIdleConnsPerHost = webhookConnections, webhookConnections
	return t
}

// SetTransport sets the HTTP transport for webhooks, for example to trust a private CA. Call it before the first
// payment.
func (s *Provider) SetTransport(t http.RoundTripper) { s.client.Transport = t }

// Name returns "sandbox".
func (s *Provider) Name() string { return Name }

// lastAttemptQuery makes the payment page warn that this is the order's last payment attempt.
const lastAttemptQuery = "?last=1"

// Create stores a new payment and returns the URL of its payment page.
func (s *Provider) Create(ctx context.Context, in order.Intent) (order.Created, error) {
	ref := "sbx_" + in.ID.String()
	err := s.store.SandboxInsert(ctx, ledger.SandboxPayment{
		Ref: ref, Payment: in.ID, OrderID: in.Order, Amount: in.Amount, Currency: in.Currency, ReturnUrl: in.ReturnURL,
		WebhookUrl: s.webhookURL, PayBy: in.PayBy, State: order.PaymentCreated,
	})
	page := "/sandbox/pay/" + ref
	if in.Last {
		page += lastAttemptQuery
	}
	return order.Created{Ref: ref, PayURL: page}, err
}

// Capture captures an authorised payment. It is idempotent.
func (s *Provider) Capture(ctx context.Context, ref string, _ int64) error {
	captured, err := s.captured.Do(ctx, ref)
	if err == nil && !captured {
		err = transitionError(ref, order.PaymentCaptured)
	}
	return err
}

// captureAll captures a batch of payments in one commit and reports for each whether it is now captured.
func (s *Provider) captureAll(ctx context.Context, refs []string) ([]bool, error) {
	moved, err := s.store.SandboxMove(ctx, order.PaymentCaptured, refs,
		[]string{order.PaymentAuthorized, order.PaymentCaptured})
	if err != nil {
		return nil, err
	}
	set := make(map[string]bool, len(moved))
	for _, ref := range moved {
		set[ref] = true
	}
	out := make([]bool, len(refs))
	for i, ref := range refs {
		out[i] = set[ref]
	}
	return out, nil
}

func transitionError(ref, to string) error {
	return fmt.Errorf("%w: sandbox payment %s cannot become %s from its current state", order.ErrDeclined, ref, to)
}

// Void cancels a payment that has not been captured. While a slow or late authorisation is pending, it returns an error
// and the caller must retry.
func (s *Provider) Void(ctx context.Context, ref string) error {
	p, err := s.store.SandboxGet(ctx, ref)
	if err == nil && p.State == pending {
		return fmt.Errorf("sandbox payment %s is being authorised; retry later", ref)
	}
	if err != nil && !errors.Is(err, ledger.ErrNotFound) {
		return err
	}
	return s.setState(ctx, ref, order.PaymentVoided, order.PaymentCreated, order.PaymentAuthorized,
		order.PaymentVoided, order.PaymentFailed)
}

// Refund refunds all or part of a captured payment. The payment page selects whether refunds succeed, are rejected, or
// are accepted and fail a few seconds later.
func (s *Provider) Refund(ctx context.Context, ref string, id uuid.UUID, amount int64) error {
	p, err := s.store.SandboxGet(ctx, ref)
	if err != nil && !errors.Is(err, ledger.ErrNotFound) {
		return err
	}
	now := time.Now()
	webhook := func(kind string) webhookJob {
		m := message{ID: fmt.Sprintf("%s:%s:%s:%s", ref, kind, id, uuid.NewString()), Ref: ref, Kind: kind, Refund: id,
			Amount: amount, Currency: p.Currency, AtUnix: now.Unix()}
		body, _ := json.Marshal(m) // cannot fail: only strings and numbers
		return webhookJob{Body: body}
	}
	result, err := s.store.SandboxRefund(ctx, ref, id, amount, topicWebhook, webhook(order.RefundSent),
		webhook(order.RefundFailed), now.Add(slowDelay))
	switch {
	case err != nil:
		return err
	case result == ledger.SandboxRefundTaken, result == ledger.SandboxRefundBefore:
		return nil
	case result == ledger.SandboxRefundRefused:
		return fmt.Errorf("%w: sandbox payment %s is set to reject refunds", order.ErrDeclined, ref)
	case result == ledger.SandboxRefundNoMoney:
		return fmt.Errorf("%w: sandbox payment %s has less than %d left to refund", order.ErrDeclined, ref, amount)
	}
	return fmt.Errorf("%w: there is no sandbox payment %s", order.ErrDeclined, ref)
}

func (s *Provider) setState(ctx context.Context, ref, to string, from ...string) error {
	moved, err := s.store.SandboxMove(ctx, to, []string{ref}, from)
	if err == nil && len(moved) == 0 {
		err = transitionError(ref, to)
	}
	return err
}

// Status returns a payment's state and amount.
func (s *Provider) Status(ctx context.Context, ref string) (order.Status, error) {
	p, err := s.store.SandboxGet(ctx, ref)
	if p.State == pending {
		p.State = order.PaymentCreated
	}
	return order.Status{State: p.State, Amount: p.Amount, Currency: p.Currency}, err
}

// Send signs body and posts it to url as a webhook.
func (s *Provider) Send(ctx context.Context, url string, body []byte, now time.Time) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Idempotency-Key", uuid.NewString())
	req.Header.Set(signatureHeader, payment.Signature(s.secrets[0], body, now))
	resp, err := s.client.Do(req)
	if err != nil {
		return fmt.Errorf("deliver the webhook to %s: %w", url, err)
	}
	defer resp.Body.Close()
	_, _ = io.Copy(io.Discard, io.LimitReader(resp.Body, 64<<10)) // drain the body to reuse the connection
	if resp.StatusCode/100 != 2 {
		return fmt.Errorf("the webhook to %s returned %s", url, resp.Status)
	}
	return nil
}
