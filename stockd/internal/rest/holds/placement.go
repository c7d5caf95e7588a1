package holds

import (
	"context"
	"errors"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/placement"
	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/returns"
	"ticketrush/stockd/stock"
)

// placementBackend implements placement.Backend with the server's node.
type placementBackend struct{ s *Server }

func (b placementBackend) Do(ctx context.Context, cmd stock.Command) (stock.Answer, error) {
	return b.s.Node.Do(ctx, cmd)
}

func (b placementBackend) DoInArea(ctx context.Context, event stock.EventID, primary stock.SegmentNo,
	command func(stock.SegmentNo) stock.Command) (stock.Answer, error) {
	return b.s.Node.DoInArea(ctx, event, primary, command)
}

func (b placementBackend) HoldWide(ctx context.Context, hold stock.WideHold, legs []stock.Command, ttl,
	maxTTL time.Duration) (stock.Answer, error) {
	return b.s.Node.HoldWide(ctx, hold, legs, ttl, maxTTL)
}

func (b placementBackend) BestSegments(event stock.EventID, ask stock.Ask) []stock.SegmentNo {
	return b.s.Node.BestSegments(event, ask)
}

func (b placementBackend) Counts(ev placement.Event, allocations uint64) (map[stock.SegmentNo]stock.Counts, bool) {
	counts, _, stale := b.s.counts(ev.Layout.(eventLayout).ev, allocations)
	return counts, stale
}

func (b placementBackend) SeatStates(ctx context.Context, event stock.EventID, segment stock.SegmentNo,
	allocations uint64) ([]stock.State, error) {
	return b.s.Node.SeatStates(ctx, event, segment, allocations)
}

func (b placementBackend) Awaited(event stock.EventID) uint64 { return b.s.Node.Awaited(event) }

func (b placementBackend) Turn(ctx context.Context, event stock.EventID, word returns.Message) (returns.Turn, bool) {
	return b.s.Node.Turn(ctx, event, word)
}

func (b placementBackend) TellTurn(event stock.EventID, word returns.Message) {
	b.s.Node.TellTurn(event, word)
}

func (b placementBackend) FindRecord(ctx context.Context, scope, key uuid.UUID) (placement.Record, bool, error) {
	replay, err := b.s.Node.Replayed(ctx, scope, key)
	if errors.Is(err, ledger.ErrNotFound) {
		return placement.Record{}, false, nil
	}
	return placementRecord(replay), err == nil, err
}

func (b placementBackend) Find(ctx context.Context, hold uuid.UUID) (stock.HoldView, bool, error) {
	return b.s.Node.Find(ctx, hold)
}

func placementRecord(r ledger.Replay) placement.Record {
	return placement.Record{Fingerprint: r.Fingerprint, Hold: r.Hold, Outcome: r.Outcome, Refused: r.Refused}
}

// PlacementEvent returns the view of ev that package placement needs. It does not allocate.
func PlacementEvent(ev *rest.Event) placement.Event {
	return placement.Event{Number: ev.Number, Version: ev.Version, MaxTTL: ev.MaxTTL,
		HasAllocations: len(ev.Allocations) > 0, OpenAllocations: ev.NodeEvent().Open(), Layout: eventLayout{ev}}
}

// eventLayout adapts an event to placement.Layout, through which package placement reads the event's seating.
type eventLayout struct{ ev *rest.Event }

func (l eventLayout) NumSegments() int { return len(l.ev.Segments) }

func (l eventLayout) Primary(no stock.SegmentNo) (placement.Segment, bool) {
	seg := l.ev.PrimarySegment(no)
	if seg == nil {
		return placement.Segment{}, false
	}
	return placement.Segment{No: seg.No, Area: seg.Area, Sharded: len(seg.Shares) > 0, Categories: seg.Categories}, true
}

func (l eventLayout) InSections(no stock.SegmentNo, sections []string) bool {
	return rest.IndexText(sections, l.ev.PrimarySegment(no).Section) >= 0
}

func (l eventLayout) Seat(id stock.SeatID) (category int16, wheelchair bool) {
	e := l.ev.NodeEvent()
	seat, ok := e.Seat(id)
	return e.Category(id), ok && stock.SeatFlags(seat.Flags)&stock.SeatAccessible != 0
}

// placementCaller converts c and req to the type that package placement uses.
func (c *caller) placementCaller(req stock.Request) placement.Caller {
	return placement.Caller{Idempotency: req, Quotas: c.quotas, Admitted: c.admitted, Tid: c.tid,
		Edition: c.edition, Rank: c.rank}
}
