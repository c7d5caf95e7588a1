package ledger

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/ledger/journal"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// HoldRow is a stored hold with its event and segment.
type HoldRow struct {
	owner.StoredHold
	Event   stock.EventID
	Segment stock.SegmentNo // 0 for a multi-segment hold
}

// Load reads the stock of partitions. It skips past events unless they have active holds. Call it after Claim has
// returned: only a new snapshot includes what the previous owner committed while the claim was waiting.
func (l *DB) Load(ctx context.Context, parts []stock.PartitionID) ([]owner.StoredSegment, error) {
	rows, err := l.handover.SegmentsOfParts(ctx, convertInts[int32](parts))
	if err != nil {
		return nil, err
	}
	segments := make([]owner.StoredSegment, len(rows))
	for i, r := range rows {
		segments[i] = storedSegment(db.SegmentsByIDRow(r))
	}
	return segments, l.handover.loadStock(ctx, segments)
}

// LoadSegments reads additional segments of partitions that the caller already owns.
func (l *DB) LoadSegments(ctx context.Context, event stock.EventID,
	named []stock.SegmentNo) ([]owner.StoredSegment, error) {
	segments, err := l.Counters(ctx, event, named)
	if err != nil {
		return nil, err
	}
	return segments, l.loadStock(ctx, segments)
}

// Counters reads the counters of segments, without their seats and holds.
func (l *DB) Counters(ctx context.Context, event stock.EventID,
	segments []stock.SegmentNo) ([]owner.StoredSegment, error) {
	rows, err := l.SegmentsByID(ctx, event, convertInts[int32](segments))
	stored := make([]owner.StoredSegment, len(rows))
	for i, r := range rows {
		stored[i] = storedSegment(r)
	}
	return stored, err
}

func storedSegment(r db.SegmentsByIDRow) owner.StoredSegment {
	return owner.StoredSegment{SegmentRef: owner.SegmentRef{Event: r.Event,
		Segment: r.Segment, Part: stock.PartitionID(r.Part)}, Area: r.Area, Home: r.Home,
		Capacity: r.Capacity, Held: r.Held, Paying: r.Paying, Sold: r.Sold, Handed: r.Handed,
		AreaRow: stock.AreaRow{NextUnit: 1, Added: r.Added}}
}

func seatRow(r db.SeatsOfSegmentsRow) stock.SeatRow {
	return stock.SeatRow{
		Seat: r.Seat, State: stock.State(r.State), Ver: r.Ver, Type: r.Type, Allocation: r.Allocation,
		Hold: r.Hold.UUID, Generation: r.Generation, Order: r.OrderID.UUID, Attempt: r.Attempt,
	}
}

// convertInts converts a slice between integer types, such as IDs and query arguments.
func convertInts[To, From ~int32 | ~int64 | ~uint16](ids []From) []To {
	out := make([]To, len(ids))
	for i, id := range ids {
		out[i] = To(id)
	}
	return out
}

// segmentKey identifies a segment across events.
type segmentKey struct {
	event   stock.EventID
	segment stock.SegmentNo
}

