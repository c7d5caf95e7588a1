package room

import (
	"math"
	"time"
)

// A direct admission gives a visitor a pass without a wait in the queue. Invariants:
//   - It is granted only while no visitor waits, and within the same rate and slots as claims.
//   - A client that has not shown that it keeps cookies gets a provisional pass. These take at most half of the rate,
//     and half of the slots that confirmed passes leave, so they never fill the room.
//   - Its rank is not counted in any line. The next regular move of the frontier covers it.
//   - Its rank lapses one pass lifetime after its pass expired, so it cannot overtake a later queue.

// provisionalLife is the TTL of a provisional pass, which a client gets without queueing before it has shown that it
// keeps cookies. If the room's pass TTL is shorter, that applies instead.
const provisionalLife = 30 * time.Second

// EntryDelayMax is the longest that the rate limiter delays a direct admission. If the delay would be longer, the
// visitor is queued.
const EntryDelayMax = 2 * time.Second

// concurrentEntries is the window, in ms after an admission without queueing, in which requests that carry only the
// visitor's old pass may share the new session. It covers a client's concurrent requests.
const concurrentEntries = 5000

// Entry is a request for a direct admission: a pass without queueing, which is possible only while no visitor waits.
type Entry struct {
	Tid    Tid    `json:"tid"`
	Rank   uint64 `json:"rank,omitempty"`   // of the settled place that the client presented; 0: none
	Handed uint16 `json:"handed,omitempty"` // handover count of that place
	// Presented means that the client sent a cookie of the room, so its pass need not be provisional.
	Presented bool `json:"presented,omitempty"`
	// ByOldPass means that the client is identified only by a pass that is no longer valid. Such a client cannot join an
	// ongoing session, unless one of its own concurrent requests has just started that session.
	ByOldPass bool `json:"by_old_pass,omitempty"`
	// Crowded means that the client's network has used its free places.
	Crowded bool `json:"crowded,omitempty"`
}

// Outcome is the owner's decision about an Entry.
type Outcome string

// The outcomes of an Entry.
const (
	OutcomeAdmitted Outcome = "admitted"
	OutcomeQueue    Outcome = "queue"  // the visitor has to join the queue
	OutcomeCookie   Outcome = "cookie" // only a client that presents a cookie can be admitted now
)

// Entered is the result of Admit.
type Entered struct {
	Outcome Outcome `json:"outcome"`
	Grant
	// DelayMs is how long the edge must hold the request back to keep the rate.
	DelayMs int64 `json:"delay_ms,omitempty"`
}

// Admit decides whether a visitor gets a pass without queueing. It returns ErrBanned or ErrHandedOver as Claim does. It
// is idempotent: a visitor who is already admitted gets the same session. The caller must not respond until the change
// is stored.
func (r *Room) Admit(now time.Time, e Entry) (Entered, error) {
	at := r.advanceClock(now)
	if _, banned := r.state.Banned[e.Tid]; banned {
		return Entered{}, ErrBanned
	}
	if err := r.checkBearer(e.Tid, e.Handed); err != nil {
		return Entered{}, err
	}
	if r.waiting(GroupMain)+r.waiting(GroupSlow) > 0 {
		return Entered{Outcome: OutcomeQueue}, nil
	}
	last, hasSlot := r.state.Inside[e.Tid]
	if hasSlot && !last.Left && at < last.Expires {
		if e.ByOldPass && at >= last.Admitted+concurrentEntries {
			return Entered{Outcome: OutcomeQueue}, nil
		}
		grant := r.reissue(at, e.Tid, last, e.Presented, false)
		return Entered{Outcome: OutcomeAdmitted, Grant: grant, DelayMs: r.delayLeft(at, &last)}, nil
	}
	rank := r.earnedRank(&e)
	if rank != 0 {
		r.pacer.recordClaim(e.Tid, rank) // the slot that was reserved for this visitor is available to them
	}
	delay, ok := r.entryDelay()
	if !ok || !r.hasFreeSlot(at, &e, hasSlot) {
		return Entered{Outcome: OutcomeQueue}, nil
	}
	life := r.set.PassLife.Milliseconds()
	if !e.Presented {
		if delay > 0 || !r.takeProvisional(at) {
			return Entered{Outcome: OutcomeCookie}, nil
		}
		life = r.provisionalLife()
	}
	if rank == 0 {
		rank = r.nextDirectRank(at)
	}
	s := r.state.newSession(at, &Claim{Tid: e.Tid, Rank: rank})
	s.Provisional, s.Expires = !e.Presented, at+delay+life
	s.Free = max(last.Free, r.slotEnd(s.Expires+clockBound))
	r.tokens.tokens--
	if hasSlot {
		r.observeStay(last) // the new session replaces it
	}
	r.observeGrant(e.Tid, &s)
	r.record(Record{Kind: KindGrant, Tid: &e.Tid, Session: &s})
	grant := Grant{Session: r.withTurnEnd(at, s), Confirmed: e.Presented}
	return Entered{Outcome: OutcomeAdmitted, Grant: grant, DelayMs: delay}, nil
}

// slotEnd returns the time at which a slot becomes free, given the time until which edges accept its pass. It rounds up
// to serveEvery, because State.purge scans all sessions once for each distinct end time.
func (r *Room) slotEnd(accepted int64) int64 {
	return (accepted + r.set.Grace.Milliseconds() + serveEvery - 1) / serveEvery * serveEvery
}

