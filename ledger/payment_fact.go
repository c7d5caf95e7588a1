package ledger

import (
	"context"
	"crypto/sha256"
	"errors"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
)

// PaymentFact is a payment event from a provider's webhook or API response. It is stored even if it cannot be applied.
type PaymentFact struct {
	Provider string
	ID       string // unique at the provider
	Ref      string // the provider's reference for the payment
	// Kind concerns the payment (authorized, captured, failed, voided, or refunded for a full refund by any means), one
	// refund (refund_sent, refund_failed), or a dispute (dispute_opened, dispute_won, dispute_lost).
	Kind     string
	Refund   uuid.UUID // ID or idempotency key of the ledger's refund that it concerns, or zero
	Amount   int64     // of the payment, refund or dispute, in minor units of Currency
	Currency string
	At       time.Time
	Body     []byte // raw webhook body, kept for Retention.Webhooks; its hash is kept forever
}

// verdictDuplicate is a flag in the result codes of ledger.payment_take. It marks a payment event that was already
// applied.
const verdictDuplicate = 32

// FactVerdict is the result of applying a PaymentFact.
type FactVerdict struct {
	Code  int16 // one of the steps.Fact constants
	Again bool  // the event was already applied
	Order uuid.UUID
}

// PaymentTake stores payment events and applies each exactly once, in one transaction. It is the commit point of a
// sale. If a successful payment cannot pay its order, the same transaction enqueues the payment's void or refund.
//
// While sales are halted, an event with a webhook body is stored for ApplyDeferred and gets the result
// steps.FactNothing. An event without a body makes the call fail with ErrHalted.
func (l *DB) PaymentTake(ctx context.Context, facts []PaymentFact, now time.Time) ([]FactVerdict, error) {
	return paymentTake(ctx, l.Queries, facts, now)
}

// PaymentTakeAndRead is like PaymentTake, and also returns what OrdersPaid would return for the events' orders.
func (l *DB) PaymentTakeAndRead(ctx context.Context, facts []PaymentFact,
	now time.Time) ([]FactVerdict, map[uuid.UUID]PaidOrder, error) {
	row, err := l.Queries.PaymentTake(ctx, takeParams(facts, now))
	if err != nil {
		return nil, nil, err
	}
	verdicts, err := decodeVerdicts(row.Verdicts, len(facts))
	paid, paidErr := decodePaid(row.Paid)
	return verdicts, paid, errors.Join(err, paidErr)
}

func paymentTake(ctx context.Context, q *db.Queries, facts []PaymentFact, now time.Time) ([]FactVerdict, error) {
	row, err := q.PaymentTake(ctx, takeParams(facts, now))
	if err != nil {
		return nil, err
	}
	return decodeVerdicts(row.Verdicts, len(facts))
}

func takeParams(facts []PaymentFact, now time.Time) db.PaymentTakeParams {
	p := db.PaymentTakeParams{Now: now}
	for _, f := range facts {
		sum := sha256.Sum256(f.Body)
		if f.At.IsZero() {
			f.At = now
		}
		p.Providers = append(p.Providers, f.Provider)
		p.Ids = append(p.Ids, f.ID)
		p.Refs = append(p.Refs, f.Ref)
		p.Kinds = append(p.Kinds, f.Kind)
		p.Amounts = append(p.Amounts, f.Amount)
		p.Currencies = append(p.Currencies, f.Currency)
		p.Moments = append(p.Moments, f.At)
		p.Digests = append(p.Digests, sum[:])
		p.Bodies = append(p.Bodies, append([]byte{}, f.Body...)) // never nil, which would become NULL
		p.Refunds = append(p.Refunds, f.Refund)
	}
	return p
}

// decodeVerdicts decodes the result of ledger.payment_take for n events.
func decodeVerdicts(out []byte, n int) ([]FactVerdict, error) {
	const width = 1 + len(uuid.UUID{})
	if len(out) != width*n {
		return nil, errors.New("the number of verdicts does not match the number of payment events")
	}
	verdicts := make([]FactVerdict, n)
	for i := range verdicts {
		entry := out[i*width : (i+1)*width]
		verdicts[i] = FactVerdict{Code: int16(entry[0] % verdictDuplicate), Again: entry[0] >= verdictDuplicate,
			Order: uuid.UUID(entry[1:])}
	}
	return verdicts, nil
}
