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
	// refusedFor is how long a refusal counts. By then a report has arrived.
	refusedFor = 500 * time.Millisecond
	// refusalsMax bounds the refusals that a board remembers.
	refusalsMax = 4096
)

// refusal is a segment that had no seats for a kind of ask.
type refusal struct {
	key     bestKey
	segment stock.SegmentNo
}

// noteRefusal remembers an answer that says that a segment lacks the best seats for a command.
func (n *Node) noteRefusal(cmd *stock.Command, code stock.Code) {
	ask := cmd.Ask
	if code != stock.CodeAllHeld && code != stock.CodeNotTogether || cmd.Kind != stock.KindHold {
		return
	}
	if len(ask.Seats) > 0 || ask.Accessible > 0 || ask.Orphans == stock.OrphansNever {
		return // others of the same key may fit
	}
	if e, ok := n.Catalog().ByNumber(cmd.Event); ok {
		n.boards.get(cmd.Event).refuse(refusal{bestKeyOf(e, ask), cmd.Segment}, time.Now())
	}
}

func (b *board) refuse(r refusal, now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if _, known := b.refusals[r]; known || len(b.refusals) >= refusalsMax {
		return
	}
	b.refusals[r] = now
	if list, known := b.best[r.key]; known {
		b.best[r.key] = b.refusersLast(r.key, list)
	}
}

// forgetRefusals drops the refusals that reports have overtaken. Called with mu held.
func (b *board) forgetRefusals(now time.Time) {
	maps.DeleteFunc(b.refusals, func(_ refusal, at time.Time) bool { return now.Sub(at) >= refusedFor })
}

// refusersLast returns a copy of a list with the segments that have refused at its end. Called with mu held.
func (b *board) refusersLast(key bestKey, list []stock.SegmentNo) []stock.SegmentNo {
	var first, last []stock.SegmentNo
	for _, no := range list {
		if _, refused := b.refusals[refusal{key, no}]; refused {
			last = append(last, no)
		} else {
			first = append(first, no)
		}
	}
	return slices.Concat(first, last)
}
