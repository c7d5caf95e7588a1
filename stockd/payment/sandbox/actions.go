package sandbox

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/google/uuid"
	"golang.org/x/sync/errgroup"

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

// webhookJob is the outbox payload of one webhook, or of the state changes of several payments. The node that runs the
// job sends them to its own webhook URL, because the node that handled the payment may be down.
type webhookJob struct {
	Body   json.RawMessage   `json:"body"`
	States map[string]string `json:"states,omitempty"` // by payment reference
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
	switch action {
	case paypage.ActionSuccess, paypage.ActionDouble, paypage.ActionLost:
		return s.transition(ctx, ref, order.PaymentCreated, order.PaymentAuthorized, action, now)
	case paypage.ActionDecline:
		return s.transition(ctx, ref, order.PaymentCreated, order.PaymentFailed, action, now)
	case paypage.ActionAfterAll:
		return s.transition(ctx, ref, order.PaymentFailed, order.PaymentAuthorized, action, now)
	}
	p, err := s.store.SandboxGet(ctx, ref)
	if err != nil {
		return p, err
	}
	switch action {
	case paypage.ActionTwice:
		if _, err = s.transition(ctx, ref, order.PaymentCreated, order.PaymentAuthorized, action, now); err == nil {
			err = s.captureDuplicate(ctx, p, now)
		}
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

// transition changes a payment's state, unless it is not in the state given by the "from" parameter, and returns the
// payment. It sends the webhook zero, one or two times, depending on action. If a delivery fails or the process exits
// first, the outbox resends it.
func (s *Provider) transition(ctx context.Context, ref, from, to, action string,
	now time.Time) (ledger.SandboxPayment, error) {
	deliveries, resendAt := 1, now.Add(deliveryGrace)
	switch action {
	case paypage.ActionLost:
		deliveries, resendAt = 0, time.Time{}
	case paypage.ActionDouble:
		deliveries = 2
	}
	p, err := s.store.SandboxTransition(ctx, ref, from, to, resendAt)
	if errors.Is(err, ledger.ErrNotFound) {
		return s.store.SandboxGet(ctx, ref)
	}
	if err == nil {
		for range deliveries {
			if s.sendState(ctx, p, now) != nil {
				break
			}
		}
	}
	return p, err
}

// sendState sends the webhook for a payment's state.
func (s *Provider) sendState(ctx context.Context, p ledger.SandboxPayment, now time.Time) error {
	body, err := newMessage(p, p.State, now)
	if err != nil {
		return err
	}
	return s.Send(ctx, s.webhookURL, body, now)
}

// resendStates resends the webhooks of those payments that are still in the given state. The shop has normally captured
// an authorised payment by then, which shows that it got the webhook. It ignores any duplicates.
func (s *Provider) resendStates(ctx context.Context, states map[string]string, now time.Time) error {
	var g errgroup.Group
	for ref, state := range states {
		g.Go(func() error {
			p, err := s.store.SandboxGet(ctx, ref)
			if err != nil || p.State != state {
				return err
			}
			return s.sendState(ctx, p, now)
		})
	}
	return g.Wait()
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
		_, err := s.transition(ctx, job.Ref, pending, order.PaymentAuthorized, paypage.ActionSuccess, now)
		return err
	case topicWebhook:
		var job webhookJob
		if err := json.Unmarshal(payload, &job); err != nil {
			return err
		}
		if job.States != nil {
			return s.resendStates(ctx, job.States, now)
		}
		return s.Send(ctx, s.webhookURL, job.Body, now)
	}
	return fmt.Errorf("unknown sandbox outbox topic %q", topic)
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
	_, err := s.transition(ctx, p.Ref, order.PaymentCreated, order.PaymentCaptured, paypage.ActionSuccess, now)
	return err
}

// dispute changes the dispute state of a captured payment and sends the webhook. The disputed amount excludes refunds.
func (s *Provider) dispute(ctx context.Context, p ledger.SandboxPayment, from, to, kind string, now time.Time) error {
	p.Amount -= p.Refunded
	body, err := newMessage(p, kind, now)
	if err != nil {
		return err
	}
	note := ledger.SandboxNote{Dedup: topicWebhook + ":" + p.Ref + ":" + kind, Topic: topicWebhook,
		Payload: webhookJob{Body: body}, Due: now.Add(deliveryGrace)}
	moved, err := s.store.SandboxDispute(ctx, p.Ref, from, to, note)
	if err != nil || !moved {
		return err
	}
	if delivered := s.Send(ctx, s.webhookURL, body, now) == nil; !delivered {
		return nil // the outbox retries it
	}
	return s.store.OutboxDoneByKey(ctx, now, note.Dedup)
}
