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
	// Present is how long a visitor counts as present after a request.
	Present = 30 * time.Second
	// AskersMax is the most visitors that a line remembers.
	AskersMax = 100_000
	// reportLag is how long the line subtracts a new hold from the counts, until they include it.
	reportLag = 500 * time.Millisecond
	// sweepEvery is the interval at which a line removes absent visitors.
	sweepEvery = time.Second
)

// Request is what a visitor wants of an event.
type Request struct {
	Categories uint64 `json:"categories"` // a mask of acceptable ones
	// Segments are the acceptable ones, an area by its first; nil: all with seats.
	Segments []stock.SegmentNo `json:"segments,omitempty"`
	Quantity int32             `json:"quantity"`
	// Together means that the party prefers to sit side by side, Apart that it accepts several segments.
	Together bool `json:"together,omitempty"`
	Apart    bool `json:"apart,omitempty"`
	// Run is the number of adjacent free seats below which a segment cannot serve the party.
	Run int32 `json:"run,omitempty"`
}

// Asker is a visitor with a pass, and their wish.
type Asker struct {
	Tid     uuid.UUID `json:"tid"`
	Edition uint16    `json:"edition"`
	Rank    uint64    `json:"rank"` // in the waiting room; smaller is earlier
	Wish    Request   `json:"wish"`
}

// Turn is the line's answer to a request.
type Turn struct {
	Allowed bool `json:"allowed,omitempty"`
	// Segments are those that an allowed hold may try; nil: all.
	Segments []stock.SegmentNo `json:"segments,omitempty"`
	Position int               `json:"position,omitempty"` // 1 is the first
	NextAsk  int64             `json:"next_ask_s,omitempty"`
	// LargestRun is above 0 if a hold is not allowed because the available seats are enough, but not adjacent.
	LargestRun int32 `json:"largest_run,omitempty"`
}

// waiter is a waiting visitor.
type waiter struct {
	Asker
	demotion uint64 // above 0: after all with 0, in the order of these numbers
	lastSeen time.Time
	waiting  bool      // has found nothing yet
	heldAt   time.Time // time of a hold since asked; zero: none
	rejections
}

// lastHold is the last hold of a visitor.
type lastHold struct {
	hold     uuid.UUID // zero: its end is known
	demotion uint64
}

// Waitlist has the visitors who wait for returned tickets of one event.
type Waitlist struct {
	segmentStates map[stock.SegmentNo]*segmentState
	pools         []*pool // by number
	returns       uint64  // counts returns of places

	order     []*waiter // sorted by before
	waiters   map[uuid.UUID]*waiter
	lastHolds *simplelru.LRU[uuid.UUID, lastHold]
	demotions uint64
	swept     time.Time
	awaited   uint64      // mask of the categories that people in order wait for; may have too many since the last sweep
	remaining []remainder // buffer of turn
}

// NewWaitlist makes the line of an event with these segments. Nothing is free until Report.
func NewWaitlist(places []Place) *Waitlist {
	l := &Waitlist{segmentStates: map[stock.SegmentNo]*segmentState{}, waiters: map[uuid.UUID]*waiter{}}
	l.lastHolds, _ = simplelru.NewLRU[uuid.UUID, lastHold](AskersMax, nil) // fails for a size below 1 only
	l.addSegments(places)
	return l
}

// compareWaiters is the order in which the line serves people.
func compareWaiters(a, b *waiter) int {
	return cmp.Or(cmp.Compare(a.demotion, b.demotion), cmp.Compare(a.Edition, b.Edition), cmp.Compare(a.Rank, b.Rank),
		bytes.Compare(a.Tid[:], b.Tid[:]))
}

// requestAttempt reports whether a visitor may try a hold now, and records their presence.
func (l *Waitlist) requestAttempt(now time.Time, a Asker) Turn {
	p, at := l.entryOf(now, a)
	t := l.decide(now, p, at)
	if t.Allowed {
		p.recordAttempt(l.returns, t.Segments)
	} else {
		l.markWaiting(p)
	}
	return t
}

// markWaiting marks a visitor's categories as awaited, so that other holds ask the line first.
func (l *Waitlist) markWaiting(p *waiter) {
	p.waiting = true
	l.awaited |= p.Wish.Categories
}

// recordRejection records that a hold found nothing, and returns the visitor's position. The visitor may be new to the line.
// Until they ask again, all matching places that are free or come back are reserved for them.
func (l *Waitlist) recordRejection(now time.Time, a Asker) Turn {
	p, at := l.entryOf(now, a)
	p.rejectAttempt()
	l.markWaiting(p)
	t := l.decide(now, p, at)
	t.Allowed, t.Segments = false, nil
	return t
}

// recordHold records a hold: its visitor no longer waits.
func (l *Waitlist) recordHold(now time.Time, tid, hold uuid.UUID) {
	r, _ := l.lastHolds.Get(tid)
	r.hold = hold
	l.lastHolds.Add(tid, r)
	if p := l.waiters[tid]; p != nil {
		p.heldAt, p.waiting = now, false
	}
}

// absent reports whether a visitor no longer waits.
func (p *waiter) absent(now time.Time) bool {
	return now.Sub(p.lastSeen) > Present || !p.heldAt.IsZero() && now.Sub(p.heldAt) > reportLag
}

// remove removes a visitor.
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

// Open returns a visitor's last hold if Ended has not reported its end.
func (l *Waitlist) Open(tid uuid.UUID) (hold uuid.UUID, ok bool) {
	r, _ := l.lastHolds.Get(tid)
	return r.hold, r.hold != uuid.Nil
}

// Ended records the end of a hold. A visitor who did not pay goes to the end of the order.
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

// Awaited returns a mask of the categories that people wait for. Only holds in these have to ask the line.
func (l *Waitlist) Awaited(now time.Time) uint64 {
	l.sweep(now)
	return l.awaited
}

// entryOf returns the entry of a visitor, and adds it if necessary. A full line does not keep new entries.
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
