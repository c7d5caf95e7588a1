package ledger

import (
	"cmp"
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
)

// Chart is an imported seat map.
type Chart struct {
	ID     int32
	UID    uuid.UUID
	Name   string
	Digest [32]byte // sha256 of Body
	Body   []byte
	// Organisers lists the organisers that may use the chart. If nil, all of them may.
	Organisers []string
}

// Event is a performance with its sale settings, prices and segments.
type Event struct {
	ID           stock.EventID
	UID          uuid.UUID
	Slug         string
	Name         string
	Chart        int32
	State        string // draft, on_sale, paused, closed
	Ver          int32
	OpensAt      time.Time // zero: as soon as State is on_sale
	StartsAt     time.Time // zero for goods
	EndsAt       time.Time // zero if unknown
	SalesUntil   time.Time // no new holds after this time; zero: until the event is closed
	TimeZone     string    // IANA name of the venue's time zone; "": UTC
	Venue        string
	Currency     string
	Room         string // "": no pass is needed
	HoldTTL      time.Duration
	MaxHoldTTL   time.Duration
	Limits       stock.Limits
	RefundsUntil time.Time // deadline for self-service refunds; zero: not allowed
	Organiser    string    // receives the revenue after the event; "": the operator
	CancelledAt  time.Time // zero unless cancelled
	RecognisedAt time.Time // zero until its revenue is recognised
	ClosedAt     time.Time // zero unless an organiser has closed it
	About        About
	Settings     EventSettings
	TypeAccess   []string      // access rule of each ticket type; empty: unrestricted
	TypeDays     []int64       // bit mask of the days on which each ticket type is valid; empty: unrestricted
	Terms        int32         // number of changes to its terms
	Former       []FormerTerms // the earlier terms, oldest first; loaded with Tiers
	Tiers        []Tier
	Segments     []SegmentInfo
	Allocations  []Allocation      // named allocations, sorted by number
	SectionName  map[string]string // for EventInsert: section id to name
	// ByOrganiser, for EventInsert, means that the organiser's own API key creates the event, not the operator's.
	ByOrganiser bool
	// PartOf, for EventInsert, returns the partition of a segment, which depends on the ID that the event receives. If
	// nil, the partitions in Segments are used.
	PartOf func(event stock.EventID, segment stock.SegmentNo) stock.PartitionID
}

// Tier is the price of a category for a ticket type, in minor units of the event's currency. Its JSON form matches a
// row of ledger.price_tiers.
type Tier struct {
	Category     int16
	CategoryName string `json:"category_name"`
	Type         int16
	TypeName     string `json:"type_name"`
	Face         int64
	Fee          int64
	Tax          int64
	stock.Rates
	TaxIncluded bool `json:"tax_included"`
}

// SegmentInfo is the catalog entry of a segment.
type SegmentInfo struct {
	Segment  stock.SegmentNo
	Part     stock.PartitionID
	Section  string
	Name     string
	Area     bool
	Score    float64
	Home     stock.SegmentNo // the primary (first) segment of its area; in EventInsert, 0 means Segment
	Capacity int32           // initial capacity; the owner tracks the current capacity of an area's segment
	Added    int32           // on an area's primary segment: the net change of the area's capacity
	Category int16           // of an area, for EventInsert
}

// SeatInfo is the catalog entry of a seat.
type SeatInfo struct {
	Seat     stock.SeatID
	Label    string
	Category int16
}

// ChartInsert stores a chart and returns its ID.
func (l *DB) ChartInsert(ctx context.Context, c Chart) (int32, error) {
	sum := sha256.Sum256(c.Body)
	return l.Queries.ChartInsert(ctx, c.UID, c.Name, sum[:], c.Body, c.Organisers)
}

// ChartShare gives an organiser access to a chart, or all organisers if organiser is empty. It reports whether the
// access is new.
func (l *DB) ChartShare(ctx context.Context, uid uuid.UUID, organiser string) (changed bool, err error) {
	n, err := l.Queries.ChartShare(ctx, organiser, uid)
	return n > 0, err
}

// ChartGet returns the chart with the given internal ID.
func (l *DB) ChartGet(ctx context.Context, id int32) (Chart, error) {
	r, err := l.Queries.ChartGet(ctx, id)
	return chartFromRow(db.ChartByUIDRow(r), err)
}

// ChartByUID returns the chart with the given public ID.
func (l *DB) ChartByUID(ctx context.Context, uid uuid.UUID) (Chart, error) {
	r, err := l.Queries.ChartByUID(ctx, uid)
	return chartFromRow(r, err)
}

