package stock

import (
	"cmp"
	"slices"
)

// Outside is where the places of an area come from when its capacity grows, and where they go when it shrinks.
const Outside Allocation = -1

// gatherMs is how long a home that gathers for a move gives nothing back for balance, unless the step comes sooner.
const gatherMs = 3000

// Allot is the part of one segment in a move. Named allocations have their places of an area at its home.
type Allot struct {
	To Allocation `json:"to,omitempty"`
	// From is the mask of the allocations that give; in an area it has one.
	From uint64 `json:"from,omitempty"`
	// Seats has a bit for each seat that may move, by index, from the lowest bit on.
	Seats []byte `json:"seats,omitempty"`
	// Quantity is the most that moves, the best seats first; 0 means all.
	Quantity int32 `json:"quantity,omitempty"`
	// Resize changes the capacity of an area instead, to Added more than it was put on sale with; wholly or not at all.
	Resize bool  `json:"resize,omitempty"`
	Added  int32 `json:"added,omitempty"`
	// Gather has the home of an area answer CodeAllHeld unless it has enough: the other segments may have more.
	Gather bool `json:"gather,omitempty"`
}

// Select adds a seat to those that may move.
func (a *Allot) Select(index int32) {
	for len(a.Seats) <= int(index/8) {
		a.Seats = append(a.Seats, 0)
	}
	a.Seats[index/8] |= 1 << (index % 8)
}

// Selects reports whether a seat may move.
func (a *Allot) Selects(index int32) bool {
	return int(index/8) < len(a.Seats) && a.Seats[index/8]>>(index%8)&1 != 0
}

// applyAllot takes free stock out of its allocation at once; the other one has it when the ledger has. A step that
// finds nothing is written too, so that no repetition finds more.
func (s *Segment) applyAllot(cmd *Command, now int64) Effect {
	a := cmd.Allot
	switch {
	case a == nil, a.To < Public, a.To >= AllocationsMax, a.Quantity < 0, !a.Resize && a.To.In(a.From),
		s.layout == nil && s.no != s.home, s.layout != nil && a.Resize:
		return refuse(CodeInvalid)
	case s.allot != nil:
		return refuse(CodeBusy)
	}
	op := s.newOp(cmd, KindAllot)
	op.Target = a.To
	if s.layout != nil {
		s.allotSeats(op, a)
	} else if enough := s.allotUnits(op, a); !enough && a.Gather {
		s.gathers = now + gatherMs
		return Effect{Answer: Answer{Code: CodeAllHeld, Moving: len(s.grants) > 0}}
	}
	s.allot, s.gathers = op, 0
	return Effect{Op: op}
}

func (s *Segment) allotSeats(op *Op, a *Allot) {
	s.reachFor(a.From)
	s.picked = s.picked[:0]
	for i := range int32(len(s.owner)) {
		if a.Selects(i) && s.offers(i) {
			s.picked = append(s.picked, i)
		}
	}
	if a.Quantity > 0 && int(a.Quantity) < len(s.picked) { // block by block, so that parties can sit together
		slices.SortStableFunc(s.picked, func(x, y int32) int { return cmp.Compare(s.layout.blockOf[x], s.layout.blockOf[y]) })
		s.picked = s.picked[:a.Quantity]
		slices.Sort(s.picked)
	}
	for _, i := range s.picked {
		b, bit := s.layout.bit(i)
		s.divide(a.To).moving[b] |= 1 << bit
		op.Moves = append(op.Moves, Move{Seat: NewSeatID(s.no, i), Ver: s.ver[i] + 1, Allocation: s.allocationOf(i)})
	}
	op.Quantity = int32(len(op.Moves))
	s.reindexLots()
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

// settleAllot gives the stock to its new allocation, or back.
func (s *Segment) settleAllot(op *Op, outcome Outcome) Answer {
	if s.allot != op {
		return Answer{Code: CodeBusy} // loaded anew since
	}
	defer s.reindexLots()
	if s.allot = nil; s.lots != nil {
		clear(s.lots.moving)
	}
	switch n := op.Quantity; {
	case outcome != OutcomeApplied:
		return refusal(op, outcome)
	case op.Source == Outside:
		s.capacity, s.added = s.capacity+n, s.added+n
	case op.Target == Outside:
		s.capacity, s.added = s.capacity-n, s.added-n
	case op.Area:
		s.grow(op.Source, -n)
		s.grow(op.Target, n)
	}
	for _, m := range op.Moves {
		s.ver[m.Seat.Index()] = m.Ver
		s.assign(m.Seat.Index(), op.Target)
	}
	return Answer{Code: CodeOK, Granted: op.Quantity}
}
