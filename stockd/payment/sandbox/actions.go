package sandbox

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/payment/paypage"
)

// slowDelay is the delay of a slow authorisation. lateDelay is how long after the payment deadline a late authorisation
// happens.
const (
	slowDelay = 3 * time.Second
	lateDelay = 3 * time.Second
)

// Outbox topics for webhook deliveries and delayed authorisations.
const (
	topicWebhook   = Name + "-webhook"
	topicAuthorize = Name + "-authorize"
)

// deliveryGrace delays the outbox's delivery of a webhook, so that the immediate attempt can finish first.
const deliveryGrace = 10 * time.Second

// webhookJob is the outbox payload of a webhook. The node that runs the job sends it to its own webhook URL, because
// the node that handled the payment may be down.
type webhookJob struct {
	Body json.RawMessage `json:"body"`
}

// authorizeJob is the outbox payload of a delayed authorisation.
type authorizeJob struct {
	Ref string `json:"ref"`
}

// errAction reports an unknown action. Its text is returned to the client.
var errAction = errors.New("the action must be one of " + strings.Join(paypage.Actions, ", "))

// apply performs an action from the payment page, sends any resulting webhook and returns the updated payment. An
// action that does not fit the payment's state has no effect.
func (s *Provider) apply(ctx context.Context, ref, action string, now time.Time) (ledger.SandboxPayment, error) {
	p, err := s.store.SandboxGet(ctx, ref)
	if err != nil {
		return p, err
	}
	switch action {
	case paypage.ActionSuccess, paypage.ActionDouble, paypage.ActionLost:
		err = s.transition(ctx, p, order.PaymentCreated, order.PaymentAuthorized, action, now)
	case paypage.ActionTwice:
		if err = s.transition(ctx, p, order.PaymentCreated, order.PaymentAuthorized, action, now); err == nil {
			err = s.captureDuplicate(ctx, p, now)
		}
	case paypage.ActionDecline:
		err = s.transition(ctx, p, order.PaymentCreated, order.PaymentFailed, action, now)
	case paypage.ActionAfterAll:
		err = s.transition(ctx, p, order.PaymentFailed, order.PaymentAuthorized, action, now)
	case paypage.ActionSlow:
		err = s.scheduleAuthorization(ctx, ref, now.Add(slowDelay))
	case paypage.ActionLate:
		err = s.scheduleAuthorization(ctx, ref, p.PayBy.Add(lateDelay))
	case paypage.ActionDispute:
		err = s.dispute(ctx, p, "", "opened", order.DisputeOpened, now)
	case paypage.ActionDisputeWon:
		err = s.dispute(ctx, p, "opened", "won", order.DisputeWon, now)
	case paypage.ActionDisputeLost:
		err = s.dispute(ctx, p, "opened", "lost", order.DisputeLost, now)
	case paypage.ActionSendRefunds, paypage.ActionRefuseRefunds, paypage.ActionFailRefunds:
		err = s.store.SandboxRefundsAre(ctx, strings.TrimSuffix(action, "-refunds"), ref)
	default:
		return p, errAction
	}
	if err != nil {
		return p, err
	}
	return s.store.SandboxGet(ctx, ref)
}

// transition changes a payment's state and sends the webhook immediately. The webhook is also stored in the outbox, in
// case the process exits before sending it. transition does nothing unless the payment is in the state given by the
// "from" parameter.
func (s *Provider) transition(
	ctx context.Context, p ledger.SandboxPayment, from, to, action string, now time.Time,
) error {
	body, err := newMessage(p, to, now)
	if err != nil {
		return err
	}
	note := webhookNote(p.Ref+":"+to, body, now)
	first, err := s.store.SandboxDecide(ctx, p.Ref, from, to, note)
	if err != nil || !first {
		return err
	}
	return s.deliverWebhook(ctx, action, note, body, now)
}

