package catalog

import (
	"math/bits"
	"slices"
	"time"

	"github.com/google/uuid"
	"golang.org/x/text/unicode/norm"

	"ticketrush/ledger"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/stock"
)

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

	packed *packedChart // has the chart once the event is over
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
func OnlyAreas(e *Event, categories uint64) bool {
	for i := range e.Segments {
		if s := &e.Segments[i]; !s.Area && (categories == 0 || s.Categories&categories != 0) {
			return false
		}
	}
	return true
}

// FormerTerms are the prices and the right to a refund that an event had. Holds of that time keep them.
type FormerTerms struct {
	Tiers        []Tier
	RefundsUntil time.Time
}

// RankedSegments returns the event's segment numbers, best score first. The caller must not modify the slice.
func RankedSegments(e *Event) []stock.SegmentNo { return e.ranked }

// Layout returns the seat layout of a segment. It is nil for an area, and while the event's chart is packed.
func Layout(s *Segment) *stock.Layout { return s.layout }
