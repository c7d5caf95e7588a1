package sim

import (
	"github.com/google/uuid"
	"pgregory.net/rapid"

	"ticketrush/stockd/stock"
)

// limits returns random quotas for a hold: a visitor, optionally an account, and optionally one document per ticket,
// with repeats.
func (p *pair) limits(tickets int) (quotas []stock.Quota) {
	key := func(kind byte, what string) uuid.UUID {
		return makeID(kind, uint64(p.run)<<8|uint64(rapid.IntRange(1, buyers).Draw(p.T, what)))
	}
	for d := range stock.Dimension(rapid.IntRange(0, 2).Draw(p.T, "dimensions")) {
		quotas = append(quotas, stock.Quota{Dimension: 1 + d, Key: key(4, "buyer"),
			Limit: rapid.Int32Range(limitMax-1, limitMax).Draw(p.T, "limit")})
	}
	if rapid.Bool().Draw(p.T, "real names") {
		for range tickets {
			quotas = append(quotas, stock.Quota{Dimension: stock.DimensionDocument, Key: key(6, "document"),
				Limit: rapid.Int32Range(1, 2).Draw(p.T, "limit")})
		}
	}
	return quotas
}

// legQuotas returns the quotas for a leg of n tickets: those of its hold, with the next n unassigned documents. It
// sometimes omits the documents, as an older node would.
func (p *pair) legQuotas(h *holdRow, n int32) (quotas []stock.Quota) {
	var documents []stock.Quota
	for _, q := range h.Quotas {
		if !isDocument(q) {
			quotas = append(quotas, q)
		} else if q.Seat == 0 {
			documents = append(documents, q)
		}
	}
	if int(n) > len(documents) || rapid.IntRange(0, 15).Draw(p.T, "no documents") == 0 {
		return quotas
	}
	return append(quotas, documents[:n]...)
}
