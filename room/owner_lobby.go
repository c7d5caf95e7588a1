package room

import (
	"fmt"
	"time"

	"ticketrush/room/draw"
)

// lobbyClose is how many milliseconds before the opening the lobby closes. It leaves time for the edges' last reports
// and for the draw.
const lobbyClose = 5000

// sealTimeout is how many milliseconds the owner waits for an edge's last lobby joins before it freezes (seals) the
// list of the draw's participants.
const sealTimeout = 4000

// Lottery is the state of the lobby's draw. It does not contain the list of tids: the driver stores that with each
// batch, and seals and draws it outside the Room.
type Lottery struct {
	Secret     *draw.Secret `json:"secret,omitempty"`
	Commitment *draw.Hash   `json:"commitment,omitempty"` // SHA-256 of the secret, published from the start
	Told       uint64       `json:"told,omitempty"`       // tids reported by edges, including duplicates
	Sealed     *Seal        `json:"sealed,omitempty"`
	Drawn      *Drawn       `json:"drawn,omitempty"`
	// Late counts the lobby places that reached the owner after the seal.
	Late uint32 `json:"late,omitempty"`
	Lots Line   `json:"lots"` // histogram of the drawn ranks
}

// Seal is the commitment to the final list of a draw's participants. It also fixes the randomness beacon, so that the
// source of randomness cannot be chosen after seeing the list.
type Seal struct {
	Root   draw.Hash `json:"root"`             // Merkle tree hash of the sorted tids
	Count  int64     `json:"count"`            // number of distinct tids
	Beacon string    `json:"beacon,omitempty"` // Settings.Beacon at the time of sealing; "" for none
	Round  uint64    `json:"round,omitempty"`  // drand round; 0 for other sources
}

// Drawn is the result of the draw, from which every rank can be computed.
type Drawn struct {
	Seed   draw.Hash   `json:"seed"`
	Secret draw.Secret `json:"secret"` // public from now on
	Beacon draw.Beacon `json:"beacon"`
}

// DrawView is the public part of a Lottery.
type DrawView struct {
	Sealed *Seal  `json:"sealed,omitempty"`
	Drawn  *Drawn `json:"drawn,omitempty"`
}

// view returns the public part of l, or nil before the list is sealed. It must be stored before it is published.
func (l *Lottery) view() *DrawView {
	if l.Sealed == nil {
		return nil
	}
	return &DrawView{Sealed: l.Sealed, Drawn: l.Drawn}
}

// Drawn returns the outcome of the draw once it is stored; nil before.
func (r *Room) Drawn() *Drawn {
	if r.publishedDraw == nil {
		return nil
	}
	return r.publishedDraw.Drawn
}

// Commit sets the draw's secret and its commitment (the secret's hash), unless the edition already has them. The driver
// generates a random secret for each edition.
func (r *Room) Commit(secret draw.Secret) {
	if !r.Committed() {
		c := secret.Commitment()
		r.record(Record{Kind: KindCommit, Draw: &Lottery{Secret: &secret, Commitment: &c}})
	}
}

// Committed reports whether the current edition's draw has a secret and a commitment to it.
func (r *Room) Committed() bool { return r.state.Draw.Commitment != nil }

// lobbyReport adds the new lobby joins in an edge's report to the next batch, unless the list of the draw's
// participants is already frozen.
func (r *Room) lobbyReport(e *EdgeState, name string, p *LobbyReport) {
	end := p.From + uint64(len(p.Tids))
	if p.From <= e.Told && end > e.Told && r.state.Draw.Sealed == nil && !r.sealing {
		fresh := p.Tids[e.Told-p.From:]
		r.record(Record{Kind: KindLobby, Edge: name, Told: uint64(len(fresh))})
		r.lobby = append(r.lobby, fresh...)
	}
	e.closed = p.Closed && e.Told == end
}

