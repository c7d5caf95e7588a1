package room

import (
	"math"
	"sort"
	"time"
)

// renewPause is the period in which repeated renewals return the same pass, so that a client cannot flood the journal.
const renewPause = 2 * time.Second

// validSession returns the visitor's session if the pass with the given renewal number is valid. After a renewal, the
// replaced pass stays valid only for Settings.Overlap.
func (r *Room) validSession(at int64, tid Tid, renewal uint16) (Session, error) {
	s, ok := r.state.Inside[tid]
	switch {
	case !ok || s.Left || at >= s.Expires:
		return Session{}, ErrNotInside
	case renewal == s.Renewal:
		return s, nil
	case renewal+1 == s.Renewal && at < s.Issued+r.set.Overlap.Milliseconds():
		return s, nil
	}
	return Session{}, ErrOldPass
}

// Admission holds the fields of a pass that the owner validates.
type Admission struct {
	Tid     Tid    `json:"tid"`
	Edition uint16 `json:"edition"`
	Renewal uint16 `json:"renewal,omitempty"`
}

// Admits returns nil if a pass is still valid. It returns ErrNotInside if the pass has expired, was released or
// revoked, or belongs to an earlier edition, and ErrOldPass if a renewal has replaced it.
func (r *Room) Admits(now time.Time, a Admission) error {
	at := r.advanceClock(now)
	if a.Edition != r.state.Edition {
		return ErrNotInside
	}
	_, err := r.validSession(at, a.Tid, a.Renewal)
	return err
}

// Renewal is a request to extend a pass.
type Renewal struct {
	Renewal uint16        // renewal number of the presented pass
	Life    time.Duration // TTL from now; 0 means PassLife, capped at the end of the turn
	More    bool          // extend the turn by MoreTime, once
}

// Renew extends a valid pass. Respond once the change is stored.
func (r *Room) Renew(now time.Time, tid Tid, req Renewal) (Session, error) {
	at := r.advanceClock(now)
	s, err := r.validSession(at, tid, req.Renewal)
	if err != nil {
		return s, err
	}
	pause := renewPause.Milliseconds()
	gains := at+req.Life.Milliseconds() >= s.Expires+pause
	again := req.Renewal != s.Renewal || s.Renewal > 0 && at < s.Issued+pause && !gains
	if s.Renewal == math.MaxUint16 || again && (s.More || !req.More) {
		return r.withTurnEnd(at, s), nil
	}
	s.More = s.More || req.More
	expires := at + req.Life.Milliseconds()
	if req.Life <= 0 {
		last := r.stayLimit(at, &s)
		if expires = min(at+r.set.PassLife.Milliseconds(), last); expires <= s.Expires && s.Expires >= last {
			return s, ErrStay
		}
	}
	s.Renewal++
	s.Issued, s.Provisional = at, false
	s.Expires = max(s.Expires, expires)
	s.Free = s.Expires + r.set.Grace.Milliseconds() + clockBound
	r.record(Record{Kind: KindRenew, Tid: &tid, Session: &s})
	r.voidOlder(tid, s)
	return r.withTurnEnd(at, s), nil
}

// stayLimit returns the latest expiry to which a session may be renewed.
func (r *Room) stayLimit(at int64, s *Session) int64 {
	last := int64(math.MaxInt64)
	if r.set.StayMax > 0 {
		last = s.Admitted + r.set.StayMax.Milliseconds()
		if s.More {
			last += MoreTime.Milliseconds()
		}
	}
	if end := r.turnEnds(at, s); end != 0 {
		last = min(last, end)
	}
	return last
}

// Leave ends a valid pass. Its slot is freed one grace period after every edge has acknowledged that.
func (r *Room) Leave(now time.Time, tid Tid) error { return r.leave(now, tid, false) }

// GiveUp is like Leave. While others are waiting, it also forfeits the rest of the time for which the visitor may stay
// admitted (the turn).
func (r *Room) GiveUp(now time.Time, tid Tid) error { return r.leave(now, tid, true) }

func (r *Room) leave(now time.Time, tid Tid, gaveUp bool) error {
	at := r.advanceClock(now)
	s, ok := r.state.Inside[tid]
	if !ok || s.Left || at >= s.Expires {
		return ErrNotInside
	}
	s.Left, s.Out, s.GaveUp = true, at, gaveUp
	r.record(Record{Kind: KindLeave, Tid: &tid, Session: &s})
	r.voidOnLeave(at, tid, s)
	return nil
}

// Ban ends the pass of tid and rejects its claims until the given time.
func (r *Room) Ban(now, until time.Time, tid Tid) {
	_ = r.Leave(now, tid)
	r.record(Record{Kind: KindBan, Tid: &tid, Until: until.UnixMilli()})
}

