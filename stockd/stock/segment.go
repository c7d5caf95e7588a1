package stock

import (
	"slices"

	"github.com/google/uuid"
)

// QuantityMax is the maximum number of seats or units in one hold.
const QuantityMax = 64

// slabChunk is the number of holds in each chunk of the slab.
const slabChunk = 32

// Segment is the in-memory state of one shard of an event's inventory. It is not safe for concurrent use.
type Segment struct {
	event  EventID
	no     SegmentNo
	layout *Layout // nil for an area

	capacity int32 // excludes outgoing transfers, even uncommitted ones
	held     int32 // includes tentative holds
	paying   int32
	sold     int32

	lots       *allocationState // nil if all stock is public
	allot      *Op              // in-flight step of an allocation move
	searchMask uint64           // allocations that the current search may use

	// Used only by seated segments.
	free  []uint64 // bitmap of free seats per block
	owner []uint32 // per seat, the slab slot of its hold, or 0 if free
	ver   []int32  // per seat, the committed version
	index index

	// nextUnit is the next unit number of an area. Numbers are never reused, even after a rejected hold.
	nextUnit         int32
	added            int32 // net change in the area's capacity from resizing
	consolidateUntil int64 // end of the consolidation for an allocation move, Unix ms
	// home is the area's primary segment, which sells its last units. It equals no in an unsharded area.
	home   SegmentNo
	grants map[uuid.UUID]transfer // capacity transfers in flight

	slab       []*[slabChunk]hold   // storage for holds; slot 0 is unused
	slabLen    uint32               // number of slots created, including slot 0
	freeHold   uint32               // head of the free list, linked through hold.next
	byID       map[uuid.UUID]uint32 // allocated lazily
	generation int32                // generation of the newest hold

	timers  *wheel // allocated lazily
	overdue uint32 // circular list of holds whose timer has fired
	pins    uint32 // circular list of pinned holds, oldest first
	legs    uint32 // circular list of legs, least recently checked first

	quarantined []Quarantined // seats not yet moved into quarantineHold

	picked []int32    // scratch buffer for searches
	chosen []heldSeat // scratch buffer for choice.seats
}

// hold is a reservation of one or more seats or units, which all share its state.
type hold struct {
	id, order, fingerprint uuid.UUID
	seats                  []heldSeat // sorted by index
	quotas                 []Quota
	deadline, maxExpires   int64
	timerSecond            int64 // Unix second at which the expiry timer fires
	since                  int64 // time of the pin, or of a leg's last check, Unix ms
	generation, attempt    int32 // for a leg, generation is the attempt number
	next, prev             uint32
	list                   uint8
	state                  State
	tentative              bool // not committed yet
	leg                    bool // part of a multi-segment hold
	rearmed                bool // deadline differs from the ledger's
	busy                   Kind // kind of the operation in flight, or 0
	rung                   int8
	substituted            bool
}

// heldSeat is a seat or unit of a hold. The ver field is used only for units; seat versions are in Segment.ver. The
// ticket field is the position of the seat's ticket in the request, and is needed only while the hold is created.
type heldSeat struct {
	index      int32
	ver        int32
	typ        int16
	ticket     int16
	allocation Allocation
}

// NewSegment returns a seated segment with all seats available. It does not modify layout, which may be shared.
func NewSegment(layout *Layout, event EventID, no SegmentNo) *Segment {
	s := &Segment{event: event, no: no, layout: layout, capacity: layout.Capacity()}
	s.reset()
	return s
}

// NewArea returns the only segment of an unsharded general admission area with the given capacity.
func NewArea(event EventID, no SegmentNo, capacity int32) *Segment {
	return NewShare(event, no, no, capacity)
}

// NewShare returns one segment of a sharded area, with its current share of the area's capacity. The home parameter is
// the area's primary (first) segment.
func NewShare(event EventID, no, home SegmentNo, capacity int32) *Segment {
	s := &Segment{event: event, no: no, home: home, capacity: capacity}
	s.reset()
	return s
}

// reset discards all holds and allocations, making all stock available.
func (s *Segment) reset() {
	s.held, s.paying, s.sold, s.nextUnit, s.generation = 0, 0, 0, 1, 0
	s.slab, s.slabLen, s.freeHold, s.byID = nil, 1, 0, nil
	s.timers, s.overdue, s.pins, s.legs, s.grants = nil, 0, 0, 0, nil
	s.lots, s.allot, s.searchMask, s.quarantined = nil, nil, Public.Mask(), nil
	if s.layout == nil {
		return
	}
	l := s.layout
	s.free = make([]uint64, len(l.blocks))
	s.owner = make([]uint32, len(l.dist))
	s.ver = make([]int32, len(l.dist))
	s.index = newIndex(len(l.blocks))
	for b := range l.blocks {
		s.free[b] = l.blocks[b].full
		s.updateIndex(&s.index, b)
	}
}

// Hold returns the committed hold with the given ID. It reports false for tentative holds and for legs.
func (s *Segment) Hold(id uuid.UUID) (HoldView, bool) {
	slot, ok := s.byID[id]
	if !ok || s.at(slot).tentative || s.at(slot).leg {
		return HoldView{}, false
	}
	return *s.view(s.at(slot)), true
}