// loadStock reads the seats and holds of segments.
func (l *DB) loadStock(ctx context.Context, segments []owner.StoredSegment) error {
	if len(segments) == 0 {
		return nil
	}
	var events, numbers, parts []int32
	index := make(map[segmentKey]*owner.StoredSegment, len(segments))
	for i := range segments {
		s := &segments[i]
		index[segmentKey{s.Event, s.Segment}] = s
		events, numbers = append(events, int32(s.Event)), append(numbers, int32(s.Segment))
		parts = append(parts, int32(s.Part))
	}
	rows, err := l.SeatsOfSegments(ctx, events, convertInts[int64](numbers))
	if err != nil {
		return err
	}
	for _, r := range rows {
		if s := index[segmentKey{r.Event, r.Seat.Segment()}]; !s.Area || stock.State(r.State) != stock.Available {
			s.Seats = append(s.Seats, seatRow(r))
		}
	}
	lots, err := l.AreaAllocations(ctx, events, numbers)
	if err != nil {
		return err
	}
	for _, r := range lots {
		s := index[segmentKey{r.Event, r.Segment}]
		if s.Places == nil {
			s.Places = map[stock.Allocation]int32{}
		}
		s.Places[r.Allocation] = r.Capacity
	}
	holds, err := l.HoldsOfSegments(ctx, events, numbers, parts)
	if err != nil {
		return err
	}
	for _, r := range holds {
		s := index[segmentKey{r.LedgerHold.Event, r.LedgerHold.Segment}]
		s.Holds = append(s.Holds, storedHold(r.LedgerHold))
		s.Seats = appendListedUnits(s.Seats, &r.LedgerHold)
	}
	if err := l.loadNextUnits(ctx, segments, index); err != nil {
		return err
	}
	if err := l.loadQuarantine(ctx, events, index); err != nil {
		return err
	}
	return l.loadOtherHolds(ctx, segments)
}

// appendListedUnits appends the units that an active hold's row lists because they have no rows of their own.
func appendListedUnits(seats []stock.SeatRow, h *db.LedgerHold) []stock.SeatRow {
	for i, unit := range h.Units {
		seats = append(seats, stock.SeatRow{Seat: stock.SeatID(unit), State: stock.Held, Ver: 1, Hold: h.ID,
			Generation: h.Generation, Type: int16(h.UnitTypes[i] & 255), Allocation: stock.Allocation(h.UnitTypes[i] >> 8)})
	}
	return seats
}

// loadNextUnits reads the lowest unused unit number of each area segment, and sorts the segment's units.
func (l *DB) loadNextUnits(ctx context.Context, segments []owner.StoredSegment,
	index map[segmentKey]*owner.StoredSegment) error {
	var events []int32
	var numbers []int64
	for i := range segments {
		if s := &segments[i]; s.Area {
			events, numbers = append(events, int32(s.Event)), append(numbers, int64(s.Segment))
			slices.SortFunc(s.Seats, func(a, b stock.SeatRow) int { return cmp.Compare(a.Seat, b.Seat) })
		}
	}
	if len(events) == 0 {
		return nil
	}
	units, err := l.LastUnits(ctx, events, numbers)
	for _, u := range units {
		index[segmentKey{u.Event, u.Seat.Segment()}].NextUnit = u.Seat.Index() + 1
	}
	return err
}

// loadOtherHolds reads the ended holds of sold seats, and multi-segment holds. Seats refer to these holds, but they are
// not among a segment's active holds.
func (l *DB) loadOtherHolds(ctx context.Context, segments []owner.StoredSegment) error {
	segmentsOf := map[uuid.UUID][]*owner.StoredSegment{} // by hold
	var sold, legs []uuid.UUID
	for i := range segments {
		s := &segments[i]
		known := make(map[uuid.UUID]bool, len(s.Holds))
		for _, h := range s.Holds {
			known[h.ID] = true
		}
		for _, seat := range s.Seats {
			if seat.State == stock.Available || known[seat.Hold] {
				continue
			}
			known[seat.Hold] = true
			if segmentsOf[seat.Hold] = append(segmentsOf[seat.Hold], s); len(segmentsOf[seat.Hold]) > 1 {
				continue
			}
			if seat.State == stock.Sold {
				sold = append(sold, seat.Hold)
			} else {
				legs = append(legs, seat.Hold)
			}
		}
	}
	var rows []db.LedgerHold
	if len(sold) > 0 {
		ended, err := l.HoldsOfSales(ctx, sold)
		if err != nil {
			return err
		}
		for _, r := range ended {
			rows = append(rows, r.LedgerHold)
		}
	}
	if len(legs) > 0 {
		wide, err := l.HoldsOfLegs(ctx, legs)
		if err != nil {
			return err
		}
		for _, r := range wide {
			rows = append(rows, r.LedgerHold)
		}
	}
	for _, r := range rows {
		for _, s := range segmentsOf[r.ID] {
			s.Holds = append(s.Holds, storedHold(r))
		}
	}
	return nil
}

