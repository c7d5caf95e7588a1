package orders

import (
	"errors"
	"net/http"
	"slices"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
	"ticketrush/stockd/order/steps"
)

// OutcomeBody is the body of a request that reports the outcome of an external payment.
type OutcomeBody struct {
	Provider  string `json:"provider"`
	Reference string `json:"reference"`
	Outcome   string `json:"outcome"`
	Refund    string `json:"refund,omitempty"`
	Amount    *int64 `json:"amount,omitempty"`
}

var outcomes = []string{steps.OutcomePaid, steps.OutcomeFailed, steps.OutcomeRefunded, steps.OutcomeChargedBack}

func (b *OutcomeBody) report() (*order.Report, error) {
	var f problem.FieldErrors
	externalPayment{provider: b.Provider, reference: b.Reference, amount: b.Amount}.check(&f)
	if !slices.Contains(outcomes, b.Outcome) {
		f.Add("/outcome", "Must be paid, failed, refunded or charged_back.")
	}
	refund, ok := rest.ParseID(b.Refund, rest.PrefixRefund)
	if b.Refund != "" && (!ok || refund == rest.NilID || b.Outcome != steps.OutcomeRefunded) {
		f.Add("/refund", "Must be the ID of one of the order's refunds, and needs the outcome refunded.")
	}
	if b.Outcome == steps.OutcomeChargedBack && rest.ValueOr(b.Amount, 1) == 0 {
		f.Add("/amount", "The amount of a chargeback must be positive.")
	}
	if len(f) > 0 {
		return nil, problem.Validation(f...)
	}
	return &order.Report{Provider: b.Provider, Ref: b.Reference, Outcome: b.Outcome, Refund: refund, Amount: b.Amount}, nil
}

// ReportOutcome handles POST /v1/payment-outcomes.
func (s *Server) ReportOutcome(w http.ResponseWriter, r *http.Request) error {
	key, err := s.RequireKey(r, rest.ScopeSell)
	if err != nil {
		return err
	}
	var body OutcomeBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	report, err := body.report()
	if err != nil {
		return err
	}
	req, err := rest.IdempotentRequest(r, rest.NilID, "payment.outcome", "", body)
	if err != nil {
		return err
	}
	report.Request, report.Organiser = rest.HashID("outcome", req.Key[:], req.Fingerprint[:]), key.Organiser
	reported, err := s.OwnShop.ReportOutcome(r.Context(), report)
	conflict, isConflict := errors.AsType[*steps.OutcomeConflict](err)
	if err != nil && !isConflict {
		return err
	}
	o, err := s.Orders.Get(r.Context(), reported.Order)
	if err != nil {
		return err
	}
	if isConflict {
		return conflictProblem(conflict, &o, &body)
	}
	ev, ok := s.EventByNumber(o.Event)
	if !ok {
		return rest.ErrCatalogStale
	}
	s.Audit(r, key, "payment.outcome", rest.PrefixOrder+o.ID.String(), body.Provider+" "+body.Reference+", "+body.Outcome)
	status := http.StatusCreated
	if reported.Code == steps.ReportReplay {
		rest.MarkReplayed(w)
		status = http.StatusOK
	}
	return s.writeOrder(w, r, &key, ev, &o, status)
}

func conflictProblem(conflict *steps.OutcomeConflict, o *ledger.Order, body *OutcomeBody) error {
	reason, detail := "contradicts", map[string]string{
		steps.OutcomePaid:   "The payment was reported as failed. If it was charged after all, refund it at your provider.",
		steps.OutcomeFailed: "The payment was reported as paid. If the money went back, report refunded or charged_back.",
		steps.OutcomeRefunded: "The payment has nothing to refund: it is unpaid, refunded or charged back, or its order " +
			"has an open offer of other seats.",
		steps.OutcomeChargedBack: "The payment is unpaid, or its order has an open offer of other seats.",
	}[body.Outcome]
	if conflict.Repeated {
		reason, detail = "repeated", "This outcome was already recorded."
	}
	return problem.New(problem.OutcomeConflict, detail+" Nothing was changed.").With("reason", reason).
		With("order", rest.PrefixOrder+o.ID.String()).With("from", o.State.String()).WithCause(conflict)
}
