package room

import (
	"fmt"
	"maps"
	"math"

	"ticketrush/room/merkle"
)

// State is a room's durable state. It changes only through records, so replaying the journal rebuilds it. Times are
// Unix milliseconds.
type State struct {
	Fence    uint64                `json:"fence"` // incremented by each new owner
	Seq      uint64                `json:"seq"`   // of the last batch
	At       int64                 `json:"at"`    // of the last batch
	Edition  uint16                `json:"edition"`
	Base     int64                 `json:"base"` // epoch of the times in ranks
	Frontier [groups]uint64        `json:"frontier"`
	Edges    map[string]*EdgeState `json:"edges"`
	Gone     lines                 `json:"gone"` // places that belong to no current edge
	Codes    Codes                 `json:"codes"`
	Draw     Lottery               `json:"draw"`
	Paused   bool                  `json:"paused"`
	Through  bool                  `json:"passthrough,omitempty"` // the queue is bypassed
	Times    Times                 `json:"times,omitzero"`        // last configured values
	// Opens is the opening time of this edition, if the schedule recurs.
	Opens   int64           `json:"opens,omitempty"`
	Ended   bool            `json:"ended"`
	Limits  Limits          `json:"limits"`           // currently in effect
	Config  Limits          `json:"configured"`       // last configured values
	Filter  *Filter         `json:"filter,omitempty"` // operator's overrides; nil if none
	Inside  map[Tid]Session `json:"inside"`
	Banned  map[Tid]int64   `json:"banned,omitempty"` // expiry of each ban
	Granted uint64          `json:"granted"`          // passes granted in this edition
	Handed  map[Tid]uint16  `json:"handed,omitempty"` // nonzero handover counts
	// Offers holds the unexpired handover offers, including used ones.
	Offers map[Tid]Offer `json:"offers,omitempty"`
	Turns  turns         `json:"turns,omitzero"`
	// Switched maps each edge to the time of its last recorded LocalSwitch.
	Switched map[string]int64 `json:"switched,omitempty"`
	// Log is the state of the transparency log, as set by Room.Logged.
	Log merkle.Edge `json:"log"`

	nextFree    int64 // lower bound of the next expiry; lets purge skip its scan
	provisional int   // sessions in Inside that are provisional
}

// Limits are the settings that an operator can override at runtime. An override survives restarts until the configured
// value changes.
type Limits struct {
	Rate      float64 `json:"rate"`
	MaxActive int     `json:"max_active"`
}

// Session is the state of an admitted visitor. Times are Unix milliseconds.
type Session struct {
	Rank     uint64 `json:"rank"`
	Renewal  uint16 `json:"renewal"`
	Admitted int64  `json:"admitted"`
	Issued   int64  `json:"issued"`  // of the current pass
	Expires  int64  `json:"expires"` // of the current pass
	Free     int64  `json:"free"`    // when the slot is free again
	Left     bool   `json:"left,omitempty"`
	Out      int64  `json:"out,omitempty"`       // when the visitor left
	GaveUp   bool   `json:"gave_up,omitempty"`   // the visitor also gave up the place
	Before   int64  `json:"before,omitempty"`    // ms of this turn used by earlier sessions
	More     bool   `json:"more,omitempty"`      // MoreTime was granted
	TurnEnds int64  `json:"turn_ends,omitempty"` // end of the turn while others wait; set only in responses

	// Provisional marks a direct admission whose client has not presented the pass yet.
	Provisional bool `json:"provisional,omitempty"`
}

// Kind is the type of a Record.
type Kind string

