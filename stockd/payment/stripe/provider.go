package stripe

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/google/uuid"

	"ticketrush/stockd/order"
)

// Capture captures an authorised payment. It succeeds if the payment is already captured.
func (p *Provider) Capture(ctx context.Context, ref string, amount int64) error {
	if err := p.limiter.acquire(ctx); err != nil {
		return err
	}
	defer p.limiter.release()
	i, err := p.fetchIntent(ctx, ref)
	if err != nil {
		return err
	}
	if i == nil {
		return fmt.Errorf("%w: session %s is unpaid", order.ErrDeclined, ref)
	}
	if i.Status == "succeeded" {
		return nil
	}
	stripeAmount, _, err := toStripe(amount, strings.ToUpper(i.Currency))
	if err != nil {
		return err
	}
	// Use a new idempotency key each time: the PaymentIntent's current status is more reliable than a replayed response.
	err = p.post(ctx, "/v1/payment_intents/"+url.PathEscape(i.ID)+"/capture", uuid.NewString(),
		url.Values{"amount_to_capture": {strconv.FormatInt(stripeAmount, 10)}}, i)
	if err == nil && i.Status != "succeeded" {
		return fmt.Errorf("the payment %s is %s at Stripe after its capture", i.ID, i.Status)
	}
	if !isRejected(err) {
		return err
	}
	current, lookupErr := p.fetchIntent(ctx, i.ID)
	switch {
	case lookupErr != nil:
		return errors.Join(err, lookupErr)
	case current.Status == "succeeded":
		return nil
	case current.Status == "processing":
		return err
	}
	return fmt.Errorf("%w: %w", order.ErrDeclined, err)
}

// voidAttempts is the maximum number of times that Void fetches a payment and tries to void it. A retry is needed if
// the buyer pays at the same time and so changes the payment's state.
const voidAttempts = 3

// Void expires an unpaid session or cancels an authorisation. It returns order.ErrDeclined if the payment was captured.
func (p *Provider) Void(ctx context.Context, ref string) error {
	if err := p.limiter.acquire(ctx); err != nil {
		return err
	}
	defer p.limiter.release()
	var last error
	for range voidAttempts {
		s, i, err := p.fetchPayment(ctx, ref)
		if err != nil {
			return errors.Join(last, err)
		}
		switch {
		case i != nil && i.Status == "canceled":
			return nil
		case i != nil && i.Status == "succeeded":
			return fmt.Errorf("%w: Stripe's payment %s was captured", order.ErrDeclined, i.ID)
		case s != nil && s.Status == "open":
			last = p.post(ctx, "/v1/checkout/sessions/"+url.PathEscape(s.ID)+"/expire", uuid.NewString(), nil, new(session))
			if last == nil && i == nil {
				return nil
			}
		case i != nil && s != nil && i.Status == "requires_payment_method":
			return nil // the payment failed, and a closed session allows no further attempt
		case i != nil:
			if last = p.post(ctx, "/v1/payment_intents/"+url.PathEscape(i.ID)+"/cancel", uuid.NewString(), nil,
				new(intent)); last == nil {
				return nil
			}
		default:
			return nil // the session expired unpaid
		}
		if last != nil && !isRejected(last) {
			return last
		}
	}
	return fmt.Errorf("void %s at Stripe: %w", ref, last)
}

