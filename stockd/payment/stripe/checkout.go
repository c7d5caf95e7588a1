package stripe

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"ticketrush/stockd/order"
)

// sessionGrace is how long after the order's deadline a Checkout Session expires if no node has closed it. Stripe
// requires the expiry to be at least 30 minutes after creation, and to be the same in every retry of the request.
const sessionGrace = 31 * time.Minute

// manualCaptureMethods are the payment methods that have a capture_method option in a Checkout Session of apiVersion.
var manualCaptureMethods = []string{"affirm", "afterpay_clearpay", "alma", "amazon_pay", "billie", "card", "cashapp",
	"kakao_pay", "klarna", "kr_card", "link", "mobilepay", "naver_pay", "payco", "paypal", "revolut_pay", "samsung_pay",
	"satispay", "scalapay", "sunbit"}

// delayedMethods lists the payment methods that confirm a payment only after days, when the order has expired: debits,
// bank transfers and vouchers. Sessions exclude these methods instead of listing the allowed ones, so that the settings
// in Stripe's dashboard still determine which methods are offered.
var delayedMethods = []string{"acss_debit", "au_becs_debit", "bacs_debit", "boleto", "customer_balance", "konbini",
	"multibanco", "nz_bank_account", "oxxo", "sepa_debit", "sofort", "us_bank_account"}

// locales lists the order languages that are passed to Stripe Checkout as its locale. For any other language, Checkout
// uses the browser's. English is omitted because an order also has English when the shop lacks the buyer's language,
// which Checkout may support.
var locales = []string{"de", "es", "fr", "it", "ja", "nl", "pl", "pt"}

// refundWindow is how long iDEAL, Klarna, PayPal and several other methods accept a refund.
const refundWindow = 180 * 24 * time.Hour

// RefundWindow implements payment.RefundLimited.
func (p *Provider) RefundWindow() time.Duration {
	if !p.config.ImmediateMethods {
		return 0
	}
	return refundWindow
}

// Create opens a Checkout Session for the whole order.
func (p *Provider) Create(ctx context.Context, in order.Intent) (order.Created, error) {
	form, err := p.baseForm(in)
	if err != nil {
		return order.Created{}, err
	}
	// Stripe rejects an idempotency key that is reused with different parameters. An earlier request with this key may
	// have come from a node that lacks ImmediateMethods or sends no event name and language. After such a rejection, retry
	// with the parameters that those nodes send, so that one key always yields one session.
	forms := []url.Values{form}
	if in.EventName != "" || slices.Contains(locales, in.Language) {
		forms = append(forms, withDetails(form, in))
	}
	if p.config.ImmediateMethods {
		forms = append(forms, withImmediateMethods(forms[len(forms)-1]))
	}
	var s session
	for _, form := range slices.Backward(forms) {
		s, err = p.createSession(ctx, in.ID.String(), form)
		if e, ok := errors.AsType[*Error](err); !ok || e.Type != "idempotency_error" || e.Status != http.StatusBadRequest {
			break
		}
	}
	if isRejected(err) {
		return order.Created{}, fmt.Errorf("%w: %w", order.ErrDeclined, err)
	}
	if err == nil && (s.ID == "" || s.URL == "") {
		err = errors.New("the Checkout Session from Stripe has no ID or no URL")
	}
	return order.Created{Ref: s.ID, PayURL: s.URL}, err
}

func (p *Provider) createSession(ctx context.Context, key string, form url.Values) (s session, err error) {
	err = p.post(ctx, "/v1/checkout/sessions", key, form, &s)
	if e, ok := errors.AsType[*Error](err); ok && e.Replayed && e.Status >= http.StatusInternalServerError {
		// Stripe replays the failure for a day. A second session is harmless, because the URL of the first is unknown.
		err = p.post(ctx, "/v1/checkout/sessions", key+":again", form, &s)
	}
	return s, err
}

// baseForm returns the parameters of a session in which every payment is captured manually.
func (p *Provider) baseForm(in order.Intent) (url.Values, error) {
	amount, currency, err := toStripe(in.Amount, in.Currency)
	if err != nil {
		return nil, err
	}
	form := url.Values{
		"mode": {"payment"}, "client_reference_id": {in.ID.String()},
		"line_items[0][quantity]":                       {"1"},
		"line_items[0][price_data][currency]":           {currency},
		"line_items[0][price_data][unit_amount]":        {strconv.FormatInt(amount, 10)},
		"line_items[0][price_data][product_data][name]": {"Order ord_" + in.Order.String()},
		"payment_intent_data[capture_method]":           {"manual"},
		"payment_intent_data[description]":              {"Order ord_" + in.Order.String()},
		"success_url":                                   {p.config.ShopURL + in.ReturnURL},
		"cancel_url":                                    {p.config.ShopURL + in.CancelURL()},
	}
	if in.Last {
		form.Set("custom_text[submit][message]",
			"This is the last try to pay for this order. If it fails, you have to book your seats again.")
	}
	if !in.PayBy.IsZero() {
		form.Set("expires_at", strconv.FormatInt(in.PayBy.Add(sessionGrace).Unix(), 10))
	}
	meta := metadata{metaCluster: p.config.Cluster, metaOrder: in.Order.String(), metaPayment: in.ID.String()}
	if in.Sale != nil {
		meta.addSale(in.Sale)
	}
	for name, value := range meta {
		form.Set("metadata["+name+"]", value)
		form.Set("payment_intent_data[metadata]["+name+"]", value)
	}
	return form, nil
}

// withDetails returns a copy of form with the event's name and the buyer's language.
func withDetails(form url.Values, in order.Intent) url.Values {
	form = maps.Clone(form)
	if in.EventName != "" {
		form.Set("line_items[0][price_data][product_data][name]", in.EventName)
		form.Set("line_items[0][price_data][product_data][description]", "Order ord_"+in.Order.String())
	}
	if slices.Contains(locales, in.Language) {
		form.Set("locale", in.Language)
	}
	return form
}

// withImmediateMethods returns a copy of the Checkout Session form that also allows payment methods that capture
// immediately, such as iDEAL. It requests manual capture per method, because requesting it for the whole payment would
// make Checkout hide the methods that do not support it.
func withImmediateMethods(form url.Values) url.Values {
	form = maps.Clone(form)
	form.Del("payment_intent_data[capture_method]")
	form.Set("adaptive_pricing[enabled]", "false") // a payment in another currency would not match its order
	for _, method := range manualCaptureMethods {
		form.Set("payment_method_options["+method+"][capture_method]", "manual")
	}
	for i, method := range delayedMethods {
		form.Set("excluded_payment_method_types["+strconv.Itoa(i)+"]", method)
	}
	return form
}
