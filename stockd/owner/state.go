package owner

import "ticketrush/stockd/stock"

// CountsIn are the counts of some allocations of the segment.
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

// RunIn is at least the largest party that would sit side by side in some allocations; for one of them it is exact.
func (s *SegmentState) RunIn(allocations uint64) (run int32) {
	if stock.Public.In(allocations) {
		run = s.Run
	}
	for _, lot := range s.Lots {
		if !lot.Allocation.In(allocations) || lot.Run == 0 {
			continue
		}
		if run > 0 { // their seats may lie beside each other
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

// SeatIn is the state of a seat for a buyer who reaches some allocations: the other seats look sold.
func (s *SegmentState) SeatIn(index int, allocations uint64) stock.State {
	if state, a := s.Seat(index); a.In(allocations) {
		return state
	}
	return stock.Sold
}
