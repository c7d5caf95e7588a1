package owner

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// tenure is the state of a partition during one period of ownership, from claim to release or drop. Operations refer to
// their tenure, so that a late flush result is applied to the state that produced it, never to that of a later tenure.
type tenure struct {
	part       stock.PartitionID
	epoch      int64
	seq        int64 // last sequence number used
	since      time.Duration
	segments   []*segment // sorted by event and segment number
	busy       map[uuid.UUID]struct{}
	holdQueues map[uuid.UUID][]*request    // commands waiting for their hold's in-flight operation
	unsettled  int                         // operations applied but not yet settled
	loads      map[SegmentRef]*segmentLoad // segment loads in flight
	rate       rateTracker
	counted    bool // included in Core.handovers
	ended      bool
}

type segment struct {
	event     stock.EventID
	no        stock.SegmentNo
	engine    Engine
	changed   bool
	allots    bool // an allocation move is in flight; a report now would carry its Seq but not its result
	unsettled int  // operations applied but not yet settled
}

func newTenure(claim Claim, now time.Duration) *tenure {
	return &tenure{
		part: claim.Part, epoch: claim.Epoch, seq: claim.Seq, since: now,
		busy: map[uuid.UUID]struct{}{}, holdQueues: map[uuid.UUID][]*request{}, loads: map[SegmentRef]*segmentLoad{},
	}
}

func (t *tenure) segment(event stock.EventID, no stock.SegmentNo) *segment {
	at, ok := slices.BinarySearchFunc(t.segments, segment{event: event, no: no}, func(s *segment, want segment) int {
		return cmp.Or(cmp.Compare(s.event, want.event), cmp.Compare(s.no, want.no))
	})
	if !ok {
		return nil
	}
	return t.segments[at]
}

// findHold returns the committed hold with the given ID and its segment. The segment is nil if there is no such hold.
func (t *tenure) findHold(id uuid.UUID) (*segment, stock.HoldView) {
	for _, s := range t.segments {
		if view, ok := s.engine.Hold(id); ok {
			return s, view
		}
	}
	return nil, stock.HoldView{}
}

// add inserts loaded segments, ignoring those that are already present.
func (t *tenure) add(loaded []LoadedSegment) {
	for _, l := range loaded {
		if t.segment(l.Event, l.Segment) != nil {
			continue
		}
		t.segments = append(t.segments, &segment{event: l.Event, no: l.Segment, engine: l.Engine, changed: true})
		slices.SortFunc(t.segments, func(a, b *segment) int {
			return cmp.Or(cmp.Compare(a.event, b.event),
				cmp.Compare(a.no, b.no))
		})
	}
}

// drop ends this node's current tenure (period of ownership) of p, if any, and allows a new claim at retryAt. Unsent
// requests are queued for the next tenure; in-flight requests are resolved when their batch returns.
func (c *Core) drop(p stock.PartitionID, retryAt time.Duration) {
	part := &c.parts[p]
	if t := part.tenure; t != nil {
		c.endTenure(t)
		if part.state == serving || part.state == draining || part.state == releasing {
			c.emit(Serving{Parts: []PartEpoch{{p, t.epoch}}})
		}
		if t.counted {
			c.handovers--
		}
		if part.state == draining {
			c.draining--
		}
		for _, r := range c.takeUnsent(t) {
			c.enqueue(r)
		}
		if t.unsettled > 0 {
			part.previous = t
		}
	}
	part.state, part.tenure, part.retryAt = idle, nil, retryAt
	c.claimAt = min(c.claimAt, max(retryAt, c.now.Mono))
	if !c.wanted(p) {
		c.rejectQueued(p, ProblemMoving)
	}
}

func (c *Core) endTenure(t *tenure) {
	if t.ended {
		panic("owner: a tenure ended twice")
	}
	t.ended = true
}

// takeUnsent removes and returns the requests of t that are not in an in-flight batch, in arrival order.
func (c *Core) takeUnsent(t *tenure) []*request {
	l := c.lane(t.part)
	var requests []*request
	l.pending = slices.DeleteFunc(l.pending, func(o *operation) bool {
		if o.tenure != t {
			return false
		}
		c.finishOp(o)
		if o.request != nil {
			requests = append(requests, o.request)
		}
		return true
	})
	if len(l.pending) == 0 {
		l.lingering = false
	}
	for _, queue := range t.holdQueues {
		requests = append(requests, queue...)
	}
	clear(t.holdQueues)
	requests = append(requests, t.takeLoadWaiters()...)
	slices.SortFunc(requests, byArrival)
	return requests
}

// dropAndReload raises an alarm and drops the partition, so that it is claimed and loaded again with exponential
// backoff.
func (c *Core) dropAndReload(t *tenure, kind, text string) {
	c.alarm(t.part, kind, text)
	part := &c.parts[t.part]
	if part.tenure != t {
		return
	}
	wait := min(reloadBackoffMin<<min(part.failures, 10), reloadBackoffMax)
	part.failures++
	c.drop(t.part, c.now.Mono+wait)
}

// callEngine runs f and reports whether it returned without panicking. Every engine call must go through it. A panic
// discards only that partition's in-memory state, which is then reloaded from the ledger.
func (c *Core) callEngine(t *tenure, f func()) (ok bool) {
	defer func() {
		if cause := recover(); cause != nil {
			ok = false
			c.dropAndReload(t, "panic", fmt.Sprint(cause))
		}
	}()
	f()
	return true
}
