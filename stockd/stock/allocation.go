package stock

import "slices"

// Allocation numbers a part of an event's stock. Each seat and each place of an area belongs to exactly one.
type Allocation int16

const (
	// Public is the allocation that has all stock at first.
	Public Allocation = 0
	// AllocationsMax is the number of allocations that a mask can tell apart, Public among them.
	AllocationsMax = 64
	// AllAllocations is the mask of all of them.
	AllAllocations = ^uint64(0)
)

// Mask is the mask that has this allocation alone.
func (a Allocation) Mask() uint64 { return 1 << a }

// In reports whether a mask has the allocation. The mask 0 has Public alone.
func (a Allocation) In(mask uint64) bool { return max(mask, 1)>>a&1 != 0 }

// lots is how a segment's stock is divided between allocations. A segment in which nothing has moved has none.
type lots struct {
	counts []Counts // by allocation; those of Public are not kept, they are the rest

	// Seats only.
	of     []uint8    // per seat: its allocation
	in     []uint64   // per block: the mask of the allocations of its seats
	moving []uint64   // per block: seats that a move under way has taken; nobody gets them
	seats  [][]uint64 // per allocation and block: its seats

	// Sets of blocks, a bit for each.
	mixed   []uint64   // those with several allocations, or with seats that are moving
	reached []uint64   // those with seats that the search under way reaches
	masks   []uint64   // of earlier searches
	blocks  [][]uint64 // what each of them reached
}

// divide returns the segment's lots, with room for an allocation.
func (s *Segment) divide(a Allocation) *lots {
	if s.lots == nil {
		s.lots = &lots{of: make([]uint8, len(s.owner)), in: make([]uint64, len(s.free)), moving: make([]uint64, len(s.free)),
			mixed: make([]uint64, (len(s.free)+63)/64)}
		s.divide(Public)
		for b := range s.free {
			s.lots.set(Public, b, s.layout.blocks[b].full)
		}
	}
	l := s.lots
	for len(l.counts) <= int(a) {
		l.counts = append(l.counts, Counts{})
		l.seats = append(l.seats, make([]uint64, len(s.free)))
	}
	return l
}

// set says which seats of a block an allocation has.
func (l *lots) set(a Allocation, b int, seats uint64) {
	l.seats[a][b] = seats
	l.in[b] &^= a.Mask()
	if seats != 0 {
		l.in[b] |= a.Mask()
	}
}

// assign gives a free seat to an allocation. Call reindexLots after the last one.
func (s *Segment) assign(index int32, to Allocation) {
	l, from := s.divide(to), s.allocationOf(index)
	b, bit := s.layout.bit(index)
	l.of[index] = uint8(to)
	l.set(from, b, l.seats[from][b]&^(1<<bit))
	l.set(to, b, l.seats[to][b]|1<<bit)
	s.grow(from, -1)
	s.grow(to, 1)
}

// grow gives an allocation n more free places, out of the public ones.
func (s *Segment) grow(a Allocation, n int32) {
	if a > Public {
		c := &s.divide(a).counts[a]
		c.Capacity, c.Free = c.Capacity+n, c.Free+n
	}
}

// tally counts seats of a hold that change their state, for their allocations.
func (s *Segment) tally(seats []heldSeat, from, to State) {
	if s.lots == nil {
		return
	}
	for _, seat := range seats {
		if seat.allocation != Public {
			c := &s.divide(seat.allocation).counts[seat.allocation]
			c.Count(from, -1)
			c.Count(to, 1)
		}
	}
}

func (s *Segment) allocationOf(index int32) Allocation {
	if s.lots == nil {
		return Public
	}
	return Allocation(s.lots.of[index])
}

// mixed reports whether two buyers who both reach some seats of a block may reach different ones.
func (s *Segment) mixed(b int) bool {
	return s.lots != nil && s.lots.mixed[b>>6]>>(b&63)&1 != 0
}

// offered is the free seats of a block that the search under way reaches.
func (s *Segment) offered(b int) uint64 {
	if !s.mixed(b) {
		return s.free[b] & -(s.reachWord(b>>6) >> (b & 63) & 1)
	}
	l, seats := s.lots, uint64(0)
	for in := l.in[b] & s.reach; in != 0; in &= in - 1 {
		seats |= l.seats[lowest(in)][b]
	}
	return s.free[b] & seats &^ l.moving[b]
}

// offers reports whether the search under way may take a seat.
func (s *Segment) offers(index int32) bool {
	b, bit := s.layout.bit(index)
	return s.offered(b)>>bit&1 != 0
}

// reachesMax bounds the masks whose blocks a segment remembers.
const reachesMax = 32

// reachFor begins a search in some allocations.
func (s *Segment) reachFor(allocations uint64) {
	if s.reach = max(allocations, Public.Mask()); s.lots == nil || s.layout == nil {
		return
	}
	l := s.lots
	if at := slices.Index(l.masks, s.reach); at >= 0 {
		l.reached = l.blocks[at]
		return
	}
	l.reached = make([]uint64, len(l.mixed))
	for b, in := range l.in {
		if in&s.reach != 0 {
			l.reached[b>>6] |= 1 << (b & 63)
		}
	}
	if len(l.masks) < reachesMax {
		l.masks, l.blocks = append(l.masks, s.reach), append(l.blocks, l.reached)
	}
}

// reachWord is 64 blocks, those of word i that have seats in reach.
func (s *Segment) reachWord(i int) uint64 {
	if s.lots == nil {
		return -(s.reach & 1)
	}
	return s.lots.reached[i]
}

// reindexLots brings all that searches rely on up to date with the allocations.
func (s *Segment) reindexLots() {
	l := s.lots
	if l == nil {
		return
	}
	l.masks, l.blocks, l.mixed = nil, nil, make([]uint64, len(l.mixed))
	for b, in := range l.in {
		if in&(in-1) != 0 || l.moving[b] != 0 {
			l.mixed[b>>6] |= 1 << (b & 63)
		}
		s.updateIndex(&s.index, b)
	}
}

// freeUnits is how many places of an area an allocation can give now.
func (s *Segment) freeUnits(a Allocation) (n int32) {
	if a == Public {
		n = s.freeCount()
	}
	if s.lots != nil {
		for other, c := range s.lots.counts {
			if a == Public {
				n -= c.Free
			} else if a == Allocation(other) {
				n = c.Free
			}
		}
	}
	if s.allot != nil && s.allot.Source == a {
		n -= s.allot.Quantity
	}
	return n
}

// Lot is what a named allocation has of a segment.
type Lot struct {
	Allocation Allocation
	Counts     Counts
	Run        int32 // the largest party that would sit together
}

// Lots returns the named allocations that have something, and the allocation of each seat; nothing when all is public.
func (s *Segment) Lots() (named []Lot, of []uint8) {
	if s.lots == nil {
		return nil, nil
	}
	for a, c := range s.lots.counts {
		if c.Capacity > 0 {
			named = append(named, Lot{Allocation(a), c, s.runIn(Allocation(a))})
		}
	}
	if named == nil {
		return nil, nil
	}
	return named, append(of, s.lots.of...)
}

func (s *Segment) runIn(a Allocation) int32 {
	if s.layout == nil {
		return s.freeUnits(a)
	}
	s.reachFor(a.Mask())
	return s.largestRun(filter{})
}
