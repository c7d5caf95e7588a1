package rest

import (
	"context"
	"slices"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

// WithTerms returns the event with the prices that apply under a hold's terms (its price version and discount).
func (ev *Event) WithTerms(terms stock.Terms) (*Event, error) {
	switch version := int(terms.Version); {
	case version > len(ev.Former):
		return nil, ErrCatalogStale
	case version < len(ev.Former):
		ev = new(*ev)
		ev.Tiers = ev.Former[version].Tiers
	}
	return ev.WithDiscount(terms.Discount), nil
}

// WithDiscount returns the event with its prices after a discount.
func (ev *Event) WithDiscount(d stock.Discount) *Event {
	if d == (stock.Discount{}) {
		return ev
	}
	ev = new(*ev)
	ev.Tiers = slices.Clone(ev.Tiers)
	for i := range ev.Tiers {
		t := &ev.Tiers[i]
		if lower := d.Apply(t.Type, t.Price()); lower != t.Price() {
			t.List = stock.ListPrice{ListFace: t.Face, ListFee: t.Fee, ListTax: t.Tax}
			t.SetPrice(lower)
		}
	}
	return ev
}

// RefundsUntil returns the deadline for a buyer to refund an order, or zero if the buyer may not refund it. It takes
// the latest refund deadline that the event has had since the order's hold was created, and caps it at the event's
// current end.
func (s *Shared) RefundsUntil(ctx context.Context, ev *Event, o *ledger.Order) (time.Time, error) {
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
	return ev.CapRefunds(until), nil
}
