package catalog

import (
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// Catalog is an immutable snapshot of all events at one catalog version.
type Catalog struct {
	Version  int64
	events   []*Event
	byNumber map[stock.EventID]*Event
	byID     map[uuid.UUID]*Event
	bySlug   map[string]*Event
}

// New returns a catalog of the given events, which must be sorted by number.
func New(version int64, events ...*Event) *Catalog {
	c := &Catalog{Version: version, events: events, byNumber: map[stock.EventID]*Event{}, byID: map[uuid.UUID]*Event{},
		bySlug: map[string]*Event{}}
	for _, e := range events {
		c.byNumber[e.Number], c.byID[e.ID], c.bySlug[e.Slug] = e, e, e
	}
	return c
}

// Events returns all events, sorted by number. Past events may lack their chart and seats; ByNumber, ByID and BySlug
// always include them.
func (c *Catalog) Events() []*Event { return c.events }

// ByNumber returns the event with the given ledger number.
func (c *Catalog) ByNumber(id stock.EventID) (*Event, bool) {
	e, ok := c.byNumber[id]
	return e.unpacked(), ok
}

// ByID returns the event with the given ID.
func (c *Catalog) ByID(id uuid.UUID) (*Event, bool) {
	e, ok := c.byID[id]
	return e.unpacked(), ok
}

// BySlug returns the event with the given slug.
func (c *Catalog) BySlug(slug string) (*Event, bool) {
	e, ok := c.bySlug[slug]
	return e.unpacked(), ok
}

// ActiveSegments returns the segments of all events that are not over.
func ActiveSegments(c *Catalog, now time.Time) []owner.SegmentRef {
	var refs []owner.SegmentRef
	for _, e := range c.events {
		if e.Over(now) {
			continue
		}
		for i := range e.Segments {
			refs = append(refs, owner.SegmentRef{Event: e.Number, Segment: e.Segments[i].No, Part: e.Segments[i].Part})
		}
	}
	return refs
}

// Peek is like Catalog.ByNumber, but does not unpack the chart of a past event.
func Peek(c *Catalog, id stock.EventID) (*Event, bool) {
	e, ok := c.byNumber[id]
	return e, ok
}