// The kinds of records. The comments list the Record fields that each kind uses.
const (
	KindGrant       Kind = "grant"    // Tid, Session
	KindRenew       Kind = "renew"    // Tid, Session
	KindLeave       Kind = "leave"    // Tid, Session
	KindBan         Kind = "ban"      // Tid, Until
	KindFrontier    Kind = "frontier" // Frontier
	KindPause       Kind = "pause"
	KindResume      Kind = "resume"
	KindEnd         Kind = "end"
	KindPassthrough Kind = "passthrough" // the queue is bypassed
	KindEnforce     Kind = "enforce"     // ends passthrough
	KindEdition     Kind = "edition"     // Base: a new edition starts
	KindOccurrence  Kind = "occurrence"  // Opens; with Base, a new edition starts too
	KindLimits      Kind = "limits"      // Limits, Config; with Filter, only the filter changes
	KindTimes       Kind = "times"       // Times
	KindOwner       Kind = "owner"       // a new owner takes over
	KindEdge        Kind = "edge"        // Edge, ID, Incarnation: an edge process starts
	KindEdgeGone    Kind = "edge_gone"   // Edge: its ID is released
	// KindMark has three uses. With Marks, it checkpoints the queue counts. With Tid, it moves a place to Rank after its
	// turn. With Switch, Edge and ID, it records a local passthrough switch.
	KindMark        Kind = "mark"
	KindCommit      Kind = "commit"       // Draw.Secret, Draw.Commitment
	KindLobby       Kind = "lobby"        // Edge, Told: the edge's share of Batch.Lobby
	KindSeal        Kind = "seal"         // Draw.Sealed
	KindDraw        Kind = "draw"         // Draw.Drawn, Draw.Lots
	KindCodes       Kind = "codes"        // Count: number of new access codes
	KindCodeRevoked Kind = "code_revoked" // Serial
	KindRedeem      Kind = "redeem"       // Tid, Serial, Rank: an access code is redeemed
	KindLate        Kind = "late"         // Tid, Rank: a lobby place missed the draw
	KindOffer       Kind = "offer"        // Offer: a place is offered for handover
	// KindHandover sets the handover count of Tid to Count. Offer is the offer that was used, if any.
	KindHandover Kind = "handover"
)

// Record is one change to the State. Only the fields listed for its Kind are set.
type Record struct {
	Kind        Kind             `json:"k"`
	Tid         *Tid             `json:"tid,omitempty"`
	Session     *Session         `json:"s,omitempty"`
	Until       int64            `json:"until,omitempty"`
	Frontier    *[groups]uint64  `json:"f,omitempty"`
	Base        int64            `json:"base,omitempty"`
	Opens       int64            `json:"opens,omitempty"`
	Times       *Times           `json:"times,omitempty"`
	Limits      *Limits          `json:"limits,omitempty"`
	Config      *Limits          `json:"config,omitempty"`
	Filter      *Filter          `json:"filter,omitempty"`
	Edge        string           `json:"edge,omitempty"`
	ID          uint8            `json:"id,omitempty"`
	Incarnation uint64           `json:"incarnation,omitempty"`
	Since       int64            `json:"since,omitempty"`
	Marks       map[string]lines `json:"marks,omitempty"`
	Draw        *Lottery         `json:"draw,omitempty"`
	Told        uint64           `json:"told,omitempty"`
	Rank        uint64           `json:"rank,omitempty"`
	Serial      uint32           `json:"serial,omitempty"`
	Count       uint32           `json:"count,omitempty"`
	Offer       *Offer           `json:"offer,omitempty"`
	Switch      *LocalSwitch     `json:"switch,omitempty"`
	Reason      string           `json:"why,omitempty"`
}

// Batch is a group of records that is stored atomically.
type Batch struct {
	Seq     uint64   `json:"seq"`
	At      int64    `json:"at"`
	Records []Record `json:"records"`
	Lobby   Tids     `json:"lobby,omitempty"` // new lobby joins; the driver retains them in order
	// Log holds the batch's transparency log entries. The driver adds them and retains them permanently.
	Log [][]byte `json:"log,omitempty"`
}

func newState(base int64) State {
	return State{
		Edition: 1, Base: base, At: base, Frontier: [groups]uint64{GroupSlow: slowFloor},
		Edges: map[string]*EdgeState{}, Inside: map[Tid]Session{}, Banned: map[Tid]int64{}, nextFree: math.MaxInt64,
	}
}

// bannedMax is the maximum number of bans. Beyond it, the ban that expires first is evicted.
const bannedMax = 10_000

