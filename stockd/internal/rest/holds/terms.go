package holds

import (
	"cmp"
	"net/http"
	"slices"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/stock"
)

// addTerms makes a new hold keep the prices of this moment. The first prices of an event need no record.
func (who *caller) addTerms(ev *rest.Event, req stock.Request) {
	if terms := (stock.Terms{Version: uint16(len(ev.Former)), Discount: who.discount}); terms != (stock.Terms{}) {
		who.quotas = append(slices.Clip(who.quotas), terms.Quota(req))
	}
}

// addCode makes a hold count against the limits of its sale code, and gives it the code's discount.
func (who *caller) addCode(code *ledger.Code) error {
	if code == nil {
		return nil
	}
	who.discount = code.Terms.Discount
	who.quotas = append(who.quotas, stock.Quota{Dimension: stock.DimensionCode, Key: code.ID,
		Limit: cmp.Or(code.Terms.Uses, stock.Unlimited)})
	if code.Terms.PerBuyer == 0 {
		return nil
	}
	if !who.admitted && who.account == "" && who.key == nil {
		return rest.AccountProblem("missing", "Tickets with this code are counted per account: log in at the shop and send "+
			"the token that it gives as "+rest.AccountHeader+".")
	}
	count := func(buyer [16]byte) {
		who.quotas = append(who.quotas, stock.Quota{Dimension: stock.DimensionCodeBuyer,
			Key: rest.HashID("quota/code", code.Batch[:], buyer[:]), Limit: code.Terms.PerBuyer})
	}
	if who.admitted {
		count(who.tid)
	}
	if who.account != "" {
		count(who.accountKey)
	}
	return nil
}

// replayOrReject answers a request for a hold that the event's terms refuse now. A repetition of a request from before
// they changed gets the first answer.
func (s *Server) replayOrReject(w http.ResponseWriter, r *http.Request, ev *rest.Event, who caller, body HoldBody,
	refused error) error {
	if len(ev.Former) == 0 && len(ev.TypeAccess) == 0 && r.Header.Get(rest.SaleCodeHeader) == "" {
		return refused
	}
	if s.buyer(r, &who, ev, &body, len(rest.ValueOr(body.Buyer, buyerBody{}).Documents)) != nil {
		return refused
	}
	req, err := rest.IdempotentRequest(r, who.scope, "hold", ev.ID.String(), body)
	if err != nil {
		return refused
	}
	done, err := s.replayHold(r.Context(), ev, who.placementCaller(req), refused)
	if err != nil {
		return err
	}
	done.warnings = who.limitWarnings(ev, nil)
	return s.answerHold(w, r, ev, done)
}
