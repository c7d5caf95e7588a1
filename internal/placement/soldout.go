package placement

import (
	"slices"
	"sync"
	"time"

	"ticketrush/stockd/stock"
)

// SoldOutTTL limits the caching of a sold-out response, because a refund can make the segment available again.
const SoldOutTTL = time.Second

// classifyShortage decides between CodeSoldOut and CodeAllHeld ("try again") for the request as a whole, and returns
// other rejections unchanged. An owner cannot decide this: it does not see other segments, and it counts seats that
// have no price or belong to other allocations as free.
func (at *attempt) classifyShortage(req *Request, a stock.Answer) stock.Answer {
	switch {
	case a.Code != stock.CodeSoldOut && a.Code != stock.CodeAllHeld:
	case req.Segments != nil:
		if a.Code == stock.CodeAllHeld && at.event.HasAllocations && at.isSoldOut(req) {
			return stock.Answer{Code: stock.CodeSoldOut}
		}
	case at.allSegmentsSoldOut(req):
		return stock.Answer{Code: stock.CodeSoldOut}
	default:
		a.Code = stock.CodeAllHeld
	}
	return a
}

// isSoldOut reports whether every segment that could serve req is known to be sold out. It queries no owner.
func (at *attempt) isSoldOut(req *Request) bool {
	segments := req.Segments
	for _, p := range req.Parts {
		segments = append(segments, p.Segment)
	}
	if segments == nil {
		return at.allSegmentsSoldOut(req)
	}
	counts, stale := at.backend.Counts(at.event, req.Ask.Allocations)
	return !stale && !slices.ContainsFunc(segments, func(no stock.SegmentNo) bool {
		c, known := counts[no]
		return !known || c.Sold != c.Capacity
	})
}

// allSegmentsSoldOut reports whether every segment that could serve a best-available request is sold out, according to
// either its owner's cached response or the published counts. Both reflect only committed sales.
func (at *attempt) allSegmentsSoldOut(req *Request) bool {
	ev := &at.event
	counts, stale := at.backend.Counts(at.event, req.Ask.Allocations)
	for seg := range ev.primaries() {
		if !req.covers(ev, seg) || (req.Ask.Categories != 0 && seg.Categories&req.Ask.Categories == 0) ||
			at.soldOut.contains(ev, seg.No, at.now()) {
			continue
		}
		if c, known := counts[seg.No]; !known || stale || c.Sold != c.Capacity {
			return false
		}
	}
	return true
}

// soldOutCache records the segments whose owners recently responded with CodeSoldOut. Each such response costs a
// flush, so without the cache every late buyer would load the ledger. It has at most one entry per segment.
type soldOutCache struct {
	mu      sync.Mutex
	entries map[soldOutKey]soldOutEntry // guarded by mu
}

type soldOutKey struct {
	event   stock.EventID
	segment stock.SegmentNo
}

type soldOutEntry struct {
	added        time.Time
	eventVersion int32
}

func (c *soldOutCache) add(ev *Event, segment stock.SegmentNo, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries == nil {
		c.entries = map[soldOutKey]soldOutEntry{}
	}
	c.entries[soldOutKey{ev.Number, segment}] = soldOutEntry{now, ev.Version}
}

// contains reports whether the segment was added less than SoldOutTTL ago, under the event's current version.
func (c *soldOutCache) contains(ev *Event, segment stock.SegmentNo, now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	entry, ok := c.entries[soldOutKey{ev.Number, segment}]
	return ok && entry.eventVersion == ev.Version && now.Sub(entry.added) < SoldOutTTL
}
