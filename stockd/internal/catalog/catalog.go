package catalog

import (
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// Catalog is what is on sale, at one version. It never changes.
type Catalog struct {
	Version  int64
	events   []*Event
	byNumber map[stock.EventID]*Event
	byID     map[uuid.UUID]*Event
	bySlug   map[string]*Event
}

// NewCatalog makes a catalog of events, in order of number.
func New(version int64, events ...*Event) *Catalog {
	c := &Catalog{Version: version, events: events, byNumber: map[stock.EventID]*Event{}, byID: map[uuid.UUID]*Event{},
		bySlug: map[string]*Event{}}
	for _, e := range events {
		c.byNumber[e.Number], c.byID[e.ID], c.bySlug[e.Slug] = e, e, e
	}
	return c
}

// Events are all events in order of number. Those that are over may lack their chart and its seats; ByNumber, ByID and
// BySlug return them whole.
func (c *Catalog) Events() []*Event { return c.events }

// ByNumber finds an event by the ledger's number.
func (c *Catalog) ByNumber(id stock.EventID) (*Event, bool) {
	e, ok := c.byNumber[id]
	return e.unpacked(), ok
}

// ByID finds an event by its id.
func (c *Catalog) ByID(id uuid.UUID) (*Event, bool) {
	e, ok := c.byID[id]
	return e.unpacked(), ok
}

// BySlug finds an event by its slug.
func (c *Catalog) BySlug(slug string) (*Event, bool) {
	e, ok := c.bySlug[slug]
	return e.unpacked(), ok
}

// ActiveSegments names the segments of the events that are not over.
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
