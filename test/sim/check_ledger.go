package sim

import (
	"maps"
	"slices"

	"github.com/google/uuid"

	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// checkFlush checks a committed flush: its fencing (I5), each operation, and the resulting rows.
func (c *checker) checkFlush(p *process, b *owner.Batch, results FlushResult, owned []bool) {
	applied, refused := 0, 0
	for i := range b.Works {
		w := &b.Works[i]
		if results.Works[i].Fenced || results.Resent[i] {
			c.w.hashValues(uint64(w.Part), uint64(w.Seq), 99)
			continue
		}
		if !owned[i] || !c.w.loss.diverged && (w.Seq != c.seqs[w.Part]+1 || w.Epoch != c.epochs[w.Part]) {
			c.w.fail("I5: %s wrote flush %d of partition %d under epoch %d; the last was %d, the epoch is %d", p.name, w.Seq,
				w.Part, w.Epoch, c.seqs[w.Part], c.epochs[w.Part])
			return
		}
		c.seqs[w.Part] = w.Seq
		for j, op := range w.Ops {
			outcome := results.Works[i].Outcomes[j]
			c.w.hashValues(uint64(w.Part), uint64(w.Seq), uint64(op.Kind), uint64(outcome))
			if c.w.tracing() {
				c.w.tracef("ledger", "%s flush %d of partition %d epoch %d: %s of hold %.8v: outcome %d, seats %d", p.name, w.Seq,
					w.Part, w.Epoch, kindName(op.Kind), op.Hold, outcome, seatsOf(op))
			}
			if outcome == stock.OutcomeApplied {
				applied++
				c.w.loss.applied(op)
				c.checkOperation(op)
			} else {
				refused++
				c.recordRejection(op, outcome)
			}
		}
	}
	if applied > 0 && refused > 0 {
		c.w.seen[SawBatchWithRefusal]++
	}
	c.checkRowsAfterFlush(b)
}

func (c *checker) recordRejection(op *stock.Op, outcome stock.Outcome) {
	c.w.loss.rejected(op)
	switch outcome {
	case stock.OutcomeReplay:
		switch op.Kind {
		case stock.KindGrantOut:
			c.w.seen[SawGrantAgain]++
		case stock.KindAllot:
			c.w.seen[SawStepAgain]++
		}
	case stock.OutcomeOrderLocked:
		c.w.seen[SawOrderLocked]++
	case stock.OutcomeOrderNo:
		c.w.seen[SawOrderNo]++
	case stock.OutcomeGrantGone:
		c.w.seen[SawGrantGone]++
	case stock.OutcomeNotSold:
		c.w.seen[SawNotSold]++
	case stock.OutcomeNotTrying:
		c.w.seen[SawLegLate]++
	case stock.OutcomeLegStays:
		c.w.seen[SawLegKept]++
	default:
		if dimension, used := outcome.Limit(); dimension != 0 && used == 0 {
			c.w.seen[SawOverLimitAtFirst]++
		}
	}
}

// checkOperation checks an applied operation against the current orders and promises.
func (c *checker) checkOperation(op *stock.Op) {
	if op.Request.Key != noID && op.Kind != stock.KindNote {
		if f := c.outcomeOf(op.Request); f.effects > 0 {
			c.failUnlessLost("I9: a request was applied twice: %s of hold %.8v", kindName(op.Kind), op.Hold)
		} else {
			f.effects++
		}
	}
	o := c.w.ledger.orders[op.Order]
	if op.Kind == stock.KindHold || op.Kind == stock.KindLeg {
		c.checkRequestedAllocations(op)
	}
	pr := c.promises[op.Hold]
	switch op.Kind {
	case stock.KindAllot:
		c.checkMoveStep(op)
	case stock.KindHold:
		for _, q := range op.Quotas {
			key := quotaKey{op.Event, q.Dimension, q.Key}
			if !slices.Contains(c.counted[key], op.Hold) { // one document may cover several seats
				c.counted[key] = append(c.counted[key], op.Hold)
			}
		}
		c.checkSeatsUnpromised(op)
	case stock.KindLeg, stock.KindUnleg:
		c.checkLeg(op)
	case stock.KindExpire:
		c.w.seen[SawExpired]++
		if c.strict && pr.valid(c.w.now+c.w.clockError()) {
			c.failUnlessLost("I3: hold %.8v expired %v before the deadline reported to its client", op.Hold, pr.until-c.w.now)
		}
	case stock.KindRelease:
		c.w.seen[SawReleased]++
	case stock.KindPin:
		if o == nil || o.State != steps.Paying || o.Attempt != op.Attempt {
			c.w.fail("I6: seats are pinned to attempt %d, which is not the order's current payment: %+v", op.Attempt, o)
		}
		if h := c.w.ledger.holds[op.Hold]; h.state != holdHeld {
			c.w.fail("M2: seats of hold %.8v, which has ended and is being freed, are pinned for order %.8v", op.Hold, op.Order)
		}
	case stock.KindSell:
		if h := c.w.ledger.holds[op.Hold]; h.wide() && h.state == holdEnded {
			c.w.seen[SawWideSold]++
		}
		if o == nil || o.State != steps.Paid && o.State != steps.Issued || o.Attempt != op.Attempt {
			c.w.fail("I6: seats are sold for attempt %d, which has not paid the order: %+v", op.Attempt, o)
		}
	case stock.KindUnpin:
		if o == nil || o.Attempt == op.Attempt && (o.State == steps.Paying || o.State == steps.Paid ||
			o.State == steps.Issued || o.State == steps.Stuck) {
			c.w.fail("I6: seats are unpinned from attempt %d while the order still needs them: %+v", op.Attempt, o)
		}
	case stock.KindRefund:
		for _, m := range op.Moves {
			if !c.refundedSeats[orderSeat{op.Order, m.Seat}] {
				c.failUnlessLost("I2: seat %d of order %.8v is released without a refund", m.Seat, op.Order)
			}
		}
	case stock.KindNote:
		c.checkSoldOut(op)
	case stock.KindGrantOut:
		c.w.seen[SawGrantGiven]++
	case stock.KindGrantIn:
		c.w.seen[SawGrantTaken]++
	default:
	}
}

// checkSeatsUnpromised checks that an operation takes no seat that is still guaranteed to another hold (I3).
func (c *checker) checkSeatsUnpromised(op *stock.Op) {
	for _, m := range op.Moves {
		if other := c.onSeat[seatKey{op.Event, m.Seat}]; other.valid(c.w.now+c.w.clockError()) && other.hold != op.Hold {
			c.failUnlessLost("I3: seat %d is given to hold %.8v while it is promised under hold %.8v for %v", m.Seat, op.Hold,
				other.hold, other.until-c.w.now)
		}
	}
}

// checkSoldOut checks that "sold out" is recorded only when nothing is unsold in the segment, in the other shards of
// its area, or in transit between them.
func (c *checker) checkSoldOut(op *stock.Op) {
	s := c.w.ledger.segments[segmentKey{op.Event, op.Segment}]
	if op.Refused == stock.CodeSoldOut && !allSold(c.w.ledger.areaOf(op.Event, s.home)) {
		c.w.fail("segment %d is reported sold out with %d of %d sold, but its area has unsold units",
			op.Segment, s.sold, s.capacity)
	}
}

// checkRowsAfterFlush checks the segment counters and purchase limit counters that a flush has changed.
func (c *checker) checkRowsAfterFlush(b *owner.Batch) {
	for i := range b.Works {
		for _, op := range b.Works[i].Ops {
			if len(op.Moves) > 0 || op.Kind == stock.KindGrantOut || op.Kind == stock.KindGrantIn ||
				op.Kind == stock.KindAllot {
				s := c.w.ledger.segments[segmentKey{op.Event, op.Segment}]
				c.checkSegmentCounters(s)
				c.recordSoldOut(s)
			}
			quotas := op.Quotas
			if h := c.w.ledger.holds[op.Hold]; op.Leg && h != nil {
				quotas = h.Quotas // the owner of a leg may not have all of the hold's quotas
				if op.Kind == stock.KindRefund && slices.ContainsFunc(quotas, isDocument) {
					c.w.seen[SawWideBack]++
				}
			}
			for _, q := range quotas {
				c.checkQuota(quotaKey{op.Event, q.Dimension, q.Key}, q.Limit)
			}
		}
	}
}

// checkSegmentCounters checks that a segment's counters and sales match its seat rows (I1, I8).
func (c *checker) checkSegmentCounters(s *segmentRow) {
	if c.w.plan.moves {
		c.checkAllocations(s)
	}
	var n [4]int32
	for _, seat := range s.seats {
		n[seat.State]++
		if (seat.sold != nil) != (seat.State == stock.Sold) {
			c.w.fail("I1: seat %d is in state %d, which contradicts its sale row", seat.Seat, seat.State)
		}
	}
	taken := n[stock.Held] + n[stock.Paying] + n[stock.Sold]
	if n[stock.Held] != s.held || n[stock.Paying] != s.paying || n[stock.Sold] != s.sold || taken > s.capacity {
		c.w.fail("I8: segment %d has counters %d, %d, %d, but its seats add up to %v",
			s.ref.Segment, s.held, s.paying, s.sold, n)
	}
	if refs := c.w.areaShards(s.ref.Event, s.ref.Segment); refs != nil {
		c.checkAreaCapacity(s.ref.Event, s.home)
	}
}

// checkAreaCapacity checks that the capacities of an area's shards and its transfers in flight add up to the area's
// configured capacity (I1).
func (c *checker) checkAreaCapacity(event stock.EventID, home stock.SegmentNo) {
	var opened, capacity, under int32
	for _, s := range c.w.ledger.areaOf(event, home) {
		opened, capacity = opened+s.opened+s.added, capacity+s.capacity
	}
	for _, g := range c.w.ledger.GrantsUntaken() {
		if g.Event == event && c.w.ledger.segments[segmentKey{event, g.To}].home == home {
			under += g.Quantity
		}
	}
	if capacity+under != opened {
		c.w.fail("I1: the area of segment %d has %d units and %d in transit, but its capacity is %d",
			home, capacity, under, opened)
	}
}

// checkQuota checks that a purchase limit counter equals the seats held or bought, and is within the limit (I7).
func (c *checker) checkQuota(key quotaKey, limit int32) {
	var n int32
	for _, id := range c.counted[key] {
		h := c.w.ledger.holds[id]
		if h == nil && c.w.loss.diverged {
			continue
		}
		sold := func(seat *seatRow) bool { return seat != nil && seat.State == stock.Sold && seat.Hold == id }
		back := slices.DeleteFunc(slices.Clone(c.w.ledger.soldOf[id]), func(s stock.SeatID) bool {
			return sold(c.w.ledger.segments[segmentKey{key.event, s.Segment()}].seats[s.Index()])
		})
		for _, q := range h.Quotas {
			switch {
			case quotaKey{key.event, q.Dimension, q.Key} != key || h.state == holdDropped:
			case h.countsTowardLimits() && isDocument(q):
				if !slices.Contains(back, q.Seat) {
					n++
				}
			case h.countsTowardLimits(): // refunded seats of a multi-segment hold no longer count, even if it is still live
				n += h.Quantity - int32(len(back))
			case isDocument(q):
				if q.Seat != 0 && sold(c.w.ledger.segments[segmentKey{key.event, q.Seat.Segment()}].seats[q.Seat.Index()]) {
					n++
				}
			default:
				for _, segment := range h.segments() {
					for _, seat := range c.w.ledger.segments[segment].seats {
						if sold(seat) {
							n++
						}
					}
				}
			}
		}
	}
	if got := c.w.ledger.quota[key]; got != n || n > limit {
		c.w.fail("I7: a buyer's counter is %d, they have %d seats, the limit is %d", got, n, limit)
	}
}

// pinState is the ground truth against which the checker judges the ledger's decision on a payment: whether all of the
// order's seats are pinned to the payment attempt, and whether the order is waiting for that attempt.
type pinState struct{ known, pinned, waits bool }

func (c *checker) pins(ref string) pinState {
	l := c.w.ledger
	if p := l.payments[l.byRef[ref]]; p != nil {
		return c.pinsOf(p.OrderID, p.Attempt)
	}
	return pinState{}
}

func (c *checker) pinsOf(id uuid.UUID, attempt int32) pinState {
	o := c.w.ledger.orders[id]
	n := 0
	for _, no := range segmentsOf(o) {
		for _, seat := range c.w.ledger.segments[segmentKey{o.Event, no}].seats {
			if seat.Order == id && seat.State == stock.Paying && seat.Attempt == attempt {
				n++
			}
		}
	}
	return pinState{true, n == len(o.Lines), (o.State == steps.Paying || o.State == steps.Stuck) && o.Attempt == attempt}
}

// checkVerdict checks that a payment is accepted only if the order's seats are pinned, and that it is never rejected
// for missing pins when the seats are pinned (I6).
func (c *checker) checkVerdict(f Fact, v Verdict, truth pinState) {
	if c.w.tracing() {
		c.w.tracef("ledger", "fact %.20s of order %.8v: verdict %d again %v", f.ID, v.Order, v.Code, v.Again)
	}
	c.w.hashValues(uint64(v.Code), uint64(v.Order[2]))
	switch {
	case v.Again:
	case v.Code == steps.FactPaid:
		c.w.seen[SawPaid]++
		if !truth.pinned || !truth.waits {
			c.w.fail("I6: order %.8v is paid while its seats are not pinned to the attempt", v.Order)
		}
	case v.Code == steps.FactNotPinned:
		c.w.seen[SawNotPinned]++
		if truth.pinned {
			c.w.fail("I6: the payment of order %.8v is rejected although its seats are pinned", v.Order)
		}
	}
}

// attemptEnded reports a payment attempt that ended prematurely as a violation of I6. The simulated provider never
// rejects the creation of a payment, so the only possible cause is that a seat of a valid hold could not be pinned.
func (c *checker) attemptEnded(id uuid.UUID, attempt int32, reason string) {
	c.failUnlessLost("I6: attempt %d of order %.8v was ended while it was being paid: %s", attempt, id, reason)
}

// reportedPaid records that a client saw the order as paid. It must stay paid until it is refunded (I2).
func (c *checker) reportedPaid(id uuid.UUID) {
	c.sales[id] = true
	c.stillPaid(id)
}

// recordOwners marks the partitions that currently have an owner as served.
func (c *checker) recordOwners() {
	for _, p := range c.w.alive() {
		for part := range p.served {
			c.served[part] = true
		}
	}
}

// unserved returns the partitions that have had no owner since the faults ended.
func (c *checker) unserved() []stock.PartitionID {
	var parts []stock.PartitionID
	for _, ref := range c.w.catalog {
		if !c.served[ref.Part] {
			parts = append(parts, ref.Part)
		}
	}
	return parts
}

// pendingWork describes an order, hold, payment or partition that has not reached a final state. It returns "" if there
// is none.
func (c *checker) pendingWork() string {
	l := c.w.ledger
	for _, id := range l.sortedOrders(func(*Order) bool { return true }) {
		switch o := l.orders[id]; o.State {
		case steps.Issued, steps.Expired, steps.Cancelled, steps.Refunded:
		default:
			return "order " + id.String()[:8] + " is " + o.State.String()
		}
	}
	for _, s := range l.sortedSegments() {
		if len(s.live) > 0 {
			return "hold " + slices.SortedFunc(maps.Keys(s.live), byID)[0].String()[:8] + " is still live"
		}
	}
	if why := c.pendingWideHolds(); why != "" {
		return why
	}
	if slices.ContainsFunc(l.moves, func(m *moveRow) bool { return !m.done }) {
		return "a move is running"
	}
	if len(l.GrantsUntaken()) > 0 {
		return "a capacity transfer is in flight"
	}
	if why := c.pendingPayments(); why != "" {
		return why
	}
	return c.pendingProcessWork()
}

// pendingProcessWork describes a busy process or a partition without an owner. It returns "" if there is neither.
func (c *checker) pendingProcessWork() string {
	for _, p := range c.w.alive() {
		if len(p.waiters) > 0 {
			return p.name + " has unanswered requests"
		}
		if p.leaving {
			return p.name + " is leaving"
		}
	}
	if text := c.ownershipProblem(); text != "" {
		return text
	}
	for _, p := range c.w.alive() {
		for _, lane := range p.core.Status().Lanes {
			if lane.InFlight > 0 || lane.Pending > 0 {
				return p.name + " is flushing"
			}
		}
	}
	return ""
}

// ownershipProblem describes a problem with partition ownership, or returns "" if there is none. Each partition with
// stock must have exactly one owner, and that owner must match the ledger and have loaded its segments.
func (c *checker) ownershipProblem() string {
	for _, ref := range c.w.catalog {
		var owners []*process
		for _, p := range c.w.alive() {
			if p.served[ref.Part] > 0 {
				owners = append(owners, p)
			}
		}
		if len(owners) != 1 {
			return "a partition does not have exactly one owner"
		}
		row := c.w.ledger.part(ref.Part)
		if row.epoch != owners[0].served[ref.Part] || c.w.ledger.sessions[row.session] == nil ||
			c.w.ledger.sessions[row.session].node != owners[0].id {
			return "a partition's owner differs from the ledger"
		}
		if _, ok := owners[0].core.Segment(ref.Event, ref.Segment); !ok {
			return "a segment was not loaded"
		}
	}
	return ""
}

// checkFinalState checks, at the end of a run, that paid orders are still paid, memory matches the ledger, and payments
// match seats.
func (c *checker) checkFinalState() {
	for _, id := range slices.SortedFunc(maps.Keys(c.sales), byID) {
		c.stillPaid(id)
	}
	c.checkMemory()
	c.checkPaymentsMatchSeats()
}

// checkMemory checks that each owner's memory matches the ledger (I8).
func (c *checker) checkMemory() {
	l := c.w.ledger
	for _, s := range l.sortedSegments() {
		c.checkSegmentCounters(s)
		for _, p := range c.w.alive() {
			if p.served[s.ref.Part] == 0 {
				continue
			}
			withheld := func(seat *seatRow) bool { return l.withheld(seatKey{s.ref.Event, seat.Seat}) }
			held := s.held
			for _, seat := range s.seats {
				if withheld(seat) {
					held++
				}
			}
			if held == s.held {
				c.checkOwnerAllocations(p, s)
			}
			engine := p.core.Engine(s.ref.Event, s.ref.Segment).(*stock.Segment)
			if err := engine.Check(); err != nil {
				c.w.fail("I8: segment %d in the memory of %s: %v", s.ref.Segment, p.name, err)
			}
			if n := engine.Counts(); n.Held != held || n.Paying != s.paying || n.Sold != s.sold || n.Capacity != s.capacity {
				c.w.fail("I8: segment %d has %+v in the memory of %s, the ledger has %d, %d, %d of %d", s.ref.Segment, n, p.name,
					held, s.paying, s.sold, s.capacity)
			}
			for i, state := range engine.States(nil) {
				if seat := s.seats[int32(i)]; (seat.State != state) != withheld(seat) {
					c.w.fail("I8: seat %d is %d in the memory of %s, %d in the ledger", seat.Seat, state, p.name, seat.State)
				}
			}
		}
	}
}

func seatsOf(op *stock.Op) []int32 {
	var seats []int32
	for _, m := range op.Moves {
		seats = append(seats, m.Seat.Index())
	}
	return seats
}
