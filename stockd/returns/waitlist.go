package returns

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/hashicorp/golang-lru/v2/simplelru"

	"ticketrush/stockd/stock"
)

const (
	// Present is how long a visitor stays on the waitlist after their last request.
	Present = 30 * time.Second
	// AskersMax is the maximum number of visitors on a waitlist.
	AskersMax = 100_000
	// reportLag is how long stock stays reserved for a new hold, until the reported counts include it.
	reportLag = 500 * time.Millisecond
	// sweepEvery is the interval at which absent visitors are removed.
	sweepEvery = time.Second
)

// Request describes the tickets that a visitor wants.
type Request struct {
	Categories uint64 `json:"categories"` // mask of acceptable categories
	// Segments lists the acceptable segments, with each area represented by its primary segment. Nil means all segments of
	// seats.
	Segments []stock.SegmentNo `json:"segments,omitempty"`
	Quantity int32             `json:"quantity"`
	// Together means that the party prefers adjacent seats. Apart means that it accepts seats in several segments.
	Together bool `json:"together,omitempty"`
	Apart    bool `json:"apart,omitempty"`
	// Run is the minimum number of adjacent free seats that a segment needs for the party.
	Run int32 `json:"run,omitempty"`
}

// Asker identifies an admitted visitor and their request.
type Asker struct {
	Tid     uuid.UUID `json:"tid"`
	Edition uint16    `json:"edition"`
	Rank    uint64    `json:"rank"` // rank in the waiting room; lower is earlier
	Wish    Request   `json:"wish"`
}

// Turn is the waitlist's decision on whether a visitor may try a hold now, with their position and when to retry.
type Turn struct {
	Allowed bool `json:"allowed,omitempty"`
	// Segments lists the segments that an allowed hold may try. Nil means all.
	Segments []stock.SegmentNo `json:"segments,omitempty"`
	Position int               `json:"position,omitempty"` // starts at 1
	NextAsk  int64             `json:"next_ask_s,omitempty"`
	// LargestRun is the longest run of free seats. It is set only if the hold is denied because enough seats are free, but
	// not adjacent.
	LargestRun int32 `json:"largest_run,omitempty"`
}

// waiter is a visitor on the waitlist.
type waiter struct {
	Asker
	demotion uint64 // sequence number of the last unpaid hold; sorts before rank; 0 for none
	lastSeen time.Time
	waiting  bool      // whether the visitor was turned down and still has no hold
	retried  bool      // whether the visitor has made another request since joining
	heldAt   time.Time // when the visitor got a hold after lastSeen; zero if they did not
	rejections
}

// lastHold records a visitor's most recent hold, and whether an unpaid hold has moved them to the end of the waitlist.
type lastHold struct {
	hold     uuid.UUID // zero once Ended has been called for it
	demotion uint64
}

// Waitlist orders the visitors who wait for returned tickets of one event.
type Waitlist struct {
	segmentStates map[stock.SegmentNo]*segmentState
	pools         []*pool // in segment order
	returns       uint64  // sequence number of the latest return of stock

	order     []*waiter // sorted by compareWaiters
	waiters   map[uuid.UUID]*waiter
	lastHolds *simplelru.LRU[uuid.UUID, lastHold]
	demotions uint64
	swept     time.Time
	awaited   uint64      // mask of awaited categories; may have extra bits until the next sweep
	remaining []remainder // scratch space for decide
}

// NewWaitlist returns an empty waitlist for an event with the given segments. No stock is free until Report is called.
func NewWaitlist(places []Place) *Waitlist {
	l := &Waitlist{segmentStates: map[stock.SegmentNo]*segmentState{}, waiters: map[uuid.UUID]*waiter{}}
	l.lastHolds, _ = simplelru.NewLRU[uuid.UUID, lastHold](AskersMax, nil) // fails only for a size below 1
	l.addSegments(places)
	return l
}

// compareWaiters defines the waitlist order. Visitors who were demoted for an unpaid hold come last; otherwise the
// waiting room's edition and rank decide.
func compareWaiters(a, b *waiter) int {
	return cmp.Or(cmp.Compare(a.demotion, b.demotion), cmp.Compare(a.Edition, b.Edition), cmp.Compare(a.Rank, b.Rank),
		bytes.Compare(a.Tid[:], b.Tid[:]))
}

// requestAttempt records a visitor's request and decides whether they may try a hold now.
func (l *Waitlist) requestAttempt(now time.Time, a Asker) Turn {
	known := l.waiters[a.Tid] != nil
	p, at := l.entryOf(now, a)
	p.retried = known
	t := l.decide(now, p, at)
	if t.Allowed {
		p.recordAttempt(l.returns, t.Segments)
	} else {
		l.markWaiting(p)
	}
	return t
}