func chartFromRow(r db.ChartByUIDRow, err error) (Chart, error) {
	if err != nil {
		return Chart{}, err
	}
	c := Chart{ID: r.ID, UID: r.Uid, Name: r.Name, Digest: sha256.Sum256(r.Body), Body: r.Body, Organisers: r.Organisers}
	if string(c.Digest[:]) != string(r.Digest) {
		return Chart{}, fmt.Errorf("chart %s is corrupt: its digest differs from the stored one", r.Uid)
	}
	return c, nil
}

// EventInsert stores an event with its prices, segments and seats in one transaction, and returns its ID. It returns
// ErrExists if the slug is taken, and otherwise ErrForeignRoom if the creator may not use the room.
func (l *DB) EventInsert(ctx context.Context, e Event, seats []SeatInfo) (id stock.EventID, err error) {
	err = l.inTx(ctx, func(tx *db.Queries) error {
		allowed, err := claimRoom(ctx, tx, &e)
		if err != nil {
			return err
		}
		if id, err = tx.EventInsert(ctx, db.EventInsertParams{
			Uid: e.UID, Slug: e.Slug, Name: e.Name, Chart: e.Chart, State: e.State, OpensAt: nullTime(e.OpensAt),
			StartsAt: sql.NullTime{Time: e.StartsAt, Valid: !e.Settings.Goods}, Venue: e.Venue,
			Currency: e.Currency, Room: e.Room, HoldTtlS: int32(e.HoldTTL / time.Second),
			MaxHoldTtlS: int32(e.MaxHoldTTL / time.Second),
			LimitTid:    e.Limits[stock.DimensionTid], LimitAccount: e.Limits[stock.DimensionAccount],
			LimitDocument: e.Limits[stock.DimensionDocument], MoreLimits: e.Limits[firstExtraLimit:],
			RefundsUntil: nullTime(e.RefundsUntil), Organiser: e.Organiser,
			TimeZone: e.TimeZone, EndsAt: nullTime(e.EndsAt), SalesUntil: nullTime(e.SalesUntil),
			Description: e.About.Description, DoorsBeforeS: int32(e.About.DoorsBefore / time.Second),
			TypeAccess: e.TypeAccess, Goods: e.Settings.Goods, KeyHolds: e.Settings.KeyHolds,
			ExternalInvoices: e.Settings.ExternalInvoices, ExternalMail: e.Settings.ExternalMail, TypeDays: e.TypeDays,
		}); err != nil {
			return err
		}
		if !allowed { // checked after the insert, so that a retry gets ErrExists
			return ErrForeignRoom
		}
		if e.PartOf != nil {
			e.Segments = slices.Clone(e.Segments)
			for i := range e.Segments {
				e.Segments[i].Part = e.PartOf(id, e.Segments[i].Segment)
			}
		}
		if err := l.insertLayout(ctx, tx, id, e); err != nil {
			return err
		}
		if err := l.insertSeats(ctx, tx, id, seats); err != nil {
			return err
		}
		if err := tx.VolumeTurn(ctx); err != nil {
			return err
		}
		return tx.CatalogBump(ctx)
	})
	return id, err
}

func (l *DB) insertLayout(ctx context.Context, tx *db.Queries, id stock.EventID, e Event) error {
	var sections, names []string
	segments := db.SegmentInsertParams{Event: int32(id)}
	seen := map[string]bool{}
	for _, s := range e.Segments {
		if !seen[s.Section] {
			seen[s.Section] = true
			sections, names = append(sections, s.Section), append(names, e.SectionName[s.Section])
		}
		segments.Segments = append(segments.Segments, int32(s.Segment))
		segments.Parts = append(segments.Parts, int32(s.Part))
		segments.Sections = append(segments.Sections, s.Section)
		segments.Names = append(segments.Names, s.Name)
		segments.Areas = append(segments.Areas, s.Area)
		segments.Scores = append(segments.Scores, s.Score)
		segments.Homes = append(segments.Homes, int32(cmp.Or(s.Home, s.Segment)))
		segments.Capacities = append(segments.Capacities, s.Capacity)
		if !s.Area {
			s.Category = -1 // each seat has its own
		}
		segments.Categories = append(segments.Categories, s.Category)
	}
	if err := tx.SectionInsert(ctx, int32(id), sections, names); err != nil {
		return err
	}
	if err := tx.SegmentInsert(ctx, segments); err != nil {
		return err
	}
	return insertTiers(ctx, tx, id, e.Tiers)
}

func insertTiers(ctx context.Context, tx *db.Queries, id stock.EventID, list []Tier) error {
	rows, err := json.Marshal(append([]Tier{}, list...))
	if err != nil {
		return err
	}
	return tx.TierInsert(ctx, int32(id), rows)
}

// seatsPerInsert is the maximum number of seats in one INSERT statement.
const seatsPerInsert = 8192

