package catalog

import (
	"cmp"
	"fmt"
	"slices"

	"ticketrush/ledger"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/stock"
)

// changed is the event as its row is now, with the prices and segments of the same version.
func (e *Event) changed(row *ledger.Event) *Event {
	now := *e
	now.Number, now.ID, now.Slug, now.Name, now.Venue = row.ID, row.UID, row.Slug, row.Name, row.Venue
	now.State, now.Version, now.Organiser, now.Room = row.State, row.Ver, row.Organiser, row.Room
	now.OpensAt, now.StartsAt, now.EndsAt, now.SalesUntil = row.OpensAt, row.StartsAt, row.EndsAt, row.SalesUntil
	now.TimeZone, now.Currency, now.Limits = row.TimeZone, row.Currency, row.Limits
	now.HoldTTL, now.MaxTTL, now.RefundsUntil = row.HoldTTL, row.MaxHoldTTL, row.RefundsUntil
	now.CancelledAt, now.RecognisedAt = row.CancelledAt, row.RecognisedAt
	now.About, now.TypeAccess = row.About, row.TypeAccess
	return &now
}

func (c *storedChart) event(row *ledger.Event) (*Event, error) {
	e := (&Event{
		ChartID: c.id, Categories: c.compiled.Categories, Chart: c.chart, Compiled: c.compiled, labels: c.labels,
		shelf: c.shelf,
	}).changed(row)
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

// addSegments joins the segments' rows with the chart's. What comes after those of the chart are further segments of
// its areas.
func (e *Event) addSegments(row *ledger.Event, made *chart.Compiled) error {
	if len(row.Segments) < len(made.Segments) {
		return fmt.Errorf("there are %d segments, the chart has %d", len(row.Segments), len(made.Segments))
	}
	left := map[stock.SegmentNo]int32{} // of a segment's capacity in the chart
	for i, s := range row.Segments {
		no, home := s.Segment, s.Home
		if home < 1 || int(home) > len(made.Segments) || int(no) != i+1 ||
			stock.PartitionOf(e.Number, no) != s.Part {
			return fmt.Errorf("segment %d does not fit the chart", no)
		}
		of := &made.Segments[home-1]
		if i < len(made.Segments) && home != no || i >= len(made.Segments) && !of.Area {
			return fmt.Errorf("segment %d is not a part of segment %d", no, home)
		}
		if home == no {
			left[no] = of.Capacity
		}
		left[home] -= s.Capacity
		e.Segments = append(e.Segments, Segment{
			No: no, Part: s.Part, Section: s.Section, Name: s.Name, Area: s.Area, Home: home,
			Capacity: s.Capacity + s.Added, Added: s.Added, Score: s.Score,
			Categories: of.Categories, Seats: of.Seats, layout: of.Layout,
		})
		e.Segment(no).Unsold = e.unsold(e.Segment(no))
		e.ranked = append(e.ranked, no)
		if home != no {
			first := e.Segment(home)
			if first.Shares == nil {
				first.Shares = []stock.SegmentNo{home}
			}
			first.Shares = append(first.Shares, no)
		}
	}
	for no, n := range left {
		if n != 0 {
			return fmt.Errorf("segment %d does not have the capacity that the chart says: %d are left", no, n)
		}
	}
	return nil
}

// unsold counts the places of a segment whose category has no price.
func (e *Event) unsold(s *Segment) (n int32) {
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
