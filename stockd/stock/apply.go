package stock

import (
	"slices"
	"time"

	"github.com/google/uuid"
)

// ttlMax is a sanity limit on a hold's TTL: one year, in milliseconds.
const ttlMax = 366 * 24 * 3600 * 1000

// opBox lets an Op and up to four transitions share one heap allocation.
type opBox struct {
	op    Op
	moves [4]SeatTransition
}

func (s *Segment) newOp(cmd *Command, kind Kind) *Op {
	box := &opBox{op: Op{
		Kind: kind, Event: s.event, Segment: s.no, Area: s.layout == nil, Hold: cmd.Hold, Request: cmd.Request,
	}}
	box.op.Moves = box.moves[:0]
	return &box.op
}

// reject returns an effect that fails the command without a commit. Only a commit proves that this node still owns the
// segment, so a result that would be wrong after a change of owner must use recordResult instead.
func reject(code Code) Effect { return Effect{Answer: Answer{Code: code}} }

// recordResult returns an operation (KindNote) that commits a final result, such as "sold out", without changing any
// seats. The commit acts as a fencing check: it fails on a node that has lost ownership, so that node cannot report a
// result from stale memory.
func (s *Segment) recordResult(cmd *Command, code Code) Effect {
	op := s.newOp(cmd, KindNote)
	op.Refused = code
	if slot, ok := s.byID[cmd.Hold]; ok {
		h := s.at(slot)
		op.Generation, op.Order, op.Attempt = h.generation, h.order, h.attempt
	}
	if code == CodeSoldOut {
		// Do not store the result under the idempotency key: a retry may succeed after a refund.
		op.Request = Request{}
	}
	return Effect{Op: op}
}

// Apply executes cmd at time now, in Unix milliseconds. A returned operation is tentative until it is passed to Settle;
// until then, other commands for the same hold fail with CodeBusy.
//
// Apply retains cmd.Quotas, so the caller must not modify the slice afterwards.
func (s *Segment) Apply(cmd Command, now int64) Effect {
	if cmd.Event != s.event || cmd.Segment != s.no || cmd.Hold == (uuid.UUID{}) {
		return reject(CodeInvalid)
	}
	if cmd.Kind == KindGrantOut || cmd.Kind == KindGrantIn {
		return s.applyGrant(&cmd, now)
	}
	if cmd.Kind == KindAllot {
		return s.applyAllot(&cmd, now)
	}
	slot, found := s.byID[cmd.Hold]
	if found && s.at(slot).busy != 0 {
		return reject(CodeBusy)
	}
	switch {
	case cmd.Kind == KindLeg && found:
		return s.applyLegRetry(&cmd, s.at(slot))
	case cmd.Kind == KindHold && found:
		return s.applyHoldRetry(&cmd, s.at(slot))
	case cmd.Kind == KindHold, cmd.Kind == KindLeg:
		return s.applyHold(&cmd, now)
	}
	if !found {
		if cmd.Kind == KindExpire || cmd.Kind == KindUnleg {
			return reject(CodeNoHold) // internal command: no client needs a final result
		}
		return s.recordResult(&cmd, CodeNoHold)
	}
	return s.applyChange(&cmd, slot, s.at(slot), now)
}

// applyHoldRetry makes hold creation idempotent: it replays the result for the existing hold h, or returns
// CodeKeyReused if the payload's hash (fingerprint) differs. A hold loaded from the ledger has no fingerprint in
// memory; in that case the ledger detects a changed payload.
func (s *Segment) applyHoldRetry(cmd *Command, h *hold) Effect {
	if h.fingerprint != (uuid.UUID{}) && h.fingerprint != cmd.Request.Fingerprint {
		return reject(CodeKeyReused)
	}
	return s.recordResult(cmd, CodeReplay)
}

// applyHold selects seats or units and reserves them tentatively, for a new hold or for a leg (this segment's part of a
// multi-segment hold).
func (s *Segment) applyHold(cmd *Command, now int64) Effect {
	ask := &cmd.Ask
	if !validAsk(ask) || !validQuotas(cmd.Quotas, ask) || cmd.MaxTTL < 0 || cmd.MaxTTL > ttlMax {
		return reject(CodeInvalid)
	}
	if leg := cmd.Kind == KindLeg; leg && cmd.Try < 1 || !leg && (cmd.TTL <= 0 || cmd.TTL > ttlMax) {
		return reject(CodeInvalid)
	}
	var chosen choice
	var answer Answer
	s.beginSearch(ask.Allocations)
	switch {
	case s.layout == nil:
		chosen, answer = s.chooseUnits(ask, now)
	case len(ask.Seats) > 0:
		chosen, answer = s.chooseNamed(ask)
	default:
		chosen, answer = s.chooseBest(ask, now)
	}
	if answer.Code == CodeSoldOut {
		return s.recordResult(cmd, CodeSoldOut)
	}
	if answer.Code != CodeOK {
		return Effect{Answer: answer}
	}
	slot, h := s.newHold(cmd.Hold)
	h.fingerprint, h.quotas = cmd.Request.Fingerprint, s.bindDocuments(cmd.Quotas, chosen.seats)
	if h.leg = cmd.Kind == KindLeg; h.leg {
		h.generation = cmd.Try
	} else {
		s.generation++
		h.generation = s.generation
		h.deadline = now + cmd.TTL
		h.maxExpires = now + max(cmd.MaxTTL, cmd.TTL)
	}
	h.state, h.tentative, h.busy = Held, true, cmd.Kind
	h.rung, h.substituted = chosen.rung, chosen.substituted
	h.seats = append(h.seats, chosen.seats...)
	s.chosen = chosen.seats[:0]
	s.held += int32(len(h.seats))
	if s.layout != nil {
		for i, seat := range h.seats {
			s.takeSeat(slot, seat.index)
			h.seats[i].allocation = s.allocationOf(seat.index)
		}
		s.reindex(h.seats)
	}
	s.countAllocated(h.seats, Available, Held)
	op := s.newOp(cmd, cmd.Kind)
	if h.leg {
		op.Quotas = documentsOf(h.quotas) // already counted; this only records each document's seat
	} else {
		op.Quotas, op.Deadline, op.MaxExpires = h.quotas, h.deadline, h.maxExpires
	}
	s.addTransitions(op, h, h.seats, Available, Held)
	return Effect{Op: op}
}

