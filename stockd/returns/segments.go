package returns

import (
	"slices"
	"time"

	"ticketrush/stockd/stock"
)

// Spaces is the bit that represents wheelchair spaces in a mask of price categories. The waitlist treats them as a
// category of their own because they are requested separately, although they are priced in an ordinary one.
const Spaces uint64 = 1 << 63

// Place describes to the waitlist what one segment of the event sells: seats or general admission, and in which price
// categories. It is not a place in the queue.
type Place struct {
	No, Home   stock.SegmentNo // Home is the primary segment of a split area, and otherwise equals No
	Area       bool
	Categories uint64
	Unsold     int32 // seats or units without a price
	Spaces     bool  // whether the segment has wheelchair spaces
}

// segmentState tracks the free stock of one segment.
type segmentState struct {
	Place
	pool   *pool
	free   int32
	spaces *pool // wheelchair spaces; nil if there are none
}

// pool is stock from which a single hold can be served: a segment of seats, its wheelchair spaces, or a whole area.
type pool struct {
	no         stock.SegmentNo
	area       bool
	categories uint64
	free, run  int32
	returned   uint64    // sequence number of the latest return to this pool
	offered    time.Time // of the first decision after that return; zero until then
}

// unclaimed reports whether the pool's free stock has been on offer for longer than Present. Every visitor who was
// waiting when it was returned has then retried or left.
func (p *pool) unclaimed(now time.Time) bool {
	if p.offered.IsZero() {
		p.offered = now
	}
	return now.Sub(p.offered) > Present
}

func (l *Waitlist) addSegments(places []Place) {
	for _, p := range places {
		one := &segmentState{Place: p}
		l.segmentStates[p.No] = one
		if p.Spaces {
			one.spaces = &pool{no: p.No, categories: Spaces}
			l.pools = append(l.pools, one.spaces)
		}
		if p.Home == p.No {
			l.pools = append(l.pools, &pool{no: p.No, area: p.Area, categories: p.Categories})
		}
	}
	for _, p := range l.segmentStates {
		p.pool = l.pools[slices.IndexFunc(l.pools, func(one *pool) bool {
			return one.no == p.Home && one.categories != Spaces
		})]
	}
}

// Report describes the free stock of a segment after a commit.
type Report struct {
	Segment stock.SegmentNo
	Free    int32
	Run     int32 // longest run of adjacent free seats; 0 if unknown
	Spaces  int32 // free wheelchair spaces
}

// Report updates the counts of a segment. Reports must be passed in commit order.
func (l *Waitlist) Report(r Report) {
	p := l.segmentStates[r.Segment]
	if p == nil {
		return
	}
	free := r.Free - p.Unsold
	l.adjustFree(p.pool, free-p.free)
	p.free = free
	if p.spaces != nil {
		l.adjustFree(p.spaces, r.Spaces-p.spaces.free)
	}
	if p.pool.run = r.Run; p.Area || r.Run == 0 {
		p.pool.run = p.pool.free
	}
}

// adjustFree adds a delta to a pool's free count. It records an increase as returned tickets, which makes the pool
// eligible again for visitors whose holds failed there.
func (l *Waitlist) adjustFree(p *pool, by int32) {
	if p.free += by; by > 0 {
		l.returns++
		p.returned, p.offered = l.returns, time.Time{}
	}
}

// adjacent reports whether the pool has enough adjacent free seats for w.
func (p *pool) adjacent(w *Request) bool { return p.area || p.run >= w.Run }

// serves reports whether w accepts the pool's category and segment.
func (p *pool) serves(w *Request) bool {
	if w.Categories&p.categories == 0 {
		return false
	}
	if w.Segments != nil {
		return slices.Contains(w.Segments, p.no)
	}
	return !p.area
}
