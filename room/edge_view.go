package room

import (
	"math"
	"slices"
	"time"
)

// Standing is the status of a place, as shown to its visitor.
type Standing string

// Values of Standing.
const (
	StandingAnnounced Standing = "announced"
	StandingLobby     Standing = "lobby"
	StandingQueued    Standing = "queued"
	StandingEligible  Standing = "eligible"
	StandingAdmitted  Standing = "admitted"
	StandingPaused    Standing = "paused"
	StandingSoldOut   Standing = "soldout"
	StandingEnded     Standing = "ended"
	// StandingCancelled means that the visitor's event is cancelled. Only the waiting page reports it.
	StandingCancelled Standing = "cancelled"
)

// View holds a visitor's status, position and estimated wait.
type View struct {
	Standing Standing
	Position int64         // position in the queue, from 1; 0 if about to enter or unknown
	Wait     time.Duration // estimated; 0 with a Position means unknown
	NextPoll time.Duration // without jitter
}

// Phase returns the room's phase, derived from the owner's last answer and the estimated time on its clock.
func (e *Edge) Phase(now time.Time) Phase {
	l, at := &e.owner.Lobby, e.Time(now)
	switch p := e.owner.Phase; {
	case !e.synced:
		return PhasePaused
	case p == PhaseEnded, l.EndsAt != 0 && at >= l.EndsAt:
		return PhaseEnded
	case p == PhasePaused:
		return PhasePaused
	case p == PhaseDrawing, p == PhaseOpen:
		return p
	case l.LobbyAt != 0 && at < l.LobbyAt:
		return PhaseAnnounced
	case l.OpensAt != 0 && at < l.OpensAt-lobbyClose:
		return PhaseLobby
	default:
		return PhaseDrawing // until the owner reports that the room is open
	}
}

// lobbyOver reports whether the lobby has closed.
func (e *Edge) lobbyOver(now time.Time) bool {
	return e.synced && e.owner.Lobby.OpensAt != 0 && e.Time(now) >= e.owner.Lobby.OpensAt-lobbyClose
}

// Look returns the status, position and estimated wait of the place with the given rank. Rank 0 denotes a lobby place.
func (e *Edge) Look(now time.Time, rank uint64) View {
	e.NoteVisit(now)
	switch e.Phase(now) {
	case PhaseEnded:
		return View{Standing: StandingEnded, NextPoll: pollFar}
	case PhaseAnnounced:
		return View{Standing: StandingAnnounced, NextPoll: e.pollUntil(now, e.owner.Lobby.LobbyAt)}
	case PhaseLobby, PhaseDrawing:
		return View{Standing: StandingLobby, NextPoll: e.pollUntil(now, e.owner.Lobby.OpensAt)}
	case PhasePaused:
		return View{Standing: StandingPaused, Position: e.position(rank), NextPoll: pollPaused}
	}
	if rank != 0 && rank <= e.owner.Frontier[groupOf(rank)] {
		return e.eligibleView(rank)
	}
	if e.doc != nil && e.doc.Stock != nil && e.doc.Stock.SoldOut {
		// Keep the visitor queued: tickets may be returned.
		return View{Standing: StandingSoldOut, Position: e.position(rank), NextPoll: pollFar}
	}
	v := View{Standing: StandingQueued, Position: e.position(rank), NextPoll: pollEligible}
	if rank == 0 {
		return v
	}
	d := e.doc
	if d == nil {
		return v
	}
	// Visitors poll for the earlier of two estimates: the current speed reacts sooner to abandoned places.
	soonest := d.waitBySpeed(groupOf(rank), v.Position)
	if v.Wait = d.wait(groupOf(rank), v.Position); v.Wait > 0 && (soonest == 0 || v.Wait < soonest) {
		soonest = v.Wait
	}
	v.NextPoll = d.nextPoll(v.Position, soonest)
	return v
}

// eligibleView returns the status of a visitor whom the frontier has passed. It includes a position and a wait only if
// at least backlogSeconds are needed to admit the eligible visitors up to this one.
func (e *Edge) eligibleView(rank uint64) View {
	v := View{Standing: StandingEligible, NextPoll: pollEligible}
	if d := e.doc; d != nil {
		position := d.backlogUpTo(rank)
		if wait := d.wait(groupOf(rank), position); position > 1 && wait >= backlogSeconds*time.Second {
			v.Position, v.Wait = position, wait
		}
	}
	return v
}

// WaitAtEnd returns the estimated wait of a visitor who joins the main queue now. It is 0 if the queue is empty. The
// known result is false unless the room is open and, if visitors wait, has an estimate.
func (e *Edge) WaitAtEnd(now time.Time) (wait time.Duration, known bool) {
	if e.doc == nil || e.Phase(now) != PhaseOpen {
		return 0, false
	}
	return e.doc.WaitAtEnd()
}

// Called returns the number of visitors whom the frontier has passed, and who are requesting a pass but have none yet.
func (d *Document) Called() uint64 { return d.Backlog.countUpTo(math.MaxUint64) }