// addTransitions appends a state transition to op for each of the given seats.
func (s *Segment) addTransitions(op *Op, h *hold, seats []heldSeat, from, to State) {
	op.Generation, op.Leg = h.generation, h.leg
	op.Quantity = int32(len(seats))
	for _, seat := range seats {
		op.Moves = append(op.Moves, SeatTransition{Seat: NewSeatID(s.no, seat.index), Ver: s.version(seat) + 1,
			From: from, To: to, Type: seat.typ, Allocation: seat.allocation})
	}
}

// version returns the number of committed transitions of a seat or unit.
func (s *Segment) version(seat heldSeat) int32 {
	if s.layout == nil {
		return seat.ver
	}
	return s.ver[seat.index]
}

// applyChange executes a command on an existing hold that has no operation in flight.
func (s *Segment) applyChange(cmd *Command, slot uint32, h *hold, now int64) Effect {
	if wide := cmd.Kind == KindExtend || cmd.Kind == KindOrder || cmd.Kind == KindRelease ||
		cmd.Kind == KindExpire; h.leg && wide || !h.leg && cmd.Kind == KindUnleg {
		return reject(CodeInvalid) // for a multi-segment hold, these act on its ledger row
	}
	switch cmd.Kind {
	case KindExtend:
		return s.applyExtend(cmd, h, now)
	case KindOrder:
		return s.applyOrder(cmd, h, now)
	case KindRelease:
		return s.applyRelease(cmd, h)
	case KindExpire:
		if h.state != Held || h.deadline > now {
			return reject(CodeIllegal)
		}
		op := s.startTransition(cmd, h, Available)
		op.Order = h.order
		return Effect{Op: op}
	case KindPin, KindUnpin, KindSell:
		return s.applyPayment(cmd, h, now)
	case KindRefund:
		return s.applyRefund(cmd, h)
	case KindUnleg:
		return s.applyUnleg(cmd, h)
	case KindHold, KindGrantOut, KindGrantIn, KindNote, KindLeg, KindAllot:
	}
	return reject(CodeInvalid)
}

// startTransition marks h as busy and returns an operation that changes all its seats to the given state.
func (s *Segment) startTransition(cmd *Command, h *hold, to State) *Op {
	op := s.newOp(cmd, cmd.Kind)
	op.Order, op.Attempt = h.order, h.attempt
	if to == Available {
		op.Quotas = s.quotasFor(h, h.seats)
	}
	s.addTransitions(op, h, h.seats, h.state, to)
	h.busy = cmd.Kind
	return op
}

func (s *Segment) applyExtend(cmd *Command, h *hold, now int64) Effect {
	switch {
	case cmd.TTL <= 0 || cmd.TTL > ttlMax:
		return reject(CodeInvalid)
	case h.state != Held:
		return s.recordResult(cmd, CodeIllegal)
	case h.deadline <= now:
		return s.recordResult(cmd, CodeHoldExpired)
	}
	op := s.newOp(cmd, KindExtend)
	op.Generation, op.Quantity, op.Order = h.generation, int32(len(h.seats)), h.order
	op.Deadline = max(h.deadline, min(now+cmd.TTL, h.maxExpires))
	op.MaxExpires = h.maxExpires
	h.busy = KindExtend
	return Effect{Op: op}
}

func (s *Segment) applyOrder(cmd *Command, h *hold, now int64) Effect {
	switch {
	case cmd.NewOrder == nil || !s.sameSeats(cmd.NewOrder.Lines, h):
		return reject(CodeInvalid)
	case h.order == cmd.NewOrder.ID:
		return s.recordResult(cmd, CodeReplay)
	case h.order != (uuid.UUID{}) || h.state != Held:
		return s.recordResult(cmd, CodeIllegal)
	case h.deadline <= now:
		return s.recordResult(cmd, CodeHoldExpired)
	}
	op := s.newOp(cmd, KindOrder)
	op.Generation, op.Quantity, op.Deadline, op.MaxExpires = h.generation, int32(len(h.seats)), h.deadline, h.maxExpires
	op.Order, op.NewOrder = cmd.NewOrder.ID, cmd.NewOrder
	h.busy = KindOrder
	return Effect{Op: op}
}

