package rest

import (
	"cmp"
	"fmt"
	"iter"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/google/uuid"

	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

// NilID is the zero UUID.
var NilID uuid.UUID

// Event states.
const (
	StateDraft  = "draft"
	StateOnSale = "on_sale"
	StatePaused = "paused"
	StateClosed = "closed"
)

// Event is a catalog event with the methods that the API needs. Clients see an area as a single segment, its primary
// segment, even if it is sharded across several owners.
type Event node.Event

// NodeEvent returns ev as the catalog's type.
func (ev *Event) NodeEvent() *node.Event { return (*node.Event)(ev) }

// EventByNumber looks up an event by its number in the ledger.
func (s *Shared) EventByNumber(number stock.EventID) (*Event, bool) {
	e, ok := s.Node.Catalog().ByNumber(number)
	return (*Event)(e), ok
}

// EventID parses an event ID with the evt_ prefix.
func EventID(name string) (uuid.UUID, bool) {
	text, ok := strings.CutPrefix(name, PrefixEvent)
	id, err := uuid.Parse(text)
	return id, ok && err == nil
}

// ErrCatalogStale reports that an event is newer than this node's catalog.
var ErrCatalogStale = fmt.Errorf("event is not in this node's catalog yet: %w", &node.ErrMoving{})

// EventByName looks up an event by its ID or slug.
func (s *Shared) EventByName(name string) (*Event, bool) {
	c := s.Node.Catalog()
	if id, ok := EventID(name); ok {
		e, ok := c.ByID(id)
		return (*Event)(e), ok
	}
	e, ok := c.BySlug(name)
	return (*Event)(e), ok
}

// PrimarySegment returns the segment with the given number. If that segment is a shard of an area, it returns the
// area's primary segment instead. It returns nil for an unknown number.
func (ev *Event) PrimarySegment(no stock.SegmentNo) *node.Segment {
	if seg := ev.NodeEvent().Segment(no); seg != nil {
		return ev.NodeEvent().Segment(seg.Home)
	}
	return nil
}

// PrimarySegments iterates over the segments that clients see: an area appears once, as its primary segment.
func (ev *Event) PrimarySegments() iter.Seq[*node.Segment] {
	return func(yield func(*node.Segment) bool) {
		for i := range ev.Segments {
			if seg := &ev.Segments[i]; seg.Home == seg.No && !yield(seg) {
				return
			}
		}
	}
}

// SegmentSize returns a segment's capacity, and the part of it that is not for sale because its category has no price.
func (ev *Event) SegmentSize(seg *node.Segment) (capacity, unsold int32) {
	if len(seg.Shares) == 0 {
		return seg.Capacity, seg.Unsold
	}
	for _, no := range seg.Shares {
		share := ev.NodeEvent().Segment(no)
		capacity, unsold = capacity+share.Capacity, unsold+share.Unsold
	}
	return capacity, unsold
}

// SeatLabel returns the display name of a seat. For a general admission unit, it returns the area and the unit's
// number.
func (ev *Event) SeatLabel(id stock.SeatID) string {
	seg := ev.PrimarySegment(id.Segment())
	if seg == nil {
		return ""
	}
	if seg.Area {
		return seg.Section + " " + strconv.Itoa(int(Unit(seg, id)))
	}
	return ev.NodeEvent().Label(id)
}

// Unit returns the number of a general admission unit within its area. Each segment of an area numbers its units
// independently, so Unit interleaves the segments' numbers to make them unique.
func Unit(seg *node.Segment, id stock.SeatID) int32 {
	k := int32(len(seg.Shares))
	if k == 0 {
		return id.Index()
	}
	return (id.Index()-1)*k + int32(slices.Index(seg.Shares, id.Segment())) + 1
}

// SeatLabels returns the labels of the given seats.
func (ev *Event) SeatLabels(ids []stock.SeatID) []string {
	labels := make([]string, 0, len(ids))
	for _, id := range ids {
		labels = append(labels, ev.SeatLabel(id))
	}
	return labels
}

// SellsCategory reports whether a category has a price. Categories without one are not for sale.
func (ev *Event) SellsCategory(category int16) bool {
	return slices.ContainsFunc(ev.Tiers, func(t node.Tier) bool { return t.Category == category })
}

// TypeIndex returns the index of the named ticket type, or of the default type if name is empty.
func (ev *Event) TypeIndex(name string) (int16, bool) {
	if name == "" {
		return ev.DefaultType(), true
	}
	i := IndexText(ev.Types, name)
	return int16(i), i >= 0
}

// NameAt returns names[i], or the index as a decimal string if it is out of range.
func NameAt(names []string, i int16) string {
	if i >= 0 && int(i) < len(names) {
		return names[i]
	}
	return strconv.Itoa(int(i))
}

// PriceDoc is the JSON form of a price, in minor units.
type PriceDoc struct {
	Face     int64  `json:"face"`
	Fee      int64  `json:"fee"`
	Tax      int64  `json:"tax"`
	Currency string `json:"currency"`
	RatesDoc
}

// SeatNamesDoc holds the JSON fields that describe a seat or unit to a buyer: its section name, row and number.
type SeatNamesDoc struct {
	SectionName string `json:"section_name,omitempty"`
	Row         string `json:"row,omitempty"`
	Number      string `json:"number,omitempty"`
	Space       string `json:"space,omitempty"` // set for wheelchair and companion seats
}

// Kinds of accessible seat, as reported in SeatNamesDoc.Space.
const (
	spaceWheelchair = "wheelchair"
	spaceCompanion  = "companion"
)

// SeatNames returns the section, row and number of a seat. A unit has only a section and a number.
func (ev *Event) SeatNames(id stock.SeatID) SeatNamesDoc {
	seg := ev.PrimarySegment(id.Segment())
	if seg == nil {
		return SeatNamesDoc{}
	}
	doc := SeatNamesDoc{SectionName: cmp.Or(seg.Name, seg.Section)}
	if seg.Area {
		doc.Number = strconv.Itoa(int(Unit(seg, id)))
		return doc
	}
	if int(id.Index()) >= len(seg.Seats) {
		return doc
	}
	seat := &seg.Seats[id.Index()]
	doc.Row, doc.Number = seat.Label[len(seg.Section)+1:seat.NameAt-1], seat.Label[seat.NameAt:]
	switch flags := stock.SeatFlags(seat.Flags); {
	case flags&stock.SeatAccessible != 0:
		doc.Space = spaceWheelchair
	case flags&stock.SeatCompanion != 0:
		doc.Space = spaceCompanion
	}
	return doc
}

// ItemDoc is the JSON form of a seat or unit with its ticket type and price.
type ItemDoc struct {
	Seat    string `json:"seat,omitempty"`
	Area    string `json:"area,omitempty"`
	SKU     string `json:"sku,omitempty"`
	Unit    int32  `json:"unit,omitempty"`
	Section string `json:"section"`
	SeatNamesDoc
	Category string   `json:"category"`
	Type     string   `json:"type"`
	Price    PriceDoc `json:"price"`
	State    string   `json:"state,omitempty"` // set for an order line that was refunded or charged back
}

// Item returns the JSON form of a seat or unit.
func (ev *Event) Item(id stock.SeatID, typ int16, price PriceDoc) ItemDoc {
	doc := ItemDoc{Category: NameAt(ev.Categories, ev.NodeEvent().Category(id)), Type: NameAt(ev.Types, typ), Price: price}
	seg := ev.PrimarySegment(id.Segment())
	if seg == nil {
		return doc
	}
	doc.Section, doc.SeatNamesDoc = seg.Section, ev.SeatNames(id)
	if seg.Area {
		doc.Area, doc.SKU, doc.Unit = seg.Section, ev.SKU(id), Unit(seg, id)
	} else {
		doc.Seat = ev.SeatLabel(id)
	}
	return doc
}

// Announced reports whether the event is publicly visible. A draft without an opening time is visible only to the API
// keys of its organiser and of the operator.
func (ev *Event) Announced() bool { return ev.State != StateDraft || !ev.OpensAt.IsZero() }

// EventNotFound returns the problem for an unknown event in the request's path.
func EventNotFound(r *http.Request) *problem.Problem {
	return problem.New(problem.NotFound, fmt.Sprintf("There is no event %q.", r.PathValue("ev")))
}

// Event returns the event in the request's path. It looks up an API key only for drafts.
func (s *Shared) Event(r *http.Request) (*Event, error) {
	ev, ok := s.EventByName(r.PathValue("ev"))
	if ok && !ev.Announced() {
		key, known, err := s.LookupKey(r)
		if err != nil {
			return nil, err
		}
		ok = known && key.CoversEvent(ev)
	}
	if !ok {
		return nil, EventNotFound(r)
	}
	return ev, nil
}

// FindSection returns the first segment of the section or area with the given ID, or nil if there is none.
func (ev *Event) FindSection(section string, area bool) *node.Segment {
	for seg := range ev.PrimarySegments() {
		if seg.Area == area && SameText(seg.Section, section) {
			return seg
		}
	}
	return nil
}