func (r *Room) lobbyAnswer(e *EdgeState) LobbyAnswer {
	a := LobbyAnswer{Taken: e.Told, Count: r.state.Draw.Told, Commitment: r.state.Draw.Commitment, Draw: r.publishedDraw}
	a.OpensAt, a.EndsAt, a.NextAt = r.opens(), r.ends(), r.schedule.next(r.opens())
	if a.OpensAt != 0 && r.schedule.lobby > 0 {
		a.LobbyAt = a.OpensAt - r.schedule.lobby
	}
	return a
}

// drawPending reports whether the opening has to wait for the draw.
func (r *Room) drawPending(at int64) bool {
	if r.state.Draw.Drawn != nil {
		return false
	}
	// Even if no join has been reported, an edge may be about to send one.
	return r.state.Draw.Told > 0 || r.state.Draw.Sealed != nil ||
		at < r.opens()-lobbyClose+sealTimeout && r.lobbyReportsPending(at)
}

// lobbyReportsPending reports whether a live edge has yet to send its final lobby report.
func (r *Room) lobbyReportsPending(at int64) bool {
	for _, e := range r.state.Edges {
		if at < e.Heard+edgeLease && !e.closed {
			return true
		}
	}
	return false
}

// BeginSeal reports whether the driver should seal the list now. That is the case once the lobby has closed, every edge
// has sent its final report or timed out, and all joins are stored. After it returns true, the room accepts no more
// lobby joins.
func (r *Room) BeginSeal(now time.Time) bool {
	at := r.advanceClock(now)
	if r.opens() == 0 || r.state.Draw.Sealed != nil || r.state.Draw.Told == 0 || r.Dirty() || r.sealing {
		return false
	}
	end := r.opens() - lobbyClose
	if at < end || at < end+sealTimeout && r.lobbyReportsPending(at) {
		return false
	}
	r.sealing = true
	return true
}

// Seal records the sealed list. It returns an error if the list is already sealed.
func (r *Room) Seal(s Seal) error {
	if r.state.Draw.Sealed != nil {
		return fmt.Errorf("the list is sealed already")
	}
	r.record(Record{Kind: KindSeal, Draw: &Lottery{Sealed: &s}})
	return nil
}

// WantsDraw reports whether the draw is due: the lobby's list is sealed, the seal is stored, and the draw has not been
// made yet. If so, it returns the seal.
func (r *Room) WantsDraw() (s Seal, ok bool) {
	if r.state.Draw.Sealed == nil || r.state.Draw.Drawn != nil || r.Dirty() {
		return s, false
	}
	return *r.state.Draw.Sealed, true
}

// Draw records the result of the draw, with a cumulative histogram of the drawn ranks.
func (r *Room) Draw(d Drawn, points []draw.Point) error {
	if _, ok := r.WantsDraw(); !ok {
		return fmt.Errorf("no draw is pending")
	}
	lots := Line{Before: uint64(ClassLobby)<<classShift - 1}
	for _, p := range points {
		lots.push(lots.Before, Bucket{p.Rank, p.Count})
	}
	r.record(Record{Kind: KindDraw, Draw: &Lottery{Drawn: &d, Lots: lots}})
	return nil
}

// LotsMax is the maximum number of histogram points to pass to Draw.
const LotsMax = bucketsMax

// Lottery returns the state of the draw. The caller must not reveal its secret before the draw is made.
func (r *Room) Lottery() Lottery { return r.state.Draw }

// lateRank assigns a rank to a lobby place that was reported after the list was sealed. The rank is at the front of the
// visitors who arrived after the lobby closed.
func (r *Room) lateRank(tid Tid) uint64 {
	if rank, told := r.pacer.late.get(tid); told {
		return rank // the visitor is still using the lobby token
	}
	rank := uint64(ClassArrival)<<classShift | uint64(r.state.Draw.Late)
	r.pacer.late.add(tid, rank)
	r.record(Record{Kind: KindLate, Tid: &tid, Rank: rank})
	return rank
}
