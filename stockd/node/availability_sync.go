package node

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"sync"
	"time"

	"ticketrush/stockd/internal/catalog"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// segmentKey identifies a segment across events.
type segmentKey struct {
	event stock.EventID
	no    stock.SegmentNo
}

const (
	reportAllEvery     = 3 * time.Second // interval of full reports, which make up for lost ones
	replicaIdleTimeout = time.Minute     // replication stops after this long without access
	firstReportTimeout = 300 * time.Millisecond
)

// pendingReports holds the latest unsent report of each segment.
type pendingReports struct {
	mu   sync.Mutex
	all  map[segmentKey]owner.SegmentState
	wake chan struct{}
}

func (c *pendingReports) add(states []owner.SegmentState) {
	c.mu.Lock()
	if c.all == nil {
		c.all = map[segmentKey]owner.SegmentState{}
	}
	for _, s := range states {
		c.all[segmentKey{s.Event, s.Segment}] = s
	}
	c.mu.Unlock()
	wakeUp(c.wake)
}

func (c *pendingReports) take() map[stock.EventID][]owner.SegmentState {
	c.mu.Lock()
	defer c.mu.Unlock()
	byEvent := map[stock.EventID][]owner.SegmentState{}
	for _, s := range c.all {
		byEvent[s.Event] = append(byEvent[s.Event], s)
	}
	clear(c.all)
	return byEvent
}

// EventNode returns the node that aggregates an event's availability and runs its waitlist, and reports whether that is
// this node. The role has no durable state, so any node can take it over.
func (n *Node) EventNode(event stock.EventID) (node Owner, self bool) {
	id := owner.Best(n.routes.ids(), uint64(event))
	if id == "" || id == n.cfg.NodeID {
		return Owner{NodeID: n.self.ID, APIAddr: n.self.API, InternalAddr: n.self.Internal}, true
	}
	m := n.routes.member(id)
	return Owner{NodeID: m.ID, APIAddr: m.API, InternalAddr: m.Internal}, false
}

// pushChanges sends reports on this node's segments to their event nodes until the node stops.
func (n *Node) pushChanges() {
	all := time.NewTicker(reportAllEvery)
	defer all.Stop()
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-all.C:
			n.withCore(func(c *owner.Core) { c.ReportAll() })
		case <-n.changes.wake:
			n.sendChanges(n.changes.take())
		}
	}
}

// sendChanges sends the reports in one request per event node.
func (n *Node) sendChanges(byEvent map[stock.EventID][]owner.SegmentState) {
	byNode := map[Owner][]owner.SegmentState{}
	for event, states := range byEvent {
		node, self := n.EventNode(event)
		if self {
			n.mergeCounts(states)
			continue
		}
		byNode[node] = append(byNode[node], states...)
	}
	var calls sync.WaitGroup
	for node, states := range byNode {
		calls.Go(func() {
			if err := n.peers.post(n.ctx, node.node(), "/internal/v1/counts", countsDoc{Segments: states}, nil,
				500*time.Millisecond); err != nil {
				n.log.Debug("cannot send counts; the next full report will include them", "by", node.NodeID, "error", err)
			}
		})
	}
	calls.Wait()
}

func (n *Node) mergeCounts(states []owner.SegmentState) {
	now := time.Now()
	byEvent := map[stock.EventID][]owner.SegmentState{}
	for _, s := range states {
		if _, known := catalog.Peek(n.Catalog(), s.Event); known { // unknown events must not grow the cache
			byEvent[s.Event] = append(byEvent[s.Event], s)
		}
	}
	for event, states := range byEvent {
		n.metrics.deltas.Add(float64(n.availability.get(event).merge(states, now)))
	}
}

// availabilityOf returns an event's availability, starting replication if needed. It waits up to firstReportTimeout for
// the first report.
func (n *Node) availabilityOf(event stock.EventID) *availability {
	b := n.availability.get(event)
	n.keepReplicated(b, time.Now())
	select {
	case <-b.filled:
	default:
		select {
		case <-b.filled:
		case <-time.After(firstReportTimeout):
		case <-n.ctx.Done():
		}
	}
	return b
}

// keepReplicated marks b as used, and starts replicating it unless this is the event node.
func (n *Node) keepReplicated(b *availability, now time.Time) {
	b.used.Store(now.UnixMilli())
	if _, self := n.EventNode(b.event); !self && !b.following.Swap(true) {
		n.tasks.Go(func() { n.replicate(b) })
	}
}