// apply applies one record. Live operation and replay both use it.
func (s *State) apply(r *Record) error {
	switch r.Kind {
	case KindGrant, KindRenew, KindLeave:
		if r.Tid == nil || r.Session == nil {
			return fmt.Errorf("record %s without tid or session", r.Kind)
		}
		if r.Kind == KindGrant {
			s.Granted++
		}
		s.vacate(*r.Tid)
		s.Inside[*r.Tid] = *r.Session
		if r.Session.Provisional {
			s.provisional++
		}
		s.recordTurn(*r.Tid, r.Session)
		s.nextFree = min(s.nextFree, r.Session.Free)
	case KindBan:
		if r.Tid == nil {
			return fmt.Errorf("record %s without tid", r.Kind)
		}
		s.ban(*r.Tid, r.Until)
	case KindFrontier:
		if r.Frontier == nil || r.Frontier[GroupMain] < s.Frontier[GroupMain] ||
			r.Frontier[GroupSlow] < s.Frontier[GroupSlow] {
			return fmt.Errorf("record moves the frontier back from %v to %v", s.Frontier, r.Frontier)
		}
		s.Frontier = *r.Frontier
	case KindPause, KindResume:
		s.Paused = r.Kind == KindPause
	case KindEnd:
		s.Ended = true
	case KindOwner:
		s.Fence++
	case KindPassthrough, KindEnforce:
		s.Through = r.Kind == KindPassthrough
	case KindEdition:
		s.resetEdition(r.Base)
	case KindOccurrence:
		if r.Base != 0 {
			s.resetEdition(r.Base)
		}
		s.Opens = r.Opens
	case KindLimits:
		if r.Limits == nil || r.Config == nil {
			return fmt.Errorf("record %s without limits", r.Kind)
		}
		s.Limits, s.Config = *r.Limits, *r.Config
		if r.Filter != nil {
			s.Filter = r.Filter
			if *r.Filter == (Filter{}) {
				s.Filter = nil
			}
		}
	case KindTimes:
		if r.Times == nil {
			return fmt.Errorf("record %s without times", r.Kind)
		}
		s.Times = *r.Times
	default:
		return s.applyLine(r)
	}
	return nil
}

// resetEdition starts an edition without places or passes. The operator's settings carry over.
func (s *State) resetEdition(base int64) {
	fresh := newState(base)
	fresh.Edition, fresh.Limits, fresh.Config, fresh.Paused = s.Edition+1, s.Limits, s.Config, s.Paused
	fresh.Through, fresh.Opens, fresh.Times, fresh.Filter = s.Through, s.Opens, s.Times, s.Filter
	fresh.Fence, fresh.Seq, fresh.At, fresh.Log = s.Fence, s.Seq, s.At, s.Log
	for name, e := range s.Edges {
		fresh.Edges[name] = &EdgeState{ID: e.ID, Incarnation: e.Incarnation, Since: e.Since, Heard: e.Heard, acked: e.acked}
	}
	fresh.Switched = s.Switched
	*s = fresh
}

func (s *State) ban(tid Tid, until int64) {
	if _, known := s.Banned[tid]; !known && len(s.Banned) >= bannedMax {
		var first Tid
		end := int64(math.MaxInt64)
		for t, u := range s.Banned {
			if u < end || u == end && string(t[:]) < string(first[:]) {
				first, end = t, u
			}
		}
		delete(s.Banned, first)
	}
	s.Banned[tid] = until
	s.nextFree = min(s.nextFree, until)
}

// vacate removes the session of a visitor, if there is one.
func (s *State) vacate(tid Tid) {
	if s.Inside[tid].Provisional {
		s.provisional--
	}
	delete(s.Inside, tid)
}

// purge removes expired sessions, bans and offers. It calls ended for each session that it removes.
func (s *State) purge(now int64, ended func(Session)) {
	if now < s.nextFree {
		return
	}
	s.nextFree = math.MaxInt64
	for tid, in := range s.Inside {
		if in.Free <= now {
			s.vacate(tid)
			ended(in)
			continue
		}
		s.nextFree = min(s.nextFree, in.Free)
	}
	for tid, until := range s.Banned {
		if until <= now {
			delete(s.Banned, tid)
			continue
		}
		s.nextFree = min(s.nextFree, until)
	}
	for tid, o := range s.Offers {
		if o.Until <= now {
			delete(s.Offers, tid)
			continue
		}
		s.nextFree = min(s.nextFree, o.Until)
	}
}

// clone returns a deep copy of s.
func (s *State) clone() State {
	c := *s
	c.Inside, c.Banned = maps.Clone(s.Inside), maps.Clone(s.Banned)
	c.Handed, c.Offers, c.Turns = maps.Clone(s.Handed), maps.Clone(s.Offers), s.Turns.clone()
	c.Switched = maps.Clone(s.Switched)
	c.Gone, c.Draw.Lots, c.Codes = s.Gone.clone(), s.Draw.Lots.clone(), s.Codes.clone()
	c.Edges = make(map[string]*EdgeState, len(s.Edges))
	for name, e := range s.Edges {
		other := *e
		other.Lines = e.Lines.clone()
		c.Edges[name] = &other
	}
	return c
}

