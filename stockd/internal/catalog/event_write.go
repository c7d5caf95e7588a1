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

// ErrBadEvent wraps what is wrong with an event.
var ErrBadEvent = errors.New("the event cannot be used")

// NewEvent is an event to be put into the ledger. Prices name categories by the chart's index and types by the index in
// Types.
type NewEvent struct {
	ID                uuid.UUID // a new one when it is zero; a repeated request brings the same
	ChartID           uuid.UUID
	Slug, Name, Venue string
	OpensAt, StartsAt time.Time
	EndsAt            time.Time // zero: not known
	SalesUntil        time.Time // zero: until the event is closed
	TimeZone          string    // IANA name; "": UTC
	Currency, Room    string
	HoldTTL, MaxTTL   time.Duration // default 10 and 20 minutes
	Limits            stock.Limits
	RefundsUntil      time.Time // zero: never
	Organiser         string    // "": the house
	// AreaShare is the most places of one segment of an area; a larger area is sold by several owners. Default
	// AreaShareDefault; an area is kept whole by as many places as it has.
	AreaShare  int32
	Types      []string
	TypeAccess []string     // by type; empty: everybody
	About      ledger.About // without a picture
	Tiers      []Tier
	OnSale     bool // else it is a draft
	// ByOrganiser means that the organiser's own API key creates the event, so the room must be open to the organiser.
	ByOrganiser bool
}

// AreaShareDefault is as many places as the largest segment of seats has: what one owner sells, and what is away while
// a partition moves, is then the same for areas and for seats.
const AreaShareDefault = chart.SegmentSeats

// CreateEvent puts an event on sale, or down as a draft, with all its segments and seats, and tells all nodes.
// ledger.ErrExists when the slug is taken, ledger.ErrNotFound without the chart, ledger.ErrForeignRoom when the room is
// not open to the organiser, ErrBadEvent otherwise.
func (m *Cache) CreateEvent(ctx context.Context, in NewEvent) (stock.EventID, error) {
	c, stored, err := m.chartByID(ctx, in.ChartID)
	if err != nil {
		return 0, fmt.Errorf("the chart of the event: %w", err)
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

// Plan is the event that CreateEvent would make, under a number, without a ledger.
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

// toRow is the event as the ledger stores it, without the number of its chart.
func (in *NewEvent) toRow(c *storedChart) (row ledger.Event, seats []ledger.SeatInfo, err error) {
	row = ledger.Event{
		UID: in.ID, Slug: in.Slug, Name: in.Name, State: "draft", OpensAt: in.OpensAt, StartsAt: in.StartsAt,
		Venue: in.Venue, Currency: in.Currency, Room: in.Room, HoldTTL: in.HoldTTL,
		MaxHoldTTL: in.MaxTTL, Limits: in.Limits, RefundsUntil: in.RefundsUntil, Organiser: in.Organiser,
		SectionName: map[string]string{},
		TimeZone:    in.TimeZone, EndsAt: in.EndsAt, SalesUntil: in.SalesUntil,
		PartOf: stock.PartitionOf, About: in.About, TypeAccess: in.TypeAccess, ByOrganiser: in.ByOrganiser,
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

// planSegments is the segments of a chart, and its seats. Areas of more than share places are split: the first part keeps the
// chart's number and is the area's home, the others are numbered after all that the chart has.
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

// validateTiers checks the prices. The places of a category without a price are not sold.
func validateTiers(list []Tier, categories, types []string) ([]ledger.Tier, error) {
	var problems []error
	var out []ledger.Tier
	for _, t := range list {
		if t.Category < 0 || int(t.Category) >= len(categories) || t.Type < 0 || int(t.Type) >= len(types) {
			problems = append(problems, fmt.Errorf("a price names category %d and type %d, which are not there", t.Category,
				t.Type))
			continue
		}
		if t.Face < 0 || t.Fee < 0 || t.Tax < 0 {
			problems = append(problems, fmt.Errorf("a price of category %s is negative", categories[t.Category]))
		}
		out = append(out, ledger.Tier{Category: t.Category, CategoryName: categories[t.Category], Type: t.Type,
			TypeName: types[t.Type], Face: t.Face, Fee: t.Fee, Tax: t.Tax})
	}
	if len(out) == 0 {
		problems = append(problems, errors.New("it has no prices"))
	}
	if err := errors.Join(problems...); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadEvent, err)
	}
	return out, nil
}

// UpdateEvent stores a changed copy of an event, and tells all nodes. ledger.ErrStale: the stored version is no longer
// that of the copy.
func (m *Cache) UpdateEvent(ctx context.Context, e *Event, change ledger.EventChange) error {
	row := ledger.Event{
		ID: e.Number, Ver: e.Version, State: e.State, Name: e.Name, Venue: e.Venue, About: e.About,
		OpensAt: e.OpensAt, EndsAt: e.EndsAt, SalesUntil: e.SalesUntil, RefundsUntil: e.RefundsUntil,
		TimeZone: e.TimeZone, HoldTTL: e.HoldTTL, MaxHoldTTL: e.MaxTTL, Limits: e.Limits, TypeAccess: e.TypeAccess,
	}
	var err error
	if row.Tiers, err = validateTiers(e.Tiers, e.Categories, e.Types); err != nil {
		return err
	}
	if _, err := m.store.EventUpdate(ctx, row, change); err != nil {
		return fmt.Errorf("change event %s: %w", e.Slug, err)
	}
	return nil
}
