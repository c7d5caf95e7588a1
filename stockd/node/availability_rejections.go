package node

import (
	"maps"
	"slices"
	"time"

	"ticketrush/stockd/stock"
)

// Under heavy load a segment sells out faster than reports arrive, so a node also learns from rejected holds. A segment
// that rejected a hold is tried last for similar requests.

const (
	// rejectionTTL is how long a rejection is remembered. A newer report has arrived by then.
	rejectionTTL = 500 * time.Millisecond
	// rejectionsMax is the maximum number of rejections remembered per event.
	rejectionsMax = 4096
)

// rejection records that a segment recently had no suitable seats for one kind of best-available request, so that
// similar requests try that segment last.
type rejection struct {
	key     bestKey
	segment stock.SegmentNo
}

// recordRejection remembers that cmd's segment had no suitable seats, if the result code indicates such a shortage.
func (n *Node) recordRejection(cmd *stock.Command, code stock.Code) {
	ask := cmd.Ask
	if code != stock.CodeAllHeld && code != stock.CodeNotTogether || cmd.Kind != stock.KindHold {
		return
	}
	if len(ask.Seats) > 0 || ask.Accessible > 0 || ask.Orphans == stock.OrphansNever {
		return // other requests with the same key may still succeed
	}
	if e, ok := n.Catalog().ByNumber(cmd.Event); ok {
		n.availability.get(cmd.Event).addRejection(rejection{bestKeyOf(e, ask), cmd.Segment}, time.Now())
	}
}

func (b *availability) addRejection(r rejection, now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if _, known := b.rejections[r]; known || len(b.rejections) >= rejectionsMax {
		return
	}
	b.rejections[r] = now
	if list, known := b.best[r.key]; known {
		b.best[r.key] = b.sortRejectedLast(r.key, list)
	}
}

// expireRejections removes the rejections older than rejectionTTL. b.mu must be held.
func (b *availability) expireRejections(now time.Time) {
	maps.DeleteFunc(b.rejections, func(_ rejection, at time.Time) bool { return now.Sub(at) >= rejectionTTL })
}

// sortRejectedLast returns a copy of list with the segments moved to the end that recently had no seats for the kind of
// request that key describes. b.mu must be held.
func (b *availability) sortRejectedLast(key bestKey, list []stock.SegmentNo) []stock.SegmentNo {
	var first, last []stock.SegmentNo
	for _, no := range list {
		if _, refused := b.rejections[rejection{key, no}]; refused {
			last = append(last, no)
		} else {
			first = append(first, no)
		}
	}
	return slices.Concat(first, last)
}
