package order

import (
	"context"
	"errors"
	"fmt"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order/steps"
)

// CheckWebhook verifies a webhook's signature without accessing the ledger. It returns the same verification errors as
// Webhook.
func (s *Service) CheckWebhook(provider string, body []byte, header map[string][]string) error {
	_, err := s.verify(provider, body, header)
	return err
}

func (s *Service) verify(provider string, body []byte, header map[string][]string) ([]Message, error) {
	from, ok := s.providers[provider]
	if !ok {
		return nil, ErrNoProvider
	}
	return from.Verify(body, header, s.config.Now())
}

// Webhook verifies the signature of a provider's raw request body and commits its events. An event that cannot be
// applied is still stored, with its outcome. A nil error means that all events are committed; only then may the caller
// respond with 2xx.
func (s *Service) Webhook(ctx context.Context, provider string, body []byte, header map[string][]string) error {
	messages, err := s.verify(provider, body, header)
	if err != nil {
		return err
	}
	for _, m := range messages {
		known, err := s.resolveRef(ctx, provider, &m)
		if err != nil {
			return err
		}
		if !known && m.Shared {
			continue // another system's payment on the same account
		}
		if _, err := s.applyEvent(ctx, ledger.PaymentFact{Provider: provider, ID: m.ID, Ref: m.Ref,
			Kind: m.Kind, Refund: m.Refund, Amount: m.Amount, Currency: m.Currency, At: m.At, Body: body}); err != nil {
			return err
		}
	}
	return nil
}

// resolveRef finds the payment that a webhook is about, since a provider may use several references for one payment. It
// replaces m.Ref with the reference that the ledger uses, stores any alias (m.Also), and reports whether the ledger
// knows the payment. If none of m.Payment, m.Also and m.Shared is set, it skips the lookup and returns false.
func (s *Service) resolveRef(ctx context.Context, provider string, m *Message) (known bool, err error) {
	if m.Payment == uuid.Nil && m.Also == "" && !m.Shared {
		return false, nil
	}
	ref, err := s.ledger.PaymentNamed(ctx, provider, m.Ref, m.Also, m.Payment)
	if errors.Is(err, ledger.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	m.Ref = ref
	return true, nil
}

// Tell commits the result of a status query as a payment event.
func (w stepsWorld) Tell(ctx context.Context, p *steps.Payment, source string, status Status) (int16, error) {
	if _, err := w.resolveRef(ctx, p.Provider, &Message{Ref: p.ProviderRef, Also: status.Also}); err != nil {
		return 0, err
	}
	v, err := w.applyEvent(ctx, ledger.PaymentFact{
		Provider: p.Provider, ID: fmt.Sprintf("%s:%s:%s", source, p.ProviderRef, status.State), Ref: p.ProviderRef,
		Kind: status.State, Amount: status.Amount, Currency: status.Currency, At: w.Now(),
	})
	return v.Code, err
}

// appliedEvent is the outcome of a committed payment event.
type appliedEvent struct {
	ledger.FactVerdict
	paid *ledger.PaidOrder // its order, if that is now paid
}

// applyEvent commits a payment event and starts the resulting work.
func (s *Service) applyEvent(ctx context.Context, fact ledger.PaymentFact) (ledger.FactVerdict, error) {
	v, err := s.facts.Do(ctx, fact)
	if err == nil {
		s.afterEvent(ctx, &fact, v)
	}
	return v.FactVerdict, err
}

func (s *Service) afterEvent(ctx context.Context, fact *ledger.PaymentFact, v appliedEvent) {
	if v.Code == steps.FactPaid && !v.Again && v.paid != nil {
		s.inBackground(v.Order, func(ctx context.Context) error { return s.fulfil(ctx, v.paid) })
		return
	}
	s.handleVerdict(ctx, fact, v.FactVerdict)
}

// handleVerdict starts the follow-up work for the outcome of a committed payment event, and logs outcomes that need an
// operator's attention.
func (s *Service) handleVerdict(ctx context.Context, fact *ledger.PaymentFact, v ledger.FactVerdict) {
	switch v.Code {
	case steps.FactNotPinned, steps.FactNotPaying, steps.FactOther, steps.FactOrphan,
		steps.FactMismatch, steps.FactDisputeLost:
		s.wakeOutbox()
	case steps.FactRefundFailed:
		s.log.Error("the provider failed to send a refund; will retry with backoff", "order", v.Order, "refund",
			fact.Refund, "provider", fact.Provider)
	case steps.FactRefundUnknown:
		s.log.Error("the provider reported a refund that stockd did not initiate; an operator must assign it", "order",
			v.Order, "payment", fact.Ref, "provider", fact.Provider)
	case steps.FactDisputed:
		s.log.Warn("a buyer disputes a payment", "order", v.Order, "payment", fact.Ref, "provider", fact.Provider)
	default:
		s.steps.AfterPaymentEvent(ctx, v.Code, v.Order)
	}
}

// factNames maps the outcomes of payment events to metric labels.
var factNames = [...]string{
	steps.FactPaid: "paid", steps.FactAlready: "already", steps.FactNotPinned: "not_pinned",
	steps.FactNotPaying: "not_paying", steps.FactOther: "other_payment",
	steps.FactFailed: "failed", steps.FactNothing: "nothing", steps.FactOrphan: "orphan",
	steps.FactMismatch:     "mismatch",
	steps.FactRefundFailed: "refund_failed", steps.FactDisputed: "disputed", steps.FactDisputeWon: "dispute_won",
	steps.FactDisputeLost: "dispute_lost",
	steps.FactRefundSent:  "refund_sent", steps.FactRefundUnknown: "refund_unknown", steps.FactLate: "late",
}

// commitEvents commits a batch of payment events in one transaction. If the commit's outcome is unknown it returns an
// error; the ledger deduplicates the redelivered events.
func (s *Service) commitEvents(ctx context.Context, facts []ledger.PaymentFact) ([]appliedEvent, error) {
	verdicts, paid, err := s.ledger.PaymentTakeAndRead(ctx, facts, s.config.Now())
	applied := make([]appliedEvent, len(verdicts))
	for i, v := range verdicts {
		s.metrics.decided.WithLabelValues(factNames[v.Code]).Inc()
		applied[i].FactVerdict = v
		if o, ok := paid[v.Order]; ok {
			applied[i].paid = &o
		}
	}
	return applied, err
}
