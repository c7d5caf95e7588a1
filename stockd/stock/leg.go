package stock

// A leg is the sub-hold that a multi-segment hold has in one segment. The hold's ledger row is authoritative: a leg
// stores its attempt number, but no deadline and, until it is pinned, no order. A leg can be created only while its
// attempt is in progress, and freed only after the hold was dropped, was retried or has ended. The ledger checks these
// conditions in the flush.

// legCheckMs is the interval at which a leg is checked against its hold's ledger row.
const legCheckMs = 2000

// applyLegRetry handles a request for a sub-hold (leg) that already exists. If the leg belongs to another attempt, the
// result is CodeBusy until that leg is freed.
func (s *Segment) applyLegRetry(cmd *Command, h *hold) Effect {
	switch {
	case !h.leg:
		return reject(CodeInvalid)
	case h.generation != cmd.Try:
		return reject(CodeBusy)
	}
	return s.recordResult(cmd, CodeReplay)
}

// applyUnleg starts freeing a held or pinned leg. The ledger rejects the operation if the hold still needs the leg.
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
