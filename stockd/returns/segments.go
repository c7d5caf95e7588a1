package returns

import (
	"slices"

	"ticketrush/stockd/stock"
)

// Spaces is the category of wheelchair spaces, which people ask for separately. Their price is that of another
// category.
const Spaces uint64 = 1 << 63

// Place is a segment of the event.
type Place struct {
	No, Home   stock.SegmentNo // of an area with several segments the first; else No
	Area       bool
	Categories uint64
	Unsold     int32 // places without a price
	Spaces     bool  // has wheelchair spaces
}

// segmentState is the line's state of a segment.
type segmentState struct {
	Place
	pool   *pool
	free   int32
	spaces *pool // nil: none
}

// pool is a unit that can serve a whole wish: a segment of seats, or an area.
type pool struct {
	no         stock.SegmentNo
	area       bool
	categories uint64
	free, run  int32
	returned   uint64 // number of its last return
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

// Report is the free places of a segment after a commit.
type Report struct {
	Segment stock.SegmentNo
	Free    int32
	Run     int32 // largest party that can sit side by side; 0: unknown
	Spaces  int32 // free wheelchair spaces
}

// Report updates the counts of a segment. Call it in the order of the commits.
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

// adjustFree adds places to a part, or removes them.
func (l *Waitlist) adjustFree(p *pool, by int32) {
	if p.free += by; by > 0 {
		l.returns++
		p.returned = l.returns
	}
}

// adjacent reports whether a part has enough adjacent free seats for a wish.
func (p *pool) adjacent(w *Request) bool { return p.area || p.run >= w.Run }

// serves reports whether a part's places match a wish.
func (p *pool) serves(w *Request) bool {
	if w.Categories&p.categories == 0 {
		return false
	}
	if w.Segments != nil {
		return slices.Contains(w.Segments, p.no)
	}
	return !p.area
}
