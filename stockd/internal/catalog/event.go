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

// Event is an immutable description of one performance, with its prices, segments and chart.
type Event struct {
	Number            stock.EventID
	ID, ChartID       uuid.UUID
	Slug, Name, Venue string
	State             string // draft, on_sale, paused, closed
	Version           int32
	OpensAt           time.Time // if zero, the sale opens as soon as State is on_sale
	StartsAt          time.Time // zero for a sale of goods
	EndsAt            time.Time // zero if unknown
	SalesUntil        time.Time // deadline for new holds; if zero, see SaleEnds
	TimeZone          string    // IANA name of the venue's time zone; empty means UTC
	Currency          string
	Room              string // waiting room whose pass is required; empty for none
	HoldTTL, MaxTTL   time.Duration
	Limits            stock.Limits
	RefundsUntil      time.Time // deadline for self-service refunds; zero disables them
	Organiser         string    // recipient of the revenue; empty for the operator
	CancelledAt       time.Time // zero unless the event is cancelled
	RecognisedAt      time.Time // zero until the revenue is recognised
	ClosedAt          time.Time // zero unless an organiser has closed the sale
	Settings          ledger.EventSettings
	Categories, Types []string // names, indexed by Tier.Category and Tier.Type
	About             ledger.About
	TypeAccess        []string      // access rule for each of Types; empty means unrestricted
	TypeDays          []int64       // days of each of Types; see DaysOfType
	Former            []FormerTerms // indexed by stock.Terms.Version; the current version is len(Former)
	Tiers             []Tier
	Segments          []Segment // Segments[i].No == i+1
	Chart             *chart.Chart
	Compiled          *chart.Compiled
	Allocations       []Allocation // named allocations only; Allocations[i].No == i+1

	packed *packedChart // compressed chart, used once the event is over
	labels map[string]stock.SeatID
	ranked []stock.SegmentNo // best score first
	stamp  int64             // change stamp of the row when it was read
}

// Tier is the price of one category and ticket type, in minor units.
type Tier struct {
	Category, Type int16
	Face, Fee, Tax int64
	stock.Rates
	TaxIncluded bool            // the organiser has set gross amounts
	List        stock.ListPrice // set if a discount has changed the price
}

// Price returns the tier's amounts and tax rates.
func (t Tier) Price() stock.Price {
	return stock.Price{Face: t.Face, Fee: t.Fee, Tax: t.Tax, Rates: t.Rates, TaxIncluded: t.TaxIncluded}
}

// SetPrice sets the tier's amounts and tax rates.
func (t *Tier) SetPrice(p stock.Price) {
	t.Face, t.Fee, t.Tax, t.Rates, t.TaxIncluded = p.Face, p.Fee, p.Tax, p.Rates, p.TaxIncluded
}

// Segment is a shard of an event's inventory. A large area is split into several segments, of which the first is its
// primary segment.
type Segment struct {
	No         stock.SegmentNo
	Part       stock.PartitionID
	Section    string // section ID
	Name       string
	Area       bool
	Home       stock.SegmentNo   // primary segment of the area; equals No for seats
	Shares     []stock.SegmentNo // all segments of a split area, primary first; set on the primary only
	Capacity   int32             // initial capacity plus Added
	Added      int32             // net change of the area's capacity; set on the primary only
	Unsold     int32             // seats or units that cannot be sold because their category has no price
	Score      float64
	Categories uint64               // bit mask
	Seats      []chart.CompiledSeat // by seat index; nil for an area
	layout     *stock.Layout
}

// Segment returns the segment with the given number, or nil if there is none.
func (e *Event) Segment(no stock.SegmentNo) *Segment {
	if no < 1 || int(no) > len(e.Segments) {
		return nil
	}
	return &e.Segments[no-1]
}

// SeatByLabel returns the seat with a label such as "N-12-7", in any Unicode normalization form.
func (e *Event) SeatByLabel(label string) (stock.SeatID, bool) {
	id, ok := e.labels[label]
	if !ok {
		id, ok = e.labels[norm.NFC.String(label)]
	}
	return id, ok
}

// Seat returns the chart's seat with the given ID. It returns false for a unit of an area.
func (e *Event) Seat(id stock.SeatID) (chart.CompiledSeat, bool) {
	s := e.Segment(id.Segment())
	if s == nil || int(id.Index()) >= len(s.Seats) {
		return chart.CompiledSeat{}, false
	}
	return s.Seats[id.Index()], true
}

