package node

import (
	"ticketrush/stockd/internal/catalog"
	"ticketrush/stockd/stock"
)

// BestSegments returns the segments that can probably satisfy ask, best score first. It omits those whose last report
// shows too few free or adjacent seats. If that leaves none, it still returns the best candidates, because only an
// owner can give a final result. The caller must not modify the slice.
func (n *Node) BestSegments(event stock.EventID, ask stock.Ask) []stock.SegmentNo {
	e, ok := n.Catalog().ByNumber(event)
	if !ok {
		return nil
	}
	key := bestKeyOf(e, ask)
	if e.Over(n.Now()) { // no reports would invalidate the cache
		return n.bestSegments(key)
	}
	return n.availabilityOf(event).cachedBest(key, func() []stock.SegmentNo { return n.bestSegments(key) })
}

func (n *Node) bestSegments(key bestKey) []stock.SegmentNo {
	e := key.event
	counts, _, _ := n.CountsIn(e.Number, key.allocations)
	areas := catalog.OnlyAreas(e, key.categories)
	tight := n.availabilityOf(e.Number).segmentsWithoutRun(key.run, key.allocations)
	var adjacent, enough, all []stock.SegmentNo
	for _, no := range catalog.RankedSegments(e) {
		s := e.Segment(no)
		if key.categories != 0 && s.Categories&key.categories == 0 || s.Area && !areas || s.Home != no {
			continue
		}
		c, known := e.Area(no, counts)
		if !known || c.Capacity > 0 {
			all = append(all, no)
		}
		if !known || c.Free >= key.quantity {
			enough = append(enough, no)
			if !tight[no] {
				adjacent = append(adjacent, no)
			}
		}
	}
	switch {
	case len(adjacent) > 0:
		return adjacent
	case len(enough) > 0:
		return enough
	}
	return all[:min(len(all), 3)]
}

// minAdjacentSeats returns the shortest run of free seats that can satisfy ask, or 0 if any seats will do.
func minAdjacentSeats(ask stock.Ask) int32 {
	switch {
	case ask.Together == stock.TogetherAny || ask.Accessible > 0:
		return 0
	case ask.Together == stock.TogetherRequired:
		return ask.Quantity
	}
	return min(ask.Quantity, 2) // a larger party may be split over two rows, but never into single seats
}
