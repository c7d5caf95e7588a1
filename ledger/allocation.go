package ledger

import (
	"context"
	"errors"
	"slices"
	"strings"

	"ticketrush/ledger/db"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// Allocation is a named part of an event's inventory with its own access rule.
type Allocation struct {
	No     stock.Allocation
	Name   string
	Access string // "everybody", "code", "key" or "nobody"
}

// ErrAllocationsFull means that an event has the maximum number of allocations.
var ErrAllocationsFull = errors.New("the event has the maximum number of allocations")

// AllocationSet creates an allocation or changes its access rule. Names are case-insensitive.
func (l *DB) AllocationSet(ctx context.Context, event stock.EventID, name, access string) error {
	return l.inTx(ctx, func(tx *db.Queries) error {
		if err := tx.EventNextVersion(ctx, event); err != nil { // locks the event, which serializes numbering
			return err
		}
		all, err := tx.AllocationList(ctx, []int32{int32(event)})
		if err != nil {
			return err
		}
		at := slices.IndexFunc(all, func(a db.LedgerAllocation) bool { return strings.EqualFold(a.Name, name) })
		if at < 0 {
			at = len(all)
		}
		if at+1 >= stock.AllocationsMax {
			return ErrAllocationsFull
		}
		if err := tx.AllocationUpsert(ctx, event, stock.Allocation(at+1), name, access); err != nil {
			return err
		}
		return tx.CatalogBump(ctx)
	})
}

// Stock holds the state of an event's segments by number.
type Stock map[stock.SegmentNo]*owner.SegmentState

// CountsIn returns the counts of each segment, restricted to the allocations in the mask.
func (s Stock) CountsIn(allocations uint64) map[stock.SegmentNo]stock.Counts {
	counts := make(map[stock.SegmentNo]stock.Counts, len(s))
	for no, state := range s {
		counts[no] = state.CountsIn(allocations)
	}
	return counts
}

// StockOf reads the state of segments from one snapshot, in the form that their owners report. If the seats parameter
// is false, it reads only the totals.
func (l *DB) StockOf(ctx context.Context, event stock.EventID, segments []stock.SegmentNo, seats bool) (Stock, error) {
	rows, err := l.StockOfSegments(ctx, seats, event, convertInts[int32](segments))
	all := make(Stock, len(rows))
	for _, r := range rows {
		s := &owner.SegmentState{Event: event, Segment: r.Segment, Counts: stock.Counts{
			Capacity: r.Capacity, Free: r.Capacity - r.Held - r.Paying - r.Sold, Held: r.Held, Paying: r.Paying, Sold: r.Sold}}
		var lots [stock.AllocationsMax]stock.Counts
		for lot := range slices.Chunk(r.Lots, 2) {
			lots[lot[0]] = stock.Counts{Capacity: lot[1], Free: lot[1]}
		}
		var states []stock.State
		for seat := range slices.Chunk(r.Seats, 2) {
			c := &lots[seat[0]]
			if c.Count(stock.State(seat[1]), 1); r.Area {
				c.Free--
				continue
			}
			c.Capacity++
			s.Allocations, states = append(s.Allocations, seat[0]), append(states, stock.State(seat[1]))
		}
		for a, c := range lots {
			if a > 0 && c.Capacity > 0 {
				s.Lots = append(s.Lots, stock.Lot{Allocation: stock.Allocation(a), Counts: c})
			}
		}
		s.Seats, all[r.Segment] = stock.Pack(states), s
	}
	return all, err
}
