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
	// waitlistTimeout bounds a question about a turn: the event's node answers from memory, and a buyer waits for it.
	waitlistTimeout = 400 * time.Millisecond
	// waitlistBackoff is how long nobody is asked after the event's node has not answered.
	waitlistBackoff = 500 * time.Millisecond
	// keepAliveEvery is how often a look at the categories that are waited for keeps their copy alive.
	keepAliveEvery = time.Second
)

// waitlistState is who asks for returned tickets of an event, at the event's node.
type waitlistState struct {
	backoffUntil atomic.Int64 // until when nobody is asked, Unix ms

	mu   sync.Mutex
	list *returns.Waitlist // guarded by mu; nil until somebody found nothing
	// spaces are the indexes of each segment's places for wheelchair users; guarded by mu.
	spaces map[stock.SegmentNo][]int32
	open   uint64 // the line is for these allocations, which everybody may buy from; guarded by mu
}

// report tells the line what is free in a segment.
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

// Awaited are the categories of an event that somebody waits for, as a mask. It looks at memory only.
func (n *Node) Awaited(event stock.EventID) uint64 {
	b := n.availability.get(event)
	if now := time.Now(); now.UnixMilli()-b.used.Load() > keepAliveEvery.Milliseconds() {
		n.keepReplicated(b, now)
	}
	return b.awaited.Load()
}

// Turn tells the line of an event something about somebody, and gives its answer. It is not known while the event's
// node does not answer: then holds are tried as if nobody waited.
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
		n.log.Debug("the event's node does not say whose turn it is", "event", event, "node", node.NodeID, "error", err)
		a.backoffUntil.Store(time.Now().Add(waitlistBackoff).UnixMilli())
	}
	return turn, err == nil
}

// TellTurn does the same without an answer, and without waiting.
func (n *Node) TellTurn(event stock.EventID, w returns.Message) {
	n.tasks.Go(func() { n.Turn(n.ctx, event, w) })
}

// turnLocal is Turn at the event's node.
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

// initWaitlist makes the event's line, with what is free now, when it is not there yet. It fails for an unknown event.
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

// newWaitlist makes an event's line, and finds the places for wheelchair users.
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

// holdOutcome says what became of a hold: whether it has ended, and whether it was paid then.
func (n *Node) holdOutcome(ctx context.Context, hold uuid.UUID) (ended, paid bool) {
	view, found, err := n.Find(ctx, hold)
	if err != nil {
		return false, false // asked again with the next word
	}
	paid = found && view.State == stock.Sold
	return paid || !found, paid
}

func (n *Node) serveReturns(w http.ResponseWriter, r *http.Request) {
	event, err := strconv.ParseInt(r.PathValue("event"), 10, 32)
	var in returns.Message
	if err != nil {
		http.Error(w, "not an event", http.StatusBadRequest)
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
