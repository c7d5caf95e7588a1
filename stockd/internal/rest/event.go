package api

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"
	"time"

	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"

	"github.com/google/uuid"
)

var nilID uuid.UUID

// The states of an event.
const (
	stateDraft  = "draft"
	stateOnSale = "on_sale"
	statePaused = "paused"
	stateClosed = "closed"
)

// event is an event of the catalog, with what the API says about it. To clients an area is one segment, its home,
// however many owners sell it.
type event node.Event

func (ev *event) node() *node.Event { return (*node.Event)(ev) }

// eventByNumber finds an event by the ledger's number.
func (s *server) eventByNumber(number stock.EventID) (*event, bool) {
	e, ok := s.Node.Catalog().ByNumber(number)
	return (*event)(e), ok
}

// EventID reads an evt_ id.
func EventID(name string) (uuid.UUID, bool) {
	text, ok := strings.CutPrefix(name, prefixEvent)
	id, err := uuid.Parse(text)
	return id, ok && err == nil
}

// errNotYetKnown says that this node has not read the catalog since an event was made.
var errNotYetKnown = fmt.Errorf("the catalog of this node lacks the event: %w", &node.ErrMoving{})

// eventByName finds an event by its evt_ id or its slug.
func (s *server) eventByName(name string) (*event, bool) {
	c := s.Node.Catalog()
	if id, ok := EventID(name); ok {
		e, ok := c.ByID(id)
		return (*event)(e), ok
	}
	e, ok := c.BySlug(name)
	return (*event)(e), ok
}

// segment finds a segment by number, for any segment of an area its home; nil when there is none.
func (ev *event) segment(no stock.SegmentNo) *node.Segment {
	if seg := ev.node().Segment(no); seg != nil {
		return ev.node().Segment(seg.Home)
	}
	return nil
}

// segments are those that clients see.
func (ev *event) segments() iter.Seq[*node.Segment] {
	return func(yield func(*node.Segment) bool) {
		for i := range ev.Segments {
			if seg := &ev.Segments[i]; seg.Home == seg.No && !yield(seg) {
				return
			}
		}
	}
}

// size is how many places a segment has, and how many of them nobody can have, because their category has no price.
func (ev *event) size(seg *node.Segment) (capacity, unsold int32) {
	if len(seg.Shares) == 0 {
		return seg.Capacity, seg.Unsold
	}
	for _, no := range seg.Shares {
		share := ev.node().Segment(no)
		capacity, unsold = capacity+share.Capacity, unsold+share.Unsold
	}
	return capacity, unsold
}

// counts returns the counts of some allocations by segment, their time, and whether they are too old to rely on.
func (s *server) counts(ev *event,
	allocations uint64) (counts map[stock.SegmentNo]stock.Counts, asOf time.Time, stale bool) {
	counts, asOf, stale = s.Node.CountsIn(ev.Number, allocations)
	return ev.node().Areas(counts, counts), asOf, stale
}

// label is the name of a seat; for a place of an area, area and number.
func (ev *event) label(id stock.SeatID) string {
	seg := ev.segment(id.Segment())
	if seg == nil {
		return ""
	}
	if seg.Area {
		return seg.Section + " " + strconv.Itoa(int(unit(seg, id)))
	}
	return ev.node().Label(id)
}

// unit is the number of a place of an area. Its segments count each by itself, so they take turns: no number is given
// twice.
func unit(seg *node.Segment, id stock.SeatID) int32 {
	k := int32(len(seg.Shares))
	if k == 0 {
		return id.Index()
	}
	return (id.Index()-1)*k + int32(slices.Index(seg.Shares, id.Segment())) + 1
}

func (ev *event) labels(ids []stock.SeatID) []string {
	labels := make([]string, 0, len(ids))
	for _, id := range ids {
		labels = append(labels, ev.label(id))
	}
	return labels
}

// sells reports whether a category has a price. The places of the others are not sold.
func (ev *event) sells(category int16) bool {
	return slices.ContainsFunc(ev.Tiers, func(t node.Tier) bool { return t.Category == category })
}

// typeIndex of a ticket type; the first one when no name is given.
func (ev *event) typeIndex(name string) (int16, bool) {
	if name == "" {
		return ev.defaultType(), true
	}
	i := indexText(ev.Types, name)
	return int16(i), i >= 0
}

func nameAt(names []string, i int16) string {
	if i >= 0 && int(i) < len(names) {
		return names[i]
	}
	return strconv.Itoa(int(i))
}

// capacity are the places that are sold, and those of categories without a price, which are not.
func (ev *event) capacity() (sold, unsold int) {
	for _, s := range ev.Segments {
		sold, unsold = sold+int(s.Capacity-s.Unsold), unsold+int(s.Unsold)
	}
	return sold, unsold
}

// version is the entity tag of the event.
func (ev *event) version() string { return `"` + strconv.Itoa(int(ev.Version)) + `"` }

type priceDoc struct {
	Face     int64  `json:"face"`
	Fee      int64  `json:"fee"`
	Tax      int64  `json:"tax"`
	Currency string `json:"currency"`
}

// placeDoc is a place as people call it.
type placeDoc struct {
	SectionName string `json:"section_name,omitempty"`
	Row         string `json:"row,omitempty"`
	Number      string `json:"number,omitempty"`
	Space       string `json:"space,omitempty"` // of seats for wheelchair users and who is with them
}

// Values of placeDoc.Space.
const (
	spaceWheelchair = "wheelchair"
	spaceCompanion  = "companion"
)

// called returns a place's names; for a place of an area only section and number.
func (ev *event) called(id stock.SeatID) placeDoc {
	seg := ev.segment(id.Segment())
	if seg == nil {
		return placeDoc{}
	}
	doc := placeDoc{SectionName: cmp.Or(seg.Name, seg.Section)}
	if seg.Area {
		doc.Number = strconv.Itoa(int(unit(seg, id)))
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

type itemDoc struct {
	Seat    string `json:"seat,omitempty"`
	Area    string `json:"area,omitempty"`
	Unit    int32  `json:"unit,omitempty"`
	Section string `json:"section"`
	placeDoc
	Category string   `json:"category"`
	Type     string   `json:"type"`
	Price    priceDoc `json:"price"`
	State    string   `json:"state,omitempty"` // of an order's line that has ended
}

// item is one seat or unit as clients see it.
func (ev *event) item(id stock.SeatID, typ int16, price priceDoc) itemDoc {
	doc := itemDoc{Category: nameAt(ev.Categories, ev.node().Category(id)), Type: nameAt(ev.Types, typ), Price: price}
	seg := ev.segment(id.Segment())
	if seg == nil {
		return doc
	}
	doc.Section, doc.placeDoc = seg.Section, ev.called(id)
	if seg.Area {
		doc.Area, doc.Unit = seg.Section, unit(seg, id)
	} else {
		doc.Seat = ev.label(id)
	}
	return doc
}
