package sim

import (
	"time"

	"ticketrush/internal/placement"
	"ticketrush/stockd/stock"
)

// soldOutMasks returns the combinations of allocations (named shares of the inventory) in which a seated segment or an
// area is sold out in the ledger. A combination is a bit mask m, and bit m of the result is set if none of its
// allocations has anything left to sell. For an area, pass its first segment.
func (c *checker) soldOutMasks(primary segmentKey) (masks uint64) {
	var unsold [allocations]int32
	for _, s := range c.w.ledger.areaOf(primary.event, primary.no) {
		for a, lot := range allocationCounts(s) {
			unsold[a] += lot.Capacity - lot.Sold
		}
		unsold[stock.Public] += s.opened + s.added - s.capacity // the sum is the capacity in transit
	}
	available := uint64(0)
	for a, n := range unsold {
		if n > 0 {
			available |= stock.Allocation(a).Mask()
		}
	}
	for mask := range uint64(1 << allocations) {
		if mask&available == 0 {
			masks |= 1 << mask
		}
	}
	return masks
}

// recordSoldOut records the allocation masks under which s, or its area, is sold out after a commit.
func (c *checker) recordSoldOut(s *segmentRow) {
	primary := segmentKey{s.ref.Event, s.home}
	c.wasSoldOut[primary] |= c.soldOutMasks(primary)
}

// soldOutReported checks a "sold out" result from package placement against each segment that could serve the request.
// The result may come from caches, so the segment need only have been sold out at some earlier time (S1). During
// probeSoldOut, the segment must currently be sold out (S2).
func (c *checker) soldOutReported(cmd *stock.Command) {
	if cmd.Segment == 0 {
		c.w.seen[SawEventSoldOut]++
	}
	mask := max(cmd.Ask.Allocations, stock.Public.Mask())
	for _, ref := range c.w.catalog {
		s := c.w.ledger.segments[segmentKey{ref.Event, ref.Segment}]
		eligible := ref.Segment == cmd.Segment ||
			cmd.Segment == 0 && !s.area && c.w.hallOf(ref.Segment).Categories()&cmd.Ask.Categories != 0
		primary := segmentKey{ref.Event, s.home}
		switch {
		case ref.Event != cmd.Event || !eligible || c.soldOutMasks(primary)>>mask&1 != 0:
		case c.cachesCurrent:
			c.w.fail("S2: sold out is still reported although segment %d of event %d has unsold stock in allocations %b",
				s.home, ref.Event, mask)
		case c.wasSoldOut[primary]>>mask&1 != 0:
			c.w.seen[SawStaleSoldOut]++
		case c.w.plan.moves && s.area: // its total combines counts and a capacity from different moments
		default:
			c.failUnlessLost("S1: sold out is reported although segment %d of event %d never sold out in allocations %b",
				s.home, ref.Event, mask)
		}
	}
}

// probeSoldOut waits for the sold-out caches to expire, and then has every process request one ticket of the whole
// event and of each segment (S2). It creates holds, so it must be the last step of a run.
func (w *World) probeSoldOut() {
	w.run(w.now + placement.SoldOutTTL*101/100) // a process's clock may be slow
	w.check.cachesCurrent = true
	c := &client{w: w, no: len(w.clients)}
	probe := func(p *process, event stock.EventID, no stock.SegmentNo) {
		cmd := stock.Command{Kind: stock.KindHold, Event: event, Segment: no, Request: c.request(), TTL: holdTTL,
			MaxTTL: holdMaxTTL, Ask: stock.Ask{Quantity: 1, Categories: allCategories, Allocations: w.randomAllocations()}}
		p.deliver(func() { p.serve(cmd, func(response) {}) })
	}
	for _, p := range w.alive() {
		probe(p, 1, 0)
		for _, ref := range w.catalog {
			probe(p, ref.Event, ref.Segment)
		}
	}
	w.run(w.now + 100*time.Millisecond)
}
