package room

import (
	"errors"
	"math"
	"sync/atomic"
	"time"
)

// Errors returned by Edge.
var (
	ErrAway    = errors.New("the room's owner is unreachable; admissions are stopped until it responds")
	ErrClosed  = errors.New("the room is not issuing places")
	ErrFlooded = errors.New("too many places are awaiting confirmation by the room's owner")
	ErrUnsure  = errors.New("this edge cannot yet tell whether the pass was revoked")
)

const (
	// clockBound is the largest clock error, in milliseconds, at which an edge still accepts passes. A slot stays occupied
	// this much longer after its pass expires.
	clockBound = 500
	// clockDrift is the assumed maximum drift of a clock: 200 ppm.
	clockDrift = 0.0002
)

// Edge is one edge's state for a room. It ranks arrivals on the owner's clock, counts the places it has issued, and
// checks passes; the owner decides everything else. Its only state per waiting visitor is a bounded buffer of recent
// joins.
//
// An Edge is not safe for concurrent use. The times passed to it are local and must be monotonic.
type Edge struct {
	name        string
	incarnation uint64
	born        time.Time

	owner    Answer // the last applied answer
	synced   bool
	syncedAt int64 // local time at which that answer's report was sent
	offset   int64 // owner's clock minus local clock, in ms
	bound    float64
	measured int64 // local time at which offset was measured

	issued          lines
	acked           [classes]uint64 // number of ranks that the owner has acknowledged
	unacked         lines           // ranks issued since; the next incremental report
	order           [classes]lineOrder
	visited         atomic.Int64 // local time of the last request from a waiting visitor
	arrivals        rankClock
	joins           *fifoCache[recentJoin]
	quiet           quietCounter
	voids           map[Tid]Void
	voidTo          uint64
	purged          int64
	voidsKnownSince int64 // passes issued earlier may have voids unknown to this edge
	voidsPending    bool  // the owner has more voids to send
	lobby           edgeLobby
	pressure        float64
	p99             float64 // ms
	document        []byte
	tag             string
	doc             *Document
}

// NewEdge returns an edge that has not synced with the owner yet. The incarnation distinguishes restarts of the edge,
// and must exceed all earlier ones for this name; the process start time in nanoseconds is suitable.
func NewEdge(name string, incarnation uint64, now time.Time) *Edge {
	return &Edge{name: name, incarnation: incarnation, born: now, bound: math.Inf(1),
		joins: newFIFOCache[recentJoin](recentMax), voids: map[Tid]Void{}}
}

// localMillis returns the local time in Unix milliseconds, advanced by the monotonic clock.
func (e *Edge) localMillis(now time.Time) int64 {
	return e.born.UnixMilli() + now.Sub(e.born).Milliseconds()
}

// Time returns the estimated time on the owner's clock, in Unix milliseconds.
func (e *Edge) Time(now time.Time) int64 { return e.localMillis(now) + e.offset }

// SyncEvery is the interval at which an edge should sync with the owner.
const SyncEvery = 250 * time.Millisecond

// NextSync returns the delay until the owner's clock reaches the next multiple of SyncEvery. All edges therefore sync
// together, which costs the owner less than half as much as separate wake-ups.
func (e *Edge) NextSync(now time.Time) time.Duration {
	return SyncEvery - time.Duration(e.Time(now))*time.Millisecond%SyncEvery
}

// Bound returns the maximum error of Time in milliseconds. It is infinite before the first sync.
func (e *Edge) Bound(now time.Time) float64 {
	return e.bound + float64(e.localMillis(now)-e.measured)*clockDrift
}

// Away returns the time since the last successful sync began, or the maximum duration before the first sync.
func (e *Edge) Away(now time.Time) time.Duration {
	if !e.synced {
		return math.MaxInt64
	}
	return time.Duration(e.localMillis(now)-e.syncedAt) * time.Millisecond
}

