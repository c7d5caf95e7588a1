package node

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// Delta is one change to an event's availability. Pass its ID to Subscribe to resume after it.
type Delta struct {
	ID string
	// Reset means that earlier deltas are unavailable. The Counts field then covers all segments, and the subscriber must
	// reload the seats.
	Reset  bool
	Counts map[stock.SegmentNo]stock.Counts
	Seats  []SeatChange
}

// SeatChange is a seat's new state or allocation.
type SeatChange struct {
	Seat       stock.SeatID
	State      stock.State
	Allocation stock.Allocation
}

const (
	deltasKept    = 512             // per event, for subscribers that reconnect
	subscriberMax = 64              // deltas that a subscriber may lag before it is dropped
	staleAfter    = 8 * time.Second // maximum age of a report; see reportAllEvery
)

// availability holds the counts and seat states of one event. The event node (see Node.EventNode) aggregates it from
// the owners' reports, and other nodes replicate it from there.
type availability struct {
	event       stock.EventID
	incarnation string
	used        atomic.Int64 // time of the last access, Unix ms
	following   atomic.Bool
	awaited     atomic.Uint64 // mask of the categories that have a waitlist
	waitlist    waitlistState

	mu          sync.Mutex
	version     int64
	segments    map[stock.SegmentNo]*segmentAvailability
	reports     int64                                       // number of merges so far
	totals      map[uint64]map[stock.SegmentNo]stock.Counts // cached results of counts, by allocation mask
	best        map[bestKey][]stock.SegmentNo               // cached results of BestSegments
	rejections  map[rejection]time.Time                     // recent rejections and their times
	deltas      []Delta                                     // recent deltas, ending with the current version
	subscribers map[chan Delta]struct{}
	changed     chan struct{} // closed at the next change
	filled      chan struct{} // closed with the first report
}

type segmentAvailability struct {
	state      owner.SegmentState
	reportedAt time.Time
	version    int64
}

// availabilityCache holds the availability of each event, created on first use.
type availabilityCache struct {
	mu  sync.Mutex
	all map[stock.EventID]*availability
}

func (b *availabilityCache) get(event stock.EventID) *availability {
	b.mu.Lock()
	defer b.mu.Unlock()
	found := b.all[event]
	if found == nil {
		found = &availability{
			event: event, incarnation: strconv.FormatInt(time.Now().UnixNano(), 36),
			segments: map[stock.SegmentNo]*segmentAvailability{}, rejections: map[rejection]time.Time{},
			subscribers: map[chan Delta]struct{}{}, changed: make(chan struct{}), filled: make(chan struct{}),
		}
		b.all[event] = found
	}
	return found
}

// merge applies segment reports, ignoring those with an older epoch or sequence number. It returns the number of
// segments that changed.
func (b *availability) merge(states []owner.SegmentState, now time.Time) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.reports++
	b.totals, b.best = nil, nil
	b.expireRejections(now)
	delta := Delta{Counts: map[stock.SegmentNo]stock.Counts{}}
	for _, s := range states {
		old := b.segments[s.Segment]
		if old == nil {
			old = &segmentAvailability{}
			b.segments[s.Segment] = old
		} else if s.Epoch < old.state.Epoch || s.Epoch == old.state.Epoch && s.Seq < old.state.Seq {
			continue
		}
		old.reportedAt = now
		b.waitlist.report(&s)
		seats := changedSeats(&old.state, &s)
		if old.version > 0 && len(seats) == 0 && old.state.Counts == s.Counts && slices.Equal(old.state.Lots, s.Lots) {
			old.state = s
			continue
		}
		if old.version > 0 {
			delta.Seats = append(delta.Seats, seats...)
		}
		old.state, old.version = s, b.version+1
		delta.Counts[s.Segment] = s.Counts
	}
	if len(delta.Counts) > 0 {
		b.publish(delta)
	}
	return len(delta.Counts)
}

