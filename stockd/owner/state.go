package owner

import "ticketrush/stockd/stock"

// CountsIn returns the segment's stock counts as seen by a buyer with access to the given allocations (parts of the
// stock that are set aside, as for a presale). The argument is a bit mask.
func (s *SegmentState) CountsIn(allocations uint64) stock.Counts {
	public := stock.Public.In(allocations)
	c := s.Counts
	if !public {
		c = stock.Counts{Named: true}
	}
	for _, lot := range s.Lots {
		switch in := lot.Allocation.In(allocations); {
		case in && !public:
			c.Add(lot.Counts, 1)
		case !in && public:
			c.Add(lot.Counts, -1)
			c.Apart += lot.Counts.Capacity
		}
	}
	return c
}

// RunIn returns an upper bound on the number of adjacent free seats for a buyer with access to the given allocations (a
// bit mask). It is exact for a single allocation.
func (s *SegmentState) RunIn(allocations uint64) (run int32) {
	if stock.Public.In(allocations) {
		run = s.Run
	}
	for _, lot := range s.Lots {
		if !lot.Allocation.In(allocations) || lot.Run == 0 {
			continue
		}
		if run > 0 { // runs from different allocations may be adjacent
			return s.CountsIn(allocations).Free
		}
		run = lot.Run
	}
	return run
}

// Seat returns the state and the allocation of a seat.
func (s *SegmentState) Seat(index int) (stock.State, stock.Allocation) {
	state := stock.State(s.Seats[index/4] >> (index % 4 * 2) & 3)
	if index >= len(s.Allocations) {
		return state, stock.Public
	}
	return state, stock.Allocation(s.Allocations[index])
}

// SeatIn returns a seat's state for a buyer with the given mask of allocations. Seats in other allocations appear sold.
func (s *SegmentState) SeatIn(index int, allocations uint64) stock.State {
	if state, a := s.Seat(index); a.In(allocations) {
		return state
	}
	return stock.Sold
}