// Refund refunds all or part of a captured payment, and is idempotent per id. If an earlier refund with this id failed
// at Stripe, Refund creates a new one, unless the payment method cannot receive refunds.
func (p *Provider) Refund(ctx context.Context, ref string, id uuid.UUID, amount int64) error {
	if err := p.limiter.acquire(ctx); err != nil {
		return err
	}
	defer p.limiter.release()
	i, err := p.fetchIntent(ctx, ref)
	if err != nil {
		return err
	}
	if i == nil {
		return fmt.Errorf("%w: session %s is unpaid", order.ErrDeclined, ref)
	}
	stripeAmount, _, err := toStripe(amount, strings.ToUpper(i.Currency))
	if err != nil {
		return err
	}
	var existing struct {
		Data []refund `json:"data"`
	}
	if err := p.get(ctx, "/v1/refunds", url.Values{"payment_intent": {i.ID}, "limit": {"100"}}, &existing); err != nil {
		return err
	}
	failed := 0
	for _, r := range existing.Data {
		if r.Metadata.refund() != id {
			continue
		}
		if !r.failed() {
			return nil
		}
		failed++
	}
	if at := slices.IndexFunc(existing.Data, refund.undeliverable); at >= 0 {
		return existing.Data[at].failureError()
	}
	form := url.Values{"payment_intent": {i.ID}, "amount": {strconv.FormatInt(stripeAmount, 10)}}
	for name, value := range map[string]string{metaCluster: p.config.Cluster,
		metaPayment: i.Metadata[metaPayment], metaRefund: id.String()} {
		form.Set("metadata["+name+"]", value)
	}
	key := id.String()
	if failed > 0 {
		key += ":" + strconv.Itoa(failed)
	}
	var r refund
	err = p.post(ctx, "/v1/refunds", key, form, &r)
	var e *Error
	switch {
	case !errors.As(err, &e) || !e.Replayed:
	case e.Status >= http.StatusInternalServerError:
		// Stripe replayed a server error, and the list above shows that no refund was created.
		err = p.post(ctx, "/v1/refunds", key+":again", form, &r)
	case isRejected(err): // a replayed rejection, whose cause may no longer apply
		err = p.post(ctx, "/v1/refunds", key+":"+uuid.NewString(), form, &r)
	}
	switch {
	case isRejected(err) && errors.As(err, &e) && !slices.Contains(temporaryRefundErrors, e.Code):
		return fmt.Errorf("%w: %w", order.ErrDeclined, err)
	case err == nil && r.failed():
		return r.failureError()
	}
	return err
}

// temporaryRefundErrors are the codes of rejected refund requests that can succeed later without a change.
var temporaryRefundErrors = []string{"balance_insufficient", "insufficient_funds", "processing_error", "rate_limit",
	"lock_timeout"}

// Status fetches a payment's current state from Stripe.
func (p *Provider) Status(ctx context.Context, ref string) (order.Status, error) {
	if err := p.limiter.acquire(ctx); err != nil {
		return order.Status{}, err
	}
	defer p.limiter.release()
	s, i, err := p.fetchPayment(ctx, ref)
	if err != nil {
		return order.Status{}, err
	}
	state, amount, currency := order.PaymentCreated, int64(0), ""
	if s != nil {
		amount, currency = s.AmountTotal, s.Currency
		if s.Status == "expired" {
			state = order.PaymentFailed
		}
	}
	also := ""
	if i != nil {
		amount, currency, also = i.Amount, i.Currency, i.ID
		switch i.Status {
		case "requires_capture":
			state, amount = order.PaymentAuthorized, i.AmountCapturable
		case "succeeded":
			state, amount = order.PaymentCaptured, i.AmountReceived
			if i.Charge.Object != nil && i.Charge.Object.Refunded {
				state = order.PaymentRefunded
			}
		case "canceled":
			state = order.PaymentVoided
		case "requires_payment_method":
			if s != nil && s.Status == "complete" { // the payment failed after processing
				state = order.PaymentFailed
			}
		}
	}
	amount, currency = fromStripe(amount, currency)
	return order.Status{State: state, Amount: amount, Currency: currency, Also: also,
		Processing: i != nil && i.Status == "processing"}, nil
}

// fetchIntent returns a payment's PaymentIntent, or nil if the buyer has not started to pay.
func (p *Provider) fetchIntent(ctx context.Context, ref string) (*intent, error) {
	_, i, err := p.fetchPayment(ctx, ref)
	return i, err
}

// fetchPayment fetches a payment by its session ID. For a payment unknown to the ledger, ref is a PaymentIntent ID
// instead, and the returned session is nil.
func (p *Provider) fetchPayment(ctx context.Context, ref string) (*session, *intent, error) {
	if strings.HasPrefix(ref, "pi_") {
		i := new(intent)
		return nil, i, p.get(ctx, "/v1/payment_intents/"+url.PathEscape(ref), url.Values{"expand[]": {"latest_charge"}}, i)
	}
	s := new(session)
	err := p.get(ctx, "/v1/checkout/sessions/"+url.PathEscape(ref),
		url.Values{"expand[]": {"payment_intent.latest_charge"}}, s)
	return s, s.Intent.Object, err
}