// Ready reports whether the edge has synced at least once. Until then it has no edition, edge ID or clock offset.
func (e *Edge) Ready() bool { return e.synced }

// Edition returns the current edition.
func (e *Edge) Edition() uint16 { return e.owner.Edition }

// Report returns the next sync request, which holds the changes that the owner has not acknowledged.
func (e *Edge) Report(now time.Time) Report {
	p := Report{
		Edge: e.name, Incarnation: e.incarnation, Fence: e.owner.Fence, Edition: e.owner.Edition, Voids: e.voidTo,
		Have: e.tag, Pressure: e.pressure, P99Ms: e.p99,
		Lobby: e.lobby.report(e.lobbyOver(now)), Idle: e.localMillis(now)-e.visited.Load() > idleAfter,
	}
	for class := range classes {
		line := &e.unacked[class]
		if e.acked[class] == 0 || e.order[class].resendDue(e.localMillis(now)) {
			line = &e.issued[class]
		}
		p.Lines[class] = line.clone()
	}
	return p
}

// Took applies the owner's response to a sync. It takes the times at which the report was sent and the response was
// received, followed by the report and the response. Only one report may be in flight at a time.
func (e *Edge) Took(sent, received time.Time, p *Report, a *Answer) {
	if e.synced && a.Fence < e.owner.Fence {
		return // stale answer from a replaced owner
	}
	first, lapsed := !e.synced, e.Away(received) > edgeLease*time.Millisecond
	if e.voidsPending = e.voidsPending || lapsed; e.voidsPending { // the owner reused slots without waiting for this edge
		if first || a.Fence != e.owner.Fence {
			e.voidsKnownSince = a.Since
		}
		e.voidsPending = a.More
	}
	e.measureClock(sent, received, a.Now)
	if first || a.Edition != e.owner.Edition {
		e.beginEdition(a)
	}
	if a.Fence != e.owner.Fence {
		// The new owner may have lost counts, and it restarts the numbering of voids.
		e.voidTo = 0
		e.acked, e.unacked = [classes]uint64{}, lines{}
	}
	e.ackLines(e.localMillis(sent), p, a)
	e.applyVoids(received, a)
	if a.Tag != "" {
		e.setDocument(a.Document, a.Tag)
	}
	document := e.owner.Document
	e.owner, e.synced, e.syncedAt = *a, true, e.localMillis(sent)
	e.owner.Document = document
	e.owner.Voids = nil
	e.lobby.ack(a.Lobby.Taken, a.Lobby.Draw != nil)
	e.pressure = 0
	// New arrivals must rank behind every visitor who has been called.
	for _, frontier := range a.Frontier {
		e.arrivals.advancePast(frontier)
	}
}

// beginEdition discards the state of the previous edition.
func (e *Edge) beginEdition(a *Answer) {
	e.issued, e.unacked, e.acked, e.order = lines{}, lines{}, [classes]uint64{}, [classes]lineOrder{}
	e.arrivals, e.joins = rankClock{}, newFIFOCache[recentJoin](recentMax)
	clear(e.voids)
	e.voidTo = 0
	e.lobby = edgeLobby{}
}

func (e *Edge) ackLines(sent int64, p *Report, a *Answer) {
	if p.Edition != a.Edition || a.Fence != p.Fence && p.Fence != 0 {
		return
	}
	if a.Whole {
		e.acked, e.unacked = [classes]uint64{}, lines{}
		return
	}
	for class := range classes {
		e.acked[class] = p.Lines[class].Total()
		e.unacked[class].drop(e.acked[class])
		if p.Lines[class].From == 0 {
			e.order[class].resent, e.order[class].resentAt = e.acked[class], sent
		}
	}
}

func (e *Edge) applyVoids(received time.Time, a *Answer) {
	for _, v := range a.Voids {
		e.voids[v.Tid] = v
		e.voidTo = max(e.voidTo, v.N)
	}
	at := e.Time(received)
	if at < e.purged+1000 {
		return
	}
	e.purged = at
	for tid, v := range e.voids {
		if at >= v.Until {
			delete(e.voids, tid)
		}
	}
}