// markWaiting marks a visitor as waiting for their price categories, so that other visitors' holds in those categories
// must consult the waitlist first.
func (l *Waitlist) markWaiting(p *waiter) {
	p.waiting = true
	l.awaited |= p.Wish.Categories
}

// recordRejection records that a hold found no tickets, adds the visitor if needed, and returns their position. Until
// their next request, matching stock that is free or returned is reserved for them.
func (l *Waitlist) recordRejection(now time.Time, a Asker) Turn {
	p, at := l.entryOf(now, a)
	p.rejectAttempt()
	l.markWaiting(p)
	t := l.decide(now, p, at)
	t.Allowed, t.Segments = false, nil
	return t
}

// recordHold records that a visitor got a hold and is no longer waiting.
func (l *Waitlist) recordHold(now time.Time, tid, hold uuid.UUID) {
	r, _ := l.lastHolds.Get(tid)
	r.hold = hold
	l.lastHolds.Add(tid, r)
	if p := l.waiters[tid]; p != nil {
		p.heldAt, p.waiting = now, false
	}
}

// absent reports whether a visitor can be dropped from the waitlist: they have stopped polling, or they got a hold more
// than reportLag ago, so that the reported free counts already reflect it.
func (p *waiter) absent(now time.Time) bool {
	return now.Sub(p.lastSeen) > Present || !p.heldAt.IsZero() && now.Sub(p.heldAt) > reportLag
}

// remove takes a visitor off the waitlist.
func (l *Waitlist) remove(tid uuid.UUID) {
	p := l.waiters[tid]
	if p == nil {
		return
	}
	delete(l.waiters, tid)
	if at, found := slices.BinarySearchFunc(l.order, p, compareWaiters); found {
		l.order = slices.Delete(l.order, at, at+1)
	}
}

// Open returns the ID of a visitor's last hold, unless the Ended method has been called for that hold.
func (l *Waitlist) Open(tid uuid.UUID) (hold uuid.UUID, ok bool) {
	r, _ := l.lastHolds.Get(tid)
	return r.hold, r.hold != uuid.Nil
}

// Ended records the end of a hold. A visitor who did not pay moves to the end of the waitlist.
func (l *Waitlist) Ended(tid, hold uuid.UUID, paid bool) {
	r, ok := l.lastHolds.Get(tid)
	if !ok || r.hold != hold {
		return
	}
	r.hold = uuid.Nil
	if !paid {
		l.demotions++
		r.demotion = l.demotions
	}
	l.lastHolds.Add(tid, r)
}

// Awaited returns the mask of categories that have waiting visitors. Only holds in these need to consult the waitlist.
func (l *Waitlist) Awaited(now time.Time) uint64 {
	l.sweep(now)
	return l.awaited
}

// entryOf returns a visitor's entry and its index, creating the entry if needed. If the waitlist is full, the new entry
// is returned but not stored.
func (l *Waitlist) entryOf(now time.Time, a Asker) (p *waiter, at int) {
	l.sweep(now)
	r, _ := l.lastHolds.Get(a.Tid)
	p = &waiter{Asker: a, demotion: r.demotion, lastSeen: now}
	if old := l.waiters[a.Tid]; old != nil {
		if compareWaiters(old, p) == 0 {
			if !old.Wish.equal(&a.Wish) {
				old.Wish, old.rejections = a.Wish, rejections{}
			}
			old.lastSeen, old.heldAt = now, time.Time{}
			at, _ = slices.BinarySearchFunc(l.order, old, compareWaiters)
			return old, at
		}
		l.remove(a.Tid)
	}
	at, _ = slices.BinarySearchFunc(l.order, p, compareWaiters)
	if len(l.order) < AskersMax {
		l.order = slices.Insert(l.order, at, p)
		l.waiters[a.Tid] = p
	}
	return p, at
}

// sweep removes absent visitors.
func (l *Waitlist) sweep(now time.Time) {
	if now.Sub(l.swept) < sweepEvery {
		return
	}
	l.swept = now
	l.order = slices.DeleteFunc(l.order, func(p *waiter) bool {
		gone := p.absent(now)
		if gone {
			delete(l.waiters, p.Tid)
		}
		return gone
	})
	l.awaited = 0
	for _, p := range l.order {
		if p.waiting {
			l.awaited |= p.Wish.Categories
		}
	}
}

func (w *Request) equal(o *Request) bool {
	return w.Categories == o.Categories && w.Quantity == o.Quantity && w.Together == o.Together && w.Apart == o.Apart &&
		w.Run == o.Run && slices.Equal(w.Segments, o.Segments)
}