// WaitAtEnd is like Edge.WaitAtEnd, but assumes that the room is open.
func (d *Document) WaitAtEnd() (wait time.Duration, known bool) {
	if d.Stock != nil && d.Stock.SoldOut {
		return 0, false
	}
	ahead := d.backlogUpTo(slowFloor) + int64(d.Histogram.countUpTo(slowFloor)) -
		int64(d.Histogram.countUpTo(d.Frontier[GroupMain]))
	if ahead <= 0 {
		return 0, true
	}
	wait = d.wait(GroupMain, ahead+1)
	return wait, wait > 0
}

// backlogUpTo counts the visitors with at most the given rank who are eligible and requesting a pass, but have none
// yet. It counts only those in the rank's group (main queue or slow lane).
func (d *Document) backlogUpTo(rank uint64) int64 {
	n := int64(d.Backlog.countUpTo(rank))
	if groupOf(rank) == GroupSlow {
		n -= int64(d.Backlog.countUpTo(slowFloor))
	}
	return n
}

// wait returns the estimated wait of a position; 0 if it is not known.
func (d *Document) wait(g Group, position int64) time.Duration {
	if len(d.Waits) != int(groups) {
		return 0
	}
	return waitDuration(d.Waits[g].seconds(float64(position)))
}

func (d *Document) waitBySpeed(g Group, position int64) time.Duration {
	if d.Speed[g] <= 0 {
		return 0
	}
	return waitDuration(float64(position) / d.Speed[g])
}

func waitDuration(seconds float64) time.Duration {
	return time.Duration(math.Min(max(0, seconds), 30*24*3600) * float64(time.Second))
}

// setDocument replaces the cached document. It keeps the previous one if body cannot be parsed.
func (e *Edge) setDocument(body []byte, tag string) {
	if d, err := ReadDocument(body); err == nil {
		e.document, e.tag, e.doc = body, tag, d
	}
}

// Document returns the owner's last document, or nil if none has been received.
func (e *Edge) Document() *Document { return e.doc }

// Body returns the encoded form of the last document and its tag.
func (e *Edge) Body() (body []byte, tag string) { return e.document, e.tag }

// position estimates a rank's position in the main queue or the slow lane, from the frontier document and this edge's
// places that the document does not count yet.
func (e *Edge) position(rank uint64) int64 {
	d := e.doc
	if d == nil || rank == 0 {
		return 0
	}
	g := groupOf(rank)
	frontier := d.Frontier[g]
	if rank <= frontier {
		return 0
	}
	ahead := d.backlogUpTo(rank) + int64(d.Histogram.countUpTo(rank)) - int64(d.Histogram.countUpTo(frontier))
	class := RankClass(rank)
	unacked := int64(e.unacked[class].CountUpTo(rank)) - int64(e.unacked[class].From)
	// The owner acknowledges places before it publishes a document that counts them.
	issued, counted := &e.issued[class], max(frontier, d.Histogram.lastOf(class))
	unpublished := int64(issued.CountUpTo(rank)) - int64(issued.CountUpTo(counted))
	return max(1, ahead+max(unacked, unpublished))
}

// lastOf returns the highest rank of a class that the histogram counts, or 0 if it counts none.
func (h histogram) lastOf(class Class) uint64 {
	for _, p := range slices.Backward(h) {
		if RankClass(p.Rank) == class {
			return p.Rank
		}
	}
	return 0
}

// Poll intervals.
const (
	pollEligible = 1 * time.Second // called, but no slot was free
	pollSoon     = 3 * time.Second
	pollPaused   = 10 * time.Second
	pollFar      = 60 * time.Second
)

// PollStep is a row of the table of poll intervals. The Every field is the interval for visitors whose estimated wait
// is shorter than the Under field. If Under is 0, the row matches all longer waits.
type PollStep struct{ Under, Every time.Duration }

var (
	pollTable = []PollStep{
		{time.Minute, pollSoon}, {5 * time.Minute, 10 * time.Second}, {15 * time.Minute, 30 * time.Second}, {0, pollFar},
	}
	// warmupPollTable holds the poll intervals that apply while the queue's speed is uncertain, so that an overestimated
	// wait does not make visitors poll too late.
	warmupPollTable = []PollStep{{3 * time.Minute, pollSoon}, {15 * time.Minute, 10 * time.Second}, {0, 30 * time.Second}}
)

// nextPoll returns the delay until a waiting visitor's next poll.
func (d *Document) nextPoll(position int64, wait time.Duration) time.Duration {
	switch {
	case wait == 0 && position < 20: // the queue is stalled, but the next departures admit these visitors
		return pollSoon
	case wait == 0 && position < 200:
		return 10 * time.Second
	case wait == 0:
		return pollFar
	case wait < pollSoon:
		// The next visitor polls at the expected time, so that those behind do not wait for them.
		return max(pollEligible, wait)
	}
	return pollFor(wait, d.Poll)
}

func pollFor(wait time.Duration, table []PollStep) time.Duration {
	for _, s := range table {
		if s.Under == 0 || wait < s.Under {
			return s.Every
		}
	}
	return pollFar
}

func (e *Edge) pollUntil(now time.Time, moment int64) time.Duration {
	left := time.Duration(moment-e.Time(now)) * time.Millisecond
	return max(pollEligible, min(pollFor(left, pollTable), left))
}
