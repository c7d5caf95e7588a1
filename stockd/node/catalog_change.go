package node

import (
	"context"
	"fmt"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/stock"
)

// FormerTerms are the prices and the right to a refund that an event had. Holds of that time keep them.
type FormerTerms struct {
	Tiers        []Tier
	RefundsUntil time.Time
}

// addTerms takes the ticket types, the prices and the former terms from an event's row.
func (e *Event) addTerms(row *ledger.Event) {
	for _, t := range row.Tiers {
		for len(e.Types) <= int(t.Type) {
			e.Types = append(e.Types, "")
		}
		e.Types[t.Type] = t.TypeName
	}
	e.Tiers = tiersOf(row.Tiers)
	for _, f := range row.Former {
		e.Former = append(e.Former, FormerTerms{tiersOf(f.Tiers), f.RefundsUntil})
	}
}

func tiersOf(rows []ledger.Tier) (list []Tier) {
	for _, t := range rows {
		list = append(list, Tier{Category: t.Category, Type: t.Type, Face: t.Face, Fee: t.Fee, Tax: t.Tax})
	}
	return list
}

// CurrentEvent returns an event as the ledger has it now; Catalog may be a moment behind.
func (n *Node) CurrentEvent(ctx context.Context, id stock.EventID) (*Event, error) {
	if err := n.refreshCatalog(ctx); err != nil {
		return nil, fmt.Errorf("read the catalog: %w", err)
	}
	e, ok := n.Catalog().ByNumber(id)
	if !ok {
		return nil, fmt.Errorf("event %d: %w", id, ledger.ErrNotFound)
	}
	return e, nil
}

// UpdateEvent stores a changed copy of an event, and tells all nodes. ledger.ErrStale: the stored version is no longer
// that of the copy.
func (n *Node) UpdateEvent(ctx context.Context, e *Event, change ledger.EventChange) (*Event, error) {
	row := ledger.Event{
		ID: e.Number, Ver: e.Version, State: e.State, Name: e.Name, Venue: e.Venue, About: e.About,
		OpensAt: e.OpensAt, EndsAt: e.EndsAt, SalesUntil: e.SalesUntil, RefundsUntil: e.RefundsUntil,
		TimeZone: e.TimeZone, HoldTTL: e.HoldTTL, MaxHoldTTL: e.MaxTTL, Limits: e.Limits, TypeAccess: e.TypeAccess,
	}
	var err error
	if row.Tiers, err = tiers(e.Tiers, e.Categories, e.Types); err != nil {
		return nil, err
	}
	if _, err := n.db.EventUpdate(ctx, row, change); err != nil {
		return nil, fmt.Errorf("change event %s: %w", e.Slug, err)
	}
	return n.published(ctx, e.Number)
}
