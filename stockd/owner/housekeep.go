package owner

import (
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// sweep expires overdue holds, and requests ledger checks for the sub-holds (legs) that are due for one. It is only
// cleanup: the engine enforces deadlines when it applies a command.
//
// Timers fire on whole seconds, so sweep normally runs once per second. Each sweep does a bounded amount of work, and
// the next one runs sooner if it found work or skipped a segment.
func (c *Core) sweep() {
	second := c.now.Wall / 1000
	if c.sweepDone && second == c.sweptIn {
		return
	}
	c.sweepDone, c.sweptIn = true, second
	var legs []Leg
	for p := range c.parts {
		t := c.parts[p].tenure
		if t == nil {
			continue
		}
		for _, s := range t.segments {
			if t.ended || !c.ready(t.part) {
				c.sweepDone = false
				break
			}
			c.callEngine(t, func() {
				c.expire(t, s)
				for _, leg := range s.engine.Legs(c.now.Wall, legsMax-len(legs)) {
					legs = append(legs, Leg{s.event, s.no, leg})
				}
			})
		}
	}
	if len(legs) > 0 {
		c.sweepDone = c.sweepDone && len(legs) < legsMax
		c.emit(FollowLegs{Legs: legs})
	}
}

// expire starts expiring up to expireMax of a segment's overdue holds, unless the lane has a backlog.
func (c *Core) expire(t *tenure, s *segment) {
	if len(c.lane(t.part).pending) >= 2*c.cfg.BatchMax {
		c.sweepDone = false
		return
	}
	for _, hold := range s.engine.Due(c.now.Wall, expireMax) {
		c.sweepDone = false
		if _, busy := t.busy[hold]; busy {
			continue
		}
		effect := s.engine.Apply(stock.Command{Kind: stock.KindExpire, Event: s.event, Segment: s.no, Hold: hold}, c.now.Wall)
		if effect.Op != nil {
			c.enqueueOp(&operation{op: effect.Op, tenure: t, segment: s})
		}
	}
}

// reportChanged emits the state of each served segment that changed since the last report.
func (c *Core) reportChanged() {
	var changed []SegmentState
	for p := range c.parts {
		part := &c.parts[p]
		if part.state != serving && part.state != draining {
			continue
		}
		t := part.tenure
		for _, s := range t.segments {
			if !s.changed || t.ended || s.allots {
				continue
			}
			s.changed = false
			if state, ok := c.segmentState(t, s); ok {
				changed = append(changed, state)
			}
		}
	}
	if len(changed) > 0 {
		c.emit(Changed{Segments: changed})
	}
}

// segmentState returns a snapshot of s. It returns false if the engine panicked.
func (c *Core) segmentState(t *tenure, s *segment) (state SegmentState, ok bool) {
	ok = c.callEngine(t, func() {
		state = SegmentState{
			Event: s.event, Segment: s.no, Part: t.part, Epoch: t.epoch, Seq: t.seq, Counts: s.engine.Counts(),
			Run: s.engine.LargestRun(), Seats: stock.Pack(s.engine.States(nil)),
		}
		state.Lots, state.Allocations = s.engine.Lots()
	})
	return state, ok
}

// markAllChanged includes every segment in the next report, for example because a different node now aggregates the
// counts.
func (c *Core) markAllChanged() {
	for p := range c.parts {
		if t := c.parts[p].tenure; t != nil {
			for _, s := range t.segments {
				s.changed = true
			}
		}
	}
}

// ReportAll makes the next Changed effect include every served segment.
func (c *Core) ReportAll() { c.markAllChanged() }

// Hold returns a committed hold from memory. The stale result is true if this node may no longer be the owner. A hold
// that is not found may still exist; only the ledger can confirm its absence.
func (c *Core) Hold(id uuid.UUID) (view stock.HoldView, stale, ok bool) {
	t := c.parts[stock.CoordinatorOf(id)].tenure
	if t == nil {
		return stock.HoldView{}, true, false
	}
	c.callEngine(t, func() {
		var s *segment
		s, view = t.findHold(id)
		ok = s != nil
	})
	return view, !c.leaseValid() || t.ended, ok
}

// Segment returns a snapshot of a segment, and false if the segment is not in memory.
func (c *Core) Segment(event stock.EventID, no stock.SegmentNo) (SegmentState, bool) {
	t := c.parts[stock.PartitionOf(event, no)].tenure
	if t == nil {
		return SegmentState{}, false
	}
	s := t.segment(event, no)
	if s == nil {
		return SegmentState{}, false
	}
	return c.segmentState(t, s)
}

// Engine returns a segment's engine, or nil if the segment is not in memory. The simulator compares it with the ledger.
func (c *Core) Engine(event stock.EventID, no stock.SegmentNo) Engine {
	if t := c.parts[stock.PartitionOf(event, no)].tenure; t != nil {
		if s := t.segment(event, no); s != nil {
			return s.engine
		}
	}
	return nil
}

// StalePin is a hold that has been reserved (pinned) for a payment attempt for longer than expected.
type StalePin struct {
	Event   stock.EventID
	Segment stock.SegmentNo
	stock.Pin
}

// StalePins returns up to limit pins created at or before olderThan (Unix ms). Pins inherited from a previous owner
// always qualify.
func (c *Core) StalePins(olderThan int64, limit int) []StalePin {
	var pins []StalePin
	for p := range c.parts {
		if c.parts[p].state != serving {
			continue
		}
		t := c.parts[p].tenure
		for _, s := range t.segments {
			if t.ended {
				break
			}
			var found []stock.Pin
			c.callEngine(t, func() { found = s.engine.Pins(olderThan) })
			for _, pin := range found {
				if len(pins) == limit {
					return pins
				}
				pins = append(pins, StalePin{s.event, s.no, pin})
			}
		}
	}
	return pins
}

// LaneStatus is a snapshot of one lane (flush connection).
type LaneStatus struct {
	Pending  int  `json:"pending"`
	InFlight int  `json:"in_flight"`
	Unknown  bool `json:"unknown"`
	Resends  int  `json:"resends"`
}

// Status summarizes the state of a Core for monitoring.
type Status struct {
	Node      string        `json:"node"`
	Session   int64         `json:"session"`
	Promising bool          `json:"promising"`
	Promise   time.Duration `json:"promise_ns"` // time left on the lease
	Members   []string      `json:"members"`
	Wanted    int           `json:"wanted"`
	Serving   int           `json:"serving"`
	Moving    int           `json:"moving"` // partitions that are claiming, loading, draining or releasing
	Segments  int           `json:"segments"`
	Waiting   int           `json:"waiting"` // unanswered requests
	Lanes     []LaneStatus  `json:"lanes"`
	Frozen    bool          `json:"frozen"`
	Hot       int           `json:"hot"` // partitions exempt from rebalancing because of a traffic burst
	Draining  bool          `json:"draining"`
}

// Balanced reports whether the node has a valid lease, serves as many partitions as it should, and has none in
// transition.
func (s Status) Balanced() bool {
	return s.Promising && s.Moving == 0 && s.Serving == s.Wanted && !s.Draining
}

// Status returns a summary of the core's current state.
func (c *Core) Status() Status {
	s := Status{
		Node: c.cfg.Node, Session: c.session.id, Promising: c.leaseValid(), Promise: max(c.session.deadline-c.now.Mono, 0),
		Members: append([]string(nil), c.members...), Waiting: c.open, Frozen: c.frozen, Draining: c.closing,
	}
	for p := range c.parts {
		part := &c.parts[p]
		if c.wanted(stock.PartitionID(p)) {
			s.Wanted++
		}
		switch part.state {
		case serving:
			s.Serving++
			s.Segments += len(part.tenure.segments)
			if part.tenure.rate.exempt(c.now.Mono, c.cfg.HotRate, c.cfg.HotStay) {
				s.Hot++
			}
		case claiming, loading, draining, releasing:
			s.Moving++
		case idle:
		}
	}
	for i := range c.lanes {
		l := &c.lanes[i]
		status := LaneStatus{Pending: len(l.pending), Unknown: l.unknown}
		if l.inFlight != nil {
			status.Resends = l.inFlight.sends - 1
			for _, w := range l.inFlight.works {
				status.InFlight += len(w)
			}
		}
		s.Lanes = append(s.Lanes, status)
	}
	return s
}
