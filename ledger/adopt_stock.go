package ledger

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/ledger/internal/flushenc"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// adoptionHoldTTL is the TTL of an adoption's hold. The hold is sold in the same transaction.
const adoptionHoldTTL = time.Minute

// flush commits one operation as the temporary owner of its partition, so that journal and hash chain stay complete.
func (a *adoption) flush(ctx context.Context, op stock.Op) error {
	segment := a.segments[op.Segment]
	fence := a.fences[segment.Part]
	if fence == nil {
		row, err := a.q.AdoptionFence(ctx, segment.Part)
		if err != nil {
			return err
		}
		fence, a.fences[segment.Part] = &row, &row
	}
	fence.AppliedSeq++
	op.Event, op.Area = a.event.ID, segment.Area
	op.Deadline = a.now.Add(adoptionHoldTTL).UnixMilli()
	op.MaxExpires = op.Deadline
	batch := &owner.Batch{ID: uuid.New(), Now: a.now.UnixMilli(), Works: []owner.Work{
		{Part: stock.PartitionID(segment.Part), Epoch: fence.Epoch, Seq: fence.AppliedSeq, Ops: []*stock.Op{&op}}}}
	args, err := flushenc.Arguments(batch)
	if err != nil {
		return err
	}
	var response []byte
	if err := a.tx.QueryRowContext(ctx, db.Flush, args...).Scan(&response); err != nil {
		return err
	}
	results, err := decodeResults(batch, response)
	if err == nil && (results[0].Fenced || results[0].Outcomes[0] != stock.OutcomeApplied) {
		err = fmt.Errorf("the flush rejected an operation of kind %d on hold %s: %+v", op.Kind, op.Hold, results[0])
	}
	return err
}

// moveSeats changes the state of the seats, which must be sorted, by flushing op once per segment. If op has no hold or
// no order, it uses that of the segment's first seat, with its generation or payment attempt.
func (a *adoption) moveSeats(ctx context.Context, op stock.Op, seats []db.LedgerSeat, to stock.State) error {
	for _, group := range bySegment(seats) {
		op, first := op, &group[0]
		op.Segment, op.Quantity = first.Segment, int32(len(group))
		if op.Hold == uuid.Nil {
			op.Hold, op.Generation = first.Hold.UUID, first.Generation
		}
		if op.Order == uuid.Nil {
			op.Order, op.Attempt = first.OrderID.UUID, first.Attempt
		}
		for i := range group {
			s := &group[i]
			op.Moves = append(op.Moves, stock.SeatTransition{Seat: s.Seat, Ver: s.Ver + 1, From: stock.State(s.State), To: to,
				Type: s.Type, Allocation: s.Allocation})
		}
		if err := a.flush(ctx, op); err != nil {
			return err
		}
	}
	return nil
}

// bySegment groups sorted seats by segment. The groups share the backing array of seats.
func bySegment(seats []db.LedgerSeat) (groups [][]db.LedgerSeat) {
	for len(seats) > 0 {
		n := 1
		for n < len(seats) && seats[n].Segment == seats[0].Segment {
			n++
		}
		groups, seats = append(groups, seats[:n]), seats[n:]
	}
	return groups
}

// seatsOf returns the seat row of each line, after writing the rows of units that only a hold lists. For a unit that
// the ledger has never seen, it returns an available seat at version 0.
func (a *adoption) seatsOf(ctx context.Context, lines []stock.OrderLine) ([]db.LedgerSeat, error) {
	ids := make([]int64, len(lines))
	for i, l := range lines {
		ids[i] = int64(l.Seat)
	}
	if err := a.q.WriteUnitRows(ctx, int32(a.event.ID), ids); err != nil {
		return nil, err
	}
	rows, err := a.q.AdoptionSeats(ctx, a.event.ID, ids)
	if err != nil {
		return nil, err
	}
	for i, l := range lines {
		if i < len(rows) && rows[i].Seat == l.Seat {
			continue
		}
		if !a.segments[l.Seat.Segment()].Area {
			return nil, notAdopted("event %s has no seat with the number %d", a.event.Slug, l.Seat)
		}
		rows = slices.Insert(rows, i, db.LedgerSeat{Seat: l.Seat, Segment: l.Seat.Segment()})
	}
	return rows, nil
}

