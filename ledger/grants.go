package ledger

import (
	"context"

	"ticketrush/stockd/stock"
)

// GrantsUntaken returns up to limit unfinished capacity transfers between an area's segments: the source was debited,
// but the target is not credited yet. The result may be stale, which is safe because a flush rejects a second credit.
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
