package ledger

import (
	"context"
	"encoding/json"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/ledger/internal/bulk"
)

// SandboxPayment is a payment at the built-in test provider, in minor units of Currency. PayBy is the payment deadline.
// Refunds selects the result of the next refund: send, refuse or fail. Dispute is empty, opened, won or lost.
type SandboxPayment = db.SandboxGetRow

// SandboxInsert creates a sandbox payment in state p.State. It does nothing if the payment exists.
func (l *DB) SandboxInsert(ctx context.Context, p SandboxPayment) error {
	return l.bulk.InsertSandbox(ctx, p)
}

// SandboxGet returns a sandbox payment, or ErrNotFound.
func (l *DB) SandboxGet(ctx context.Context, ref string) (SandboxPayment, error) {
	return l.bulk.Sandbox(ctx, ref)
}

// SandboxTransition changes the state of a sandbox payment, or returns ErrNotFound if it is not in the expected state.
// The result has the payment's IDs, amount, return URL and new state. Unless resendAt is zero, the same commit adds the
// payment to an outbox job that is due then. The job's payload maps references to states, under the key "states".
func (l *DB) SandboxTransition(ctx context.Context, ref, from, to string, resendAt time.Time) (SandboxPayment, error) {
	return l.bulk.Transition(ctx, bulk.Transition{Ref: ref, From: from, To: to, ResendAt: resendAt})
}

// SandboxNote is an outbox message, such as a simulated webhook, that commits together with a change to a payment at
// the built-in test provider. Payload is encoded as JSON.
type SandboxNote struct {
	Dedup, Topic string
	Payload      any
	Due          time.Time
}

// SandboxDecide atomically changes the state of a sandbox payment and enqueues the outbox message. It returns false if
// the payment was not in the expected state.
func (l *DB) SandboxDecide(ctx context.Context, ref, from, to string, note SandboxNote) (bool, error) {
	body, err := json.Marshal(note.Payload)
	if err != nil {
		return false, err
	}
	n, err := l.Queries.SandboxDecide(ctx, db.SandboxDecideParams{FromState: from, ToState: to, Ref: ref,
		Dedup: note.Dedup, Topic: note.Topic, Payload: body, DueAt: note.Due})
	return n > 0, err
}

// SandboxDispute atomically changes the dispute state of a captured sandbox payment and enqueues the outbox message. It
// returns false if there is no such payment in the expected dispute state.
func (l *DB) SandboxDispute(ctx context.Context, ref, from, to string, note SandboxNote) (bool, error) {
	body, err := json.Marshal(note.Payload)
	if err != nil {
		return false, err
	}
	n, err := l.Queries.SandboxDispute(ctx, db.SandboxDisputeParams{FromDispute: from, ToDispute: to, Ref: ref,
		Dedup: note.Dedup, Topic: note.Topic, Payload: body, DueAt: note.Due})
	return n > 0, err
}

// Results of SandboxRefund.
const (
	SandboxRefundTaken int16 = iota
	SandboxRefundBefore
	SandboxRefundRefused
	SandboxRefundNoMoney // the amount exceeds the remaining captured balance
	SandboxRefundUnknown // no such payment
)

// SandboxRefund requests a refund from the sandbox, in minor units, with id as the idempotency key. It enqueues a
// webhook whose body is the sent argument if the refund succeeds, and the failed argument if it fails.
func (l *DB) SandboxRefund(ctx context.Context, ref string, id uuid.UUID, amount int64, topic string, sent, failed any,
	due time.Time) (int16, error) {
	sentBody, err := json.Marshal(sent)
	if err != nil {
		return 0, err
	}
	failedBody, err := json.Marshal(failed)
	if err != nil {
		return 0, err
	}
	return l.Queries.SandboxRefund(ctx, db.SandboxRefundParams{Ref: ref, ID: id, Amount: amount, Topic: topic,
		Sent: sentBody, Failed: failedBody, DueAt: due})
}