// voids is the revocation list for passes whose visitors left, were banned or renewed. Edges fetch new entries with
// each sync and acknowledge them by number. A visitor has at most one entry.
type voids struct {
	last  uint64
	order []numbered // sorted by number; an entry is stale if its tid has a newer one
	byTid map[Tid]Void
}

type numbered struct {
	n   uint64
	tid Tid
}

func newVoids() voids { return voids{byTid: map[Tid]Void{}} }

// add appends a revocation (Void) and returns its sequence number. Passes covered by the visitor's previous revocation
// stay revoked.
func (v *voids) add(next Void) uint64 {
	if old, ok := v.byTid[next.Tid]; ok {
		next.Hard = max(next.Hard, old.Hard)
		if old.Before < next.Before {
			// Revoke the second-last pass outright: its overlap ends before that of the last one.
			next.Hard = max(next.Hard, old.Before)
		}
		next.Until = max(next.Until, old.Until)
	}
	v.last++
	next.N = v.last
	v.byTid[next.Tid] = next
	v.order = append(v.order, numbered{next.N, next.Tid})
	return next.N
}

// after returns up to voidsPerAnswer current revocations with sequence numbers above n, and reports whether more
// remain.
func (v *voids) after(n uint64, at int64) (out []Void, more bool) {
	v.purge(at)
	for i := sort.Search(len(v.order), func(i int) bool { return v.order[i].n > n }); i < len(v.order); i++ {
		if void := v.byTid[v.order[i].tid]; void.N == v.order[i].n {
			if len(out) == voidsPerAnswer {
				return out, true
			}
			out = append(out, void)
		}
	}
	return out, false
}

// purge drops the oldest revocations that are superseded or have expired.
func (v *voids) purge(at int64) {
	gone := 0
	for ; gone < len(v.order); gone++ {
		entry := v.order[gone]
		void, ok := v.byTid[entry.tid]
		if ok && void.N == entry.n {
			if at < void.Until {
				break
			}
			delete(v.byTid, entry.tid)
		}
	}
	v.order = v.order[gone:]
	if cap(v.order) > 64 && len(v.order) < cap(v.order)/4 {
		v.order = append([]numbered(nil), v.order...)
	}
}

// pendingRelease is a slot that can be freed once every edge has acknowledged the revocation of its pass.
type pendingRelease struct {
	void uint64
	tid  Tid
	from int64 // edges may accept the pass until then, although they have the void
}

// voidOnLeave revokes the pass of a departing visitor at all edges: immediately, or at s.Out if that is in the future.
func (r *Room) voidOnLeave(at int64, tid Tid, s Session) {
	void, from := Void{Tid: tid, Hard: at + 1, Before: at + 1, From: at, Until: s.Expires + clockBound}, at
	if s.Out > at {
		void.Hard, void.From, from = 0, s.Out, s.Out+clockBound
	}
	r.leaving = append(r.leaving, pendingRelease{r.voids.add(void), tid, from})
}

// releaseSlots starts the grace period of each slot whose pass revocation every live edge has acknowledged. If an edge
// does not respond, the slot is freed by the pass's normal expiry.
func (r *Room) releaseSlots(at int64) {
	if len(r.leaving) == 0 {
		return
	}
	acked, live := ^uint64(0), false
	for _, e := range r.state.Edges {
		if at < e.Heard+edgeLease {
			acked, live = min(acked, e.acked), true
		}
	}
	for live && len(r.leaving) > 0 && r.leaving[0].void <= acked {
		tid, from := r.leaving[0].tid, r.leaving[0].from
		r.leaving = r.leaving[1:]
		s, ok := r.state.Inside[tid]
		if free := max(at, from) + r.set.Grace.Milliseconds(); ok && s.Left && free < s.Free {
			s.Free = free
			r.record(Record{Kind: KindLeave, Tid: &tid, Session: &s})
		}
	}
}

// restoreVoids rebuilds the revocation list from the stored sessions after a change of owner. It cannot rebuild the
// entries of departed visitors whose sessions are gone, so an edge that lacks those entries must not trust passes
// issued before r.since.
func (r *Room) restoreVoids() {
	r.since = r.now + 1
	for tid, s := range r.state.Inside {
		switch {
		case s.Left:
			r.voidOnLeave(r.now, tid, s)
		case s.Renewal > 0:
			r.voidOlder(tid, s)
		}
	}
}

// voidOlder revokes the passes that a renewal replaced, effective at the end of the overlap.
func (r *Room) voidOlder(tid Tid, s Session) {
	r.voids.add(Void{Tid: tid, Before: s.Issued, From: s.Issued + r.set.Overlap.Milliseconds(),
		Until: s.Expires + clockBound})
}
