package node

import (
	"math/bits"
	"slices"
	"time"

	"github.com/google/uuid"
	"golang.org/x/text/unicode/norm"

	"ticketrush/ledger"
	"ticketrush/stockd/chart"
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

// Event is one performance on sale. It never changes.
type Event struct {
	Number            stock.EventID
	ID, ChartID       uuid.UUID
	Slug, Name, Venue string
	State             string // draft, on_sale, paused, closed
	Version           int32
	OpensAt           time.Time // zero: as soon as State is on_sale
	StartsAt          time.Time
	EndsAt            time.Time // zero: not known
	SalesUntil        time.Time // new holds end then; zero: when the event is closed
	TimeZone          string    // IANA name of the venue's time zone; "": UTC
	Currency          string
	Room              string // "": no pass is needed
	HoldTTL, MaxTTL   time.Duration
	Limits            stock.Limits
	RefundsUntil      time.Time // until when a buyer may ask for their money by themselves; zero: never
	Organiser         string    // whom the revenue is for; "": the house
	CancelledAt       time.Time // zero unless it does not take place
	RecognisedAt      time.Time // zero until its revenue was recognised
	Categories, Types []string  // names by index
	About             ledger.About
	TypeAccess        []string      // who sees and buys each of Types; empty: everybody
	Former            []FormerTerms // by stock.Terms.Version; the present ones have the next
	Tiers             []Tier
	Segments          []Segment // by number: Segments[i].No == i+1
	Chart             *chart.Chart
	Compiled          *chart.Compiled
	Allocations       []Allocation // the named ones: Allocations[i].No == i+1

	shelf  *shelf // has the chart once the event is over
	labels map[string]stock.SeatID
	ranked []stock.SegmentNo // best first
	stamp  int64             // of its row, when that was read
}

// Tier is the price of a category for a ticket type, in minor units.
type Tier struct {
	Category, Type int16
	Face, Fee, Tax int64
}

// Segment is a unit of inventory of an event.
type Segment struct {
	No         stock.SegmentNo
	Part       stock.PartitionID
	Section    string // id
	Name       string
	Area       bool
	Home       stock.SegmentNo   // of an area: its first segment; No itself otherwise
	Shares     []stock.SegmentNo // at the home of an area with several segments: all of them, itself first
	Capacity   int32             // as it was put on sale, with Added
	Added      int32             // at the home of an area: by how much the area's capacity was changed
	Unsold     int32             // places of it whose category has no price: nobody can have them
	Score      float64
	Categories uint64               // mask
	Seats      []chart.CompiledSeat // by index; nil for an area
	layout     *stock.Layout
}

// NewCatalog makes a catalog of events, in order of number.
func NewCatalog(version int64, events ...*Event) *Catalog {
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
	return e.whole(), ok
}

// ByID finds an event by its id.
func (c *Catalog) ByID(id uuid.UUID) (*Event, bool) {
	e, ok := c.byID[id]
	return e.whole(), ok
}

// BySlug finds an event by its slug.
func (c *Catalog) BySlug(slug string) (*Event, bool) {
	e, ok := c.bySlug[slug]
	return e.whole(), ok
}

// segments names the segments of the events that are not over.
func (c *Catalog) segments(now time.Time) []owner.SegmentRef {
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

// Segment finds a segment by its number, nil when there is none.
func (e *Event) Segment(no stock.SegmentNo) *Segment {
	if no < 1 || int(no) > len(e.Segments) {
		return nil
	}
	return &e.Segments[no-1]
}

// SeatByLabel finds a seat by its label, as "N-12-7", in whatever form its letters are written.
func (e *Event) SeatByLabel(label string) (stock.SeatID, bool) {
	id, ok := e.labels[label]
	if !ok {
		id, ok = e.labels[norm.NFC.String(label)]
	}
	return id, ok
}

// Seat is a seat of the map; false for a unit of an area.
func (e *Event) Seat(id stock.SeatID) (chart.CompiledSeat, bool) {
	s := e.Segment(id.Segment())
	if s == nil || int(id.Index()) >= len(s.Seats) {
		return chart.CompiledSeat{}, false
	}
	return s.Seats[id.Index()], true
}

// Label is a seat's label, "" for a unit of an area.
func (e *Event) Label(id stock.SeatID) string {
	seat, _ := e.Seat(id)
	return seat.Label
}

// Category is the category of a seat or of a unit's area.
func (e *Event) Category(id stock.SeatID) int16 {
	if seat, ok := e.Seat(id); ok {
		return seat.Category
	}
	if s := e.Segment(id.Segment()); s != nil {
		return s.Category()
	}
	return 0
}

// Category is the category of an area's places; of a segment with seats in several categories, the first.
func (s *Segment) Category() int16 { return int16(bits.TrailingZeros64(s.Categories)) }

// SaleEnds is when new holds end: at the end of sale, or else at the end of the event. Zero: when the event is closed.
func (e *Event) SaleEnds() time.Time {
	if e.SalesUntil.IsZero() {
		return e.EndsAt
	}
	return e.SalesUntil
}

// SalesOver reports whether the event's end of sale has passed.
func (e *Event) SalesOver(now time.Time) bool {
	end := e.SaleEnds()
	return !end.IsZero() && !now.Before(end)
}

// Over reports whether the event has ended; without a known end it has a day after its start. Its stock leaves the
// memory of the nodes, and is loaded when somebody changes it: a refund, a late payment.
func (e *Event) Over(now time.Time) bool {
	end := e.EndsAt
	if end.IsZero() {
		end = e.StartsAt.Add(24 * time.Hour)
	}
	return !now.Before(end)
}

// Price is the tier of a category and a ticket type.
func (e *Event) Price(category, typ int16) (Tier, bool) {
	at := slices.IndexFunc(e.Tiers, func(t Tier) bool { return t.Category == category && t.Type == typ })
	if at < 0 {
		return Tier{}, false
	}
	return e.Tiers[at], true
}

// Catalog is what this node knows to be on sale.
func (n *Node) Catalog() *Catalog { return n.catalog.Load() }

// BestSegments are the segments that may serve an ask, best score first, without those that have too little left, or no
// seats side by side, by the last reports. When that leaves none, the best ones come all the same: only an owner can
// say what is final. Callers must not change the list.
func (n *Node) BestSegments(event stock.EventID, ask stock.Ask) []stock.SegmentNo {
	e, ok := n.Catalog().ByNumber(event)
	if !ok {
		return nil
	}
	key := bestKeyOf(e, ask)
	if e.Over(n.Now()) { // no owner reports its counts
		return n.bestSegments(key)
	}
	return n.board(event).once(key, func() []stock.SegmentNo { return n.bestSegments(key) })
}

func (n *Node) bestSegments(key bestKey) []stock.SegmentNo {
	e := key.event
	counts, _, _ := n.CountsIn(e.Number, key.allocations)
	areas, tight := e.onlyAreas(key.categories), n.board(e.Number).tighterThan(key.run, key.allocations)
	var sit, can, all []stock.SegmentNo
	for _, no := range e.ranked {
		s := e.Segment(no)
		if key.categories != 0 && s.Categories&key.categories == 0 || s.Area && !areas || s.Home != no {
			continue
		}
		c, known := e.Area(no, counts)
		if !known || c.Capacity > 0 {
			all = append(all, no)
		}
		if !known || c.Free >= key.quantity {
			can = append(can, no)
			if !tight[no] {
				sit = append(sit, no)
			}
		}
	}
	switch {
	case len(sit) > 0:
		return sit
	case len(can) > 0:
		return can
	}
	return all[:min(len(all), 3)]
}

// sideBySide is the least run of free seats that a segment needs for an ask; 0 when any seats will do.
func sideBySide(ask stock.Ask) int32 {
	switch {
	case ask.Together == stock.TogetherAny || ask.Accessible > 0:
		return 0
	case ask.Together == stock.TogetherRequired:
		return ask.Quantity
	}
	return min(ask.Quantity, 2) // a larger party may sit in two rows, but nobody alone
}

// Offered are the counts of a segment without the places that are not sold.
func (s *Segment) Offered(c stock.Counts) stock.Counts {
	if !c.Named { // such places do not move, so they are public
		c.Capacity, c.Free = max(0, c.Capacity-s.Unsold), max(0, c.Free-s.Unsold)
	}
	return c
}

// Area is what a segment has; of an area with several segments, by its home, what all of them have. What is under way
// between them counts as free. known says that every one of them was heard of.
func (e *Event) Area(no stock.SegmentNo, counts map[stock.SegmentNo]stock.Counts) (sum stock.Counts, known bool) {
	s := e.Segment(no)
	if len(s.Shares) == 0 || counts[no].Named { // named allocations are at the home
		sum, known = counts[no]
		return s.Offered(sum), known
	}
	for _, share := range s.Shares {
		c, ok := counts[share]
		if !ok {
			return stock.Counts{}, false
		}
		sum.Capacity += e.Segment(share).Capacity - e.Segment(share).Unsold - c.Apart
		sum.Held, sum.Paying, sum.Sold = sum.Held+c.Held, sum.Paying+c.Paying, sum.Sold+c.Sold
	}
	sum.Free = max(0, sum.Capacity-sum.Held-sum.Paying-sum.Sold) // the catalog may lag behind a new capacity
	return sum, true
}

// Areas are counts of an event without the places that are not sold. An area has one entry, that of its home: it counts
// all segments of the area, by all, and is left out while one of them was not heard of.
func (e *Event) Areas(counts, all map[stock.SegmentNo]stock.Counts) map[stock.SegmentNo]stock.Counts {
	out := make(map[stock.SegmentNo]stock.Counts, len(counts))
	for no, c := range counts {
		if s := e.Segment(no); s == nil {
			continue
		} else if !s.Area {
			out[no] = s.Offered(c)
		} else if sum, known := e.Area(s.Home, all); known {
			out[s.Home] = sum
		}
	}
	return out
}

// onlyAreas is whether the categories are sold in areas only. Best available means seats where there are any.
func (e *Event) onlyAreas(categories uint64) bool {
	for i := range e.Segments {
		if s := &e.Segments[i]; !s.Area && (categories == 0 || s.Categories&categories != 0) {
			return false
		}
	}
	return true
}
