package ledger

import (
	"context"

	"ticketrush/stockd/stock"
)

// GrantsUntaken returns up to limit capacity transfers that the receiving segment has not been credited with. The
// result may be stale; the flush rejects a second credit.
func (l *DB) GrantsUntaken(ctx context.Context, limit int32) ([]stock.Untaken, error) {
	rows, err := l.Queries.GrantsUntaken(ctx, limit)
	if err != nil {
		return nil, err
	}
	grants := make([]stock.Untaken, 0, len(rows))
	for _, r := range rows {
		grants = append(grants, stock.Untaken{ID: r.ID, Event: r.Event,
			Grant: stock.Grant{From: r.FromSeg, To: r.ToSeg, Quantity: r.N}})
	}
	return grants, nil
}
