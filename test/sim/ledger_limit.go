package sim

import (
	"slices"

	"ticketrush/stockd/stock"
)

// This file implements purchase limits and the assignment of identity documents to seats.

// releasesQuota reports whether op frees seats that count against purchase limits.
func releasesQuota(op *stock.Op) bool {
	return op.Kind == stock.KindRelease || op.Kind == stock.KindExpire || op.Kind == stock.KindRefund ||
		op.Kind == stock.KindUnpin && op.Free
}

// applyLimits first releases the quota of freed seats, and then checks each new hold against all its limits.
func (f *flush) applyLimits() error {
	for i := range f.ops {
		op := &f.ops[i]
		if f.pending(i) && releasesQuota(op.Op) {
			f.addQuota(op.Event, op.Quotas, -op.Quantity)
		}
	}
	for i := range f.ops {
		op := &f.ops[i]
		if !f.pending(i) || op.Kind != stock.KindHold {
			continue
		}
		f.out[i] = f.checkLimits(op.Event, op.Quotas, op.Quantity)
		if f.out[i] == stock.OutcomeApplied || f.mutant == CounterLeaked {
			f.addQuota(op.Event, op.Quotas, op.Quantity)
		} else {
			f.addQuota(op.Event, op.Quotas, 0)
		}
	}
	for i := range f.ops {
		for _, q := range f.ops[i].Quotas {
			if n := f.quota[quotaKey{f.ops[i].Event, q.Dimension, q.Key}]; n < 0 {
				return constraintError("a quota counter fell to %d", n)
			}
		}
	}
	return nil
}

// addQuota adds a number of seats, which may be negative, to the counter of each purchase limit. Adding zero only
// creates the missing counters.
func (l *Ledger) addQuota(event stock.EventID, quotas []stock.Quota, seats int32) {
	for _, q := range quotas {
		key := quotaKey{event, q.Dimension, q.Key}
		switch {
		case seats < 0:
			l.quota[key] -= q.Count(-seats)
		case seats > 0:
			l.quota[key] += q.Count(seats)
		default:
			l.quota[key] += 0
		}
	}
}

// checkLimits checks a hold against its purchase limits. It returns the retryable OutcomeLimitBusy if a limit is
// exceeded only because of uncommitted multi-segment holds.
func (l *Ledger) checkLimits(event stock.EventID, quotas []stock.Quota, quantity int32) stock.Outcome {
	out := stock.OutcomeApplied
	asked, limits := map[quotaKey]int32{}, map[quotaKey]int32{}
	for _, q := range quotas {
		key := quotaKey{event, q.Dimension, q.Key}
		if asked[key] += q.Count(quantity); limits[key] == 0 || q.Limit < limits[key] {
			limits[key] = q.Limit // a repeated document gets its lowest limit
		}
	}
	for _, q := range quotas {
		key := quotaKey{event, q.Dimension, q.Key}
		n, counted := l.quota[key]
		switch {
		case n+asked[key] <= limits[key] || !counted && l.mutant == FirstCounterUnchecked:
		case n+asked[key]-l.tentativeCount(key) > limits[key]:
			return stock.OutcomeLimit(q.Dimension, n)
		default:
			out = stock.OutcomeLimitBusy
		}
	}
	return out
}

// tentativeCount returns the part of a counter that belongs to uncommitted multi-segment holds.
func (l *Ledger) tentativeCount(key quotaKey) (n int32) {
	for _, h := range l.holds {
		if h.state != holdTrying || h.segment.event != key.event {
			continue
		}
		for _, q := range h.Quotas {
			if q.Dimension == key.dimension && q.Key == key.key {
				n += q.Count(h.Quantity)
			}
		}
	}
	return n
}

// releaseQuota subtracts a hold from its purchase limit counters.
func (l *Ledger) releaseQuota(h *holdRow) {
	quotas := h.Quotas
	if l.mutant == DocumentsKept {
		quotas = slices.DeleteFunc(slices.Clone(quotas), isDocument)
	}
	l.addQuota(h.segment.event, quotas, -h.Quantity)
}

// releaseUnsoldQuota is like releaseQuota but skips the hold's sold seats, whose quota only a refund releases.
func (l *Ledger) releaseUnsoldQuota(h *holdRow) {
	rest := *h
	sold := l.soldOf[h.ID]
	rest.Quantity -= int32(len(sold))
	rest.Quotas = slices.DeleteFunc(slices.Clone(h.Quotas),
		func(q stock.Quota) bool { return isDocument(q) && slices.Contains(sold, q.Seat) })
	l.releaseQuota(&rest)
}

func isDocument(q stock.Quota) bool { return q.Dimension == stock.DimensionDocument }

// assignDocuments records, for the purchase limit per identity document, which seat of multi-segment hold h each given
// document covers. Each document fills the first entry of h.Quotas that has its key and no seat. If a document has no
// such entry, assignDocuments changes nothing and returns false.
func (l *Ledger) assignDocuments(h *holdRow, documents []stock.Quota) bool {
	quotas := slices.Clone(h.Quotas) // loaded copies of the row share the old slice
	for _, d := range documents {
		i := slices.IndexFunc(quotas, func(q stock.Quota) bool { return isDocument(q) && q.Key == d.Key && q.Seat == 0 })
		if i < 0 {
			return false
		}
		quotas[i].Seat = d.Seat
	}
	if l.mutant != DocumentsUnnamed {
		h.Quotas = quotas
	}
	return true
}

// documentsAssigned reports whether every document of the hold is assigned to a seat.
func (h *holdRow) documentsAssigned() bool {
	return !slices.ContainsFunc(h.Quotas, func(q stock.Quota) bool { return isDocument(q) && q.Seat == 0 })
}
