package stock

import (
	"cmp"
	"slices"
)

// Outside is the pseudo-allocation that is the source of units when an area grows and their target when it shrinks.
const Outside Allocation = -1

// consolidateMs is the longest time, in milliseconds, for which an area's first (primary) segment suspends capacity
// rebalancing. During that time it collects free units from the area's other segments, to move them to another
// allocation (inventory pool).
const consolidateMs = 3000

// Allot instructs one segment to move free inventory between allocations (pools such as the public sale or press
// seats), or to resize an area. In a sharded area only the first (primary) segment accepts it, because the other
// segments have only public units.
type Allot struct {
	To Allocation `json:"to,omitempty"`
	// From is the mask of source allocations. For an area it must contain only one.
	From uint64 `json:"from,omitempty"`
	// Seats is a bitmap of the candidate seats by index, least significant bit first.
	Seats []byte `json:"seats,omitempty"`
	// Quantity is the maximum number to move, best seats first. Zero means all.
	Quantity int32 `json:"quantity,omitempty"`
	// Resize makes the step set an area's capacity to its original capacity plus the value of the Added field. A resize is
	// all or nothing.
	Resize bool  `json:"resize,omitempty"`
	Added  int32 `json:"added,omitempty"`
	// Gather makes an area's primary segment return CodeAllHeld if it has too few free units, so that the caller can
	// consolidate capacity from the other segments.
	Gather bool `json:"gather,omitempty"`
}

// Select adds the seat with the given index to the candidates.
func (a *Allot) Select(index int32) {
	for len(a.Seats) <= int(index/8) {
		a.Seats = append(a.Seats, 0)
	}
	a.Seats[index/8] |= 1 << (index % 8)
}

// Selects reports whether the seat with the given index is a candidate.
func (a *Allot) Selects(index int32) bool {
	return int(index/8) < len(a.Seats) && a.Seats[index/8]>>(index%8)&1 != 0
}

// applyAllot starts moving free stock from one allocation (inventory pool) to another. The source loses the stock
// immediately; the target gains it on commit. A command that moves nothing is committed too, which keeps retries
// idempotent.
func (s *Segment) applyAllot(cmd *Command, now int64) Effect {
	a := cmd.Allot
	switch {
	case a == nil, a.To < Public, a.To >= AllocationsMax, a.Quantity < 0, !a.Resize && a.To.In(a.From),
		s.layout == nil && s.no != s.home, s.layout != nil && a.Resize:
		return reject(CodeInvalid)
	case s.allot != nil:
		return reject(CodeBusy)
	}
	op := s.newOp(cmd, KindAllot)
	op.Target = a.To
	if s.layout != nil {
		s.allotSeats(op, a)
	} else if enough := s.allotUnits(op, a); !enough && a.Gather {
		s.consolidateUntil = now + consolidateMs
		return Effect{Answer: Answer{Code: CodeAllHeld, Moving: len(s.grants) > 0}}
	}
	s.allot, s.consolidateUntil = op, 0
	return Effect{Op: op}
}

func (s *Segment) allotSeats(op *Op, a *Allot) {
	s.beginSearch(a.From)
	s.picked = s.picked[:0]
	for i := range int32(len(s.owner)) {
		if a.Selects(i) && s.offers(i) {
			s.picked = append(s.picked, i)
		}
	}
	if a.Quantity > 0 && int(a.Quantity) < len(s.picked) { // take whole blocks first, to keep seats adjacent
		slices.SortStableFunc(s.picked, func(x, y int32) int { return cmp.Compare(s.layout.blockOf[x], s.layout.blockOf[y]) })
		s.picked = s.picked[:a.Quantity]
		slices.Sort(s.picked)
	}
	for _, i := range s.picked {
		b, bit := s.layout.bit(i)
		s.ensureAllocation(a.To).moving[b] |= 1 << bit
		op.Moves = append(op.Moves, SeatTransition{Seat: NewSeatID(s.no, i), Ver: s.ver[i] + 1,
			Allocation: s.allocationOf(i)})
	}
	op.Quantity = int32(len(op.Moves))
	s.reindexAllocations()
}

func (s *Segment) allotUnits(op *Op, a *Allot) (enough bool) {
	switch more := a.Added - s.added; {
	case !a.Resize:
		op.Source = Allocation(lowest(max(a.From, 1)))
		op.Quantity = min(cmp.Or(a.Quantity, All), s.freeUnits(op.Source))
		return op.Source != Public || a.Quantity > 0 && op.Quantity == a.Quantity
	case more >= 0:
		op.Source, op.Target, op.Quantity = Outside, Public, more
	case -more <= s.freeUnits(Public):
		op.Target, op.Quantity = Outside, -more
	default:
		op.Target = Outside
		return false
	}
	return true
}

// settleAllot completes an allocation move, or returns the stock to its source if the ledger rejected the step.
func (s *Segment) settleAllot(op *Op, outcome Outcome) Answer {
	if s.allot != op {
		return Answer{Code: CodeBusy} // the segment was reloaded after Apply
	}
	defer s.reindexAllocations()
	if s.allot = nil; s.lots != nil {
		clear(s.lots.moving)
	}
	switch n := op.Quantity; {
	case outcome != OutcomeApplied:
		return rejectionFor(op, outcome)
	case op.Source == Outside:
		s.capacity, s.added = s.capacity+n, s.added+n
	case op.Target == Outside:
		s.capacity, s.added = s.capacity-n, s.added-n
	case op.Area:
		s.growAllocation(op.Source, -n)
		s.growAllocation(op.Target, n)
	}
	for _, m := range op.Moves {
		s.ver[m.Seat.Index()] = m.Ver
		s.assign(m.Seat.Index(), op.Target)
	}
	return Answer{Code: CodeOK, Granted: op.Quantity}
}
