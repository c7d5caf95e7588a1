package reconcile

import (
	"context"
	"fmt"

	"ticketrush/stockd/stock"
)

var stockChecks = []check{
	{name: "segments", about: "capacity = available + held + paying + sold, and the counters are those of the seats",
		run: checkSegments},
	{name: "seats", about: "the journal, replayed, gives the seats"},
	{name: "movements", about: "each seat's versions are 1, 2, 3… and each movement starts where the last one ended"},
	{name: "sequences", about: "each partition's batches are 1, 2, 3… up to its applied_seq, and its epochs 1, 2, 3… up " +
		"to its epoch", run: checkSequences},
	{name: "epochs", about: "each batch and movement was written under the epoch that owned its partition then"},
	{name: "chain", about: "each batch's hash, recomputed, links to the one before it, and its movements are the ones " +
		"that were asked for"},
	{name: "sales", about: "sold seats are the live sales, and sales are the journal's"},
	{name: "holds", about: "live holds have their seats, ended ones have none; of those over several segments none is " +
		"being tried for long", run: checkHolds},
	{name: "limits", about: "each buyer's counter is what they hold, pay for and bought", run: checkQuota},
	{name: "grants", about: "the capacities of an area's segments and the grants under way between them are what the " +
		"area was put on sale with", run: checkGrants},
	{name: "allocations", about: "seats and standing places are in the allocations that their moves say, and no move " +
		"has ended half done", run: checkAllocations},
}

// stateNames maps seat states to their names.
var stateNames = [...]string{"available", "held", "paying", "sold"}

func stateName(s int16) string {
	if s < 0 || int(s) >= len(stateNames) {
		return "nothing"
	}
	return stateNames[s]
}

func segmentRow(event stock.EventID, segment stock.SegmentNo) string {
	return fmt.Sprintf("segments event %d segment %d", event, segment)
}

func seatRow(event stock.EventID, seat stock.SeatID) string {
	return fmt.Sprintf("seats event %d seat %d (segment %d, index %d)", event, seat, seat.Segment(), seat.Index())
}

func movementRow(m *journalRow) string {
	return fmt.Sprintf("seat_movements part %d seq %d row %d", m.part, m.seq, m.no)
}

func batchRow(part int32, seq int64) string {
	return fmt.Sprintf("flush_batches part %d seq %d", part, seq)
}

func saleRow(event stock.EventID, seat stock.SeatID, ver int32) string {
	return fmt.Sprintf("sales event %d seat %d version %d", event, seat, ver)
}

func checkSegments(ctx context.Context, r *reconciler) error {
	n, err := r.q.ReconcileSegmentsRows(ctx, r.event)
	if err != nil {
		return err
	}
	r.addRows(n)
	rows, err := r.q.ReconcileSegments(ctx, r.event, r.limit())
	for _, s := range rows {
		kind := "seats"
		if s.Area {
			kind = "units"
		}
		r.addBreak(segmentRow(s.Event, s.Segment),
			"capacity %d, counters held %d paying %d sold %d, but its %s are available %d held %d paying %d sold %d",
			s.Capacity, s.Held, s.Paying, s.Sold, kind, s.SeatsAvailable, s.SeatsHeld, s.SeatsPaying, s.SeatsSold)
	}
	return err
}

func checkSequences(ctx context.Context, r *reconciler) error {
	n, err := r.q.ReconcilePartsRows(ctx)
	if err != nil {
		return err
	}
	r.addRows(n)
	rows, err := r.q.ReconcileSequences(ctx, r.limit())
	for _, p := range rows {
		row := fmt.Sprintf("part %d", p.Part)
		if p.AppliedSeq != p.LastSeq || p.AppliedSeq != p.Batches {
			r.addBreak(row, "applied_seq is %d, but flush_batches has %d batches and ends at %d",
				p.AppliedSeq, p.Batches, p.LastSeq)
			continue
		}
		r.addBreak(row, "epoch is %d, of which %d came from restores, but part_epochs has %d claims and ends at %d", p.Epoch,
			p.Jumped, p.Claims, p.LastEpoch)
	}
	return err
}