// Label returns a seat's label, or "" for a unit of an area.
func (e *Event) Label(id stock.SeatID) string {
	seat, _ := e.Seat(id)
	return seat.Label
}

// Category returns the price category of a seat or unit.
func (e *Event) Category(id stock.SeatID) int16 {
	if seat, ok := e.Seat(id); ok {
		return seat.Category
	}
	if s := e.Segment(id.Segment()); s != nil {
		return s.Category()
	}
	return 0
}

// Category returns the segment's lowest price category. An area has only one.
func (s *Segment) Category() int16 { return int16(bits.TrailingZeros64(s.Categories)) }

// SaleEnds returns the deadline for new holds: SalesUntil if set, otherwise EndsAt. Zero means that the sale runs until
// the event is closed.
func (e *Event) SaleEnds() time.Time {
	if e.SalesUntil.IsZero() {
		return e.EndsAt
	}
	return e.SalesUntil
}

// SalesOver reports whether the deadline for new holds has passed.
func (e *Event) SalesOver(now time.Time) bool {
	end := e.SaleEnds()
	return !end.IsZero() && !now.Before(end)
}

// GoodsEnd returns the end of a sale of goods: the earliest of SalesUntil, its closing and its cancellation. It is
// zero if there is none of them.
func (e *Event) GoodsEnd() (end time.Time) {
	for _, at := range [...]time.Time{e.SalesUntil, e.ClosedAt, e.CancelledAt} {
		if !at.IsZero() && (end.IsZero() || at.Before(end)) {
			end = at
		}
	}
	return end
}

// Over reports whether the event has ended. Without EndsAt, an event ends 24 hours after its start, and a sale of goods
// 24 hours after GoodsEnd. Nodes evict the stock of past events and load it on demand, for example for a refund or a
// late payment.
func (e *Event) Over(now time.Time) bool {
	if e.Settings.Goods {
		end := e.GoodsEnd()
		return !end.IsZero() && !now.Before(end.Add(24*time.Hour))
	}
	end := e.EndsAt
	if end.IsZero() {
		end = e.StartsAt.Add(24 * time.Hour)
	}
	return !now.Before(end)
}

// Price returns the tier for a category and ticket type, and reports whether there is one.
func (e *Event) Price(category, typ int16) (Tier, bool) {
	at := slices.IndexFunc(e.Tiers, func(t Tier) bool { return t.Category == category && t.Type == typ })
	if at < 0 {
		return Tier{}, false
	}
	return e.Tiers[at], true
}

// Offered returns the counts c minus the seats or units that have no price and therefore cannot be sold.
func (s *Segment) Offered(c stock.Counts) stock.Counts {
	if !c.Named { // unpriced stock always stays in the public allocation
		c.Capacity, c.Free = max(0, c.Capacity-s.Unsold), max(0, c.Free-s.Unsold)
	}
	return c
}

// Area returns the stock counts of segment no, excluding stock without a price. If no is the first (primary) segment of
// an area that is sharded into several, Area sums all the shards, and counts capacity that is moving between them as
// free. The known result is false if counts lacks a required segment.
func (e *Event) Area(no stock.SegmentNo, counts map[stock.SegmentNo]stock.Counts) (sum stock.Counts, known bool) {
	s := e.Segment(no)
	if len(s.Shares) == 0 || counts[no].Named { // named allocations exist only in the primary segment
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
	sum.Free = max(0, sum.Capacity-sum.Held-sum.Paying-sum.Sold) // the catalog may not have a capacity change yet
	return sum, true
}

// Areas returns counts with the shards of each area merged into one entry, and without stock that has no price. An
// area's entry has the number of its first (primary) segment. Its sum is computed from the all parameter, and the area
// is omitted if that map lacks any of its shards.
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

// OnlyAreas reports whether the categories in the mask occur only in general admission areas, that is, in no seated
// segment. A zero mask matches all categories.
func OnlyAreas(e *Event, categories uint64) bool {
	for i := range e.Segments {
		if s := &e.Segments[i]; !s.Area && (categories == 0 || s.Categories&categories != 0) {
			return false
		}
	}
	return true
}

// FormerTerms are an event's earlier prices and refund deadline. They still apply to holds made under them.
type FormerTerms struct {
	Tiers        []Tier
	RefundsUntil time.Time
}

// RankedSegments returns the event's segment numbers, best score first. The caller must not modify the slice.
func RankedSegments(e *Event) []stock.SegmentNo { return e.ranked }

// Layout returns the seat layout of a segment. It is nil for an area, and while the chart of a past event is
// compressed.
func Layout(s *Segment) *stock.Layout { return s.layout }
