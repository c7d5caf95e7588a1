package room

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"
)

// A turn is the time for which a visitor may stay admitted while others wait. Invariants:
//   - Unless StayMax is set, a turn ends only while slots or stock, not just the rate, keep others waiting.
//   - Time accumulates over all passes of a place, each until it expires or the visitor leaves.
//   - After its turn, a place gets one new rank at the end of its group. Claims with its earlier rank use the new
//     one, so a second tab or an app that keeps its first token neither gains nor loses.
//   - The owner decides from its in-memory state, and records only the outcome.

// MoreTime is the extension that a visitor can request, once, of the time limit for staying admitted (the turn).
const MoreTime = 15 * time.Minute

// defaultTurn is how long a visitor may stay admitted while others wait, if StayMax is not set. If PassLife is longer,
// it applies instead.
const defaultTurn = 30 * time.Minute

// blockedFor is how many milliseconds Room.blocked stays true after visitors were last seen waiting for a slot or for
// stock. It covers the time that the next visitor in the queue needs to claim the last free slot.
const blockedFor = calledWindow * 1000

// turnsMax is the maximum number of places whose admitted time (turn) is tracked. Beyond that, the oldest place is
// evicted, and its time limit starts over.
const turnsMax = 1 << 17

// turn tracks how long a visitor has been admitted at their current rank, to enforce the time limit that applies while
// others wait.
type turn struct {
	spent int64 // ms, up to end
	end   int64 // end of the last pass; waitsForTurn before the first pass at this rank
	rank  uint64
	more  bool // MoreTime was granted
	gone  bool // the visitor gave up the place
}

const waitsForTurn = math.MaxInt64

// turns tracks the places that have been admitted, in order of first admission.
type turns struct {
	byTid map[Tid]turn
	order []Tid
}

// IsZero reports whether t is empty.
func (t turns) IsZero() bool { return len(t.order) == 0 }

func (t *turns) set(tid Tid, now turn) {
	if _, known := t.byTid[tid]; !known {
		if t.byTid == nil {
			t.byTid = map[Tid]turn{}
		}
		if len(t.order) >= turnsMax {
			delete(t.byTid, t.order[0])
			t.order = t.order[1:]
		}
		t.order = append(t.order, tid)
	}
	t.byTid[tid] = now
}

func (t *turns) clone() turns { return turns{maps.Clone(t.byTid), slices.Clone(t.order)} }

// Snapshot encoding of a turn: tid, milliseconds spent with two flag bits, end, rank.
const (
	turnBytes = 16 + 4 + 8 + 8
	flagMore  = 1 << 31
	flagGone  = 1 << 30
	spentMax  = flagGone - 1 // twelve days
)

// MarshalText encodes the turns in order as base64, with turnBytes bytes each.
func (t turns) MarshalText() ([]byte, error) {
	raw := make([]byte, 0, turnBytes*len(t.order))
	for _, tid := range t.order {
		now := t.byTid[tid]
		spent := uint32(min(max(now.spent, 0), spentMax))
		if now.more {
			spent |= flagMore
		}
		if now.gone {
			spent |= flagGone
		}
		raw = append(raw, tid[:]...)
		raw = binary.BigEndian.AppendUint32(raw, spent)
		raw = binary.BigEndian.AppendUint64(raw, uint64(now.end))
		raw = binary.BigEndian.AppendUint64(raw, now.rank)
	}
	return base64.StdEncoding.AppendEncode(nil, raw), nil
}

// UnmarshalText decodes the output of MarshalText.
func (t *turns) UnmarshalText(text []byte) error {
	raw, err := base64.StdEncoding.AppendDecode(nil, text)
	if err != nil {
		return err
	}
	if len(raw)%turnBytes != 0 {
		return fmt.Errorf("turn list has invalid length %d", len(raw))
	}
	*t = turns{}
	for ; len(raw) > 0; raw = raw[turnBytes:] {
		spent := binary.BigEndian.Uint32(raw[16:])
		t.set(Tid(raw[:16]), turn{
			spent: int64(spent & spentMax), more: spent&flagMore != 0, gone: spent&flagGone != 0,
			end: int64(binary.BigEndian.Uint64(raw[20:])), rank: binary.BigEndian.Uint64(raw[28:]),
		})
	}
	return nil
}

// recordTurn adds a session's duration, up to the end of its current pass, to the admitted time that its place has
// used.
func (s *State) recordTurn(tid Tid, in *Session) {
	if _, known := s.Turns.byTid[tid]; !known && in.Provisional {
		return // clients without cookies would evict all other places
	}
	end := in.Expires
	if in.Out != 0 {
		end = min(end, in.Out)
	}
	s.Turns.set(tid, turn{spent: in.Before + end - in.Admitted, end: end, rank: in.Rank, more: in.More, gone: in.GaveUp})
}