// viewBox lets a HoldView and up to four seats share one heap allocation.
type viewBox struct {
	view  HoldView
	seats [4]HeldSeat
}

func (s *Segment) view(h *hold) *HoldView {
	box := &viewBox{view: HoldView{
		ID: h.id, Event: s.event, Segment: s.no, Generation: h.generation, State: h.state,
		Deadline: h.deadline, MaxExpires: h.maxExpires, Order: h.order, Attempt: h.attempt, Terms: TermsOf(h.quotas),
	}}
	seats := box.seats[:0]
	for _, seat := range h.seats {
		held := HeldSeat{Seat: NewSeatID(s.no, seat.index), Type: seat.typ}
		if s.layout != nil {
			held.Category = s.layout.Category(seat.index)
		}
		seats = append(seats, held)
	}
	box.view.Seats = seats
	return &box.view
}

// Counts returns the segment's totals. Tentative holds count as held.
func (s *Segment) Counts() Counts {
	return Counts{Capacity: s.capacity, Free: s.freeCount(), Held: s.held, Paying: s.paying, Sold: s.sold}
}

func (s *Segment) freeCount() int32 { return s.capacity - s.held - s.paying - s.sold }

// States appends the state of each seat to the slice, in index order. It appends nothing for an area.
func (s *Segment) States(to []State) []State {
	to = slices.Grow(to, len(s.owner))
	for _, slot := range s.owner {
		if slot == 0 {
			to = append(to, Available)
		} else {
			to = append(to, s.at(slot).state)
		}
	}
	return to
}

// LargestRun returns the length of the longest run of free public seats, excluding accessible and companion seats. For
// an area it returns the number of free public units.
func (s *Segment) LargestRun() int32 { return s.largestRunIn(Public) }

// Pins returns the holds that were pinned at or before olderThan (Unix ms) and have no operation in flight, oldest
// first. Pins restored by Load always qualify.
func (s *Segment) Pins(olderThan int64) []Pin {
	var pins []Pin
	for at := s.pins; at != 0; {
		h := s.at(at)
		if h.since > olderThan {
			break
		}
		if h.busy == 0 {
			pins = append(pins, Pin{Hold: h.id, Order: h.order, Attempt: h.attempt})
		}
		if at = h.next; at == s.pins {
			break
		}
	}
	return pins
}

// Due returns up to limit expired holds that have no operation in flight. Its cost is bounded by limit, so that mass
// expiry cannot stall sales. Later calls return the remainder; meanwhile Apply still enforces their deadlines.
func (s *Segment) Due(now int64, limit int) []uuid.UUID {
	s.advanceWheel(now, 2*limit)
	if s.overdue == 0 {
		return nil
	}
	var due []uuid.UUID
	for first, looked := s.overdue, 0; looked < 2*limit && len(due) < limit; looked++ {
		h := s.at(s.overdue)
		if h.busy == 0 {
			due = append(due, h.id)
		}
		if s.overdue = h.next; s.overdue == first {
			break
		}
	}
	return due
}

// at returns the hold in a slab slot. The pointer is valid until the hold is dropped.
func (s *Segment) at(slot uint32) *hold { return &s.slab[slot/slabChunk][slot%slabChunk] }

// newHold allocates a slab slot for an empty hold and registers it under id.
func (s *Segment) newHold(id uuid.UUID) (uint32, *hold) {
	slot := s.freeHold
	if slot != 0 {
		s.freeHold = s.at(slot).next
	} else {
		slot = s.slabLen
		s.slabLen++
		if int(slot/slabChunk) >= len(s.slab) {
			s.slab = append(s.slab, new([slabChunk]hold))
		}
	}
	h := s.at(slot)
	seats := h.seats[:0]
	*h = hold{id: id, seats: seats}
	if s.byID == nil {
		s.byID = map[uuid.UUID]uint32{}
	}
	s.byID[id] = slot
	return slot, h
}

// dropHold removes a hold and recycles its slot. The caller must free its seats.
func (s *Segment) dropHold(slot uint32) {
	h := s.at(slot)
	s.unlink(slot, h)
	delete(s.byID, h.id)
	*h = hold{seats: h.seats[:0], next: s.freeHold}
	s.freeHold = slot
}

// takeSeat assigns a seat to the hold in slot. It does not update the search index.
func (s *Segment) takeSeat(slot uint32, index int32) {
	s.owner[index] = slot
	b, bit := s.layout.bit(index)
	s.free[b] &^= 1 << bit
}

// freeSeat marks a seat as available. It does not update the search index.
func (s *Segment) freeSeat(index int32) {
	s.owner[index] = 0
	b, bit := s.layout.bit(index)
	s.free[b] |= 1 << bit
}

// reindex updates the search index for the blocks that contain seats, which must be sorted by index.
func (s *Segment) reindex(seats []heldSeat) {
	last := -1
	for _, seat := range seats {
		if b := int(s.layout.blockOf[seat.index]); b != last {
			s.updateIndex(&s.index, b)
			last = b
		}
	}
}

// addCount adds n to the segment's total for state. The free count is derived, so Available is ignored.
func (s *Segment) addCount(state State, n int32) {
	switch state {
	case Held:
		s.held += n
	case Paying:
		s.paying += n
	case Sold:
		s.sold += n
	case Available:
	}
}
