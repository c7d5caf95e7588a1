package boxoffice

import (
	"cmp"
	"math/bits"
	"slices"

	"ticketrush/internal/placement"
	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

// seating plans how an allocation's free seats and units are divided among guests. It uses only counts and runs before
// any hold is placed, so a guest list that does not fit never blocks seats for buyers. The nodes that own the segments
// choose the actual seats later.
type seating struct {
	ev         *rest.Event
	allocation string
	pools      []*pool                // seats before areas, then by descending segment score
	free       map[stock.SeatID]*pool // nil for wheelchair and companion seats, which must be requested by name
}

// pool tracks the stock that is still unassigned while a guest list is planned: the free seats of one category in a
// segment, or the free units of an area.
type pool struct {
	segment  *node.Segment
	category int16
	left     int32
}

func newSeating(ev *rest.Event, allocation string, free []ledger.FreePlaces) *seating {
	s := &seating{ev: ev, allocation: allocation, free: map[stock.SeatID]*pool{}}
	known := map[pool]*pool{}
	add := func(seg *node.Segment, category int16, n int32) *pool {
		key := pool{segment: seg, category: category}
		if known[key] == nil {
			known[key] = new(key)
			s.pools = append(s.pools, known[key])
		}
		known[key].left += n
		return known[key]
	}
	for _, row := range free {
		seg := ev.PrimarySegment(row.Segment)
		if seg.Area {
			add(seg, seg.Category(), row.Places)
		}
		for _, seat := range row.Seats {
			id := stock.SeatID(seat)
			if s.free[id] = nil; ev.SeatNames(id).Space == "" {
				s.free[id] = add(seg, ev.NodeEvent().Category(id), 1)
			}
		}
	}
	slices.SortStableFunc(s.pools, func(a, b *pool) int {
		return cmp.Or(falseFirst(a.segment.Area, b.segment.Area), cmp.Compare(b.segment.Score, a.segment.Score),
			cmp.Compare(a.category, b.category))
	})
	return s
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

// byChoice is a comparison function that sorts the most constrained guests first (specific seats, then a section, then
// fewest categories), so that other guests do not take their seats.
func byChoice(a, b *guest) int {
	return cmp.Or(falseFirst(len(a.Seats) == 0, len(b.Seats) == 0), falseFirst(a.Section == "", b.Section == ""),
		bits.OnesCount64(a.categories)-bits.OnesCount64(b.categories))
}

// place decides which segments supply a guest's tickets, stores the result in g.parts, and subtracts it from the free
// counts.
func (s *seating) place(g *guest, f *problem.FieldErrors) {
	var planned placement.PartList
	for _, id := range g.seats {
		from, free := s.free[id]
		if !free {
			g.fail(f, "The seat %s is not free in the allocation %q, or the list has it twice.", s.ev.SeatLabel(id),
				s.allocation)
		}
		if delete(s.free, id); from != nil {
			from.left--
		}
		p := planned.Add(id.Segment(), 1)
		p.Ask.Seats, p.Ask.Orphans = append(p.Ask.Seats, stock.SeatAsk{Seat: id, Type: g.typ}), stock.OrphansAllow
	}
	for need := g.quantity; len(g.Seats) == 0 && need > 0; {
		from := s.best(g, need)
		if from == nil {
			g.fail(f, "The allocation %q has too little free stock for this guest: %d of %d are missing. Move more stock "+
				"there, or shorten the list.", s.allocation, need, g.quantity)
			break
		}
		n := min(need, from.left)
		from.left, need = from.left-n, need-n
		ask := &planned.Add(from.segment.No, n).Ask
		ask.Quantity, ask.Together = ask.Quantity+n, stock.TogetherAny
		ask.Types, ask.Categories = slices.Repeat([]int16{g.typ}, int(ask.Quantity)), ask.Categories|1<<from.category
	}
	g.parts = planned.Parts
}

// best returns the first pool in s.pools that matches the guest's request and has room for the whole party. If there is
// none, it returns the matching pool with the most free stock, or nil if all matching pools are empty.
func (s *seating) best(g *guest, party int32) (largest *pool) {
	for _, p := range s.pools {
		switch {
		case p.left <= 0 || g.categories&(1<<p.category) == 0 || g.Section != "" && g.Section != p.segment.Section:
		case p.left >= party:
			return p
		case largest == nil || p.left > largest.left:
			largest = p
		}
	}
	return largest
}