func (l *DB) insertSeats(ctx context.Context, tx *db.Queries, id stock.EventID, seats []SeatInfo) error {
	for len(seats) > 0 {
		n := min(len(seats), seatsPerInsert)
		numbers, segments := make([]int64, n), make([]int32, n)
		labels, categories := make([]string, n), make([]int16, n)
		for i, s := range seats[:n] {
			numbers[i], segments[i] = int64(s.Seat), int32(s.Seat.Segment())
			labels[i], categories[i] = s.Label, s.Category
		}
		if err := tx.SeatInsert(ctx, int32(id), numbers, segments, labels, categories); err != nil {
			return err
		}
		seats = seats[n:]
	}
	return nil
}

// Events returns all events with their prices and segments.
func (l *DB) Events(ctx context.Context) ([]Event, error) {
	stamps, err := l.EventStamps(ctx)
	if err != nil {
		return nil, err
	}
	ids := make([]int32, len(stamps))
	for i, s := range stamps {
		ids[i] = int32(s.ID)
	}
	return l.EventsBeside(ctx, ids, func(uuid.UUID, int32) bool { return false })
}

// EventsBeside returns the events with the given IDs. If the known callback reports that the caller already has an
// event's version, that event's prices, segments and allocations are omitted, since they change only with the version.
func (l *DB) EventsBeside(ctx context.Context, ids []int32, known func(id uuid.UUID, ver int32) bool) ([]Event, error) {
	rows, err := l.EventList(ctx, ids)
	if err != nil {
		return nil, err
	}
	events := make([]Event, 0, len(rows))
	index, unknown := map[stock.EventID]int{}, []int32{}
	for _, r := range rows {
		if !known(r.Uid, r.Ver) {
			index[r.ID], unknown = len(events), append(unknown, int32(r.ID))
		}
		events = append(events, Event{
			ID: r.ID, UID: r.Uid, Slug: r.Slug, Name: r.Name, Chart: r.Chart, State: r.State, Ver: r.Ver,
			OpensAt: r.OpensAt.Time, StartsAt: r.StartsAt.Time, ClosedAt: r.ClosedAt.Time,
			Venue: r.Venue, Currency: r.Currency, Room: r.Room, HoldTTL: time.Duration(r.HoldTtlS) * time.Second,
			MaxHoldTTL:   time.Duration(r.MaxHoldTtlS) * time.Second,
			Limits:       limitsOf(r),
			RefundsUntil: r.RefundsUntil.Time, Organiser: r.Organiser,
			CancelledAt: r.CancelledAt.Time, RecognisedAt: r.RecognisedAt.Time,
			TimeZone: r.TimeZone, EndsAt: r.EndsAt.Time, SalesUntil: r.SalesUntil.Time,
			About:      About{r.Description, r.Picture, time.Duration(r.DoorsBeforeS) * time.Second},
			TypeAccess: r.TypeAccess, TypeDays: r.TypeDays, Terms: r.Terms,
			Settings: EventSettings{r.Goods, r.KeyHolds, r.ExternalInvoices, r.ExternalMail},
		})
	}
	tiers, err := l.TierList(ctx, unknown)
	if err != nil {
		return nil, err
	}
	for _, t := range tiers {
		e := &events[index[t.Event]]
		if err := json.Unmarshal(t.Prices, &e.Tiers); err != nil {
			return nil, err
		}
	}
	if err := l.addFormerTerms(ctx, unknown, func(id stock.EventID) *Event { return &events[index[id]] }); err != nil {
		return nil, err
	}
	segments, err := l.SegmentList(ctx, unknown)
	if err != nil {
		return nil, err
	}
	for _, s := range segments {
		e := &events[index[s.Event]]
		e.Segments = append(e.Segments, SegmentInfo{Segment: s.Segment, Part: stock.PartitionID(s.Part), Section: s.Section,
			Name: s.Name, Area: s.Area, Score: s.Score, Home: s.Home, Capacity: s.Opened, Added: s.Added})
	}
	allocations, err := l.AllocationList(ctx, unknown)
	if err != nil {
		return nil, err
	}
	for _, a := range allocations {
		e := &events[index[a.Event]]
		e.Allocations = append(e.Allocations, Allocation{No: a.Allocation, Name: a.Name, Access: a.Access})
	}
	return events, nil
}

// firstExtraLimit is the first kind of purchase limit (stock.Dimension) that is stored in the array column more_limits
// instead of a column of its own.
const firstExtraLimit = stock.DimensionDocument + 1

func limitsOf(r db.EventListRow) (limits stock.Limits) {
	limits[stock.DimensionTid], limits[stock.DimensionAccount] = r.LimitTid, r.LimitAccount
	limits[stock.DimensionDocument] = r.LimitDocument
	copy(limits[firstExtraLimit:], r.MoreLimits)
	return limits
}

func nullTime(t time.Time) sql.NullTime { return sql.NullTime{Time: t, Valid: !t.IsZero()} }
