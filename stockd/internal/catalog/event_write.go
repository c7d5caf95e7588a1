package catalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/bits"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/stock"
)

// ErrBadEvent wraps the validation errors of an event.
var ErrBadEvent = errors.New("the event cannot be used")

// NewEvent holds the parameters of a new event. Its Tiers refer to categories by their index in the chart, and to
// ticket types by their index in Types.
type NewEvent struct {
	ID                uuid.UUID // generated if zero; a retry must use the same ID
	ChartID           uuid.UUID
	Slug, Name, Venue string
	OpensAt, StartsAt time.Time
	EndsAt            time.Time // zero if unknown
	SalesUntil        time.Time // deadline for new holds; if zero, see Event.SaleEnds
	TimeZone          string    // IANA name; empty means UTC
	Currency, Room    string
	HoldTTL, MaxTTL   time.Duration // default to 10 minutes and twice HoldTTL
	Limits            stock.Limits
	RefundsUntil      time.Time // zero disables self-service refunds
	Organiser         string    // empty for the operator
	// AreaShare is the maximum number of units per segment of an area. A larger area is split, so that several owners can
	// sell it. The default is AreaShareDefault.
	AreaShare  int32
	Types      []string
	TypeAccess []string     // access rule for each of Types; empty means unrestricted
	TypeDays   []int64      // days of each of Types; see Event.DaysOfType
	About      ledger.About // without an image
	Tiers      []Tier
	OnSale     bool // false creates a draft
	// ByOrganiser means that the organiser's own API key creates the event, so the room must be open to the organiser.
	ByOrganiser bool
	Settings    ledger.EventSettings // with Goods, StartsAt is ignored
}

// AreaShareDefault is the default maximum number of units per segment of an area; larger areas are sharded. It equals
// the limit for seated segments, so that both kinds put the same load on an owner, and make the same amount of stock
// unavailable while their partition moves.
const AreaShareDefault = chart.SegmentSeats

// CreateEvent stores an event with all its segments and seats, and returns its number. It does not refresh the cache.
func (m *Cache) CreateEvent(ctx context.Context, in NewEvent) (stock.EventID, error) {
	c, stored, err := m.chartByID(ctx, in.ChartID)
	if err != nil {
		return 0, fmt.Errorf("load the event's chart: %w", err)
	}
	if in.ID == uuid.Nil {
		in.ID = uuid.Must(uuid.NewV7())
	}
	row, seats, err := in.toRow(c)
	if err != nil {
		return 0, err
	}
	row.Chart = stored.ID
	id, err := m.store.EventInsert(ctx, row, seats)
	if err != nil {
		return 0, fmt.Errorf("store event %s: %w", in.Slug, err)
	}
	return id, nil
}

// Plan returns the event that CreateEvent would create under the given number, without using a ledger.
func (in *NewEvent) Plan(number stock.EventID, of *chart.Chart) (*Event, error) {
	c, err := compileChart(of)
	if err != nil {
		return nil, err
	}
	row, _, err := in.toRow(c)
	if err != nil {
		return nil, err
	}
	c.id, row.ID, row.Ver = in.ChartID, number, 1
	for i := range row.Segments {
		row.Segments[i].Part = row.PartOf(row.ID, row.Segments[i].Segment)
	}
	return c.buildEvent(&row)
}

// toRow converts the event to its ledger rows. It does not set the chart number.
func (in *NewEvent) toRow(c *storedChart) (row ledger.Event, seats []ledger.SeatInfo, err error) {
	row = ledger.Event{
		UID: in.ID, Slug: in.Slug, Name: in.Name, State: "draft", OpensAt: in.OpensAt, StartsAt: in.StartsAt,
		Venue: in.Venue, Currency: in.Currency, Room: in.Room, HoldTTL: in.HoldTTL,
		MaxHoldTTL: in.MaxTTL, Limits: in.Limits, RefundsUntil: in.RefundsUntil, Organiser: in.Organiser,
		SectionName: map[string]string{},
		TimeZone:    in.TimeZone, EndsAt: in.EndsAt, SalesUntil: in.SalesUntil,
		PartOf: stock.PartitionOf, About: in.About, TypeAccess: in.TypeAccess, ByOrganiser: in.ByOrganiser,
		Settings: in.Settings, TypeDays: in.TypeDays,
	}
	if in.OnSale {
		row.State = "on_sale"
	}
	row.HoldTTL = cmp.Or(row.HoldTTL, 10*time.Minute)
	row.MaxHoldTTL = cmp.Or(row.MaxHoldTTL, 2*row.HoldTTL)
	if row.Tiers, err = validateTiers(in.Tiers, c.compiled.Categories, in.Types); err != nil {
		return row, nil, err
	}
	for _, s := range c.compiled.Sections {
		row.SectionName[s.ID] = s.Name
	}
	row.Segments, seats = planSegments(c.compiled, cmp.Or(in.AreaShare, AreaShareDefault))
	return row, seats, nil
}

