package stock

import "slices"

// expiryRetryMs is the delay before an expiry that the ledger rejected is retried.
const expiryRetryMs = 1000

// Settle finalizes or rolls back op according to the ledger's outcome, and returns the result for the client.
// Operations must be settled in the order in which they were applied.
//
// A result with CodeReplay and a nil Hold field means that only the ledger has a record of the request, because the
// hold has ended or the request was of another kind. The caller must then build the response from that record.
func (s *Segment) Settle(op *Op, outcome Outcome, now int64) Answer {
	answer := s.settle(op, outcome, now)
	if len(s.quarantined) > 0 {
		s.withholdQuarantined()
	}
	return answer
}

func (s *Segment) settle(op *Op, outcome Outcome, now int64) Answer {
	if op.Kind == KindGrantOut || op.Kind == KindGrantIn {
		return s.settleGrant(op, outcome)
	}
	if op.Kind == KindAllot {
		return s.settleAllot(op, outcome)
	}
	slot, found := s.byID[op.Hold]
	if op.Kind == KindNote {
		return s.settleNote(op, outcome, slot, found, now)
	}
	if !found || s.at(slot).busy != op.Kind || s.at(slot).generation != op.Generation {
		// The segment was reloaded after Apply, so op no longer applies to its state.
		return Answer{Code: CodeBusy}
	}
	h := s.at(slot)
	h.busy = 0
	if outcome != OutcomeApplied {
		return s.rollback(op, outcome, slot, h, now)
	}
	s.commitVersions(op, h)
	answer := Answer{Code: CodeOK}
	switch op.Kind {
	case KindLeg:
		h.tentative, h.since = false, now
		h.list = listLegs
		s.link(slot, h)
		answer.Rung, answer.Substituted = h.rung, h.substituted
	case KindHold:
		h.tentative = false
		s.setTimer(slot, h, h.deadline)
		answer.Rung, answer.Substituted = h.rung, h.substituted
	case KindExtend:
		h.deadline, h.rearmed = op.Deadline, false
		s.setTimer(slot, h, h.deadline)
	case KindOrder:
		h.order = op.Order
	case KindPin:
		s.setState(h, Paying)
		h.order, h.attempt = op.Order, op.Attempt
		if !h.leg {
			h.since = now
			s.unlink(slot, h)
			h.list = listPins
			s.link(slot, h)
		}
	case KindUnpin:
		if op.Free {
			return s.freeSeats(slot, h, op)
		}
		s.setState(h, Held)
		if !h.leg {
			s.setTimer(slot, h, h.deadline)
		}
	case KindSell:
		s.setState(h, Sold)
		s.unlink(slot, h)
	case KindRelease, KindExpire, KindRefund, KindUnleg:
		return s.freeSeats(slot, h, op)
	case KindGrantOut, KindGrantIn, KindNote, KindAllot:
	}
	answer.Hold = s.view(h)
	return answer
}

// commitVersions stores the new versions of the seats that op changed.
func (s *Segment) commitVersions(op *Op, h *hold) {
	if s.layout != nil {
		for _, m := range op.Moves {
			s.ver[m.Seat.Index()] = m.Ver
		}
		return
	}
	at := 0
	for _, m := range op.Moves { // op.Moves and h.seats are both sorted by index
		for h.seats[at].index != m.Seat.Index() {
			at++
		}
		h.seats[at].ver = m.Ver
	}
}

// setState changes the state of h and updates the counts.
func (s *Segment) setState(h *hold, to State) {
	n := int32(len(h.seats))
	s.addCount(h.state, -n)
	s.addCount(to, n)
	s.countAllocated(h.seats, h.state, to)
	h.state = to
}

// freeSeats frees the seats in op and drops the hold if none remain. After a partial refund, the result contains the
// remaining hold.
func (s *Segment) freeSeats(slot uint32, h *hold, op *Op) Answer {
	s.addCount(h.state, -int32(len(op.Moves)))
	if len(op.Moves) == len(h.seats) {
		s.returnToPool(h.seats, h.state)
		s.dropHold(slot)
		return Answer{Code: CodeOK}
	}
	var freed, kept []heldSeat
	for _, seat := range h.seats {
		if slices.ContainsFunc(op.Moves, func(m SeatTransition) bool { return m.Seat.Index() == seat.index }) {
			freed = append(freed, seat)
		} else {
			kept = append(kept, seat)
		}
	}
	s.returnToPool(freed, h.state)
	h.seats = kept
	return Answer{Code: CodeOK, Hold: s.view(h)}
}

// returnToPool makes seats available and updates the allocation counts and the search index.
func (s *Segment) returnToPool(seats []heldSeat, from State) {
	s.countAllocated(seats, from, Available)
	if s.layout == nil {
		return
	}
	for _, seat := range seats {
		s.freeSeat(seat.index)
	}
	s.reindex(seats)
}

// rollback reverts the effects of Apply for an operation that the ledger did not apply, and returns the rejection.
func (s *Segment) rollback(op *Op, outcome Outcome, slot uint32, h *hold, now int64) Answer {
	answer := rejectionFor(op, outcome)
	if op.Kind != KindHold && op.Kind != KindLeg {
		if op.Kind == KindExpire {
			s.setTimer(slot, h, now+expiryRetryMs)
		}
		if outcome == OutcomeReplay {
			answer.Hold = s.view(h)
		}
		return answer
	}
	s.held -= int32(len(h.seats))
	s.returnToPool(h.seats, Held)
	s.dropHold(slot)
	return answer
}

// settleNote returns the client's result for an operation that changes no seats and was committed only to confirm a
// rejection or an idempotent replay (KindNote).
func (s *Segment) settleNote(op *Op, outcome Outcome, slot uint32, found bool, now int64) Answer {
	var answer Answer
	switch outcome {
	case OutcomeNotSold:
		return Answer{Code: CodeAllHeld, FreeEstimate: s.freeEstimate(now)}
	case OutcomeApplied:
		answer.Code = op.Refused
	case OutcomeReplay:
		answer.Code = CodeReplay
	default:
		return rejectionFor(op, outcome)
	}
	if found && !s.at(slot).tentative {
		h := s.at(slot)
		answer.Hold = s.view(h)
		if answer.Code == CodeReplay {
			answer.Rung, answer.Substituted = h.rung, h.substituted
		}
	}
	return answer
}

// rejectionFor converts an outcome other than OutcomeApplied to a result for the client.
func rejectionFor(op *Op, outcome Outcome) Answer {
	if dimension, _ := outcome.Limit(); dimension != 0 {
		return outcome.LimitAnswer(op.Quotas)
	}
	switch outcome {
	case OutcomeReplay:
		return Answer{Code: CodeReplay}
	case OutcomeKeyReused:
		return Answer{Code: CodeKeyReused}
	case OutcomeHoldGone:
		return Answer{Code: CodeNoHold}
	case OutcomeOrderNo, OutcomeOrderOpen, OutcomeGrantGone, OutcomeNotTrying, OutcomeLegStays:
		return Answer{Code: CodeIllegal}
	case OutcomeLimitBusy:
		return Answer{Code: CodeLimitBusy}
	default: // retryable: not expired, order locked, fenced, or an outcome from a newer schema
		return Answer{Code: CodeBusy}
	}
}
