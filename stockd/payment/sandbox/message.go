package sandbox

import (
	"encoding/json"
	"net/http"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/payment"
)

// signatureHeader carries a webhook's signature in the format of payment.Signature.
const signatureHeader = "Sandbox-Signature"

// message is the body of a webhook.
type message struct {
	ID       string    `json:"id"`
	Ref      string    `json:"payment"`
	Kind     string    `json:"type"`
	Refund   uuid.UUID `json:"refund,omitzero"`
	Amount   int64     `json:"amount"`
	Currency string    `json:"currency"`
	AtUnix   int64     `json:"at"`
}

// Verify checks a webhook's signature and parses its body.
func (s *Provider) Verify(body []byte, header http.Header, now time.Time) ([]order.Message, error) {
	if err := payment.CheckSignature(s.secrets, signatureHeader, header, body, now); err != nil {
		return nil, err
	}
	var m message
	if err := json.Unmarshal(body, &m); err != nil || m.ID == "" || m.Ref == "" {
		return nil, order.ErrMessage
	}
	return []order.Message{{ID: m.ID, Ref: m.Ref, Kind: m.Kind, Refund: m.Refund, Amount: m.Amount, Currency: m.Currency,
		At: time.Unix(m.AtUnix, 0)}}, nil
}

// newMessage returns the webhook body for a state change. Its ID derives from the payment and the state, so the
// receiver can deduplicate repeated deliveries.
func newMessage(p ledger.SandboxPayment, kind string, now time.Time) ([]byte, error) {
	return json.Marshal(message{ID: p.Ref + ":" + kind, Ref: p.Ref, Kind: kind, Amount: p.Amount,
		Currency: p.Currency, AtUnix: now.Unix()})
}
