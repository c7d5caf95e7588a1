package room

import (
	"math"
	"time"
)

// Observer receives a room's visitor statistics. Only the owner reports them, and never while it replays the journal,
// so each event is reported at most once, however many edges share the room. The methods must not block or call the
// Room.
type Observer interface {
	// Admitted reports a new session.
	Admitted(via Via)
	// Waited reports the time from joining, or from the opening if that was later, to a place's first pass. It is not
	// called for access codes, whose ranks contain no time.
	Waited(g Group, wait time.Duration)
	// Stayed reports the length of a session once its slot is free. The left parameter is false if the pass expired.
	Stayed(stay time.Duration, left bool)
	// Called reports places that the frontier has passed.
	Called(places uint64)
	// Abandoned reports called places whose visitors did not claim a pass within 30 seconds.
	Abandoned(places uint64)
}

// Via is the way in which a visitor was admitted.
type Via uint8

// The ways of admission.
const (
	ViaQueue  Via = iota // the first pass of a place that queued
	ViaCode              // the first pass of a place from an access code
	ViaDirect            // a pass without queueing, which may be provisional
	ViaReturn            // another pass for a place that was admitted before
)

// abandonedAfter is the number of seconds after which a called place without a claim counts as abandoned. It must be
// less than the length of pacer.seconds.
const abandonedAfter = 30

// observeGrant reports a new session. It must be called before the grant is recorded.
func (r *Room) observeGrant(tid Tid, s *Session) {
	if r.Observer == nil {
		return
	}
	last, known := r.state.Turns.byTid[tid]
	switch {
	case known && last.rank == s.Rank && last.end != waitsForTurn:
		r.Observer.Admitted(ViaReturn)
	case isDirect(s.Rank):
		r.Observer.Admitted(ViaDirect)
	case RankClass(s.Rank) == ClassPriority:
		r.Observer.Admitted(ViaCode)
	default:
		joined := r.state.Base
		if RankClass(s.Rank) != ClassLobby { // a lobby rank is a lottery number
			joined += rankMs(s.Rank)
		}
		r.Observer.Admitted(ViaQueue)
		r.Observer.Waited(groupOf(s.Rank), time.Duration(max(0, s.Admitted-max(joined, r.opens())))*time.Millisecond)
		if call := r.pacer.calledIn(s.Rank); known && call != nil {
			call.claims++ // recordClaim ignores a visitor who has claimed with an earlier rank
		}
	}
}

// observeStay reports a session that has ended. It ignores provisional passes, which no client has presented.
func (r *Room) observeStay(s Session) {
	if r.Observer == nil || s.Provisional {
		return
	}
	end := s.Expires
	if s.Out != 0 {
		end = min(end, s.Out)
	}
	r.Observer.Stayed(time.Duration(end-s.Admitted)*time.Millisecond, s.Left)
}

// timedClasses holds each group's class of ranks that edges assign by arrival time.
var timedClasses = [groups]Class{GroupMain: ClassArrival, GroupSlow: ClassSlow}

// overtakenTotals returns, for each group, the number of an edge's places above which its next report may contain
// places that the frontier has already passed. That happens when another edge reports a later arrival first.
func (r *Room) overtakenTotals(e *EdgeState) (totals [groups]uint64) {
	for g, class := range timedClasses {
		totals[g] = math.MaxUint64
		// An incomplete line may lack places that the previous owner has called.
		if line := &e.Lines[class]; e.whole && line.Last() < r.state.Frontier[g] {
			totals[g] = line.Total()
		}
	}
	return totals
}

// observeOvertaken reports as called the places of a report that the frontier had already passed. The totals
// are the result of overtakenTotals before that report.
func (r *Room) observeOvertaken(e *EdgeState, totals [groups]uint64) {
	if r.Observer == nil {
		return
	}
	for g, class := range timedClasses {
		if passed := e.Lines[class].CountUpTo(r.state.Frontier[g]); passed > totals[g] {
			r.Observer.Called(passed - totals[g])
			if call := r.pacer.calledIn(r.state.Frontier[g]); call != nil {
				call.overtaken += passed - totals[g]
			}
		}
	}
}

// observeAbandoned reports the unclaimed places of each second whose calls have reached the age abandonedAfter.
func (r *Room) observeAbandoned(at int64) {
	l := &r.pacer
	last := at/1000 - abandonedAfter - 1
	if r.Observer == nil || last <= l.reported {
		return
	}
	for i := range l.seconds {
		s := &l.seconds[i]
		if s.at <= l.reported || s.at > last {
			continue
		}
		// The rank histograms are approximate, so a claim may be attributed to a neighbouring second. A surplus of claims
		// therefore carries over.
		called, claims := s.opened[GroupMain]+s.opened[GroupSlow]+s.overtaken, s.claims+l.surplus
		l.surplus = min(called, claims-min(called, claims))
		if called > claims {
			r.Observer.Abandoned(called - claims)
		}
	}
	l.reported = last
}