// endHold ends a hold with its unpaid order, and frees its seats. The payment parameter is the ID of the payment being
// adopted.
func (a *adoption) endHold(ctx context.Context, id, payment uuid.UUID) error {
	row, err := a.q.HoldGet(ctx, id)
	if err != nil {
		return err
	}
	h := &row.LedgerHold
	if err := a.q.WriteUnitRows(ctx, int32(a.event.ID), h.Units); err != nil {
		return err
	}
	seats, err := a.q.AdoptionHoldSeats(ctx, a.event.ID, id)
	if err != nil || len(seats) == 0 {
		return err
	}
	if ended, err := a.q.AdoptionEndOrder(ctx, h.OrderID.UUID, payment, a.now); err != nil {
		return err
	} else if !ended && stock.HoldState(h.State) == stock.HoldHeld {
		return notAdopted("a seat is being sold to order ord_%s, which is paid", h.OrderID.UUID)
	}
	op := stock.Op{Kind: stock.KindRelease, Order: h.OrderID.UUID, Quotas: storedHold(*h).Quotas}
	switch {
	case h.Segment == 0:
		op = stock.Op{Kind: stock.KindUnleg, Leg: true}
		if _, err = a.q.WideDrop(ctx, id, h.Try, false, a.now); err == nil {
			_, err = a.q.WideEnd(ctx, id, h.OrderID.UUID, false, stock.Request{}, a.now)
		}
		if err != nil {
			return err
		}
	case stock.State(seats[0].State) == stock.Paying:
		op = stock.Op{Kind: stock.KindUnpin, Free: true, Quotas: op.Quotas}
	}
	return a.moveSeats(ctx, op, seats, stock.Available)
}

// holdSeats creates a hold on the seats of the order lines, which must be available. The wide result reports whether
// they span several segments.
func (a *adoption) holdSeats(ctx context.Context, lines []stock.OrderLine) (hold uuid.UUID, wide bool, err error) {
	seats, err := a.seatsOf(ctx, lines)
	if err != nil {
		return hold, false, err
	}
	ids := make([]stock.SeatID, len(lines))
	for i, l := range lines {
		seats[i].Type, ids[i] = l.Type, l.Seat
	}
	groups := bySegment(seats)
	hold = stock.NewCoordinatedID(stock.PartitionID(a.segments[seats[0].Segment].Part), a.eventUID, uuid.New(), "hold")
	op := stock.Op{Kind: stock.KindHold, Hold: hold, Generation: 1}
	if wide = len(groups) > 1; wide {
		h := stock.WideHold{ID: hold, Event: a.event.ID, Quantity: int32(len(seats))}
		for _, group := range groups {
			h.Segments = append(h.Segments, group[0].Segment)
		}
		op.Kind, op.Leg = stock.KindLeg, true
		if op.Generation, err = a.q.WideBegin(ctx, &h, adoptionHoldTTL, a.now); err != nil {
			return hold, wide, err
		}
	}
	for _, group := range groups {
		if err := a.reserveCapacity(ctx, group); err != nil {
			return hold, wide, err
		}
		if err := a.moveSeats(ctx, op, group, stock.Held); err != nil {
			return hold, wide, err
		}
	}
	if wide {
		until := a.now.Add(adoptionHoldTTL)
		_, err = a.q.WideCommit(ctx, hold, op.Generation, ids, until, until, stock.Request{}, a.now)
	}
	return hold, wide, err
}

// reserveCapacity finds capacity for recovered units of one area segment. It tries the segment's own capacity, then
// transfers from the area's other segments. As a last resort it assigns the units to a non-public allocation, such as
// the press's share. It does nothing for numbered seats.
func (a *adoption) reserveCapacity(ctx context.Context, units []db.LedgerSeat) error {
	segment := a.segments[units[0].Segment]
	need := int32(0)
	for i := range units {
		if units[i].Allocation == stock.Public {
			need++
		}
	}
	if !segment.Area || need == 0 {
		return nil
	}
	shares, err := a.q.AdoptionRoom(ctx, a.event.ID, segment.Home)
	if err != nil {
		return err
	}
	own := shares[slices.IndexFunc(shares, func(s db.AdoptionRoomRow) bool { return s.Segment == segment.Segment })]
	for _, donor := range shares {
		n := min(need-own.Room, donor.Room)
		if n <= 0 || donor.Segment == own.Segment {
			continue
		}
		grant := stock.Op{Kind: stock.KindGrantOut, Hold: uuid.New(), Segment: donor.Segment, Other: own.Segment, Quantity: n}
		if err := a.flush(ctx, grant); err != nil {
			return err
		}
		grant.Kind, grant.Segment, grant.Other = stock.KindGrantIn, own.Segment, donor.Segment
		if err := a.flush(ctx, grant); err != nil {
			return err
		}
		own.Room, own.Free = own.Room+n, own.Free+n
	}
	if own.Room >= need || a.reserved && own.Free >= need {
		return nil
	}
	allocation, err := a.q.AdoptionAllocation(ctx, a.event.ID, segment.Segment, need)
	if errors.Is(err, ErrNotFound) || slices.ContainsFunc(units, func(u db.LedgerSeat) bool { return u.Ver > 0 }) {
		return notAdopted("the area is full; repeat the lost refunds, wait for holds to expire or raise its capacity, " +
			"and try again")
	}
	for i := range units {
		units[i].Allocation = allocation
	}
	return err
}