// sameSeats reports whether lines lists each seat of h exactly once, and no others.
func (s *Segment) sameSeats(lines []OrderLine, h *hold) bool {
	if len(lines) != len(h.seats) {
		return false
	}
	indexes := make([]int32, 0, len(lines))
	for _, line := range lines {
		if line.Seat.Segment() != s.no {
			return false
		}
		indexes = append(indexes, line.Seat.Index())
	}
	slices.Sort(indexes)
	return slices.EqualFunc(indexes, h.seats, func(i int32, seat heldSeat) bool { return i == seat.index })
}

// applyRelease releases a hold on request. If the hold has an order, the command must name that order, because the hold
// and the order end together.
func (s *Segment) applyRelease(cmd *Command, h *hold) Effect {
	switch {
	case h.state != Held || cmd.Order == (uuid.UUID{}) && h.order != (uuid.UUID{}):
		return s.recordResult(cmd, CodeIllegal)
	case cmd.Order != h.order:
		return s.recordResult(cmd, CodeHoldNotYours)
	}
	return Effect{Op: s.startTransition(cmd, h, Available)}
}

// applyPayment executes a pin, unpin or sell command. It does not check the hold's deadline, because the hold cannot
// expire on its own during a payment: the hold's order leaves the state pending_payment before it requests the pin, and
// from then on only that order can end the hold.
func (s *Segment) applyPayment(cmd *Command, h *hold, now int64) Effect {
	if cmd.Order == (uuid.UUID{}) {
		return reject(CodeInvalid)
	}
	// Until it is pinned, a leg does not store its order, and neither does a hold that an order took over. The ledger
	// verifies the order in those cases.
	if cmd.Order != h.order && (cmd.Kind != KindPin || h.state != Held || !h.leg && h.order != (uuid.UUID{})) {
		return s.recordResult(cmd, CodeHoldNotYours)
	}
	from, to := Paying, Sold
	switch cmd.Kind {
	case KindPin:
		from, to = Held, Paying
		if h.state == Paying && cmd.Attempt > h.attempt {
			from = Paying // a newer payment attempt replaces the pin
		}
	case KindUnpin:
		to = Held
		if cmd.Free {
			to = Available
		}
	default:
	}
	switch {
	case h.state == to && h.attempt == cmd.Attempt:
		return s.recordResult(cmd, CodeReplay)
	case h.state != from, cmd.Kind == KindPin && cmd.Attempt < h.attempt, cmd.Kind != KindPin && cmd.Attempt != h.attempt:
		return s.recordResult(cmd, CodeIllegal)
	}
	if h.leg && cmd.Free {
		return reject(CodeInvalid) // a leg can be freed only together with its hold
	}
	op := s.startTransition(cmd, h, to)
	op.Order, op.Attempt, op.Free = cmd.Order, cmd.Attempt, cmd.Free
	op.Deadline = h.deadline
	return Effect{Op: op}
}

// applyRefund frees the sold seats listed in the command, or all seats of the hold if none are listed.
func (s *Segment) applyRefund(cmd *Command, h *hold) Effect {
	if cmd.Order != h.order {
		return s.recordResult(cmd, CodeHoldNotYours)
	}
	if h.state != Sold {
		return s.recordResult(cmd, CodeIllegal)
	}
	if len(cmd.Ask.Seats) == 0 {
		return Effect{Op: s.startTransition(cmd, h, Available)}
	}
	var seats []heldSeat
	for _, ask := range cmd.Ask.Seats {
		at, ok := slices.BinarySearchFunc(h.seats, ask.Seat.Index(),
			func(seat heldSeat, i int32) int { return int(seat.index - i) })
		if !ok || ask.Seat.Segment() != s.no {
			return s.recordResult(cmd, CodeHoldNotYours)
		}
		seats = append(seats, h.seats[at])
	}
	slices.SortFunc(seats, func(a, b heldSeat) int { return int(a.index - b.index) })
	if len(slices.CompactFunc(slices.Clone(seats), func(a, b heldSeat) bool { return a.index == b.index })) != len(seats) {
		return reject(CodeInvalid)
	}
	op := s.newOp(cmd, KindRefund)
	op.Order, op.Attempt, op.Quotas = h.order, h.attempt, s.quotasFor(h, seats)
	s.addTransitions(op, h, seats, Sold, Available)
	h.busy = KindRefund
	return Effect{Op: op}
}

// freeEstimate returns the time until the next hold expires, or 0 if no hold has a timer.
func (s *Segment) freeEstimate(now int64) time.Duration {
	deadline, ok := s.nextDeadline()
	if !ok {
		return 0
	}
	return time.Duration(max(deadline-now, 0)) * time.Millisecond
}