// replicate long-polls the event node for changes to b, until b is idle or this node becomes the event node.
func (n *Node) replicate(b *availability) {
	defer b.following.Store(false)
	version, from := "", ""
	for n.ctx.Err() == nil && time.Since(time.UnixMilli(b.used.Load())) < replicaIdleTimeout {
		node, self := n.EventNode(b.event)
		if self {
			return
		}
		if node.NodeID != from {
			version, from = "", node.NodeID
		}
		var doc availabilityDoc
		query := url.Values{"since": {version}, "asked": {strconv.FormatUint(b.awaited.Load(), 16)}, "wait_ms": {"1000"}}
		err := n.peers.call(n.ctx, node.node(), http.MethodGet,
			fmt.Sprintf("/internal/v1/boards/%d?%s", b.event, query.Encode()), nil, &doc, 3*time.Second)
		pause := 100 * time.Millisecond // limits the polling rate under load
		if err != nil {
			n.log.Debug("cannot replicate availability", "event", b.event, "from", node.NodeID, "error", err)
			pause = 300 * time.Millisecond
		} else {
			version = doc.Version
			b.awaited.Store(doc.Asked)
			b.merge(doc.Segments, time.Now())
			if !doc.Stale {
				b.markFresh(time.Now())
			}
		}
		select {
		case <-time.After(pause):
		case <-n.ctx.Done():
		}
	}
}

// markFresh records that the replica is in sync with the event node.
func (b *availability) markFresh(now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, s := range b.segments {
		s.reportedAt = now
	}
}

// Counts returns an event's counts by segment, the time at which they were last known to be correct, and whether they
// are too old to rely on. The caller must not modify the map.
func (n *Node) Counts(event stock.EventID) (counts map[stock.SegmentNo]stock.Counts, asOf time.Time, stale bool) {
	return n.CountsIn(event, stock.AllAllocations)
}

// CountsIn is like Counts, but includes only the allocations in the given mask.
func (n *Node) CountsIn(event stock.EventID,
	allocations uint64) (counts map[stock.SegmentNo]stock.Counts, asOf time.Time, stale bool) {
	e, ok := catalog.Peek(n.Catalog(), event)
	if !ok {
		return nil, time.Time{}, true
	}
	if e.Over(n.Now()) {
		read, asOf, stale := n.pastStock(e)
		return read.CountsIn(allocations), asOf, stale
	}
	return n.availabilityOf(event).counts(len(e.Segments), allocations, time.Now())
}

// ErrNoSeats is returned by SeatStates before the segment's owner has reported its seats.
var ErrNoSeats = errors.New("the seats of the segment are not known yet")

// SeatStates returns the states of a segment's seats by index, or nil for an area. Seats outside the allocations mask
// appear as sold.
func (n *Node) SeatStates(ctx context.Context, event stock.EventID, segment stock.SegmentNo,
	allocations uint64) ([]stock.State, error) {
	e, ok := n.Catalog().ByNumber(event)
	if !ok || e.Segment(segment) == nil {
		return nil, fmt.Errorf("event %d has no segment %d", event, segment)
	}
	s := e.Segment(segment)
	if s.Area {
		return nil, nil
	}
	if e.Over(n.Now()) {
		return n.pastSeats(ctx, event, s, allocations)
	}
	states, ok := n.availabilityOf(event).seats(segment, s.Capacity, allocations)
	if !ok {
		return nil, ErrNoSeats
	}
	return states, nil
}

// Subscribe returns a channel of an event's availability changes after the given delta ID, and a function that
// unsubscribes. If the ID is empty or unknown, the first delta has its Reset field set. The channel is closed on
// unsubscribing, or if the subscriber falls too far behind.
func (n *Node) Subscribe(event stock.EventID, last string) (<-chan Delta, func()) {
	if e, ok := n.Catalog().ByNumber(event); ok && e.Over(n.Now()) {
		n.loadPastAvailability(e)
	}
	b := n.availabilityOf(event)
	deltas, cancel := b.subscribe(last)
	keep := time.NewTicker(replicaIdleTimeout / 3)
	done := make(chan struct{})
	n.tasks.Go(func() { // keep the replica alive during the subscription
		defer keep.Stop()
		for {
			select {
			case <-keep.C:
				n.availabilityOf(event)
			case <-done:
				return
			case <-n.ctx.Done():
				return
			}
		}
	})
	return deltas, sync.OnceFunc(func() { close(done); cancel() })
}
