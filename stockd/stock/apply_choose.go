package stock

import (
	"cmp"
	"math/bits"
	"slices"
)

// choice contains the seats selected for a new hold, sorted by index.
type choice struct {
	seats       []heldSeat
	rung        int8
	substituted bool
}

// validAsk reports whether a request for seats or units is well-formed, independently of any segment.
func validAsk(ask *Ask) bool {
	if ask.Together < TogetherPreferred || ask.Together > TogetherAny || ask.Orphans < OrphansAvoid ||
		ask.Orphans > OrphansAllow {
		return false
	}
	for _, t := range ask.Types {
		if t < 0 {
			return false
		}
	}
	if len(ask.Seats) > 0 {
		return ask.Quantity == 0 && len(ask.Seats) <= QuantityMax && len(ask.Types) == 0 && ask.Accessible == 0
	}
	return ask.Quantity > 0 && ask.Quantity <= QuantityMax &&
		(len(ask.Types) == 0 || len(ask.Types) == int(ask.Quantity)) &&
		ask.Accessible >= 0 && ask.Accessible <= ask.Quantity
}

// chooseUnits selects units of a general admission area for a new hold. Among the allocations (inventory pools) that
// the buyer may use, it takes from Public last, to leave public units for buyers who have no alternative.
func (s *Segment) chooseUnits(ask *Ask, now int64) (choice, Answer) {
	if len(ask.Seats) > 0 {
		return choice{}, Answer{Code: CodeUnknownSeat}
	}
	if ask.Accessible > 0 {
		return choice{}, Answer{Code: CodeInvalid}
	}
	if ask.Quantity > s.freeCount() || s.nextUnit+ask.Quantity-1 > MaxIndex {
		return choice{}, s.noStockAnswer(now)
	}
	c := choice{seats: s.chosen[:0]}
	for rest := s.searchMask; rest != 0; {
		a := Allocation(bits.Len64(rest) - 1)
		rest &^= a.Mask()
		for range min(ask.Quantity-int32(len(c.seats)), s.freeUnits(a)) {
			i := len(c.seats)
			c.seats = append(c.seats, heldSeat{index: s.nextUnit + int32(i), typ: typeOf(ask, i), ticket: int16(i),
				allocation: a})
		}
	}
	if len(c.seats) < int(ask.Quantity) {
		return choice{}, s.noStockAnswer(now)
	}
	s.nextUnit += ask.Quantity
	return c, Answer{}
}

// typeOf returns the ticket type of the i-th ticket in ask.
func typeOf(ask *Ask, i int) int16 {
	if len(ask.Types) == 0 {
		return 0
	}
	return ask.Types[i]
}

// noStockAnswer returns CodeSoldOut if the whole segment is sold, and CodeAllHeld otherwise. If an area is sharded,
// only its first (primary) segment returns CodeSoldOut. The ledger then verifies that the other segments are sold out
// too and that no capacity is in transit between them.
func (s *Segment) noStockAnswer(now int64) Answer {
	if s.sold == s.capacity && (s.layout != nil || s.no == s.home) {
		return Answer{Code: CodeSoldOut}
	}
	return Answer{Code: CodeAllHeld, FreeEstimate: s.freeEstimate(now), Moving: len(s.grants) > 0}
}

// chooseBest selects the best available seats for ask. Companion seats are meant for guests who accompany the user of
// an accessible seat. Other parties get them only if no other seats fit and ask.Together is TogetherAny.
func (s *Segment) chooseBest(ask *Ask, now int64) (choice, Answer) {
	k := int(ask.Quantity)
	rung := int8(0)
	f := filter{cats: ask.Categories}
	switch {
	case int(s.freeCount()) < k:
	case ask.Accessible > 0:
		rung = s.pickAccessible(k, ask)
	default:
		if rung = s.choose(k, ask, f); rung == 0 && ask.Together == TogetherAny {
			f.companions = true
			rung = s.choose(k, ask, f)
		}
	}
	if rung == 0 {
		rejection := s.noFitAnswer(k, ask, f, now)
		rejection.MayReturn = s.holdsSeatIn(ask.Categories)
		return choice{}, rejection
	}
	slices.Sort(s.picked)
	c := choice{seats: s.chosen[:0], rung: rung}
	for i, index := range s.picked {
		c.seats = append(c.seats, heldSeat{index: index, typ: typeOf(ask, i), ticket: int16(i)})
	}
	return c, Answer{}
}

