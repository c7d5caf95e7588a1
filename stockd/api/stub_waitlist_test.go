package api

import (
	"context"
	"sync"

	"ticketrush/stockd/returns"
	"ticketrush/stockd/stock"
)

// stubWaitlist is an event's waitlist. Setting unavailable simulates an outage of its node.
type stubWaitlist struct {
	lineMu      sync.Mutex
	line        *returns.Waitlist
	unavailable bool
	lagging     bool // the waitlist receives no availability reports
}

func (n *stubNode) largestRun(event stock.EventID, no stock.SegmentNo) int32 {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.segments[segmentKey{event, no}].LargestRun()
}

func (n *stubNode) Awaited(stock.EventID) uint64 {
	n.lineMu.Lock()
	defer n.lineMu.Unlock()
	if n.line == nil {
		return 0
	}
	return n.line.Awaited(n.now())
}

func (n *stubNode) Turn(ctx context.Context, event stock.EventID, word returns.Message) (returns.Turn, bool) {
	counts, _, _ := n.CountsIn(event, 0)
	n.lineMu.Lock()
	defer n.lineMu.Unlock()
	if n.unavailable {
		return returns.Turn{}, false
	}
	if n.line == nil {
		var places []returns.Place
		for _, seg := range n.events[event].Segments {
			p := returns.Place{No: seg.No, Home: seg.No, Area: seg.Area, Categories: seg.Categories}
			places = append(places, p)
		}
		n.line = returns.NewWaitlist(places)
	}
	for no, c := range counts {
		if !n.lagging {
			n.line.Report(returns.Report{Segment: no, Free: c.Free, Run: n.largestRun(event, no)})
		}
	}
	if hold, open := n.line.Open(word.Asker.Tid); open && word.Say == returns.Asks {
		if view, found, _ := n.Find(ctx, hold); !found || view.State == stock.Sold {
			n.line.Ended(word.Asker.Tid, hold, found)
		}
	}
	return n.line.Hear(n.now(), word), true
}

func (n *stubNode) TellTurn(event stock.EventID, word returns.Message) {
	n.Turn(context.Background(), event, word)
}
