package room

import (
	"encoding/base64"
	"fmt"

	"ticketrush/room/draw"
)

// LobbyReport is the part of an edge's sync request (Report) that lists the visitors who joined the lobby, so that the
// owner includes them in the draw.
type LobbyReport struct {
	From   uint64 `json:"from,omitempty"`   // offset of Tids among this incarnation's joins
	Tids   Tids   `json:"tids,omitempty"`   // unacknowledged joins
	Closed bool   `json:"closed,omitempty"` // no further joins will be reported
}

// LobbyAnswer is the part of an Answer that describes the schedule, the lobby and the draw.
type LobbyAnswer struct {
	Taken      uint64     `json:"taken,omitempty"` // tids stored for this incarnation
	Count      uint64     `json:"count,omitempty"` // tids from all edges, including duplicates
	OpensAt    int64      `json:"opens_at,omitempty"`
	LobbyAt    int64      `json:"lobby_at,omitempty"`
	EndsAt     int64      `json:"ends_at,omitempty"`
	NextAt     int64      `json:"next_at,omitempty"` // next opening of a recurring room
	Draw       *DrawView  `json:"draw,omitempty"`
	Commitment *draw.Hash `json:"commitment,omitempty"`
}

// Tids is a list of visitor IDs. Its text form is the base64 of their concatenated bytes.
type Tids []Tid

// MarshalText implements encoding.TextMarshaler.
func (t Tids) MarshalText() ([]byte, error) {
	raw := make([]byte, 0, len(t)*len(Tid{}))
	for i := range t {
		raw = append(raw, t[i][:]...)
	}
	return base64.StdEncoding.AppendEncode(nil, raw), nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (t *Tids) UnmarshalText(text []byte) error {
	raw, err := base64.StdEncoding.AppendDecode(nil, text)
	if err != nil {
		return err
	}
	if len(raw)%len(Tid{}) != 0 {
		return fmt.Errorf("tid list has %d bytes, not a multiple of 16", len(raw))
	}
	*t = make(Tids, len(raw)/len(Tid{}))
	for i := range *t {
		copy((*t)[i][:], raw[i*len(Tid{}):])
	}
	return nil
}

// tidsPerReport is the maximum number of lobby tids in one report.
const tidsPerReport = 1 << 15

func (p *LobbyReport) validate() error {
	if len(p.Tids) > tidsPerReport {
		return fmt.Errorf("%w: %d tids at once, at most %d", ErrReport, len(p.Tids), tidsPerReport)
	}
	return nil
}

// lobbyMax is the maximum number of unacknowledged lobby tids that an edge buffers.
const lobbyMax = 1 << 20

// edgeLobby buffers lobby joins until the owner has stored them.
type edgeLobby struct {
	taken uint64 // number of acknowledged tids
	tids  Tids   // unacknowledged tids
}

func (l *edgeLobby) add(tid Tid) bool {
	if len(l.tids) >= lobbyMax {
		return false
	}
	l.tids = append(l.tids, tid)
	return true
}

func (l *edgeLobby) report(closed bool) LobbyReport {
	n := min(len(l.tids), tidsPerReport)
	return LobbyReport{From: l.taken, Tids: append(Tids(nil), l.tids[:n]...), Closed: closed && n == len(l.tids)}
}

func (l *edgeLobby) ack(taken uint64, sealed bool) {
	if sealed {
		l.tids = nil // too late for the draw
		return
	}
	if gone := taken - l.taken; taken > l.taken && gone <= uint64(len(l.tids)) {
		l.tids = append(Tids(nil), l.tids[gone:]...)
		l.taken = taken
	}
}

// LobbyMark returns the number of lobby joins at this edge so far. Pass it to InDraw to check whether the owner has
// stored them.
func (e *Edge) LobbyMark() uint64 { return e.lobby.taken + uint64(len(e.lobby.tids)) }

// InDraw reports whether the owner has stored all lobby joins up to the given count, which comes from LobbyMark.
func (e *Edge) InDraw(mark uint64) bool { return e.lobby.taken >= mark }

// Draw returns the public state of the draw, or nil before the list is sealed.
func (e *Edge) Draw() *DrawView { return e.owner.Lobby.Draw }
