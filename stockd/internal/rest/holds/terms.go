package holds

import (
	"cmp"
	"net/http"
	"slices"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/stock"
)

// addTerms records the current price version and discount with a new hold, so that the hold keeps its prices. The
// event's initial prices without a discount need no record.
func (c *caller) addTerms(ev *rest.Event, req stock.Request) {
	if terms := (stock.Terms{Version: uint16(len(ev.Former)), Discount: c.discount}); terms != (stock.Terms{}) {
		c.quotas = append(slices.Clip(c.quotas), terms.Quota(req))
	}
}

// addCode applies a sale code's usage limits and discount to the hold. code may be nil.
func (c *caller) addCode(code *ledger.Code) error {
	if code == nil {
		return nil
	}
	c.discount = code.Terms.Discount
	c.quotas = append(c.quotas, stock.Quota{Dimension: stock.DimensionCode, Key: code.ID,
		Limit: cmp.Or(code.Terms.Uses, stock.Unlimited)})
	if code.Terms.PerBuyer == 0 {
		return nil
	}
	if !c.admitted && c.account == "" && c.key == nil {
		return rest.AccountProblem("missing",
			"Tickets with this code are limited per account: log in at the shop and send its token as "+rest.AccountHeader+".")
	}
	count := func(buyer [16]byte) {
		c.quotas = append(c.quotas, stock.Quota{Dimension: stock.DimensionCodeBuyer,
			Key: rest.HashID("quota/code", code.Batch[:], buyer[:]), Limit: code.Terms.PerBuyer})
	}
	if c.admitted {
		count(c.tid)
	}
	if c.account != "" {
		count(c.accountKey)
	}
	return nil
}

// replayOrReject handles a hold request that is invalid under the event's current prices and terms. A retry of a
// request from before the terms changed gets the original response. Any other request fails with the rejection that was
// passed in.
func (s *Server) replayOrReject(w http.ResponseWriter, r *http.Request, ev *rest.Event, c caller, body HoldBody,
	rejection error) error {
	if len(ev.Former) == 0 && len(ev.TypeAccess) == 0 && r.Header.Get(rest.SaleCodeHeader) == "" {
		return rejection
	}
	if s.addBuyer(r, &c, ev, &body, len(rest.ValueOr(body.Buyer, buyerBody{}).Documents)) != nil {
		return rejection
	}
	req, err := rest.IdempotentRequest(r, c.scope, "hold", ev.ID.String(), body)
	if err != nil {
		return rejection
	}
	done, err := s.replayHold(r.Context(), ev, c.placementCaller(req), rejection)
	if err != nil {
		return err
	}
	done.warnings = c.limitWarnings(ev, nil)
	if err := s.annotate(r, &done, &body, c.key); err != nil {
		return err
	}
	return s.writeHold(w, r, ev, done)
}
