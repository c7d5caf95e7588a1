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
	// reported is how long the line subtracts a new hold from the counts, until they include it.
	reported = 500 * time.Millisecond
	// sweepEvery is the interval at which a line removes absent visitors.
	sweepEvery = time.Second
)

// Wish is what a visitor wants of an event.
type Wish struct {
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
	Wish    Wish      `json:"wish"`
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

// person is a waiting visitor.
type person struct {
	Asker
	late  uint64 // above 0: after all with 0, in the order of these numbers
	asked time.Time
	waits bool      // has found nothing yet
	got   time.Time // time of a hold since asked; zero: none
	refusals
}

// record is the last hold of a visitor.
type record struct {
	hold uuid.UUID // zero: its end is known
	late uint64
}

// Line has the visitors who wait for returned tickets of one event.
type Line struct {
	places  map[stock.SegmentNo]*place
	parts   []*part // by number
	returns uint64  // counts returns of places

	order   []*person // sorted by before
	people  map[uuid.UUID]*person
	records *simplelru.LRU[uuid.UUID, record]
	lates   uint64
	swept   time.Time
	asked   uint64 // mask of the categories that people in order wait for; may have too many since the last sweep
	left    []left // buffer of turn
}

// NewLine makes the line of an event with these segments. Nothing is free until Report.
func NewLine(places []Place) *Line {
	l := &Line{places: map[stock.SegmentNo]*place{}, people: map[uuid.UUID]*person{}}
	l.records, _ = simplelru.NewLRU[uuid.UUID, record](AskersMax, nil) // fails for a size below 1 only
	l.addPlaces(places)
	return l
}

// before is the order in which the line serves people.
func before(a, b *person) int {
	return cmp.Or(cmp.Compare(a.late, b.late), cmp.Compare(a.Edition, b.Edition), cmp.Compare(a.Rank, b.Rank),
		bytes.Compare(a.Tid[:], b.Tid[:]))
}

// ask reports whether a visitor may try a hold now, and records their presence.
func (l *Line) ask(now time.Time, a Asker) Turn {
	p, at := l.entryOf(now, a)
	t := l.turn(now, p, at)
	if t.Allowed {
		p.try(l.returns, t.Segments)
	} else {
		l.wait(p)
	}
	return t
}

// wait marks a visitor's categories as awaited, so that other holds ask the line first.
func (l *Line) wait(p *person) {
	p.waits = true
	l.asked |= p.Wish.Categories
}

// refused records that a hold found nothing, and returns the visitor's position. The visitor may be new to the line.
// Until they ask again, all matching places that are free or come back are reserved for them.
func (l *Line) refused(now time.Time, a Asker) Turn {
	p, at := l.entryOf(now, a)
	p.refuse()
	l.wait(p)
	t := l.turn(now, p, at)
	t.Allowed, t.Segments = false, nil
	return t
}

// got records a hold: its visitor no longer waits.
func (l *Line) got(now time.Time, tid, hold uuid.UUID) {
	r, _ := l.records.Get(tid)
	r.hold = hold
	l.records.Add(tid, r)
	if p := l.people[tid]; p != nil {
		p.got, p.waits = now, false
	}
}

// absent reports whether a visitor no longer waits.
func (p *person) absent(now time.Time) bool {
	return now.Sub(p.asked) > Present || !p.got.IsZero() && now.Sub(p.got) > reported
}

// leave removes a visitor.
func (l *Line) leave(tid uuid.UUID) {
	p := l.people[tid]
	if p == nil {
		return
	}
	delete(l.people, tid)
	if at, found := slices.BinarySearchFunc(l.order, p, before); found {
		l.order = slices.Delete(l.order, at, at+1)
	}
}

// Open returns a visitor's last hold if Ended has not reported its end.
func (l *Line) Open(tid uuid.UUID) (hold uuid.UUID, ok bool) {
	r, _ := l.records.Get(tid)
	return r.hold, r.hold != uuid.Nil
}

// Ended records the end of a hold. A visitor who did not pay goes to the end of the order.
func (l *Line) Ended(tid, hold uuid.UUID, paid bool) {
	r, ok := l.records.Get(tid)
	if !ok || r.hold != hold {
		return
	}
	r.hold = uuid.Nil
	if !paid {
		l.lates++
		r.late = l.lates
	}
	l.records.Add(tid, r)
}

// Awaited returns a mask of the categories that people wait for. Only holds in these have to ask the line.
func (l *Line) Awaited(now time.Time) uint64 {
	l.sweep(now)
	return l.asked
}

// entryOf returns the entry of a visitor, and adds it if necessary. A full line does not keep new entries.
func (l *Line) entryOf(now time.Time, a Asker) (p *person, at int) {
	l.sweep(now)
	r, _ := l.records.Get(a.Tid)
	p = &person{Asker: a, late: r.late, asked: now}
	if old := l.people[a.Tid]; old != nil {
		if before(old, p) == 0 {
			if !old.Wish.same(&a.Wish) {
				old.Wish, old.refusals = a.Wish, refusals{}
			}
			old.asked, old.got = now, time.Time{}
			at, _ = slices.BinarySearchFunc(l.order, old, before)
			return old, at
		}
		l.leave(a.Tid)
	}
	at, _ = slices.BinarySearchFunc(l.order, p, before)
	if len(l.order) < AskersMax {
		l.order = slices.Insert(l.order, at, p)
		l.people[a.Tid] = p
	}
	return p, at
}

// sweep removes absent visitors.
func (l *Line) sweep(now time.Time) {
	if now.Sub(l.swept) < sweepEvery {
		return
	}
	l.swept = now
	l.order = slices.DeleteFunc(l.order, func(p *person) bool {
		gone := p.absent(now)
		if gone {
			delete(l.people, p.Tid)
		}
		return gone
	})
	l.asked = 0
	for _, p := range l.order {
		if p.waits {
			l.asked |= p.Wish.Categories
		}
	}
}

func (w *Wish) same(o *Wish) bool {
	return w.Categories == o.Categories && w.Quantity == o.Quantity && w.Together == o.Together && w.Apart == o.Apart &&
		w.Run == o.Run && slices.Equal(w.Segments, o.Segments)
}