// publish assigns the next version to delta and sends it to all subscribers. b.mu must be held.
func (b *availability) publish(delta Delta) {
	b.version++
	if b.version == 1 {
		close(b.filled)
	}
	delta.ID = b.id()
	b.deltas = append(b.deltas, delta)
	if len(b.deltas) > deltasKept {
		b.deltas = append([]Delta(nil), b.deltas[len(b.deltas)-deltasKept/2:]...)
	}
	for reader := range b.subscribers {
		select {
		case reader <- delta:
		default: // drop a slow subscriber, which must then resubscribe
			delete(b.subscribers, reader)
			close(reader)
		}
	}
	b.notifyChanged()
}

// notifyChanged wakes all goroutines that wait for a change, such as the long polls of replicas. b.mu must be held.
func (b *availability) notifyChanged() {
	close(b.changed)
	b.changed = make(chan struct{})
}

func (b *availability) id() string { return fmt.Sprintf("%s.%d", b.incarnation, b.version) }

// changedSeats returns the seats whose state or allocation differs between two reports. It returns nil if the reports
// cover different numbers of seats.
func changedSeats(old, now *owner.SegmentState) []SeatChange {
	if len(old.Seats) != len(now.Seats) {
		return nil
	}
	var out []SeatChange
	moved := !slices.Equal(old.Allocations, now.Allocations)
	for i := range now.Seats {
		if old.Seats[i] == now.Seats[i] && !moved {
			continue
		}
		for k := 4 * i; k < 4*i+4; k++ {
			was, from := old.Seat(k)
			if is, to := now.Seat(k); was != is || from != to {
				out = append(out, SeatChange{stock.NewSeatID(now.Segment, int32(k)), is, to})
			}
		}
	}
	return out
}

