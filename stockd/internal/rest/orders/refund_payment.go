package orders

import (
	"context"
	"errors"
	"net/http"
	"net/netip"
	"slices"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

type refundPaymentBody struct {
	Reference rest.Text `json:"reference"`
}

// refundPayer is optionally implemented by Orders to record refunds that were paid outside the payment provider.
type refundPayer interface {
	RecordRefundPayment(ctx context.Context, p ledger.RefundPayment) (again bool, err error)
}

// RecordRefundPayment handles POST /v1/orders/{id}/refunds/{refund}/payment. It records that a refund was paid from the
// operator's bank account. A retry is recognized by its payment reference, so the request needs no Idempotency-Key.
func (s *Server) RecordRefundPayment(w http.ResponseWriter, r *http.Request) error {
	key, err := s.RequireOperatorKey(r, rest.ScopeOps)
	if err != nil {
		return err
	}
	o, ev, _, err := s.Order(r, rest.ScopeOps)
	if err != nil {
		return err
	}
	var body refundPaymentBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	refunds, err := s.Orders.Refunds(r.Context(), o.ID)
	if err != nil {
		return err
	}
	id, _ := rest.ParseID(r.PathValue("refund"), rest.PrefixRefund) // an invalid id matches no refund
	i := slices.IndexFunc(refunds, func(f ledger.Refund) bool { return f.ID == id })
	payer, ok := s.Orders.(refundPayer)
	if i < 0 || !ok {
		return problem.New(problem.NotFound, "The order has no such refund.")
	}
	from, _ := netip.ParseAddr(s.ClientIP(r)) // an unknown address is omitted
	replay, err := payer.RecordRefundPayment(r.Context(), ledger.RefundPayment{Refund: id,
		Reference: body.Reference.String(), Actor: key.Person, KeyName: key.Name, From: from})
	switch {
	case errors.Is(err, ledger.ErrRefundReference):
		return problem.InvalidField("/reference", "The reference of the transfer: one line of 1 to 200 characters.")
	case errors.Is(err, ledger.ErrRefundNotPayable):
		return problem.New(problem.IllegalTransition, "T"+err.Error()[1:]+".").With("from", refunds[i].State).
			With("event", "pay").
			With("allowed", []string{})
	case err != nil:
		return err
	}
	paid, err := s.Orders.Get(r.Context(), o.ID)
	if err != nil {
		return err
	}
	status := http.StatusCreated
	if replay {
		rest.MarkReplayed(w)
		status = http.StatusOK
	}
	return s.writeOrder(w, r, &key, ev, &paid, status)
}
