package order

import (
	"context"
	"errors"
	"fmt"

	"ticketrush/ledger"
)

// checkHalt returns ledger.ErrHalted if the ledger is halted. Only code that calls a payment provider before writing to
// the ledger needs it. Everywhere else, the ledger's own functions enforce the halt.
func (s *Service) checkHalt(ctx context.Context) error {
	halted, err := s.ledger.Halted(ctx)
	if err == nil && halted {
		return ledger.ErrHalted
	}
	return err
}

// applyDeferred applies the payment events that were stored during a halt, in order of arrival. It tries each event
// once, so an event that fails delays only the later events of its own payment.
func (s *Service) applyDeferred(ctx context.Context) (failed error) {
	for after := int64(0); ; {
		events, err := s.ledger.DeferredEventList(ctx, after, decideMax)
		if err != nil || len(events) == 0 {
			return errors.Join(failed, err)
		}
		failed = errors.Join(failed, s.applyEvents(ctx, events))
		after = events[len(events)-1].N
	}
}

// applyEvents applies deferred events in one transaction or, if the ledger rejects that, one by one.
func (s *Service) applyEvents(ctx context.Context, events []ledger.DeferredEvent) (failed error) {
	verdicts, err := s.ledger.ApplyDeferred(ctx, events, s.config.Now())
	switch {
	case err == nil:
		for _, e := range events {
			if v, applied := verdicts[e.N]; applied {
				s.metrics.decided.WithLabelValues(factNames[v.Code]).Inc()
				s.handleVerdict(ctx, &ledger.PaymentFact{Provider: e.Provider, Ref: e.ProviderRef, Refund: e.Refund}, v)
			}
		}
		return nil
	case errors.Is(err, ledger.ErrUnavailable), errors.Is(err, ledger.ErrHalted), ctx.Err() != nil:
		return err
	case len(events) == 1:
		return fmt.Errorf("apply the stored event %s of %s: %w", events[0].EventID, events[0].Provider, err)
	}
	for i := range events {
		failed = errors.Join(failed, s.applyEvents(ctx, events[i:i+1]))
	}
	return failed
}