// await blocks until a segment has a report with sequence number seq or later, or ctx ends.
func (b *availability) await(ctx context.Context, no stock.SegmentNo, seq int64) {
	for ctx.Err() == nil {
		b.mu.Lock()
		there, changed := b.segments[no] != nil && b.segments[no].state.Seq >= seq, b.changed
		b.mu.Unlock()
		if there {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// parseVersion returns the version number in a Delta's ID. It returns 0 if the ID is malformed or was not issued by b,
// for example because it comes from another node or from before a restart.
func (b *availability) parseVersion(id string) int64 {
	incarnation, number, ok := strings.Cut(id, ".")
	if !ok || incarnation != b.incarnation {
		return 0
	}
	v, err := strconv.ParseInt(number, 10, 64)
	if err != nil || v > b.version {
		return 0
	}
	return v
}

// subscribe returns a channel of all deltas after the given delta ID, and a function that unsubscribes.
func (b *availability) subscribe(last string) (<-chan Delta, func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	missed, whole := b.deltasAfter(b.parseVersion(last))
	reader := make(chan Delta, subscriberMax+len(missed)+1)
	if !whole {
		counts := map[stock.SegmentNo]stock.Counts{}
		for no, s := range b.segments {
			counts[no] = s.state.Counts
		}
		reader <- Delta{ID: b.id(), Reset: true, Counts: counts}
	}
	for _, d := range missed {
		reader <- d
	}
	b.subscribers[reader] = struct{}{}
	return reader, func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		if _, open := b.subscribers[reader]; open {
			delete(b.subscribers, reader)
			close(reader)
		}
	}
}

// deltasAfter returns the deltas after a version, and reports whether all of them are still kept. b.mu must be held.
func (b *availability) deltasAfter(after int64) (missed []Delta, whole bool) {
	n := b.version - after
	if after == 0 || n > int64(len(b.deltas)) {
		return nil, false
	}
	return b.deltas[int64(len(b.deltas))-n:], true
}

// availabilityDoc is the response to a replica's poll. It has the segments that changed after the requested version.
type availabilityDoc struct {
	Version  string               `json:"version"`
	Stale    bool                 `json:"stale,omitempty"`
	Asked    uint64               `json:"asked,omitempty"` // mask of the categories that have a waitlist
	Segments []owner.SegmentState `json:"segments"`
}

// poll serves the long poll with which another node replicates b. The since and awaited parameters are that node's
// current version and its mask of the categories that have a waitlist. poll blocks until either differs from b's or the
// wait times out, and returns the changes after since.
func (b *availability) poll(ctx context.Context, since, awaited string, wait time.Duration) availabilityDoc {
	timer := time.NewTimer(wait)
	defer timer.Stop()
	for {
		doc, updated, changed := b.changedSince(since, awaited)
		if updated {
			return doc
		}
		select {
		case <-changed:
		case <-timer.C:
			return doc
		case <-ctx.Done():
			return doc
		}
	}
}

func (b *availability) changedSince(since,
	awaited string) (doc availabilityDoc, updated bool, changed <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	after := b.parseVersion(since)
	doc.Version, doc.Asked = b.id(), b.awaited.Load()
	for _, s := range b.segments {
		doc.Stale = doc.Stale || time.Since(s.reportedAt) >= staleAfter
		if s.version > after {
			doc.Segments = append(doc.Segments, s.state)
		}
	}
	return doc, b.version > after || awaited != "" && awaited != strconv.FormatUint(doc.Asked, 16), b.changed
}

// counts returns the counts by segment, the time at which they were last known to be correct, and whether they are
// stale. The caller must not modify the map.
func (b *availability) counts(segments int, allocations uint64,
	now time.Time) (map[stock.SegmentNo]stock.Counts, time.Time, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	totals := b.totals[allocations]
	if totals == nil {
		totals = make(map[stock.SegmentNo]stock.Counts, len(b.segments))
		for no, s := range b.segments {
			totals[no] = s.state.CountsIn(allocations)
		}
		if b.totals == nil {
			b.totals = map[uint64]map[stock.SegmentNo]stock.Counts{}
		}
		b.totals[allocations] = totals
	}
	oldest := now
	for _, s := range b.segments {
		if s.reportedAt.Before(oldest) {
			oldest = s.reportedAt
		}
	}
	if len(totals) == segments && now.Sub(oldest) < staleAfter {
		return totals, now, false // owners report each change immediately, so recent reports are current
	}
	return totals, oldest, true
}

// bestKey is the cache key for the results of BestSegments.
type bestKey struct {
	event       *Event
	categories  uint64
	quantity    int32
	run         int32 // minimum number of adjacent free seats
	allocations uint64
}

func bestKeyOf(e *Event, ask stock.Ask) bestKey {
	return bestKey{e, ask.Categories, max(ask.Quantity, 1), minAdjacentSeats(ask), ask.Allocations}
}

// bestMax is the maximum number of cached BestSegments results per event.
const bestMax = 64

// cachedBest returns the result of find, which it caches under key until the next merge. The caller must not modify the
// slice.
func (b *availability) cachedBest(key bestKey, find func() []stock.SegmentNo) []stock.SegmentNo {
	b.mu.Lock()
	list, known := b.best[key]
	reports := b.reports
	b.mu.Unlock()
	if known {
		return list
	}
	list = find()
	b.mu.Lock()
	defer b.mu.Unlock()
	list = b.sortRejectedLast(key, list)
	if b.reports == reports && len(b.best) < bestMax {
		if b.best == nil {
			b.best = map[bestKey][]stock.SegmentNo{}
		}
		b.best[key] = list
	}
	return list
}

// segmentsWithoutRun returns the seated segments that have fewer than the given number of adjacent free seats.
func (b *availability) segmentsWithoutRun(run int32, allocations uint64) map[stock.SegmentNo]bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	tight := map[stock.SegmentNo]bool{}
	for no, s := range b.segments {
		if s.state.RunIn(allocations) < run && len(s.state.Seats) > 0 {
			tight[no] = true
		}
	}
	return tight
}

// seats returns the state of each seat in a segment, or false if they have not been reported yet.
func (b *availability) seats(no stock.SegmentNo, capacity int32, allocations uint64) ([]stock.State, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	s := b.segments[no]
	if s == nil || len(s.state.Seats) < int(capacity+3)/4 {
		return nil, false
	}
	states := make([]stock.State, capacity)
	for i := range states {
		states[i] = s.state.SeatIn(i, allocations)
	}
	return states, true
}
