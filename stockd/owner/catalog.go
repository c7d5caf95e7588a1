package owner

import (
	"cmp"
	"slices"

	"ticketrush/stockd/stock"
)

// segmentLoad is an in-flight read of one segment from the ledger, with the requests waiting for it. Reads are
// numbered, and only the result with this read's number is accepted, because an earlier read may lack later commits.
type segmentLoad struct {
	no       uint64
	requests []*request
}

// loadOnDemand loads the segment that r needs and queues r until it arrives. A segment can be missing because its event
// has ended or is newer than this node's catalog.
func (c *Core) loadOnDemand(t *tenure, r *request) {
	ref := SegmentRef{r.cmd.Event, r.cmd.Segment, t.part}
	w := t.loads[ref]
	if w == nil {
		c.lastLoadNo++
		w = &segmentLoad{no: c.lastLoadNo}
		t.loads[ref] = w
		c.emit(LoadSegments{No: w.no, Parts: []PartEpoch{{t.part, t.epoch}}, Segments: []SegmentRef{ref}})
	}
	if len(w.requests) >= c.cfg.QueueMax {
		c.reject(r, c.waitReason(t.part))
		return
	}
	w.requests = append(w.requests, r)
}

// finishSegmentLoad applies the result of the LoadSegments effect with the given load number. It requeues the waiting
// requests, or rejects them as retryable if their segment was not loaded.
func (c *Core) finishSegmentLoad(t *tenure, no uint64, loaded []LoadedSegment) {
	for _, l := range loaded {
		if w := t.loads[SegmentRef{l.Event, l.Segment, t.part}]; w != nil && w.no == no {
			t.add([]LoadedSegment{l})
		}
	}
	for _, ref := range t.sortedLoads() {
		w := t.loads[ref]
		if w.no != no {
			continue
		}
		delete(t.loads, ref)
		for _, r := range w.requests {
			if t.segment(ref.Event, ref.Segment) == nil {
				c.reject(r, ProblemMoving)
			} else {
				c.enqueue(r)
			}
		}
	}
}

func (t *tenure) sortedLoads() []SegmentRef {
	refs := make([]SegmentRef, 0, len(t.loads))
	for ref := range t.loads {
		refs = append(refs, ref)
	}
	slices.SortFunc(refs, func(a, b SegmentRef) int {
		return cmp.Or(cmp.Compare(a.Event, b.Event), cmp.Compare(a.Segment, b.Segment))
	})
	return refs
}

// takeLoadWaiters abandons all segment loads and returns the requests that were waiting for them.
func (t *tenure) takeLoadWaiters() (requests []*request) {
	for _, ref := range t.sortedLoads() {
		requests = append(requests, t.loads[ref].requests...)
	}
	clear(t.loads)
	return requests
}

// updateCatalog replaces the set of segments to keep in memory, then loads and evicts segments to match.
func (c *Core) updateCatalog(in Segments) {
	clear(c.catalog)
	for p := range c.parts {
		c.parts[p].stocked = false
	}
	var parts []stock.PartitionID
	for _, ref := range in.All {
		if len(c.catalog[ref.Part]) == 0 {
			parts = append(parts, ref.Part)
		}
		c.catalog[ref.Part] = append(c.catalog[ref.Part], ref)
		c.parts[ref.Part].stocked = true
	}
	c.loadMissing(parts)
	c.evictSegments()
}

// updateRooms records which partitions host waiting rooms.
func (c *Core) updateRooms(in Rooms) {
	for p := range c.parts {
		c.parts[p].room = false
	}
	for _, p := range in.Parts {
		c.parts[p].room = true
	}
}

// loadMissing starts loading the segments of the given partitions that should be in memory but are not. It skips
// partitions that this node does not serve.
func (c *Core) loadMissing(parts []stock.PartitionID) {
	slices.Sort(parts)
	load := LoadSegments{No: c.lastLoadNo + 1}
	for _, p := range parts {
		t := c.parts[p].tenure
		if t == nil || c.parts[p].state != serving {
			continue
		}
		found := false
		for _, ref := range c.catalog[p] {
			if t.segment(ref.Event, ref.Segment) == nil && t.loads[ref] == nil {
				t.loads[ref] = &segmentLoad{no: load.No}
				load.Segments = append(load.Segments, ref)
				found = true
			}
		}
		if found {
			load.Parts = append(load.Parts, PartEpoch{p, t.epoch})
		}
	}
	if len(load.Parts) > 0 {
		c.lastLoadNo = load.No
		c.emit(load)
	}
}

// evictSegments removes segments that are not in the catalog and have no active holds, unsettled operations or
// unreported changes.
func (c *Core) evictSegments() {
	for p := range c.parts {
		t := c.parts[p].tenure
		if t == nil || c.parts[p].state != serving {
			continue
		}
		t.segments = slices.DeleteFunc(t.segments, func(s *segment) bool {
			wanted := slices.Contains(c.catalog[t.part], SegmentRef{s.event, s.no, t.part})
			if wanted || t.ended || s.unsettled > 0 || s.changed {
				return false
			}
			quiet := false
			c.callEngine(t, func() {
				n := s.engine.Counts()
				quiet = n.Held == 0 && n.Paying == 0
			})
			return quiet
		})
	}
}
