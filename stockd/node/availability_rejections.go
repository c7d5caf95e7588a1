package node

import (
	"maps"
	"slices"
	"time"

	"ticketrush/stockd/stock"
)

// A rush empties a segment several times faster than reports arrive. So a node also learns from the refusals that it
// gets: for the same kind of ask, that segment goes to the end of the list. It is still asked when all others refuse.

const (
	// rejectionTTL is how long a refusal counts. By then a report has arrived.
	rejectionTTL = 500 * time.Millisecond
	// rejectionsMax bounds the refusals that a board remembers.
	rejectionsMax = 4096
)

// rejection is a segment that had no seats for a kind of ask.
type rejection struct {
	key     bestKey
	segment stock.SegmentNo
}

// recordRejection remembers an answer that says that a segment lacks the best seats for a command.
func (n *Node) recordRejection(cmd *stock.Command, code stock.Code) {
	ask := cmd.Ask
	if code != stock.CodeAllHeld && code != stock.CodeNotTogether || cmd.Kind != stock.KindHold {
		return
	}
	if len(ask.Seats) > 0 || ask.Accessible > 0 || ask.Orphans == stock.OrphansNever {
		return // others of the same key may fit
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

// expireRejections drops the refusals that reports have overtaken. Called with mu held.
func (b *availability) expireRejections(now time.Time) {
	maps.DeleteFunc(b.rejections, func(_ rejection, at time.Time) bool { return now.Sub(at) >= rejectionTTL })
}

// sortRejectedLast returns a copy of a list with the segments that have refused at its end. Called with mu held.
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
