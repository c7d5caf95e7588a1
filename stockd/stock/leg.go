package stock

// A leg is the sub-hold that a multi-segment hold has in one segment. The hold's ledger row is authoritative: a leg
// stores its attempt number, but no deadline and, until it is pinned, no order. A leg can be created only while its
// attempt is in progress, and freed only after the hold was dropped, was retried or has ended. The ledger checks these
// conditions in the flush.

// legCheckMs is the interval, in milliseconds, at which a leg (one segment's part of a multi-segment hold) is checked
// against the hold's ledger row, so that the seats of an abandoned leg are freed.
const legCheckMs = 2000

// applyLegRetry handles a repeated request for a leg (this segment's part of a multi-segment hold). A retry of the same
// reservation attempt, cmd.Try, is idempotent. For any other attempt the result is CodeBusy until the existing leg is
// freed.
func (s *Segment) applyLegRetry(cmd *Command, h *hold) Effect {
	switch {
	case !h.leg:
		return reject(CodeInvalid)
	case h.generation != cmd.Try:
		return reject(CodeBusy)
	}
	return s.recordResult(cmd, CodeReplay)
}

// applyUnleg starts freeing the held or pinned seats of a leg (this segment's part of a multi-segment hold). The ledger
// rejects the operation if that hold still needs the leg.
func (s *Segment) applyUnleg(cmd *Command, h *hold) Effect {
	if h.state != Held && h.state != Paying {
		return reject(CodeInvalid)
	}
	op := s.newOp(cmd, KindUnleg)
	s.addTransitions(op, h, h.seats, h.state, Available)
	h.busy = KindUnleg
	return Effect{Op: op}
}

// Legs returns up to limit sub-holds (legs) that are due to be checked against the ledger, and restarts their check
// interval. After Load, all legs are due.
func (s *Segment) Legs(now int64, limit int) []Leg {
	var due []Leg
	for s.legs != 0 && len(due) < limit {
		h := s.at(s.legs)
		if h.since+legCheckMs > now {
			break
		}
		h.since = now
		s.legs = h.next // rotate h to the back of the list
		due = append(due, Leg{Hold: h.id, Try: h.generation})
	}
	return due
}
