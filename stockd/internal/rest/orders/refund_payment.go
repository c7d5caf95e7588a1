package api

import (
	"context"
	"errors"
	"net/http"
	"net/netip"
	"slices"

	"ticketrush/ledger"
)

type refundPaymentBody struct {
	Reference text `json:"reference"`
}

// refundPayer is the optional part of Orders that records refunds as paid by other means.
type refundPayer interface {
	RecordRefundPayment(ctx context.Context, p ledger.RefundPayment) (again bool, err error)
}

// postRefundPayment records that a refund was paid from the operator's bank account. The reference identifies a retry,
// so it needs no Idempotency-Key.
func (s *server) postRefundPayment(w http.ResponseWriter, r *http.Request) error {
	key, err := s.houseKey(r, scopeOps)
	if err != nil {
		return err
	}
	o, ev, _, err := s.order(r, scopeOps)
	if err != nil {
		return err
	}
	var body refundPaymentBody
	if err := decodeBody(w, r, &body, false); err != nil {
		return err
	}
	refunds, err := s.Orders.Refunds(r.Context(), o.ID)
	if err != nil {
		return err
	}
	id, _ := parseID(r.PathValue("refund"), prefixRefund) // an invalid id matches no refund
	i := slices.IndexFunc(refunds, func(f ledger.Refund) bool { return f.ID == id })
	payer, ok := s.Orders.(refundPayer)
	if i < 0 || !ok {
		return refuse(kindNotFound, "The order has no such refund.")
	}
	from, _ := netip.ParseAddr(s.clientIP(r)) // an unknown address is omitted
	again, err := payer.RecordRefundPayment(r.Context(), ledger.RefundPayment{Refund: id,
		Reference: body.Reference.String(), Actor: key.Person, KeyName: key.Name, From: from})
	switch {
	case errors.Is(err, ledger.ErrRefundReference):
		return invalid(fault{"/reference", "The reference of the transfer: one line of 1 to 200 characters."})
	case errors.Is(err, ledger.ErrRefundNotPayable):
		return refuse(kindIllegal, "T"+err.Error()[1:]+".").with("from", refunds[i].State).with("event", "pay").
			with("allowed", []string{})
	case err != nil:
		return err
	}
	paid, err := s.Orders.Get(r.Context(), o.ID)
	if err != nil {
		return err
	}
	status := http.StatusCreated
	if again {
		replayed(w)
		status = http.StatusOK
	}
	return s.answerOrder(w, r, &key, ev, &paid, status)
}