func storedHold(h db.LedgerHold) owner.StoredHold {
	row := owner.StoredHold{State: stock.HoldState(h.State), RemainingMs: -1, HoldRow: stock.HoldRow{
		ID: h.ID, Generation: h.Generation, Quantity: h.Quantity, Deadline: h.Deadline.UnixMilli(),
		MaxExpires: h.MaxExpiresAt.UnixMilli(), Order: h.OrderID.UUID, Attempt: h.Attempt, Leg: len(h.Legs) > 0,
	}}
	if h.RemainingMs.Valid {
		row.RemainingMs = h.RemainingMs.Int64
	}
	for i := range h.QuotaDims {
		row.Quotas = append(row.Quotas, stock.Quota{Dimension: stock.Dimension(h.QuotaDims[i]), Key: h.QuotaKeys[i],
			Limit: h.QuotaLimits[i], Seat: stock.SeatID(h.QuotaSeats[i])})
	}
	return row
}

// HoldSeat is a seat of a hold, with its current state and label.
type HoldSeat struct {
	stock.HeldSeat
	State stock.State
	Label string
}

// HoldByID returns a hold and its seats, or ErrNotFound if the hold never existed.
func (l *DB) HoldByID(ctx context.Context, id uuid.UUID) (HoldRow, []HoldSeat, error) {
	row, err := l.HoldGet(ctx, id)
	if err != nil {
		return HoldRow{}, nil, err
	}
	segments := convertInts[stock.SegmentNo](row.LedgerHold.Legs)
	if len(segments) == 0 {
		segments = []stock.SegmentNo{row.LedgerHold.Segment}
	}
	seats := make([]HoldSeat, 0, row.LedgerHold.Quantity)
	for _, no := range segments {
		rows, err := l.SeatsOfHold(ctx, row.LedgerHold.Event, stock.NewSeatID(no, 0),
			stock.NewSeatID(no, stock.MaxIndex), uuid.NullUUID{UUID: id, Valid: true})
		if err != nil {
			return HoldRow{}, nil, err
		}
		for _, r := range rows {
			seats = append(seats, HoldSeat{State: stock.State(r.State), Label: r.Label,
				HeldSeat: stock.HeldSeat{Seat: r.Seat, Category: r.Category, Type: r.Type}})
		}
	}
	return HoldRow{StoredHold: storedHold(row.LedgerHold), Event: row.LedgerHold.Event,
		Segment: row.LedgerHold.Segment}, seats, nil
}

// Replay is the recorded result of an idempotent request.
type Replay struct {
	Fingerprint uuid.UUID
	Kind        stock.Kind
	Hold        uuid.UUID
	Order       uuid.UUID
	Outcome     stock.Outcome
	Refused     stock.Code // the final rejection, if the request was recorded as a note
}

// Replayed returns the recorded result for an idempotency key, or ErrNotFound if there is none.
func (l *DB) Replayed(ctx context.Context, scope, key uuid.UUID) (Replay, error) {
	r, err := l.IdempotencyGet(ctx, scope, key)
	if err != nil {
		return Replay{}, err
	}
	outcomes := journal.Outcomes(r.Outcomes)
	if int(r.RowNo) >= len(outcomes) {
		return Replay{}, errors.New("the idempotency row's index is beyond the outcomes of its batch")
	}
	return Replay{Fingerprint: r.Fingerprint, Kind: stock.Kind(r.Kind), Hold: r.Hold, Order: r.OrderID.UUID,
		Outcome: stock.Outcome(outcomes[r.RowNo]), Refused: stock.Code(r.Refused)}, nil
}