// webhookNote returns the outbox entry for a webhook, due after deliveryGrace.
func webhookNote(about string, body []byte, now time.Time) ledger.SandboxNote {
	return ledger.SandboxNote{Dedup: topicWebhook + ":" + about, Topic: topicWebhook, Payload: webhookJob{Body: body},
		Due: now.Add(deliveryGrace)}
}

// deliverWebhook sends a webhook zero, one or two times, depending on action, and then marks its outbox entry done. If
// a delivery fails, the entry remains and the outbox retries it.
func (s *Provider) deliverWebhook(
	ctx context.Context, action string, note ledger.SandboxNote, body []byte, now time.Time,
) error {
	times := 1
	switch action {
	case paypage.ActionLost:
		times = 0
	case paypage.ActionDouble:
		times = 2
	}
	for range times {
		if !s.sendWebhook(ctx, body, now) {
			return nil
		}
	}
	return s.store.OutboxDoneByKey(ctx, now, note.Dedup)
}

// sendWebhook sends a webhook and reports whether the shop accepted it.
func (s *Provider) sendWebhook(ctx context.Context, body []byte, now time.Time) bool {
	return s.Send(ctx, s.webhookURL, body, now) == nil
}

// scheduleAuthorization marks a payment as pending and schedules its authorisation for the given time. A pending
// payment cannot be voided.
func (s *Provider) scheduleAuthorization(ctx context.Context, ref string, due time.Time) error {
	_, err := s.store.SandboxDecide(ctx, ref, order.PaymentCreated, pending, ledger.SandboxNote{
		Dedup: topicAuthorize + ":" + ref, Topic: topicAuthorize, Payload: authorizeJob{Ref: ref}, Due: due,
	})
	return err
}

// Deferred runs one of the sandbox's outbox jobs: a delayed authorisation or a webhook delivery. It implements
// order.Deferring.
func (s *Provider) Deferred(ctx context.Context, topic string, payload []byte, now time.Time) error {
	switch topic {
	case topicAuthorize:
		var job authorizeJob
		if err := json.Unmarshal(payload, &job); err != nil {
			return err
		}
		return s.authorize(ctx, job.Ref, now)
	case topicWebhook:
		var job webhookJob
		if err := json.Unmarshal(payload, &job); err != nil {
			return err
		}
		return s.Send(ctx, s.webhookURL, job.Body, now)
	}
	return fmt.Errorf("unknown sandbox outbox topic %q", topic)
}

// authorize authorises a pending payment.
func (s *Provider) authorize(ctx context.Context, ref string, now time.Time) error {
	p, err := s.store.SandboxGet(ctx, ref)
	if err != nil {
		return err
	}
	return s.transition(ctx, p, pending, order.PaymentAuthorized, paypage.ActionSuccess, now)
}

// captureDuplicate simulates a double charge: it captures a second payment for the same order, which the shop did not
// create.
func (s *Provider) captureDuplicate(ctx context.Context, p ledger.SandboxPayment, now time.Time) error {
	p.Ref += "-again"
	p.Payment = uuid.NewSHA1(p.Payment, []byte("again"))
	p.State = order.PaymentCreated
	if err := s.store.SandboxInsert(ctx, p); err != nil {
		return err
	}
	return s.transition(ctx, p, order.PaymentCreated, order.PaymentCaptured, paypage.ActionSuccess, now)
}

// dispute changes the dispute state of a captured payment and sends the webhook. The disputed amount excludes refunds.
func (s *Provider) dispute(ctx context.Context, p ledger.SandboxPayment, from, to, kind string, now time.Time) error {
	p.Amount -= p.Refunded
	body, err := newMessage(p, kind, now)
	if err != nil {
		return err
	}
	note := webhookNote(p.Ref+":"+kind, body, now)
	moved, err := s.store.SandboxDispute(ctx, p.Ref, from, to, note)
	if err != nil || !moved {
		return err
	}
	return s.deliverWebhook(ctx, paypage.ActionDispute, note, body, now)
}