// replay applies a batch, which must be the next in sequence.
func (s *State) replay(b *Batch) error {
	if b.Seq != s.Seq+1 {
		return fmt.Errorf("batch %d follows batch %d: the log has a gap", b.Seq, s.Seq)
	}
	s.purge(b.At, func(Session) {})
	for i := range b.Records {
		if err := s.apply(&b.Records[i]); err != nil {
			return fmt.Errorf("batch %d: %w", b.Seq, err)
		}
	}
	s.Seq, s.At = b.Seq, b.At
	return nil
}

// applyLine applies the records about edges, the lobby and the draw.
func (s *State) applyLine(r *Record) error {
	switch r.Kind {
	case KindEdge:
		return s.beginEdge(r)
	case KindEdgeGone:
		s.endEdge(r.Edge)
		delete(s.Edges, r.Edge)
		delete(s.Switched, r.Edge)
	case KindMark:
		if r.Tid != nil {
			return s.moveToEnd(r)
		}
		if r.Switch != nil {
			s.applySwitch(r)
		}
		for name, counted := range r.Marks {
			if e := s.Edges[name]; e != nil {
				e.Lines = counted.clone()
			}
		}
	case KindLobby:
		e := s.Edges[r.Edge]
		if e == nil {
			return fmt.Errorf("record %s of the unknown edge %q", r.Kind, r.Edge)
		}
		e.Told += r.Told
		s.Draw.Told += r.Told
	case KindLate:
		if r.Tid != nil {
			s.rerank(*r.Tid, r.Rank)
		}
		s.Draw.Late++
	case KindCodes, KindCodeRevoked, KindRedeem:
		return s.applyCode(r)
	case KindOffer, KindHandover:
		return s.applyHandover(r)
	case KindCommit, KindSeal, KindDraw:
		return s.applyDraw(r)
	default:
		return fmt.Errorf("record of unknown kind %q", r.Kind)
	}
	return nil
}

func (s *State) applyDraw(r *Record) error {
	d := r.Draw
	switch {
	case r.Kind == KindCommit && d != nil && d.Secret != nil && d.Commitment != nil:
		s.Draw.Secret, s.Draw.Commitment = d.Secret, d.Commitment
	case r.Kind == KindSeal && d != nil && d.Sealed != nil:
		s.Draw.Sealed = d.Sealed
	case r.Kind == KindDraw && d != nil && d.Drawn != nil:
		s.Draw.Drawn, s.Draw.Lots = d.Drawn, d.Lots.clone()
	default:
		return fmt.Errorf("record %s lacks its draw data", r.Kind)
	}
	return nil
}

// beginEdge registers a new or restarted edge. The places that the edge issued before a restart stay counted.
func (s *State) beginEdge(r *Record) error {
	if r.Edge == "" || r.ID == 0 {
		return fmt.Errorf("record %s without edge name or ID", r.Kind)
	}
	s.endEdge(r.Edge)
	s.Edges[r.Edge] = &EdgeState{ID: r.ID, Incarnation: r.Incarnation, Since: r.Since, Heard: s.At}
	return nil
}

// endEdge moves the rank histograms of an edge's current process into s.Gone, so that its places stay counted after the
// edge restarts or is removed.
func (s *State) endEdge(name string) {
	e := s.Edges[name]
	if e == nil {
		return
	}
	for class := range classes {
		s.Gone[class] = merge(&s.Gone[class], &e.Lines[class])
	}
	e.Lines = lines{}
}

// merge returns a histogram that counts the ranks of both arguments.
func merge(a, b *Line) Line {
	if a.Total() == 0 || b.Total() == 0 {
		if a.Total() == 0 {
			a = b
		}
		return a.clone()
	}
	var out Line
	low := min(a.Before, b.Before)
	for i, j := 0, 0; i < len(a.Buckets) || j < len(b.Buckets); {
		var last uint64
		if j == len(b.Buckets) || i < len(a.Buckets) && a.Buckets[i].Last <= b.Buckets[j].Last {
			last = a.Buckets[i].Last
			i++
		} else {
			last = b.Buckets[j].Last
			j++
		}
		if sum := a.CountUpTo(last) + b.CountUpTo(last); sum > out.Total() {
			out.push(low, Bucket{last, sum})
			low = last
		}
	}
	return out
}
