package sim

import (
	"context"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/placement"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// newPlacer returns a Placer that uses the process's monotonic clock and the world's random numbers.
func (p *process) newPlacer() *placement.Placer {
	now := func() time.Time { return time.UnixMilli(wallStart).Add(p.mono()) }
	return placement.New(placementBackend{process: p}, now, p.w.rng.IntN)
}

// placeHold serves a client's hold command through package placement, as the API does. A command without a segment
// requests the best available seats of the whole event.
func (t *task) placeHold(ctx context.Context, cmd stock.Command) (stock.Answer, error) {
	if t.view.halted {
		return stock.Answer{}, errUnavailable
	}
	ev := placement.Event{Number: cmd.Event, MaxTTL: time.Duration(cmd.MaxTTL) * time.Millisecond,
		HasAllocations: t.w.plan.moves, OpenAllocations: stock.Public.Mask(), Layout: eventLayout{t.w, cmd.Event}}
	req := placement.Request{Ask: cmd.Ask, TTL: time.Duration(cmd.TTL) * time.Millisecond}
	if seg, ok := ev.Primary(cmd.Segment); ok {
		req.Segments = []stock.SegmentNo{seg.No}
	}
	result, err := t.placer.Place(ctx, ev, req, placement.Caller{Idempotency: cmd.Request, Quotas: cmd.Quotas})
	if err == nil && result.Answer.Code == stock.CodeSoldOut {
		t.w.check.soldOutReported(&cmd)
	}
	return result.Answer, err
}

// eventLayout implements placement.Layout. Simulated events have no section names and no wheelchair spaces.
type eventLayout struct {
	w     *World
	event stock.EventID
}

func (l eventLayout) NumSegments() (n int) {
	for _, ref := range l.w.catalog {
		if ref.Event == l.event {
			n++
		}
	}
	return n
}

func (l eventLayout) Primary(no stock.SegmentNo) (placement.Segment, bool) {
	row := l.w.ledger.segments[segmentKey{l.event, no}]
	switch {
	case row == nil:
		return placement.Segment{}, false
	case row.area:
		return placement.Segment{No: row.home, Area: true, Sharded: l.w.areaShards(l.event, no) != nil, Categories: 1}, true
	}
	return placement.Segment{No: no, Categories: l.w.hallOf(no).Categories()}, true
}

func (eventLayout) InSections(stock.SegmentNo, []string) bool { return false }

func (l eventLayout) Seat(id stock.SeatID) (category int16, wheelchair bool) {
	return l.w.hallOf(id.Segment()).Category(id.Index()), false
}

// placementBackend implements placement.Backend for a process. Each call runs in the task of its context.
type placementBackend struct {
	*process
	placement.Waitlist // nil: simulated clients have no pass, so placement never consults it
}

func (placementBackend) Do(ctx context.Context, cmd stock.Command) (stock.Answer, error) {
	return taskOf(ctx).doAndWait(cmd)
}

func (b placementBackend) DoInArea(ctx context.Context, event stock.EventID, primary stock.SegmentNo,
	command func(stock.SegmentNo) stock.Command) (stock.Answer, error) {
	refs, quantity := b.w.areaShards(event, primary), command(primary).Ask.Quantity
	var likely []stock.SegmentNo
	for _, r := range refs {
		if c, known := b.w.counts[segmentKey{r.Event, r.Segment}]; !known || c.Free >= quantity {
			likely = append(likely, r.Segment)
		}
	}
	b.w.rng.Shuffle(len(likely), func(i, j int) { likely[i], likely[j] = likely[j], likely[i] })
	return b.area(refs).Hold(ctx, likely[:min(len(likely), shareTries)], command)
}

func (b placementBackend) HoldWide(ctx context.Context, hold stock.WideHold, legs []stock.Command, _,
	_ time.Duration) (stock.Answer, error) {
	answer, err := taskOf(ctx).coordinate(ctx, &owner.Wide{Hold: hold, Legs: legs})
	if err == nil && answer.Code == stock.CodeOK {
		b.w.seen[SawPartySplit]++
	}
	return answer, err
}

// BestSegments returns the seated segments that appear to have enough free seats, in order of number.
func (b placementBackend) BestSegments(event stock.EventID, ask stock.Ask) (best []stock.SegmentNo) {
	for _, ref := range b.w.catalog {
		key := segmentKey{ref.Event, ref.Segment}
		if ref.Event != event || b.w.ledger.segments[key].area || b.w.hallOf(ref.Segment).Categories()&ask.Categories == 0 {
			continue
		}
		if state, known := b.w.published[key]; !known || state.CountsIn(ask.Allocations).Free >= ask.Quantity {
			best = append(best, ref.Segment)
		}
	}
	return best
}

// Counts returns the published counts. They are stale if a segment is missing or the process is cut from its peers.
func (b placementBackend) Counts(ev placement.Event, allocations uint64) (map[stock.SegmentNo]stock.Counts, bool) {
	counts, stale := map[stock.SegmentNo]stock.Counts{}, b.peerCut
	for _, ref := range b.w.catalog {
		if ref.Event != ev.Number {
			continue
		}
		key := segmentKey{ref.Event, ref.Segment}
		state, known := b.w.published[key]
		if !known {
			stale = true
			continue
		}
		row, c := b.w.ledger.segments[key], state.CountsIn(allocations)
		if row.area && !c.Named { // use the catalog's capacity, which includes transfers in flight
			c.Capacity = row.opened + row.added - c.Apart
		}
		sum := counts[row.home]
		sum.Add(c, 1)
		counts[row.home] = sum
	}
	return counts, stale
}

// SeatStates always returns errUnavailable. Only the waitlist calls it, and this simulation has no waitlist.
func (placementBackend) SeatStates(context.Context, stock.EventID, stock.SegmentNo, uint64) ([]stock.State, error) {
	return nil, errUnavailable
}

func (b placementBackend) FindRecord(ctx context.Context, scope, key uuid.UUID) (placement.Record, bool, error) {
	record, err := read(taskOf(ctx), func() (*placement.Record, error) {
		row, outcome, found := b.w.ledger.Replayed(scope, key)
		if !found {
			return nil, nil
		}
		return &placement.Record{Fingerprint: row.fingerprint, Hold: row.hold, Outcome: outcome, Refused: row.refused}, nil
	})
	if record == nil {
		return placement.Record{}, false, err
	}
	b.w.seen[SawRecordReplayed]++
	return *record, true, nil
}

// Find reads a hold from the ledger, as a node does when the hold's owner does not have it.
func (b placementBackend) Find(ctx context.Context, id uuid.UUID) (stock.HoldView, bool, error) {
	t := taskOf(ctx)
	view, err := read(t, func() (*stock.HoldView, error) {
		row, view := b.w.ledger.holds[id], b.w.wideView(id)
		if row == nil || len(view.Seats) == 0 || row.state != holdHeld && view.State != stock.Sold {
			return nil, nil
		}
		if !row.wide() {
			view.Segment = row.segment.no
		}
		return view, nil
	})
	if view == nil {
		return stock.HoldView{}, false, err
	}
	t.remainingMs = t.remainingTTL(view)
	return *view, true, nil
}

// publishAvailability delivers an owner's segment states to all processes after one network hop. Messages may be
// reordered; the state with the highest epoch and sequence number wins.
func (p *process) publishAvailability(e owner.Changed) {
	states := slices.Clone(e.Segments)
	p.w.after(p.w.networkDelay(), func() {
		for _, s := range states {
			key := segmentKey{s.Event, s.Segment}
			if old := p.w.published[key]; s.Epoch > old.Epoch || s.Epoch == old.Epoch && s.Seq >= old.Seq {
				p.w.published[key] = s
			}
		}
	})
}
