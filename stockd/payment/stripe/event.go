package stripe

import (
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/order"
	"ticketrush/stockd/payment"
)

// Message kinds that do not change an order. They are stored only for its history.
const (
	kindCompleted     = "checkout_completed" // the buyer finished checkout; the PaymentIntent has the outcome
	kindDeclined      = "card_declined"      // the buyer may try another card on the same page
	kindPartialRefund = "refunded_in_part"   // the refund events have the amounts
	// kindReleased means that an uncaptured authorisation was released. A PaymentIntent event reports it too.
	kindReleased = "released"
	kindPending  = "refund_pending"
	kindInquiry  = "dispute_asked" // an inquiry by the bank; no funds were withdrawn
)

// event is the body of a Stripe webhook.
type event struct {
	ID      string `json:"id"`
	Type    string `json:"type"`
	Created int64  `json:"created"`
	Data    struct {
		Object json.RawMessage `json:"object"`
	} `json:"data"`
}

// Verify checks the signature over the raw body and parses the event. For an irrelevant event it returns no message and
// no error.
func (p *Provider) Verify(body []byte, header http.Header, now time.Time) ([]order.Message, error) {
	if err := payment.CheckSignature(p.secrets, "Stripe-Signature", header, body, now); err != nil {
		return nil, err
	}
	m, err := readEvent(body, p.config.Cluster)
	if err != nil || m == nil {
		return nil, err
	}
	return []order.Message{*m}, nil
}

// readEvent converts an event to a message. It returns nil if the event's type is irrelevant, or if the event belongs
// to another cluster or to no payment.
func readEvent(body []byte, cluster string) (*order.Message, error) {
	var e event
	if err := json.Unmarshal(body, &e); err != nil {
		return nil, fmt.Errorf("%w: %w", order.ErrMessage, err)
	}
	if e.ID == "" || e.Type == "" {
		return nil, fmt.Errorf("%w: the event has no ID or no type", order.ErrMessage)
	}
	read := eventParsers[e.Type]
	if read == nil {
		return nil, nil //nolint:nilnil // most event types are irrelevant, which is not an error
	}
	m, meta, err := read(e.Type, e.Data.Object)
	if err != nil {
		return nil, fmt.Errorf("%w: %s of type %s: %w", order.ErrMessage, e.ID, e.Type, err)
	}
	if foreign := meta[metaCluster]; foreign != "" && foreign != cluster || m.Ref == "" {
		return nil, nil //nolint:nilnil // the event belongs to another system
	}
	if m.ID == "" {
		m.ID = e.ID
	}
	m.At = time.Unix(e.Created, 0)
	if meta[metaCluster] == cluster {
		m.Payment = meta.payment()
	}
	m.Shared = m.Payment == uuid.Nil
	m.Amount, m.Currency = fromStripe(m.Amount, m.Currency)
	return &m, nil
}

// eventParser parses the object in an event. It returns the message, with the amount still in Stripe's units, and the
// object's metadata.
type eventParser func(kind string, object []byte) (order.Message, metadata, error)

var eventParsers = map[string]eventParser{
	"checkout.session.completed":               readSession,
	"checkout.session.async_payment_succeeded": readSession,
	"checkout.session.async_payment_failed":    readSession,
	"checkout.session.expired":                 readSession,
	"payment_intent.amount_capturable_updated": readIntent,
	"payment_intent.succeeded":                 readIntent,
	"payment_intent.payment_failed":            readIntent,
	"payment_intent.canceled":                  readIntent,
	"charge.refunded":                          readCharge,
	"refund.created":                           readRefund,
	"refund.updated":                           readRefund,
	"refund.failed":                            readRefund,
	"charge.refund.updated":                    readRefund,
	"charge.dispute.created":                   readDispute,
	"charge.dispute.funds_withdrawn":           readDispute,
	"charge.dispute.closed":                    readDispute,
}

func readSession(kind string, object []byte) (m order.Message, meta metadata, err error) {
	var s session
	if err = json.Unmarshal(object, &s); err != nil {
		return m, nil, err
	}
	m = order.Message{Ref: s.ID, Also: s.Intent.ID, Kind: kindCompleted, Amount: s.AmountTotal, Currency: s.Currency}
	if kind == "checkout.session.expired" || kind == "checkout.session.async_payment_failed" {
		m.Kind = order.PaymentFailed
	}
	return m, s.Metadata, nil
}

func readIntent(kind string, object []byte) (m order.Message, meta metadata, err error) {
	var i intent
	if err = json.Unmarshal(object, &i); err != nil {
		return m, nil, err
	}
	m = order.Message{Ref: i.ID, Kind: kindDeclined, Amount: i.Amount, Currency: i.Currency}
	switch {
	case kind == "payment_intent.succeeded":
		m.Kind, m.Amount = order.PaymentCaptured, i.AmountReceived
	case kind == "payment_intent.canceled":
		m.Kind = order.PaymentFailed
	case kind == "payment_intent.amount_capturable_updated" && i.Status == "requires_capture":
		m.Kind, m.Amount = order.PaymentAuthorized, i.AmountCapturable
	case kind == "payment_intent.amount_capturable_updated":
		m.Kind = kindCompleted // already captured or canceled; a separate event reports that
	}
	return m, i.Metadata, nil
}

func readCharge(_ string, object []byte) (m order.Message, meta metadata, err error) {
	var c charge
	if err = json.Unmarshal(object, &c); err != nil {
		return m, nil, err
	}
	m = order.Message{Ref: c.Intent.ID, Kind: kindPartialRefund, Amount: c.AmountRefunded, Currency: c.Currency}
	switch {
	case c.Captured != nil && !*c.Captured:
		m.Kind = kindReleased
	case c.Refunded:
		m.Kind = order.PaymentRefunded
	}
	return m, c.Metadata, nil
}

// readRefund parses a refund event. It derives the message ID from the refund ID for deduplication, since several
// events report the same refund.
func readRefund(_ string, object []byte) (m order.Message, meta metadata, err error) {
	var r refund
	if err = json.Unmarshal(object, &r); err != nil {
		return m, nil, err
	}
	m = order.Message{Ref: r.Intent.ID, Kind: kindPending, Refund: r.Metadata.refund(),
		Amount: r.Amount, Currency: r.Currency}
	switch {
	case r.Status == "succeeded":
		m.Kind = order.RefundSent
	case r.failed():
		m.Kind = order.RefundFailed
	}
	if r.ID != "" {
		m.ID = r.ID + ":" + m.Kind
	}
	return m, r.Metadata, nil
}

// readDispute parses a dispute event. It derives the message ID from the dispute ID for deduplication, since both the
// created and the funds_withdrawn event report an opened dispute.
func readDispute(kind string, object []byte) (m order.Message, meta metadata, err error) {
	var d dispute
	if err = json.Unmarshal(object, &d); err != nil {
		return m, nil, err
	}
	m = order.Message{Ref: d.Intent.ID, Kind: kindInquiry, Amount: d.Amount, Currency: d.Currency}
	switch {
	case d.prevented() && d.fundsWithdrawn():
		m.Kind = order.DisputeLost // the cardholder was refunded without a chargeback
	case d.prevented():
	case kind == "charge.dispute.closed" && d.Status == "won":
		m.Kind = order.DisputeWon
	case kind == "charge.dispute.closed" && d.Status == "lost":
		m.Kind = order.DisputeLost
	case kind != "charge.dispute.closed" && !d.isInquiry():
		m.Kind = order.DisputeOpened
	}
	if d.ID != "" {
		m.ID = d.ID + ":" + m.Kind
	}
	return m, nil, nil
}
