package placement

import (
	"iter"
	"time"

	"ticketrush/stockd/stock"
)

// Event holds the properties of an event that affect placement.
type Event struct {
	Number          stock.EventID
	Version         int32         // a new version invalidates cached sold-out results
	MaxTTL          time.Duration // maximum lifetime of a hold, including extensions
	HasAllocations  bool          // the event has named allocations
	OpenAllocations uint64        // mask of the allocations that are on sale to the public
	Layout
}

// Layout describes the segments and seats of an event.
type Layout interface {
	// NumSegments returns the number of segments. They are numbered from 1.
	NumSegments() int
	// Primary returns the segment with the given number or, if that segment is part of an area, the area's primary
	// segment.
	Primary(no stock.SegmentNo) (seg Segment, ok bool)
	// InSections reports whether the segment with the given number belongs to one of the named sections.
	InSections(no stock.SegmentNo, sections []string) bool
	// Seat returns the category of a seat and whether it is a wheelchair space.
	Seat(id stock.SeatID) (category int16, wheelchair bool)
}

// Segment describes a candidate for a hold: a segment of numbered seats, or a whole area. An area may be sharded over
// several segments, and is represented by one of them, its primary segment.
type Segment struct {
	No         stock.SegmentNo
	Area       bool
	Sharded    bool   // the area has several segments
	Categories uint64 // mask
}

// primaries iterates in order over the segments of numbered seats and the areas. It yields a sharded area only once, as
// the segment that represents it (its primary segment).
func (ev *Event) primaries() iter.Seq[Segment] {
	return func(yield func(Segment) bool) {
		for i := range ev.NumSegments() {
			no := stock.SegmentNo(i + 1)
			if seg, ok := ev.Primary(no); ok && seg.No == no && !yield(seg) {
				return
			}
		}
	}
}