// planSegments returns the segments and seats of a chart. The share parameter is the number of units above which an
// area is split. The primary segment of a split area keeps its number from the chart, and the others are numbered after
// the chart's last segment.
func planSegments(c *chart.Compiled, share int32) (segments []ledger.SegmentInfo, seats []ledger.SeatInfo) {
	var shares []ledger.SegmentInfo
	for i := range c.Segments {
		s := &c.Segments[i]
		info := ledger.SegmentInfo{Segment: s.No, Home: s.No, Section: s.Section, Name: s.Name, Area: s.Area,
			Score: s.Score, Capacity: s.Capacity}
		if s.Area {
			info.Category = int16(bits.TrailingZeros64(s.Categories))
			for part, capacity := range stock.SplitArea(s.Capacity, share) {
				if info.Capacity = capacity; part == 0 {
					segments = append(segments, info)
					continue
				}
				info.Segment = stock.SegmentNo(len(c.Segments) + len(shares) + 1)
				info.Name = fmt.Sprintf("%s · %d", s.Name, part+1)
				shares = append(shares, info)
			}
			continue
		}
		segments = append(segments, info)
		for _, seat := range s.Seats {
			seats = append(seats, ledger.SeatInfo{Seat: seat.ID, Label: seat.Label, Category: seat.Category})
		}
	}
	return append(segments, shares...), seats
}

// validateTiers checks the prices and converts them to ledger rows. A category may have no price, in which case it is
// not sold.
func validateTiers(list []Tier, categories, types []string) ([]ledger.Tier, error) {
	var problems []error
	var out []ledger.Tier
	for _, t := range list {
		if t.Category < 0 || int(t.Category) >= len(categories) || t.Type < 0 || int(t.Type) >= len(types) {
			problems = append(problems, fmt.Errorf("a price refers to category %d and type %d, one of which does not exist",
				t.Category,
				t.Type))
			continue
		}
		if t.Face < 0 || t.Fee < 0 || t.Tax < 0 {
			problems = append(problems, fmt.Errorf("a price of category %s is negative", categories[t.Category]))
		}
		if !t.Valid(t.Tax) {
			problems = append(problems, fmt.Errorf("a price of category %s has invalid tax rates", categories[t.Category]))
		}
		out = append(out, ledger.Tier{Category: t.Category, CategoryName: categories[t.Category], Type: t.Type,
			TypeName: types[t.Type], Face: t.Face, Fee: t.Fee, Tax: t.Tax, Rates: t.Rates, TaxIncluded: t.TaxIncluded})
	}
	if len(out) == 0 {
		problems = append(problems, errors.New("it has no prices"))
	}
	if err := errors.Join(problems...); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadEvent, err)
	}
	return out, nil
}

// UpdateEvent stores a modified copy of an event. It returns ledger.ErrStale if the stored version differs from
// e.Version. It does not refresh the cache.
func (m *Cache) UpdateEvent(ctx context.Context, e *Event, change ledger.EventChange) error {
	row := ledger.Event{
		ID: e.Number, Ver: e.Version, State: e.State, Name: e.Name, Venue: e.Venue, About: e.About,
		OpensAt: e.OpensAt, EndsAt: e.EndsAt, SalesUntil: e.SalesUntil, RefundsUntil: e.RefundsUntil,
		TimeZone: e.TimeZone, HoldTTL: e.HoldTTL, MaxHoldTTL: e.MaxTTL, Limits: e.Limits, TypeAccess: e.TypeAccess,
		Settings: e.Settings, TypeDays: e.TypeDays,
	}
	var err error
	if row.Tiers, err = validateTiers(e.Tiers, e.Categories, e.Types); err != nil {
		return err
	}
	if _, err := m.store.EventUpdate(ctx, row, change); err != nil {
		return fmt.Errorf("update event %s: %w", e.Slug, err)
	}
	return nil
}
