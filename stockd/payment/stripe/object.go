package stripe

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/google/uuid"

	"ticketrush/stockd/order"
)

// Metadata keys that link a Stripe object to the cluster, order, payment and refund for which it was created.
const (
	metaCluster = "ticketrush_cluster"
	metaOrder   = "ticketrush_order"
	metaPayment = "ticketrush_payment"
	metaRefund  = "ticketrush_refund"
)

// metadata holds the key-value pairs attached to a Stripe object.
type metadata map[string]string

// payment returns our payment ID, or uuid.Nil if it is absent.
func (m metadata) payment() uuid.UUID { return parseUUID(m[metaPayment]) }

// refund returns our refund ID, or uuid.Nil if it is absent.
func (m metadata) refund() uuid.UUID { return parseUUID(m[metaRefund]) }

func parseUUID(text string) uuid.UUID {
	id, err := uuid.Parse(text)
	if err != nil {
		return uuid.Nil
	}
	return id
}

// expandable is a reference to another object. Stripe sends the whole object if the request expanded it, and otherwise
// its ID or null.
type expandable[T any] struct {
	ID     string
	Object *T
}

// UnmarshalJSON accepts an ID, null or an expanded object.
func (e *expandable[T]) UnmarshalJSON(text []byte) error {
	if bytes.HasPrefix(text, []byte{'"'}) || bytes.Equal(text, []byte("null")) {
		return json.Unmarshal(text, &e.ID)
	}
	var named struct {
		ID string `json:"id"`
	}
	if err := json.Unmarshal(text, &named); err != nil {
		return err
	}
	e.ID = named.ID
	return json.Unmarshal(text, &e.Object)
}

// session is a Checkout Session. Its PaymentIntent is null until the buyer begins to pay.
type session struct {
	ID            string             `json:"id"`
	URL           string             `json:"url"`
	Status        string             `json:"status"` // open, complete, expired
	PaymentStatus string             `json:"payment_status"`
	AmountTotal   int64              `json:"amount_total"`
	Currency      string             `json:"currency"`
	Metadata      metadata           `json:"metadata"`
	Intent        expandable[intent] `json:"payment_intent"`
}

// intent is a PaymentIntent.
type intent struct {
	ID string `json:"id"`
	// requires_payment_method, requires_confirmation, requires_action, processing, requires_capture, canceled, succeeded
	Status           string             `json:"status"`
	Amount           int64              `json:"amount"`
	AmountCapturable int64              `json:"amount_capturable"`
	AmountReceived   int64              `json:"amount_received"`
	Currency         string             `json:"currency"`
	Metadata         metadata           `json:"metadata"`
	Charge           expandable[charge] `json:"latest_charge"`
}

// charge is a Stripe Charge, either authorised or captured.
type charge struct {
	ID             string             `json:"id"`
	Intent         expandable[intent] `json:"payment_intent"`
	Amount         int64              `json:"amount"`
	AmountRefunded int64              `json:"amount_refunded"`
	Refunded       bool               `json:"refunded"` // fully refunded, or the authorisation was released
	Captured       *bool              `json:"captured"`
	Currency       string             `json:"currency"`
	Metadata       metadata           `json:"metadata"`
}

// refund is a Stripe Refund.
type refund struct {
	ID       string             `json:"id"`
	Intent   expandable[intent] `json:"payment_intent"`
	Status   string             `json:"status"` // pending, requires_action, succeeded, failed, canceled
	Failure  string             `json:"failure_reason"`
	Amount   int64              `json:"amount"`
	Currency string             `json:"currency"`
	Metadata metadata           `json:"metadata"`
}

// failed reports whether the refund failed or was canceled, so that it returns no money.
func (r refund) failed() bool { return r.Status == "failed" || r.Status == "canceled" }

// undeliverable reports whether the refund failed for a reason that would also fail later refunds of the same payment.
func (r refund) undeliverable() bool {
	return r.failed() && (r.Failure == "expired_or_canceled_card" || r.Failure == "lost_or_stolen_card" ||
		r.Failure == "declined")
}

// failureError returns the error for a failed refund. It wraps order.ErrDeclined if the refund is undeliverable.
func (r refund) failureError() error {
	if r.undeliverable() {
		return fmt.Errorf("%w: the refund %s has failed at Stripe: %s", order.ErrDeclined, r.ID, r.Failure)
	}
	return fmt.Errorf("the refund %s is %s at Stripe", r.ID, r.Status)
}

// dispute is a chargeback or, if its status starts with warning_, an inquiry that moves no money.
type dispute struct {
	ID       string             `json:"id"`
	Intent   expandable[intent] `json:"payment_intent"`
	Status   string             `json:"status"`
	Amount   int64              `json:"amount"`
	Currency string             `json:"currency"`
	Moves    []struct {
		Amount int64 `json:"amount"`
	} `json:"balance_transactions"` // withdrawals and reinstatements
}

// prevented reports whether the dispute was resolved before it became a chargeback. Such a dispute never has another
// status.
func (d *dispute) prevented() bool { return d.Status == "prevented" }

// fundsWithdrawn reports whether money was withdrawn for the dispute and not reinstated.
func (d *dispute) fundsWithdrawn() bool {
	sum := int64(0)
	for _, move := range d.Moves {
		sum += move.Amount
	}
	return sum < 0
}

// isInquiry reports whether the dispute is only an inquiry, which moves no money.
func (d *dispute) isInquiry() bool { return strings.HasPrefix(d.Status, "warning_") }
