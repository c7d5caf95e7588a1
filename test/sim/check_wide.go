package sim

import (
	"slices"

	"github.com/google/uuid"

	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// This file checks that multi-segment holds are atomic.

func (c *checker) wideBegun(hold *stock.WideHold, code int32) {
	switch {
	case code > 1:
		c.w.seen[SawWideAgain]++
	case code == 1:
		c.w.seen[SawWideBegun]++
	case code == 0:
		c.w.seen[SawWideBusy]++
	case code <= -int32(stock.OutcomeLimitBusy):
		c.w.seen[SawWideLimit]++
		if dimension, _ := stock.Outcome(-code).Limit(); dimension == stock.DimensionDocument {
			c.w.seen[SawWideDocument]++
		}
	}
	c.checkLimitReplay(hold, stock.Outcome(-code))
	if c.w.tracing() {
		c.w.tracef("ledger", "wide hold %.8v is begun: %d", hold.ID, code)
	}
	for _, q := range hold.Quotas {
		key := quotaKey{hold.Event, q.Dimension, q.Key}
		if code > 0 && !slices.Contains(c.counted[key], hold.ID) {
			c.counted[key] = append(c.counted[key], hold.ID)
		}
		c.checkQuota(key, q.Limit)
	}
}

// checkLimitReplay checks that retrying a request that exceeded a limit returns the same limit and usage (I9).
func (c *checker) checkLimitReplay(hold *stock.WideHold, outcome stock.Outcome) {
	f := c.outcomeOf(hold.Request)
	if dimension, _ := outcome.Limit(); dimension != 0 {
		f.limit = outcome
	}
	if outcome != stock.OutcomeReplay || f.limit == 0 {
		return
	}
	if _, found, _ := c.w.ledger.Replayed(hold.Request.Scope, hold.Request.Key); found != f.limit {
		c.failUnlessLost("I9: wide hold %.8v was rejected with %d, but its retry returns %d", hold.ID, f.limit, found)
	}
}

// wideRow checks the purchase limit counters of a multi-segment hold after its row has changed.
func (c *checker) wideRow(id uuid.UUID) {
	h := c.w.ledger.holds[id]
	if h == nil {
		return
	}
	if c.w.tracing() {
		c.w.tracef("ledger", "wide hold %.8v: state %d, try %d", id, h.state, h.try)
	}
	c.w.hashValues(uint64(id[3]), uint64(h.state), uint64(h.try))
	for _, q := range h.Quotas {
		c.checkQuota(quotaKey{h.segment.event, q.Dimension, q.Key}, q.Limit)
	}
}

// wideCommitted checks the commit of a multi-segment hold: it happens once per request, and the hold has all its seats.
func (c *checker) wideCommitted(hold *stock.WideHold, code int32) {
	c.wideRow(hold.ID)
	if code != wideDone {
		return
	}
	c.w.seen[SawWideHeld]++
	if f := c.outcomeOf(hold.Request); f.effects > 0 {
		c.failUnlessLost("I9: a request was applied twice: wide hold %.8v", hold.ID)
	} else {
		f.effects++
	}
	c.checkAllSeatsHeld(hold.ID)
}

// checkAllSeatsHeld checks that a committed multi-segment hold acquired all its seats in its current attempt, and that
// none of them is guaranteed to another hold.
func (c *checker) checkAllSeatsHeld(id uuid.UUID) {
	h := c.w.ledger.holds[id]
	n := map[stock.SegmentNo]int32{}
	total := int32(0)
	for _, key := range h.segments() {
		for _, seat := range c.w.ledger.segments[key].seats {
			if seat.Hold != id || seat.State == stock.Available {
				continue
			}
			n[key.no]++
			total++
			if seat.Generation != h.try {
				c.w.fail("all or none: wide hold %.8v is held with try %d and has seat %d of try %d", id, h.try,
					seat.Seat, seat.Generation)
			}
			if other := c.onSeat[seatKey{key.event, seat.Seat}]; other.valid(c.w.now+c.w.clockError()) && other.hold != id {
				c.failUnlessLost("I3: seat %d is given to wide hold %.8v while it is promised under hold %.8v",
					seat.Seat, id, other.hold)
			}
		}
	}
	if total != h.Quantity || len(n) != len(h.legs) {
		c.w.fail("all or none: wide hold %.8v is held and has %d of %d seats, in %d of %d segments", id, total,
			h.Quantity, len(n), len(h.legs))
	}
	c.checkDocumentSeats(h)
}

// checkDocumentSeats checks that each identity document of a committed hold is assigned to a distinct seat, in the
// sub-hold that the document was sent with (I7).
func (c *checker) checkDocumentSeats(h *holdRow) {
	stand := map[stock.SeatID]bool{}
	for _, leg := range c.w.wides[h.ID].Legs {
		var sent, got []uuid.UUID
		for _, q := range leg.Quotas {
			if isDocument(q) {
				sent = append(sent, q.Key)
			}
		}
		for _, q := range h.Quotas {
			if isDocument(q) && q.Seat.Segment() == leg.Segment {
				got = append(got, q.Key)
				seat := c.w.ledger.segments[segmentKey{leg.Event, leg.Segment}].seats[q.Seat.Index()]
				if stand[q.Seat] || seat == nil || seat.Hold != h.ID {
					c.w.fail("I7: a document of wide hold %.8v is assigned to seat %d, which is not held or has another document",
						h.ID, q.Seat)
				}
				stand[q.Seat] = true
			}
		}
		slices.SortFunc(sent, byID)
		slices.SortFunc(got, byID)
		if !slices.Equal(sent, got) {
			c.w.fail("I7: wide hold %.8v has %d documents for segment %d, but %d are assigned to its seats", h.ID,
				len(sent), leg.Segment, len(got))
		}
	}
	if len(stand) > 0 {
		c.w.seen[SawWideNamed]++
	}
}

// wideOrdered checks that an order is opened only on a live, complete multi-segment hold.
func (c *checker) wideOrdered(id uuid.UUID, code int32) {
	if code != wideDone {
		return
	}
	c.w.seen[SawWideOrdered]++
	h := c.w.ledger.holds[id]
	if h.state != holdHeld || h.Deadline*1000 <= c.w.clock() {
		c.w.fail("an order is opened on wide hold %.8v, which has ended (state %d)", id, h.state)
		return
	}
	c.checkAllSeatsHeld(id)
}

// wideFollowed checks the state change of a multi-segment hold after the owner of one of its sub-holds has polled it.
// The poll may have dropped or expired the hold.
func (c *checker) wideFollowed(before, after stock.WideRow) {
	if before == after {
		return
	}
	c.wideRow(after.Hold)
	switch after.State {
	case stock.HoldDropped:
		c.w.seen[SawWideLeft]++
	case stock.HoldEnded:
		c.w.seen[SawWideExpired]++
		if pr := c.promises[after.Hold]; c.strict && pr.valid(c.w.now+c.w.clockError()) {
			c.failUnlessLost("I3: wide hold %.8v expired %v before the deadline reported to its client", after.Hold,
				pr.until-c.w.now)
		}
	default:
	}
}

// checkLeg checks that a sub-hold (leg) is acquired only for the current attempt of its multi-segment hold, and is not
// freed while the hold or its order needs it.
func (c *checker) checkLeg(op *stock.Op) {
	h := c.w.ledger.holds[op.Hold]
	if op.Kind == stock.KindLeg {
		if h.state != holdTrying || h.try != op.Generation {
			c.w.fail("all or none: a leg is taken for try %d of wide hold %.8v, which has state %d and try %d",
				op.Generation, op.Hold, h.state, h.try)
		}
		c.checkSeatsUnpromised(op)
		return
	}
	if h.state == holdHeld && h.try == op.Generation {
		c.w.fail("all or none: wide hold %.8v is held and loses a leg", op.Hold)
	}
	if o := c.w.ledger.orders[h.Order]; o != nil && (o.State == steps.Paying && !c.seeksSeats(o) ||
		o.State == steps.Paid ||
		o.State == steps.Issued || o.State == steps.Stuck) {
		c.w.fail("I6: seats are freed while their order still needs them: %+v", o)
	}
}

// pendingWideHolds describes a multi-segment hold that is still live or still has seats, or returns "" if there is
// none.
func (c *checker) pendingWideHolds() string {
	for _, s := range c.w.ledger.sortedSegments() {
		for _, seat := range s.seats {
			h := c.w.ledger.holds[seat.Hold]
			if h == nil || !h.wide() || seat.State != stock.Held && seat.State != stock.Paying {
				continue
			}
			return "a leg of wide hold " + seat.Hold.String()[:8] + " is still held"
		}
	}
	for _, h := range c.w.ledger.holds {
		if h.wide() && (h.state == holdTrying || h.state == holdHeld) {
			return "a wide hold is still live"
		}
	}
	return ""
}