// earnedRank returns the rank of the place presented in e if the visitor got it by queueing, the frontier has passed
// it, and it is still usable. Otherwise it returns 0.
func (r *Room) earnedRank(e *Entry) uint64 {
	last, known := r.state.Turns.byTid[e.Tid]
	missedDraw := RankClass(e.Rank) == ClassLobby && r.Member != nil && !r.Member(e.Tid)
	if isDirect(e.Rank) || e.Rank > r.state.Frontier[groupOf(e.Rank)] || missedDraw ||
		known && (last.rank != e.Rank || last.gone) {
		return 0
	}
	return e.Rank
}

// entryDelay returns the milliseconds until the rate limit allows another pass. The boolean is false if the delay
// exceeds EntryDelayMax, or if a pending claim needs the pass.
func (r *Room) entryDelay() (ms int64, ok bool) {
	missing := float64(len(r.pending)+1) - r.tokens.tokens
	if missing <= 0 {
		return 0, true
	}
	ms = int64(math.Ceil(1000 * missing / r.rate()))
	return ms, len(r.pending) == 0 && ms <= EntryDelayMax.Milliseconds()
}

// hasFreeSlot reports whether the room is open and has a slot that is not needed by a visitor whom the frontier has
// already passed. A visitor whose last pass still occupies a slot reuses that slot.
func (r *Room) hasFreeSlot(at int64, e *Entry, hasSlot bool) bool {
	taken, slots := len(r.state.Inside), r.state.Limits.MaxActive
	if hasSlot {
		taken--
	}
	free := float64(slots-taken-max(len(r.pending), r.otherClaimants(e.Tid, slots-taken))) - r.pacer.outstanding()
	if r.phase(at) != PhaseOpen || free < 1 || e.Crowded && 2*taken > slots {
		return false
	}
	return r.stockHeadroom(at)-r.pacer.outstanding() >= 1
}

// otherClaimants counts the visitors in the backlog other than the given one, stopping at the limit. These visitors
// keep retrying, but do not always have a claim pending.
func (r *Room) otherClaimants(self Tid, limit int) (n int) {
	for tid := range r.pacer.backlog.claimants {
		if n >= limit {
			break
		}
		if _, inside := r.state.Inside[tid]; !inside && tid != self {
			n++
		}
	}
	return n
}

// delayLeft returns the remaining rate-limit delay, in milliseconds, of the request that started a session.
func (r *Room) delayLeft(at int64, s *Session) int64 {
	if s.Renewal > 0 || at >= s.Admitted+EntryDelayMax.Milliseconds() {
		return 0
	}
	return max(0, s.Expires-r.set.PassLife.Milliseconds()-at)
}

// takeProvisional reports whether another provisional pass may be issued, and if so consumes a rate limiter token. Such
// passes go to clients that have not yet returned a cookie. They are limited to half of the admission rate, and to half
// of the slots that regular passes leave free.
func (r *Room) takeProvisional(at int64) bool {
	r.provisionalTokens.fill(at, r.rate()/2, false)
	confirmed := len(r.state.Inside) - r.state.provisional
	if r.provisionalTokens.tokens < 1 || 2*(r.state.provisional+1) > r.state.Limits.MaxActive-confirmed {
		return false
	}
	// While visitors claim, leave them the tokens of one serveEvery. With an empty bucket some claim is nearly always
	// pending, which sends newcomers to the queue, who then claim in turn: the queue would never end.
	if len(r.pacer.backlog.claimants) > 0 && r.tokens.tokens < 1+r.rate()*serveEvery/1000 {
		return false
	}
	r.provisionalTokens.tokens--
	return true
}

func (r *Room) provisionalLife() int64 { return min(provisionalLife, r.set.PassLife).Milliseconds() }

// isDirect reports whether a rank was assigned to a visitor who was admitted without queueing. All ranks that the owner
// assigns have edge ID 0. Among those, only direct admissions have both a time and a sequence number: ranks from
// lastRank have no sequence number, and ranks from lateRank have no time.
func isDirect(rank uint64) bool {
	return RankClass(rank) == ClassArrival && rankEdge(rank) == 0 && rankMs(rank) > 0 && rank&seqMax > 0
}

// nextDirectRank returns a new rank behind the frontier and behind all earlier direct admissions.
func (r *Room) nextDirectRank(at int64) uint64 {
	last, ms := max(r.lastDirect, r.state.Frontier[GroupMain]), max(1, at-r.state.Base)
	if isDirect(last) && isDirect(last+1) && rankMs(last) >= ms {
		r.lastDirect = last + 1
		return r.lastDirect
	}
	var clock rankClock
	clock.advancePast(last)
	r.lastDirect = clock.next(ClassArrival, ms, 0) + 1
	return r.lastDirect
}

// coverDirect advances the frontier past the ranks of visitors who were admitted without queueing. It does nothing
// while a waiting visitor has an earlier rank, because the move would also let that visitor through.
func (r *Room) coverDirect() {
	next := r.state.Frontier
	if r.lastDirect <= next[GroupMain] ||
		r.allLines().countUpTo(GroupMain, r.lastDirect) > r.allLines().countUpTo(GroupMain, next[GroupMain]) {
		return
	}
	next[GroupMain] = r.lastDirect
	r.record(Record{Kind: KindFrontier, Frontier: &next, Reason: r.auto.reason()})
}

// restoreDirect rebuilds the state of direct admissions from the sessions after a change of owner: the last rank
// issued, and the rate limiter tokens that delayed requests have used in advance.
func (r *Room) restoreDirect() {
	for _, s := range r.state.Inside {
		if isDirect(s.Rank) {
			r.lastDirect = max(r.lastDirect, s.Rank)
		}
		if r.delayLeft(r.now, &s) > 0 {
			r.tokens.tokens--
		}
	}
}
