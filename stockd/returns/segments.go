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

// place is the line's state of a segment.
type place struct {
	Place
	part   *part
	free   int32
	spaces *part // nil: none
}

// part is a unit that can serve a whole wish: a segment of seats, or an area.
type part struct {
	no         stock.SegmentNo
	area       bool
	categories uint64
	free, run  int32
	returned   uint64 // number of its last return
}

func (l *Line) addPlaces(places []Place) {
	for _, p := range places {
		one := &place{Place: p}
		l.places[p.No] = one
		if p.Spaces {
			one.spaces = &part{no: p.No, categories: Spaces}
			l.parts = append(l.parts, one.spaces)
		}
		if p.Home == p.No {
			l.parts = append(l.parts, &part{no: p.No, area: p.Area, categories: p.Categories})
		}
	}
	for _, p := range l.places {
		p.part = l.parts[slices.IndexFunc(l.parts, func(one *part) bool {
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
func (l *Line) Report(r Report) {
	p := l.places[r.Segment]
	if p == nil {
		return
	}
	free := r.Free - p.Unsold
	l.change(p.part, free-p.free)
	p.free = free
	if p.spaces != nil {
		l.change(p.spaces, r.Spaces-p.spaces.free)
	}
	if p.part.run = r.Run; p.Area || r.Run == 0 {
		p.part.run = p.part.free
	}
}

// change adds places to a part, or removes them.
func (l *Line) change(p *part, by int32) {
	if p.free += by; by > 0 {
		l.returns++
		p.returned = l.returns
	}
}

// adjacent reports whether a part has enough adjacent free seats for a wish.
func (p *part) adjacent(w *Wish) bool { return p.area || p.run >= w.Run }

// serves reports whether a part's places match a wish.
func (p *part) serves(w *Wish) bool {
	if w.Categories&p.categories == 0 {
		return false
	}
	if w.Segments != nil {
		return slices.Contains(w.Segments, p.no)
	}
	return !p.area
}
