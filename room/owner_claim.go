package room

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Claim is a request for a pass.
type Claim struct {
	Tid    Tid
	Rank   uint64
	Until  time.Time // deadline for the decision
	Handed uint16    // handover count from the place's token
}

// Decision is the result of a pending claim.
type Decision struct {
	Tid     Tid
	Session Session
	Granted bool // if false, the visitor should retry later
}

// MovedError is returned for a request for a pass if the visitor's place has a new rank, which the edge signs once the
// change is stored. A place is requeued at the end if the visitor has used up the time limit for staying admitted and
// others are waiting. A lobby place that was reported too late for the draw moves ahead of the visitors who arrived
// after the lobby closed.
type MovedError struct {
	Rank uint64
	// Lapsed means that the old rank came from a direct admission and has lapsed.
	Lapsed bool
}

func (e *MovedError) Error() string {
	return fmt.Sprintf("the place has moved to rank %d", e.Rank)
}

// pendingMax is the maximum number of pending claims. Further visitors have to retry.
const pendingMax = 20_000

// Claim requests a pass, with one of three outcomes:
//
//   - waits is true: the claim is pending, and a later Tick returns the Decision.
//   - ok is true: s is the visitor's existing session. The driver may return it once all changes so far are
//     stored.
//   - Both are false: the visitor cannot enter yet, and Edge.Look gives the reason.
func (r *Room) Claim(now time.Time, c Claim) (s Session, ok, waits bool, err error) {
	at := r.advanceClock(now)
	if !isDirect(c.Rank) {
		r.countUnreported(c.Rank)
	}
	if _, banned := r.state.Banned[c.Tid]; banned {
		return s, false, false, ErrBanned
	}
	if err := r.checkBearer(c.Tid, c.Handed); err != nil {
		return s, false, false, err
	}
	in, inside := r.state.Inside[c.Tid]
	if inside && !in.Left && at < in.Expires {
		return r.withTurnEnd(at, in), r.delayLeft(at, &in) == 0, false, nil
	}
	rank, moved, lapsed := r.turnRank(at, &c)
	if c.Rank = rank; moved {
		return s, false, false, &MovedError{Rank: rank, Lapsed: lapsed}
	}
	if RankClass(c.Rank) == ClassLobby && r.state.Draw.Drawn != nil && r.Member != nil && !r.Member(c.Tid) {
		return s, false, false, &MovedError{Rank: r.lateRank(c.Tid)}
	}
	if r.phase(at) != PhaseOpen || c.Rank > r.state.Frontier[groupOf(c.Rank)] {
		return s, false, false, nil
	}
	r.pacer.recordClaim(c.Tid, c.Rank)
	if p := r.pending[c.Tid]; p != nil {
		p.Rank = min(p.Rank, c.Rank)
		if c.Until.After(p.Until) {
			p.Until = c.Until
		}
		return s, false, true, nil
	}
	if len(r.pending) >= pendingMax {
		return s, false, false, nil
	}
	r.pending[c.Tid] = &c
	return s, false, true, nil
}

// Tick moves the frontier, serves pending claims in rank order, and returns the decisions. The driver delivers them
// after the next batch is stored.
func (r *Room) Tick(now time.Time) []Decision {
	at := r.advanceClock(now)
	r.rollOccurrence(at)
	r.auto.tick(at, r.hasDemand)
	lost := r.tokens.fill(at, r.rate(), len(r.pending) > 0)
	r.releaseSlots(at)
	r.observeAbandoned(at)
	var out []Decision
	// Reject invalidated claims first, so that a previous bearer cannot receive the new bearer's pass for the same tid.
	for _, tid := range r.voided {
		out = append(out, Decision{Tid: tid})
	}
	r.voided = nil
	if r.phase(at) != PhaseOpen {
		r.pacer.last, r.opened = at, at
	} else {
		r.compensateUnclaimed(lost)
		full := at >= r.served+serveEvery
		if full {
			r.served = at
		}
		if at >= r.opened+openEvery {
			r.opened = at
			r.moveFrontier(at)
			r.coverDirect()
		}
		out = append(out, r.serveClaims(at, full)...)
	}
	for tid, c := range r.pending {
		if at >= c.Until.UnixMilli() {
			out = append(out, Decision{Tid: tid})
			delete(r.pending, tid)
		}
	}
	return out
}

// serveClaims grants passes to pending claims, as far as the rate limit and the free slots allow. If there are not
// enough passes for all claims, it grants them only on a full tick (every serveEvery ms), so that a lower rank on a
// slow connection still goes first.
func (r *Room) serveClaims(at int64, full bool) (out []Decision) {
	n := min(int(r.tokens.tokens), r.state.Limits.MaxActive-len(r.state.Inside))
	if n <= 0 || len(r.pending) == 0 || n < len(r.pending) && !full {
		return nil
	}
	queue := [groups][]*Claim{}
	for _, c := range r.pending {
		// Skip a visitor whose previous pass still occupies a slot.
		if _, inside := r.state.Inside[c.Tid]; !inside {
			queue[groupOf(c.Rank)] = append(queue[groupOf(c.Rank)], c)
		}
	}
	for g := range queue {
		slices.SortFunc(queue[g], func(a, b *Claim) int {
			return cmp.Or(cmp.Compare(a.Rank, b.Rank), slices.Compare(a.Tid[:], b.Tid[:]))
		})
	}
	line, slow := r.splitPasses(n, len(queue[GroupMain]), len(queue[GroupSlow]))
	for _, c := range append(queue[GroupMain][:line:line], queue[GroupSlow][:slow]...) {
		s := r.grant(at, c)
		delete(r.pending, c.Tid)
		out = append(out, Decision{Tid: c.Tid, Session: r.withTurnEnd(at, s), Granted: true})
	}
	return out
}

// splitPasses divides n passes between the claims of the main queue and those of the slow lane.
func (r *Room) splitPasses(n, line, slow int) (forLine, forSlow int) {
	if slow > 0 {
		r.slowCredit = min(r.slowCredit+float64(min(n, line+slow))*r.set.SlowShare, float64(1+n))
		forSlow = min(slow, int(r.slowCredit), n)
	}
	forLine = min(line, n-forSlow)
	forSlow = min(slow, max(forSlow, n-forLine))
	r.slowCredit = max(0, r.slowCredit-float64(forSlow))
	return forLine, forSlow
}

func (r *Room) grant(at int64, c *Claim) Session {
	s := r.state.newSession(at, c)
	s.Expires = at + r.set.PassLife.Milliseconds()
	s.Free = s.Expires + r.set.Grace.Milliseconds() + clockBound
	r.tokens.tokens--
	tid := c.Tid
	r.observeGrant(tid, &s)
	r.record(Record{Kind: KindGrant, Tid: &tid, Session: &s})
	return s
}
