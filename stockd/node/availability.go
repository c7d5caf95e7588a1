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

// Delta is one change of an event's availability. ID orders the deltas of one board.
type Delta struct {
	ID string
	// Reset says that what came before is not known: Counts has all segments then, and seats have to be read anew.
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
	deltasKept    = 512             // of a board, for those who come back
	subscriberMax = 64              // deltas that a subscriber may lag behind
	staleAfter    = 8 * time.Second // owners report all every few seconds; older is stale
)

// availability is the availability of one event: at the event's node it is gathered from the owners, elsewhere copied from
// there.
type availability struct {
	event       stock.EventID
	incarnation string
	used        atomic.Int64 // when somebody last asked, Unix ms
	following   atomic.Bool
	awaited     atomic.Uint64 // categories that somebody waits for, as a mask
	waitlist    waitlistState

	mu          sync.Mutex
	version     int64
	segments    map[stock.SegmentNo]*segmentAvailability
	reports     int64                                       // how often reports were merged
	totals      map[uint64]map[stock.SegmentNo]stock.Counts // the results of counts since then, by allocations
	best        map[bestKey][]stock.SegmentNo               // the results of BestSegments since then
	rejections  map[rejection]time.Time                     // when segments refused lately
	deltas      []Delta                                     // the last ones; the last has version
	subscribers map[chan Delta]struct{}
	changed     chan struct{} // closed at the next change
	filled      chan struct{} // closed with the first report
}

type segmentAvailability struct {
	state      owner.SegmentState
	reportedAt time.Time
	version    int64
}

// availabilityCache are the boards that somebody has asked for or reported to; no more than there are events.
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

// merge takes reports over; an older epoch or sequence number changes nothing. It returns how many segments really
// changed.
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

// publish gives a delta its number and hands it out. Called with mu held.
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
		default: // too slow: it has to come back and take everything anew
			delete(b.subscribers, reader)
			close(reader)
		}
	}
	b.notifyChanged()
}

// notifyChanged has copies look again. Called with mu held.
func (b *availability) notifyChanged() {
	close(b.changed)
	b.changed = make(chan struct{})
}

func (b *availability) id() string { return fmt.Sprintf("%s.%d", b.incarnation, b.version) }

// changedSeats compares two reports. Without old seats nothing is known to have changed.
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

// await returns when the board has a report of a segment from a sequence number on, or ctx ends.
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

// parseVersion is the number in an id of this board; 0 when it is another's.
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

// subscribe hands out what came after an id and everything that follows.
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

// deltasAfter are the deltas after a version; whole says that none is lacking. Called with mu held.
func (b *availability) deltasAfter(after int64) (missed []Delta, whole bool) {
	n := b.version - after
	if after == 0 || n > int64(len(b.deltas)) {
		return nil, false
	}
	return b.deltas[int64(len(b.deltas))-n:], true
}

// availabilityDoc is what a copy asks for: the segments that changed after a version.
type availabilityDoc struct {
	Version  string               `json:"version"`
	Stale    bool                 `json:"stale,omitempty"`
	Asked    uint64               `json:"asked,omitempty"` // categories that somebody waits for, as a mask
	Segments []owner.SegmentState `json:"segments"`
}

// poll answers once there is something after since, or others than asked wait, or wait is over.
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

func (b *availability) changedSince(since, awaited string) (doc availabilityDoc, updated bool, changed <-chan struct{}) {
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

// counts are the totals, since when they are surely right, and whether that is too long ago. Callers must not change
// them.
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
		return totals, now, false // owners report changes at once, and everything now and then
	}
	return totals, oldest, true
}

// bestKey is what the best segments depend on beside the board.
type bestKey struct {
	event       *Event
	categories  uint64
	quantity    int32
	run         int32 // the least number of free seats side by side
	allocations uint64
}

func bestKeyOf(e *Event, ask stock.Ask) bestKey {
	return bestKey{e, ask.Categories, max(ask.Quantity, 1), minAdjacentSeats(ask), ask.Allocations}
}

// bestMax bounds the different asks that a board remembers.
const bestMax = 64

// cachedBest returns what find found for the same key since the last reports. Callers must not change it.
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

// segmentsWithoutRun returns the segments with seats whose longest run of free ones is shorter.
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

// seats are the states of a segment's seats.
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