// holdsSeatIn reports whether any held or pinned seat is in the searched allocations and in the categories mask. The
// zero mask matches all categories.
func (s *Segment) holdsSeatIn(categories uint64) bool {
	if s.held+s.paying == 0 {
		return false
	}
	for i, slot := range s.owner {
		if slot != 0 && (categories == 0 || categories>>s.layout.cat[i]&1 != 0) && s.at(slot).state != Sold &&
			s.allocationOf(int32(i)).In(s.searchMask) {
			return true
		}
	}
	return false
}

// noFitAnswer returns the reason why a best-available search for k seats failed.
func (s *Segment) noFitAnswer(k int, ask *Ask, f filter, now int64) Answer {
	if int(s.freeCount()) < k {
		return s.noStockAnswer(now)
	}
	if ask.Accessible > 0 {
		if len(s.freeAccessible(ask.Categories)) < int(ask.Accessible) {
			return s.noStockAnswer(now)
		}
		return Answer{Code: CodeNotTogether, LargestRun: s.largestRun(filter{cats: ask.Categories, companions: true})}
	}
	if s.openCount(f) < k {
		return s.noStockAnswer(now)
	}
	if ask.Orphans == OrphansNever {
		if _, ok := s.bestRun(k, false, f); ok {
			return Answer{Code: CodeWouldOrphan, LargestRun: s.largestRun(f)}
		}
	}
	return Answer{Code: CodeNotTogether, LargestRun: s.largestRun(f)}
}

// chooseNamed selects the specific seats that the request lists. If some are taken, it finds equivalent seats. It
// substitutes them if ask.Nearest is set, and otherwise suggests them as alternatives.
func (s *Segment) chooseNamed(ask *Ask) (choice, Answer) {
	var conflicts []SeatID
	seats := s.chosen[:0]
	for ticket, a := range ask.Seats {
		i := a.Seat.Index()
		if a.Seat.Segment() != s.no || a.Seat < 0 || int(i) >= len(s.owner) {
			return choice{}, Answer{Code: CodeUnknownSeat, Conflicts: []SeatID{a.Seat}}
		}
		if a.Type < 0 || slices.ContainsFunc(seats, func(seat heldSeat) bool { return seat.index == i }) {
			return choice{}, Answer{Code: CodeInvalid}
		}
		seats = append(seats, heldSeat{index: i, typ: a.Type, ticket: int16(ticket)})
		if !s.offers(i) {
			conflicts = append(conflicts, a.Seat)
		}
	}
	s.picked = s.picked[:0]
	for _, seat := range seats {
		s.picked = append(s.picked, seat.index)
	}
	if len(conflicts) == 0 && (ask.Orphans != OrphansNever || !s.leavesSingle(s.picked, filter{})) {
		sortSeats(seats)
		return choice{seats: seats}, Answer{}
	}
	rung := s.pickEquivalent(ask.Seats, ask)
	if len(conflicts) > 0 && ask.Nearest && rung != 0 {
		return s.substitute(ask, rung), Answer{}
	}
	answer := Answer{Code: CodeSeatTaken, Conflicts: conflicts}
	if len(conflicts) == 0 {
		answer.Code = CodeWouldOrphan
	}
	slices.Sort(s.picked)
	for _, i := range s.picked {
		answer.Alternatives = append(answer.Alternatives, NewSeatID(s.no, i))
	}
	return choice{}, answer
}

// substitute assigns the requested tickets to the seats in s.picked. A seat that was requested keeps its ticket; the
// others are matched by category.
func (s *Segment) substitute(ask *Ask, rung int8) choice {
	c := choice{seats: s.chosen[:0], rung: rung, substituted: true}
	slices.Sort(s.picked)
	wanted := slices.Clone(ask.Seats)
	tickets := make([]int16, len(wanted))
	for ticket := range tickets {
		tickets[ticket] = int16(ticket)
	}
	for _, i := range s.picked {
		at := slices.IndexFunc(wanted, func(w SeatAsk) bool { return w.Seat.Index() == i })
		if at < 0 {
			at = slices.IndexFunc(wanted, func(w SeatAsk) bool {
				return s.layout.cat[w.Seat.Index()] == s.layout.cat[i] && !slices.Contains(s.picked, w.Seat.Index())
			})
		}
		c.seats = append(c.seats, heldSeat{index: i, typ: wanted[at].Type, ticket: tickets[at]})
		wanted, tickets = slices.Delete(wanted, at, at+1), slices.Delete(tickets, at, at+1)
	}
	return c
}

func sortSeats(seats []heldSeat) {
	slices.SortFunc(seats, func(a, b heldSeat) int { return cmp.Compare(a.index, b.index) })
}
