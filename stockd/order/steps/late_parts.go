package steps

import (
	"cmp"
	"context"
	"slices"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// Areas is an optional interface of a World. Without it, a late payment for units of an area gets an offer or a refund,
// as if its seats were taken.
type Areas interface {
	// AreaOf returns the primary segment of the area that a segment belongs to. It returns false for numbered seats.
	AreaOf(event stock.EventID, no stock.SegmentNo) (primary stock.SegmentNo, ok bool)
}

// part is the lines of an order that are in one segment of seats, or in one area.
type part struct {
	segment stock.SegmentNo // of an area, the primary segment
	area    bool
	lines   []Line
}

// partsOf groups an order's lines into parts, sorted by segment.
func (s Steps) partsOf(o *Order) (parts []part) {
	areas, _ := s.World.(Areas)
	for _, line := range o.Lines {
		p := part{segment: line.Seat.Segment()}
		if areas != nil {
			if primary, ok := areas.AreaOf(o.Event, p.segment); ok {
				p = part{segment: primary, area: true}
			}
		}
		i, found := slices.BinarySearchFunc(parts, p, func(a, b part) int { return cmp.Compare(a.segment, b.segment) })
		if !found {
			parts = slices.Insert(parts, i, p)
		}
		parts[i].lines = append(parts[i].lines, line)
	}
	return parts
}

// ask returns the request for the part's seats. A unit's number is never reused, so an area is asked for new units.
func (p *part) ask(allocations uint64) stock.Ask {
	if !p.area {
		return stock.Ask{Seats: seatRequests(p.lines), Allocations: allocations}
	}
	ask := stock.Ask{Quantity: int32(len(p.lines)), Allocations: allocations}
	for _, line := range p.lines {
		ask.Types = append(ask.Types, line.Type)
	}
	return ask
}

// holdAcrossSegments atomically holds the parts of an order. It also serves a single area, because a multi-segment hold
// has one ID wherever the area's free units are.
func (s Steps) holdAcrossSegments(ctx context.Context, o *Order, parts []part, original *Hold) (uuid.UUID, error) {
	id, request := lateHoldID(o, parts[0].segment, "legs")
	wide := stock.WideHold{ID: id, Event: o.Event, Quantity: int32(len(o.Lines)), Request: request}
	var legs []stock.Command
	var lines []Line
	for _, p := range parts {
		wide.Segments, lines = append(wide.Segments, p.segment), append(lines, p.lines...)
		legs = append(legs, stock.Command{Kind: stock.KindLeg, Event: o.Event, Segment: p.segment, Hold: id,
			Ask: p.ask(original.allocations), Quotas: quotasFor(original, p.lines)})
	}
	wide.Quotas = quotasFor(original, lines)
	answer, err := s.HoldWide(ctx, wide, legs, s.LateHold)
	if err == nil && answer.Code == stock.CodeReplay {
		return id, nil // an earlier call created the hold; the ledger checks that it is still valid
	}
	return id, holdError(answer, err)
}

// replaceUnits replaces each unit in seats with the hold's corresponding new unit. It returns errNoSeats if the hold
// has ended.
func (s Steps) replaceUnits(ctx context.Context, id uuid.UUID, parts []part, seats []stock.SeatID) error {
	if !slices.ContainsFunc(parts, func(p part) bool { return p.area }) {
		return nil
	}
	hold, err := s.Hold(ctx, id)
	if err != nil {
		return err
	}
	replacements := map[stock.SeatID]stock.SeatID{}
	for _, p := range parts {
		units := slices.DeleteFunc(slices.Clone(hold.Seats), func(h stock.HeldSeat) bool {
			return h.Seat.Segment() != p.segment
		})
		if len(units) != len(p.lines) {
			return errNoSeats
		}
		for i, line := range p.lines { // an owner numbers new units in the order of the request
			replacements[line.Seat] = units[i].Seat
		}
	}
	for i, seat := range seats {
		seats[i] = replacements[seat]
	}
	return nil
}