// moveToEnd applies a record that requeues a place at the end of the main queue or the slow lane, and resets its
// admitted time.
func (s *State) moveToEnd(r *Record) error {
	class := RankClass(r.Rank)
	if class != ClassArrival && class != ClassSlow {
		return fmt.Errorf("record %s has rank %d, which is not an arrival or slow lane rank", r.Kind, r.Rank)
	}
	s.Turns.set(*r.Tid, turn{end: waitsForTurn, rank: r.Rank})
	s.rerank(*r.Tid, r.Rank)
	s.Gone[class].Add(r.Rank)
	return nil
}

// turnLength returns how many milliseconds a visitor may stay admitted while others wait, or 0 if there is no limit.
func (r *Room) turnLength() int64 {
	switch {
	case r.set.StayNever:
		return 0
	case r.set.StayMax > 0:
		return r.set.StayMax.Milliseconds()
	}
	return max(defaultTurn, r.set.PassLife).Milliseconds()
}

// noteBlocked records that slots or stock, rather than the rate, keep visitors waiting.
func (r *Room) noteBlocked(at int64) {
	if r.blockedAt == 0 || at >= r.blockedAt+max(blockedFor, r.set.PassLife.Milliseconds()) {
		r.blockedSince = at
	}
	r.blockedAt = at
}

// blocked reports whether visitors are waiting for a slot or for stock.
func (r *Room) blocked(at int64) bool { return r.blockedAt != 0 && at < r.blockedAt+blockedFor }

// turnEnds returns when a session reaches its time limit (turn), or 0 if no visitor is waiting for the slot. That is at
// least one PassLife after visitors began to wait for slots or stock.
func (r *Room) turnEnds(at int64, s *Session) int64 {
	length := r.turnLength()
	if length == 0 || !r.blocked(at) {
		return 0
	}
	end := max(s.Admitted-s.Before+length, r.blockedSince+r.set.PassLife.Milliseconds())
	if s.More {
		end += MoreTime.Milliseconds()
	}
	return end
}

// withTurnEnd returns s with TurnEnds set, for a response to the visitor.
func (r *Room) withTurnEnd(at int64, s Session) Session {
	if end := r.turnEnds(at, &s); end != 0 {
		s.TurnEnds = max(end, s.Expires)
	}
	return s
}

// newSession returns the session for a claim. If the rank is unchanged, the admitted time that the place has already
// used carries over.
func (s *State) newSession(at int64, c *Claim) Session {
	in := Session{Rank: c.Rank, Admitted: at, Issued: at}
	if last := s.Turns.byTid[c.Tid]; last.rank == c.Rank {
		in.Before, in.More = last.spent, last.more
	}
	return in
}

// turnRank returns the effective rank for a pass request. It first requeues the place if the visitor has used up the
// time limit for staying admitted (the turn). The moved result is true if the rank differs from the token's and the
// frontier has not reached it. The lapsed result is true if the place was requeued because its rank came from an
// admission without queueing, and has expired.
func (r *Room) turnRank(at int64, c *Claim) (rank uint64, moved, lapsed bool) {
	last, known := r.state.Turns.byTid[c.Tid]
	if !known || RankClass(c.Rank) >= ClassArrival && r.state.Base+rankMs(c.Rank) >= last.end {
		if !isDirect(c.Rank) {
			return c.Rank, false, false // the first turn, or the visitor has rejoined since
		}
		last = turn{rank: c.Rank, end: r.state.Base + rankMs(c.Rank) + r.provisionalLife()} // it was never confirmed
	}
	length := r.turnLength()
	lapsed = isDirect(last.rank) && at-r.set.PassLife.Milliseconds() >= last.end
	if lapsed || length > 0 && (last.spent >= length && r.mustYield(at, groupOf(last.rank)) || r.givenUp(last)) {
		last.rank = r.lastRank(at, groupOf(last.rank))
		r.record(Record{Kind: KindMark, Tid: &c.Tid, Rank: last.rank})
		r.rejectPending(c.Tid)
		if !lapsed {
			r.turnsEnded++
		}
	}
	return last.rank, last.rank != c.Rank && last.rank > r.state.Frontier[groupOf(last.rank)], lapsed
}

// givenUp reports whether a place must requeue because its visitor left. Otherwise a few visitors could use up the
// whole rate by claiming and leaving repeatedly.
func (r *Room) givenUp(last turn) bool {
	return last.gone && RankClass(last.rank) != ClassPriority &&
		(len(r.pending) > 0 || r.waiting(groupOf(last.rank)) > 0)
}

// mustYield reports whether a visitor who has used up the time limit for staying admitted must be requeued. That is the
// case while others wait for a slot or for stock. If StayMax is set, it is also the case while others wait only for the
// rate limit, since the visitor's old rank would take passes from them.
func (r *Room) mustYield(at int64, g Group) bool {
	return r.blocked(at) || r.set.StayMax > 0 && r.waiting(g) > 0
}

// lastRank returns a new rank behind all others in g. It uses edge ID 0, which is reserved for the owner.
func (r *Room) lastRank(at int64, g Group) uint64 {
	class := ClassArrival
	if g == GroupSlow {
		class = ClassSlow
	}
	var next rankClock
	next.advancePast(r.allLines().last(class))
	next.advancePast(r.lastDirect)
	return next.next(class, at-r.state.Base, 0)
}
