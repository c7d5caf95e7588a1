package room

import (
	"math"
	"time"
)

// Standing is how a place stands at a moment.
type Standing string

// The standings.
const (
	StandingAnnounced Standing = "announced"
	StandingLobby     Standing = "lobby"
	StandingQueued    Standing = "queued"
	StandingEligible  Standing = "eligible"
	StandingAdmitted  Standing = "admitted"
	StandingPaused    Standing = "paused"
	StandingSoldOut   Standing = "soldout"
	StandingEnded     Standing = "ended"
)

// View is a visitor's place as the visitor sees it.
type View struct {
	Standing Standing
	Position int64         // number in the line from 1 on; 0 when they are about to enter, or not known yet
	Wait     time.Duration // estimated; 0 with a Position means unknown
	NextPoll time.Duration // without jitter
}

// Phase returns what the room is doing, by the last word of the owner and by the owner's time.
func (e *Edge) Phase(now time.Time) Phase {
	l, at := &e.owner.Lobby, e.Time(now)
	switch p := e.owner.Phase; {
	case !e.met:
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
		return PhaseDrawing // until the owner says that the room is open
	}
}

// lobbyOver reports whether no more places of the lobby are given.
func (e *Edge) lobbyOver(now time.Time) bool {
	return e.met && e.owner.Lobby.OpensAt != 0 && e.Time(now) >= e.owner.Lobby.OpensAt-lobbyClose
}

// Look says how the place at rank stands; rank 0 is one of the lobby.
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
		return e.lookEligible(rank)
	}
	if e.doc != nil && e.doc.Stock != nil && e.doc.Stock.SoldOut {
		// somebody may give tickets back
		return View{Standing: StandingSoldOut, Position: e.position(rank), NextPoll: pollFar}
	}
	v := View{Standing: StandingQueued, Position: e.position(rank), NextPoll: pollTurn}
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

// lookEligible returns the view of a called visitor. It has a position and a wait only behind a noticeable backlog.
func (e *Edge) lookEligible(rank uint64) View {
	v := View{Standing: StandingEligible, NextPoll: pollTurn}
	if d := e.doc; d != nil {
		position := d.backlogUpTo(rank)
		if wait := d.wait(groupOf(rank), position); position > 1 && wait >= backlogSeconds*time.Second {
			v.Position, v.Wait = position, wait
		}
	}
	return v
}

// backlogUpTo returns how many of the backlog are in the group of rank and not behind it.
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
		return d.waitBySpeed(g, position)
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

// take keeps a new document; one that cannot be read leaves the old one.
func (e *Edge) take(body []byte, tag string) {
	if d, err := ReadDocument(body); err == nil {
		e.document, e.tag, e.doc = body, tag, d
	}
}

// Document returns the last document of the owner; nil before there is one.
func (e *Edge) Document() *Document { return e.doc }

// Body returns the bytes of the last document, and their tag.
func (e *Edge) Body() (body []byte, tag string) { return e.document, e.tag }

// position returns the place's number in its line, by the document, and by what was given here since.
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
	ahead += int64(e.grown[class].CountUpTo(rank)) - int64(e.grown[class].From)
	return max(1, ahead)
}

// Pauses between polls.
const (
	pollTurn   = 1 * time.Second // it is your turn, but no slot was free
	pollSoon   = 3 * time.Second
	pollPaused = 10 * time.Second
	pollFar    = 60 * time.Second
)

// PollStep is a row of the poll table: with a wait under Under, poll every Every. Under 0 is for all longer waits.
type PollStep struct{ Under, Every time.Duration }

var (
	pollTable = []PollStep{
		{time.Minute, pollSoon}, {5 * time.Minute, 10 * time.Second}, {15 * time.Minute, 30 * time.Second}, {0, pollFar},
	}
	// youngTable is for a line whose speed is still a guess: a long estimate must not make visitors miss their turn.
	youngTable = []PollStep{{3 * time.Minute, pollSoon}, {15 * time.Minute, 10 * time.Second}, {0, 30 * time.Second}}
)

// nextPoll returns when a visitor who waits polls again.
func (d *Document) nextPoll(position int64, wait time.Duration) time.Duration {
	switch {
	case wait == 0 && position < 20: // the line stands until somebody leaves, who lets these in
		return pollSoon
	case wait == 0 && position < 200:
		return 10 * time.Second
	case wait == 0:
		return pollFar
	case wait < pollSoon:
		// The next visitor polls at the expected time, so that those behind do not wait for them.
		return max(pollTurn, wait)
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
	return max(pollTurn, min(pollFor(left, pollTable), left))
}
