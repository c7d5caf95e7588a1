package catalog

import (
	"cmp"
	"fmt"
	"slices"

	"ticketrush/ledger"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/stock"
)

// withRow returns a copy of e updated from its database row. The copy shares the prices and segments of e, so the row
// must have the same version as e.
func (e *Event) withRow(row *ledger.Event) *Event {
	updated := *e
	updated.Number, updated.ID, updated.Slug, updated.Name, updated.Venue = row.ID, row.UID, row.Slug, row.Name, row.Venue
	updated.State, updated.Version, updated.Organiser, updated.Room = row.State, row.Ver, row.Organiser, row.Room
	updated.OpensAt, updated.StartsAt = row.OpensAt, row.StartsAt
	updated.EndsAt, updated.SalesUntil = row.EndsAt, row.SalesUntil
	updated.TimeZone, updated.Currency, updated.Limits = row.TimeZone, row.Currency, row.Limits
	updated.HoldTTL, updated.MaxTTL, updated.RefundsUntil = row.HoldTTL, row.MaxHoldTTL, row.RefundsUntil
	updated.CancelledAt, updated.RecognisedAt = row.CancelledAt, row.RecognisedAt
	updated.About, updated.TypeAccess, updated.TypeDays = row.About, row.TypeAccess, row.TypeDays
	updated.Settings, updated.ClosedAt = row.Settings, row.ClosedAt
	return &updated
}

func (c *storedChart) buildEvent(row *ledger.Event) (*Event, error) {
	e := (&Event{
		ChartID: c.id, Categories: c.compiled.Categories, Chart: c.chart, Compiled: c.compiled, labels: c.labels,
		packed: c.packed,
	}).withRow(row)
	e.Allocations = row.Allocations
	e.addTerms(row)
	if err := e.addSegments(row, c.compiled); err != nil {
		return nil, fmt.Errorf("event %s: %w", row.Slug, err)
	}
	slices.SortStableFunc(e.ranked, func(a,
		b stock.SegmentNo) int {
		return cmp.Compare(e.Segment(b).Score, e.Segment(a).Score)
	})
	return e, nil
}

// addSegments builds e.Segments from the row and validates them against the chart. Segments numbered beyond the chart's
// are the additional segments of split areas.
func (e *Event) addSegments(row *ledger.Event, compiled *chart.Compiled) error {
	if len(row.Segments) < len(compiled.Segments) {
		return fmt.Errorf("the event has %d segments, but its chart has %d", len(row.Segments), len(compiled.Segments))
	}
	remaining := map[stock.SegmentNo]int32{} // chart capacity not yet accounted for, by primary segment
	for i, s := range row.Segments {
		no, home := s.Segment, s.Home
		if home < 1 || int(home) > len(compiled.Segments) || int(no) != i+1 ||
			stock.PartitionOf(e.Number, no) != s.Part {
			return fmt.Errorf("segment %d does not match the chart", no)
		}
		source := &compiled.Segments[home-1]
		if i < len(compiled.Segments) && home != no || i >= len(compiled.Segments) && !source.Area {
			return fmt.Errorf("segment %d cannot have segment %d as its primary", no, home)
		}
		if home == no {
			remaining[no] = source.Capacity
		}
		remaining[home] -= s.Capacity
		e.Segments = append(e.Segments, Segment{
			No: no, Part: s.Part, Section: s.Section, Name: s.Name, Area: s.Area, Home: home,
			Capacity: s.Capacity + s.Added, Added: s.Added, Score: s.Score,
			Categories: source.Categories, Seats: source.Seats, layout: source.Layout,
		})
		e.Segment(no).Unsold = e.countUnpriced(e.Segment(no))
		e.ranked = append(e.ranked, no)
		if home != no {
			first := e.Segment(home)
			if first.Shares == nil {
				first.Shares = []stock.SegmentNo{home}
			}
			first.Shares = append(first.Shares, no)
		}
	}
	for no, n := range remaining {
		if n != 0 {
			return fmt.Errorf("the capacity of segment %d differs from the chart's by %d", no, n)
		}
	}
	return nil
}

// countUnpriced counts the seats or units of a segment whose category has no price.
func (e *Event) countUnpriced(s *Segment) (n int32) {
	priced := uint64(0)
	for _, t := range e.Tiers {
		priced |= 1 << t.Category
	}
	switch {
	case s.Categories&^priced == 0:
		return 0
	case s.Area:
		return s.Capacity
	}
	for _, seat := range s.Seats {
		if priced>>seat.Category&1 == 0 {
			n++
		}
	}
	return n
}

// addTerms copies the ticket types, prices and former terms from an event's row.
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
		list = append(list, Tier{Category: t.Category, Type: t.Type, Face: t.Face, Fee: t.Fee, Tax: t.Tax,
			Rates: t.Rates, TaxIncluded: t.TaxIncluded})
	}
	return list
}
