package node

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/chart"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/returns"
	"ticketrush/stockd/stock"
)

const (
	// waitlistTimeout is the timeout of a waitlist request. It is short because the event node responds from memory and a
	// buyer is waiting.
	waitlistTimeout = 400 * time.Millisecond
	// waitlistBackoff is how long the waitlist is bypassed after a request to the event node fails.
	waitlistBackoff = 500 * time.Millisecond
	// keepAliveEvery limits how often Awaited marks an event's availability as used.
	keepAliveEvery = time.Second
)

// waitlistState holds an event's waitlist for returned tickets. Only the event node creates the list.
type waitlistState struct {
	backoffUntil atomic.Int64 // end of the backoff after a failed request, Unix ms

	mu   sync.Mutex
	list *returns.Waitlist // guarded by mu; nil until the first message
	// spaces holds the seat indexes of each segment's wheelchair spaces; guarded by mu.
	spaces map[stock.SegmentNo][]int32
	open   uint64 // mask of the unrestricted allocations, which the waitlist covers; guarded by mu
}

// report passes a segment's free stock to the waitlist, if there is one.
func (a *waitlistState) report(s *owner.SegmentState) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.list == nil {
		return
	}
	r := returns.Report{Segment: s.Segment, Free: s.CountsIn(a.open).Free, Run: s.RunIn(a.open)}
	for _, i := range a.spaces[s.Segment] {
		if int(i/4) < len(s.Seats) && s.SeatIn(int(i), a.open) == stock.Available {
			r.Spaces++
		}
	}
	a.list.Report(r)
}

// Awaited returns the bit mask of an event's price categories for which visitors are on the waitlist. It does no I/O.
func (n *Node) Awaited(event stock.EventID) uint64 {
	b := n.availability.get(event)
	if now := time.Now(); now.UnixMilli()-b.used.Load() > keepAliveEvery.Milliseconds() {
		n.keepReplicated(b, now)
	}
	return b.awaited.Load()
}

// Turn sends a request or notification to an event's waitlist, and returns the waitlist's decision on whether the
// visitor may attempt a hold now. The known result is false if the node that runs the waitlist is unreachable; the
// caller should then attempt the hold as if the waitlist were empty.
func (n *Node) Turn(ctx context.Context, event stock.EventID, w returns.Message) (turn returns.Turn, known bool) {
	node, self := n.EventNode(event)
	if self {
		return n.turnLocal(ctx, event, w)
	}
	a := &n.availability.get(event).waitlist
	if time.Now().UnixMilli() < a.backoffUntil.Load() {
		return turn, false
	}
	err := n.peers.post(ctx, node.node(), fmt.Sprintf("/internal/v1/returns/%d", event), w, &turn, waitlistTimeout)
	if err != nil {
		n.log.Debug("waitlist request to the event node failed", "event", event, "node", node.NodeID, "error", err)
		a.backoffUntil.Store(time.Now().Add(waitlistBackoff).UnixMilli())
	}
	return turn, err == nil
}

// TellTurn sends a message to an event's waitlist like Turn, but in the background, and discards the result.
func (n *Node) TellTurn(event stock.EventID, w returns.Message) {
	n.tasks.Go(func() { n.Turn(n.ctx, event, w) })
}

// turnLocal handles a waitlist message on the node that runs the event's waitlist; see Turn.
func (n *Node) turnLocal(ctx context.Context, event stock.EventID, w returns.Message) (turn returns.Turn, known bool) {
	b := n.availability.get(event)
	if !n.initWaitlist(b) {
		return turn, false
	}
	a := &b.waitlist
	a.mu.Lock()
	hold, open := a.list.Open(w.Asker.Tid)
	a.mu.Unlock()
	ended, paid := false, false
	if open && w.Say == returns.Asks {
		ended, paid = n.holdOutcome(ctx, hold)
	}
	a.mu.Lock()
	if ended {
		a.list.Ended(w.Asker.Tid, hold, paid)
	}
	now := time.Now()
	turn = a.list.Hear(now, w)
	awaited := a.list.Awaited(now)
	a.mu.Unlock()
	if b.awaited.Swap(awaited) != awaited {
		b.mu.Lock()
		b.notifyChanged()
		b.mu.Unlock()
	}
	return turn, true
}

// initWaitlist creates the event's waitlist if needed, and seeds it with the current free stock. It returns false if
// the event is unknown.
func (n *Node) initWaitlist(b *availability) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	e, ok := n.Catalog().ByNumber(b.event)
	if !ok {
		return false
	}
	a := &b.waitlist
	a.mu.Lock()
	if a.list == nil {
		a.list, a.spaces = newWaitlist(e)
	}
	was := a.open
	a.open = e.Open()
	a.mu.Unlock()
	if was != e.Open() {
		for _, s := range b.segments {
			a.report(&s.state)
		}
	}
	return true
}

// newWaitlist returns an empty waitlist for e, and the seat indexes of its wheelchair spaces by segment.
func newWaitlist(e *Event) (*returns.Waitlist, map[stock.SegmentNo][]int32) {
	places, spaces := make([]returns.Place, 0, len(e.Segments)), map[stock.SegmentNo][]int32{}
	for i := range e.Segments {
		s := &e.Segments[i]
		for k := range s.Seats {
			if s.Seats[k].Flags&chart.FlagAccessible != 0 {
				spaces[s.No] = append(spaces[s.No], int32(k))
			}
		}
		places = append(places, returns.Place{
			No: s.No, Home: s.Home, Area: s.Area, Categories: s.Categories, Unsold: s.Unsold, Spaces: spaces[s.No] != nil,
		})
	}
	return returns.NewWaitlist(places), spaces
}

// holdOutcome reports whether a hold has ended, and whether it was paid.
func (n *Node) holdOutcome(ctx context.Context, hold uuid.UUID) (ended, paid bool) {
	view, found, err := n.Find(ctx, hold)
	if err != nil {
		return false, false // retried with the visitor's next request
	}
	paid = found && view.State == stock.Sold
	return paid || !found, paid
}

func (n *Node) serveReturns(w http.ResponseWriter, r *http.Request) {
	event, err := strconv.ParseInt(r.PathValue("event"), 10, 32)
	var in returns.Message
	if err != nil {
		http.Error(w, "invalid event number", http.StatusBadRequest)
		return
	}
	if !readJSON(w, r, &in) {
		return
	}
	turn, known := n.turnLocal(r.Context(), stock.EventID(event), in)
	if !known {
		http.Error(w, "the event is not known", http.StatusNotFound)
		return
	}
	writeJSON(w, turn)
}
