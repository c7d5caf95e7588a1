package stock

import "slices"

// Allocation identifies a pool of an event's inventory, such as the public sale or seats withheld for the press. Every
// seat and every unit of an area belongs to exactly one allocation.
type Allocation int16

const (
	// Public is the default allocation. It initially contains all stock.
	Public Allocation = 0
	// AllocationsMax is the maximum number of allocations, including Public: one per bit of a mask.
	AllocationsMax = 64
	// AllAllocations is the mask that matches every allocation.
	AllAllocations = ^uint64(0)
)

// Mask returns the mask that contains only a.
func (a Allocation) Mask() uint64 { return 1 << a }

// In reports whether mask contains a. The zero mask contains only Public.
func (a Allocation) In(mask uint64) bool { return max(mask, 1)>>a&1 != 0 }

// allocationState records how a segment's stock is divided among allocations. It is created on first use.
type allocationState struct {
	counts []Counts // by allocation; Public is not tracked, since it is the remainder

	// The remaining fields are used only by seated segments.
	of     []uint8    // allocation of each seat
	in     []uint64   // per block, the mask of its seats' allocations
	moving []uint64   // per block, the seats reserved by an in-flight allocation move
	seats  [][]uint64 // seat bitmaps, by allocation and block

	// Block sets, with one bit per block.
	mixed   []uint64   // blocks with several allocations or with moving seats
	reached []uint64   // blocks with seats that are eligible in the current search
	masks   []uint64   // cache keys: allocation masks of earlier searches
	blocks  [][]uint64 // cache values: the eligible blocks for each of masks
}

// ensureAllocation returns the segment's allocation state, creating or extending it to include a.
func (s *Segment) ensureAllocation(a Allocation) *allocationState {
	if s.lots == nil {
		s.lots = &allocationState{of: make([]uint8, len(s.owner)), in: make([]uint64, len(s.free)),
			moving: make([]uint64, len(s.free)), mixed: make([]uint64, (len(s.free)+63)/64)}
		s.ensureAllocation(Public)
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

// set replaces the bitmap of the seats in block b that belong to a.
func (l *allocationState) set(a Allocation, b int, seats uint64) {
	l.seats[a][b] = seats
	l.in[b] &^= a.Mask()
	if seats != 0 {
		l.in[b] |= a.Mask()
	}
}

// assign moves a free seat to an allocation. The caller must call reindexAllocations after the last assignment.
func (s *Segment) assign(index int32, to Allocation) {
	l, from := s.ensureAllocation(to), s.allocationOf(index)
	b, bit := s.layout.bit(index)
	l.of[index] = uint8(to)
	l.set(from, b, l.seats[from][b]&^(1<<bit))
	l.set(to, b, l.seats[to][b]|1<<bit)
	s.growAllocation(from, -1)
	s.growAllocation(to, 1)
}

// growAllocation moves n units of capacity, all free, from the public allocation to allocation a.
func (s *Segment) growAllocation(a Allocation, n int32) {
	if a > Public {
		c := &s.ensureAllocation(a).counts[a]
		c.Capacity, c.Free = c.Capacity+n, c.Free+n
	}
}

// countAllocated updates the per-allocation counts for seats that change state.
func (s *Segment) countAllocated(seats []heldSeat, from, to State) {
	if s.lots == nil {
		return
	}
	for _, seat := range seats {
		if seat.allocation != Public {
			c := &s.ensureAllocation(seat.allocation).counts[seat.allocation]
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

// mixed reports whether the seat search must check block b seat by seat instead of as a whole. That is the case if its
// seats belong to several allocations (inventory pools), or if some are being moved to another allocation.
func (s *Segment) mixed(b int) bool {
	return s.lots != nil && s.lots.mixed[b>>6]>>(b&63)&1 != 0
}

// offered returns the bitmap of the free seats in block b that the current search may select: those in the allocations
// passed to beginSearch, except seats that are being moved to another allocation.
func (s *Segment) offered(b int) uint64 {
	if !s.mixed(b) {
		return s.free[b] & -(s.eligibleBlocks(b>>6) >> (b & 63) & 1)
	}
	l, seats := s.lots, uint64(0)
	for in := l.in[b] & s.searchMask; in != 0; in &= in - 1 {
		seats |= l.seats[lowest(in)][b]
	}
	return s.free[b] & seats &^ l.moving[b]
}

// offers reports whether a seat is free and eligible in the current search.
func (s *Segment) offers(index int32) bool {
	b, bit := s.layout.bit(index)
	return s.offered(b)>>bit&1 != 0
}

// maskCacheMax is the maximum number of allocation masks for which a segment caches the eligible blocks.
const maskCacheMax = 32

// beginSearch restricts subsequent searches to the given mask of allocations.
func (s *Segment) beginSearch(allocations uint64) {
	if s.searchMask = max(allocations, Public.Mask()); s.lots == nil || s.layout == nil {
		return
	}
	l := s.lots
	if at := slices.Index(l.masks, s.searchMask); at >= 0 {
		l.reached = l.blocks[at]
		return
	}
	l.reached = make([]uint64, len(l.mixed))
	for b, in := range l.in {
		if in&s.searchMask != 0 {
			l.reached[b>>6] |= 1 << (b & 63)
		}
	}
	if len(l.masks) < maskCacheMax {
		l.masks, l.blocks = append(l.masks, s.searchMask), append(l.blocks, l.reached)
	}
}

// eligibleBlocks returns the i-th 64-bit word of the bitset of blocks that have seats in the searched allocations.
func (s *Segment) eligibleBlocks(i int) uint64 {
	if s.lots == nil {
		return -(s.searchMask & 1)
	}
	return s.lots.reached[i]
}

// reindexAllocations rebuilds the search index and clears the mask cache after allocations have changed.
func (s *Segment) reindexAllocations() {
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

// freeUnits returns the number of free area units in a, excluding those reserved by an in-flight allocation move.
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

// Lot reports a segment's availability in one allocation (inventory pool) other than Public, such as seats withheld for
// the press.
type Lot struct {
	Allocation Allocation
	Counts     Counts
	Run        int32 // size of the largest party that can be seated together
}

// Lots returns the availability of each non-empty allocation (inventory pool) other than Public. The second result maps
// each seat index to its allocation. Both are nil if all stock is public.
func (s *Segment) Lots() (named []Lot, of []uint8) {
	if s.lots == nil {
		return nil, nil
	}
	for a, c := range s.lots.counts {
		if c.Capacity > 0 {
			named = append(named, Lot{Allocation(a), c, s.largestRunIn(Allocation(a))})
		}
	}
	if named == nil {
		return nil, nil
	}
	return named, append(of, s.lots.of...)
}

func (s *Segment) largestRunIn(a Allocation) int32 {
	if s.layout == nil {
		return s.freeUnits(a)
	}
	s.beginSearch(a.Mask())
	return s.largestRun(filter{})
}
