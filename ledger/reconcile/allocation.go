package reconcile

import (
	"context"
	"fmt"

	"ticketrush/stockd/stock"
)

func checkAllocations(ctx context.Context, r *reconciler) error {
	n, err := r.q.ReconcileMovesRows(ctx, r.event)
	if err != nil {
		return err
	}
	r.addRows(n)
	seats, err := r.q.ReconcileSeatAllocations(ctx, r.event, r.limit())
	if err != nil {
		return err
	}
	for _, s := range seats {
		r.addBreak(seatRow(s.Event, s.Seat), "it is in allocation %d, but in %d by the journal", s.Allocation, s.Due)
	}
	areas, err := r.q.ReconcileAreaAllocations(ctx, r.limit(), r.event)
	if err != nil {
		return err
	}
	for _, a := range areas {
		switch row := segmentRow(stock.EventID(a.Event), stock.SegmentNo(a.Segment)); {
		case a.No < 0:
			r.addBreak(row, "its capacity was changed by %+d without a move", -a.Capacity)
		case a.No == 0:
			r.addBreak(row, "its counter of places that are held back differs by %+d from its allocations", a.Capacity)
		default:
			r.addBreak(row, "allocation %d differs by %+d places from its moves, and by %+d from the units that are taken",
				a.No, a.Capacity, a.Taken)
		}
	}
	moves, err := r.q.ReconcileMoves(ctx, r.event, r.limit())
	for _, m := range moves {
		r.addBreak(fmt.Sprintf("moves %s (event %d)", m.ID, m.Event), "it is %s with %d of %d steps and %d of %d places (0: "+
			"all); %d steps do not fit the journal", m.State, m.Steps, m.Asked, m.Moved, m.Quantity, m.Wrong)
	}
	return err
}
