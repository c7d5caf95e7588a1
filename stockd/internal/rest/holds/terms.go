package api

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

// addTerms makes a new hold keep the prices of this moment. The first prices of an event need no record.
func (who *asker) addTerms(ev *event, req stock.Request) {
	if terms := (stock.Terms{Version: uint16(len(ev.Former)), Discount: who.discount}); terms != (stock.Terms{}) {
		who.quotas = append(slices.Clip(who.quotas), terms.Quota(req))
	}
}

// addCode makes a hold count against the limits of its sale code, and gives it the code's discount.
func (who *asker) addCode(code *ledger.Code) error {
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
		return accountProblem("missing", "Tickets with this code are counted per account: log in at the shop and send "+
			"the token that it gives as "+accountHeader+".")
	}
	count := func(buyer [16]byte) {
		who.quotas = append(who.quotas, stock.Quota{Dimension: stock.DimensionCodeBuyer,
			Key: hashed("quota/code", code.Batch[:], buyer[:]), Limit: code.Terms.PerBuyer})
	}
	if who.admitted {
		count(who.tid)
	}
	if who.account != "" {
		count(who.accountKey)
	}
	return nil
}

// under returns the event with the prices of a hold's terms.
func (ev *event) under(terms stock.Terms) (*event, error) {
	switch version := int(terms.Version); {
	case version > len(ev.Former):
		return nil, errNotYetKnown
	case version < len(ev.Former):
		ev = new(*ev)
		ev.Tiers = ev.Former[version].Tiers
	}
	return ev.lowered(terms.Discount), nil
}

// lowered returns the event with its prices after a discount.
func (ev *event) lowered(d stock.Discount) *event {
	if d == (stock.Discount{}) {
		return ev
	}
	ev = new(*ev)
	ev.Tiers = slices.Clone(ev.Tiers)
	for i := range ev.Tiers {
		t := &ev.Tiers[i]
		t.Face, t.Fee, t.Tax = d.Lower(t.Type, t.Face, t.Fee, t.Tax)
	}
	return ev
}

// refundsUntil returns the deadline for the buyer's own refund of an order; zero: there is none. It is the latest of
// the hold's terms and all later ones, but not after the event's current end.
func (s *server) refundsUntil(ctx context.Context, ev *event, o *ledger.Order) (time.Time, error) {
	until := ev.RefundsUntil
	longer := func(f node.FormerTerms) bool { return f.RefundsUntil.After(until) }
	if slices.ContainsFunc(ev.Former, longer) {
		terms, err := s.Node.HoldTerms(ctx, o.Hold)
		if err != nil {
			return time.Time{}, err
		}
		for _, f := range ev.Former[min(int(terms.Version), len(ev.Former)):] {
			if longer(f) {
				until = f.RefundsUntil
			}
		}
	}
	return ev.capRefunds(until), nil
}

// heldBefore answers a request for a hold that the event's terms refuse now. A repetition of a request from before
// they changed gets the first answer.
func (s *server) heldBefore(w http.ResponseWriter, r *http.Request, ev *event, who asker, body holdBody,
	refused error) error {
	if len(ev.Former) == 0 && len(ev.TypeAccess) == 0 && r.Header.Get(saleCodeHeader) == "" {
		return refused
	}
	if s.buyer(r, &who, ev, &body, len(valueOr(body.Buyer, buyerBody{}).Documents)) != nil {
		return refused
	}
	req, err := request(r, who.scope, "hold", ev.ID.String(), body)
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
