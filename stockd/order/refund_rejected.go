package order

import (
	"cmp"
	"context"
	"encoding/json"

	"ticketrush/ledger"
	"ticketrush/stockd/order/steps"
)

// rejectRefund stops the retries of a refund that its provider has permanently rejected.
func (s *Service) rejectRefund(ctx context.Context, job ledger.OutboxJob, cause error) error {
	var b steps.Reversal
	if err := json.Unmarshal(job.Payload, &b); err != nil {
		return err
	}
	s.metrics.dead.Inc()
	s.log.Error("the provider has rejected a refund; see stockd refund unpaid", "refund", b.Refund,
		"provider", b.Provider, "error", cause)
	return s.ledger.RefundReject(ctx, b.Refund, cmp.Or(b.Key, b.Refund), cause.Error(), s.config.Now())
}

// RecordRefundPayment records that a refund was paid by other means; see ledger.DB.RecordRefundPayment.
func (s *Service) RecordRefundPayment(ctx context.Context, p ledger.RefundPayment) (again bool, err error) {
	return s.ledger.RecordRefundPayment(ctx, p, s.config.Now())
}
