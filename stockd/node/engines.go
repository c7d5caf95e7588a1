package node

import (
	"context"
	"fmt"

	"ticketrush/stockd/internal/catalog"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// buildEngines creates the in-memory stock of each partition from its stored segments.
func (n *Node) buildEngines(ctx context.Context, parts []owner.PartEpoch,
	stored []owner.StoredSegment) []owner.LoadedPart {
	now := n.Now().UnixMilli()
	return owner.Engines(parts, stored, func(s *owner.StoredSegment) (*stock.Segment, error) {
		return n.newEngine(ctx, s)
	}, func(s *owner.StoredSegment) []stock.HoldRow {
		event, known := n.eventByNumber(ctx, s.Event)
		holds := make([]stock.HoldRow, 0, len(s.Holds))
		for i := range s.Holds {
			if !known {
				holds = append(holds, s.Holds[i].HoldRow)
				continue
			}
			holds = append(holds, s.Holds[i].Rearm(s.Handed, event.HoldTTL, n.cfg.SessionTTL, now))
		}
		return holds
	})
}

// newEngine returns an empty stock.Segment with the layout from its event's chart.
func (n *Node) newEngine(ctx context.Context, s *owner.StoredSegment) (*stock.Segment, error) {
	if s.Area {
		return stock.NewShare(s.Event, s.Segment, s.Home, s.Capacity), nil
	}
	event, ok := n.eventByNumber(ctx, s.Event)
	if !ok {
		return nil, fmt.Errorf("event %d is not in the catalog", s.Event)
	}
	segment := event.Segment(s.Segment)
	if segment == nil || catalog.Layout(segment) == nil || segment.Capacity != s.Capacity {
		return nil, fmt.Errorf("the chart of event %d does not match its segment %d", s.Event, s.Segment)
	}
	return stock.NewSegment(catalog.Layout(segment), s.Event, s.Segment), nil
}