func checkHolds(ctx context.Context, r *reconciler) error {
	n, err := r.q.ReconcileHoldsRows(ctx, r.event)
	if err != nil {
		return err
	}
	r.addRows(n)
	rows, err := r.q.ReconcileHolds(ctx, r.limit(), r.event)
	for _, h := range rows {
		row := fmt.Sprintf("holds %s (event %d segment %d)", h.ID, h.Event, h.Segment)
		switch {
		case h.State < 0:
			r.addBreak(row, "%d seats are held and %d sold for it, but there is no such hold", h.Kept, h.Sold)
		case h.State == 1:
			r.addBreak(row, "it is live with %d seats, but %d seats are held or paid for it", h.Quantity, h.Kept)
		default:
			r.addBreak(row, "it has ended, but %d seats are still held or paid for it", h.Kept)
		}
	}
	if err != nil {
		return err
	}
	return checkWide(ctx, r)
}

func checkQuota(ctx context.Context, r *reconciler) error {
	n, err := r.q.ReconcileQuotaRows(ctx, r.event)
	if err != nil {
		return err
	}
	r.addRows(n)
	rows, err := r.q.ReconcileQuota(ctx, r.limit(), r.event)
	for _, q := range rows {
		r.addBreak(fmt.Sprintf("quota event %d dimension %d key %s", q.Event, q.Dimension, q.Key),
			"the counter is %d, but live holds and sales make %d", q.Counter, q.Due)
	}
	if err != nil {
		return err
	}
	seats, err := r.q.ReconcileDocuments(ctx, r.event, r.limit())
	for _, s := range seats {
		r.addBreak(fmt.Sprintf("holds %s (event %d)", s.ID, s.Event),
			"%d of its documents stand for its seat %d: what that gives back is not known", s.Documents, s.Seat)
	}
	return err
}

// checkWide compares multi-segment holds with their seats.
func checkWide(ctx context.Context, r *reconciler) error {
	rows, err := r.q.ReconcileWide(ctx, r.limit(), r.event)
	for _, h := range rows {
		row := fmt.Sprintf("holds %s (event %d, over several segments)", h.ID, h.Event)
		switch {
		case h.Elsewhere > 0:
			r.addBreak(row, "%d of its seats are in segments that are not its", h.Elsewhere)
		case h.Former > 0:
			r.addBreak(row, "it was decided at try %d a while ago, but %d seats are still kept for earlier tries", h.Try,
				h.Former)
		case stock.HoldState(h.State) == stock.HoldTrying:
			r.addBreak(row,
				"it is being tried (try %d) for longer than it may, or with more than its %d seats: %d held, %d sold",
				h.Try, h.Quantity, h.Kept, h.Sold)
		case stock.HoldState(h.State) == stock.HoldHeld:
			r.addBreak(row, "it is held with %d seats, but %d are held or paid for it, and %d sold", h.Quantity, h.Kept, h.Sold)
		default:
			r.addBreak(row, "it was dropped or has ended a while ago, but %d seats are still held or paid for it, and %d sold",
				h.Kept, h.Sold)
		}
	}
	return err
}

func checkGrants(ctx context.Context, r *reconciler) error {
	n, err := r.q.ReconcileGrantsRows(ctx, r.event)
	if err != nil {
		return err
	}
	r.addRows(n)
	segments, err := r.q.ReconcileGrants(ctx, r.event, r.limit())
	if err != nil {
		return err
	}
	for _, s := range segments {
		r.addBreak(segmentRow(s.Event, s.Segment), "it opened with %d and its grants make %+d, but its capacity is %d",
			s.Opened, s.Moved, s.Capacity)
	}
	areas, err := r.q.ReconcileAreas(ctx, r.event, r.limit())
	if err != nil {
		return err
	}
	for _, a := range areas {
		r.addBreak(fmt.Sprintf("segments event %d of home %d", a.Event, a.Home),
			"they opened with %d, but have %d and %d are under way", a.Opened, a.Capacity, a.UnderWay)
	}
	grants, err := r.q.ReconcileGrantBatches(ctx, r.event, r.limit())
	for _, g := range grants {
		r.addBreak(fmt.Sprintf("grants %s", g.ID),
			"event %d, %d places from segment %d to %d: the segments are not of one area, or there is no batch that gave or "+
				"took it",
			g.Event, g.N, g.FromSeg, g.ToSeg)
	}
	return err
}