// measureClock updates the clock offset from a sync, unless the current estimate is more precise. The last parameter is
// the owner's clock, which was read at some point during the round trip.
func (e *Edge) measureClock(sent, received time.Time, now int64) {
	from, to := e.localMillis(sent), e.localMillis(received)
	bound := float64(to-from)/2 + 1 // plus 1 ms for rounding
	if bound > e.bound+float64(to-e.measured)*clockDrift {
		return
	}
	e.offset, e.bound, e.measured = now-(from+to)/2, bound, to
}

// Alive returns nil if the pass with the given issue and expiry times is valid now. It returns ErrUnsure if the edge
// cannot decide; the caller must then check the pass with the owner by calling Renew.
func (e *Edge) Alive(now time.Time, tid Tid, issued, expires time.Time) error {
	at := e.Time(now)
	if !e.synced || e.voidsPending || e.Away(now) > edgeLease*time.Millisecond || e.Bound(now) > clockBound {
		return ErrAway
	}
	if at >= expires.UnixMilli() {
		return ErrNotInside
	}
	if v, ok := e.voids[tid]; ok && v.covers(at, issued.UnixMilli()) {
		return ErrOldPass
	}
	if issued.UnixMilli() < e.voidsKnownSince {
		return ErrUnsure
	}
	return nil
}

// idleAfter is the time without visitor requests, in milliseconds, after which an edge reports itself idle.
const idleAfter = 1000

// NoteVisit records a request of a waiting visitor. Look and Stamp call it; a driver calls it for polls of the frontier
// document. It is safe for concurrent use.
func (e *Edge) NoteVisit(now time.Time) {
	if at := e.localMillis(now); at > e.visited.Load() {
		e.visited.Store(at)
	}
}

// Feel records the site's load, from 0 (idle) to 1 (saturated). The next report carries the maximum.
func (e *Edge) Feel(pressure float64) {
	e.pressure = max(e.pressure, min(1, max(0, pressure)))
}

// Answered records the site's recent 99th percentile response time. Pass 0 if there are too few samples.
func (e *Edge) Answered(p99 time.Duration) {
	e.p99 = min(max(0, float64(p99)/float64(time.Millisecond)), p99Max)
}

// Through reports whether the room is in passthrough mode, in which the queue is bypassed.
func (e *Edge) Through() bool { return e.synced && e.owner.Through }

// Filter returns the operator's overrides for the bot filter, or nil if the edge's own configuration applies.
func (e *Edge) Filter() *Filter { return e.owner.Filter }

// Opens returns the opening time on the owner's clock, or the zero time if there is no lobby or the time is unknown.
func (e *Edge) Opens() time.Time { return timeFromMillis(e.owner.Lobby.OpensAt) }

// LobbyCloses returns the time on the owner's clock at which the lobby stops issuing places, or the zero time if there
// is no lobby.
func (e *Edge) LobbyCloses() time.Time {
	return timeFromMillis(max(0, e.owner.Lobby.OpensAt-lobbyClose))
}

// Edges returns how many edges serve the room; 0 if the owner does not report it.
func (e *Edge) Edges() int { return e.owner.Edges }

// Ends returns the scheduled end of the sale on the owner's clock, or the zero time if there is none or it is unknown.
func (e *Edge) Ends() time.Time { return timeFromMillis(e.owner.Lobby.EndsAt) }

// Urgent reports whether the edge should sync early. That is the case if there are unreported lobby joins, or if a
// priority class has exactly one unreported place, which the owner may be able to admit at once.
func (e *Edge) Urgent() bool {
	for class := range classes {
		if n := e.issued[class].Total(); n > e.acked[class] && n-e.acked[class] <= 1 {
			return true
		}
	}
	return len(e.lobby.tids) > 0
}
