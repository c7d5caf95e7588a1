package room

import (
	"errors"
	"fmt"
	"math"
)

// Report is the sync request that an edge sends periodically to the room's owner, with the places that it has issued.
// Lost, repeated and reordered reports are harmless, because counts only grow, and each report states the total from
// which its counts continue.
type Report struct {
	Edge        string      `json:"edge"`        // stable name of the edge
	Incarnation uint64      `json:"incarnation"` // increases with each restart
	Fence       uint64      `json:"fence"`       // owner that Voids and Lines refer to; 0 before the first sync
	Edition     uint16      `json:"edition"`     // edition of Lines and Lobby
	Lines       lines       `json:"lines"`       // places issued since Line.From; all of them if that is 0
	Voids       uint64      `json:"voids"`       // highest void number applied
	Have        string      `json:"have"`        // tag of the edge's cached document
	Lobby       LobbyReport `json:"lobby"`
	// Switches lists local mode changes that the owner has not recorded yet.
	Switches []LocalSwitch `json:"switches,omitempty"`
	// Pressure is the site's highest load since the last successful sync, from 0 to 1.
	Pressure float64 `json:"pressure,omitempty"`
	// P99Ms is the site's recent p99 response time, or 0 if there are too few samples.
	P99Ms float64 `json:"p99_ms,omitempty"`
	// Idle means that no waiting visitor sent a request in the last second.
	Idle bool `json:"idle,omitempty"`
	// EventsTag is the tag of the edge's list of events, or NoEvents. A report without it receives no list.
	EventsTag string `json:"events_tag,omitempty"`
}

// Answer is the owner's response to a Report. It contains only durable state.
type Answer struct {
	Fence    uint64         `json:"fence"` // increases with each new owner
	Now      int64          `json:"now"`   // the owner's time, Unix milliseconds
	ID       uint8          `json:"id"`    // edge ID to embed in ranks
	Edition  uint16         `json:"edition"`
	Base     int64          `json:"base"` // epoch of the times in ranks
	Phase    Phase          `json:"phase"`
	Through  bool           `json:"passthrough,omitempty"` // bypass the queue
	Frontier [groups]uint64 `json:"frontier"`
	Whole    bool           `json:"whole,omitempty"`    // the next report must carry the complete Lines
	Document []byte         `json:"document,omitempty"` // signed document, if the edge's copy is outdated
	Tag      string         `json:"tag,omitempty"`      // of Document
	Keys     []string       `json:"keys,omitempty"`     // fingerprints of the owner's keys, sent with Document
	Voids    []Void         `json:"voids,omitempty"`    // the next voids after Report.Voids
	More     bool           `json:"more,omitempty"`     // more voids follow in later answers
	// Since is the issue time from which the owner's list of voided passes is complete.
	Since  int64       `json:"since,omitempty"`
	Lobby  LobbyAnswer `json:"lobby"`
	Filter *Filter     `json:"filter,omitempty"` // operator's overrides; nil if none
	About  About       `json:"about,omitzero"`   // set by stockd, which knows the room's events
	// Sessions means that the owner supports Admit, Refresh, Release and Report.Switches. Edges require it.
	Sessions bool `json:"sessions,omitempty"`
	// Edges is the number of edges that have synced within their lease.
	Edges int `json:"edges,omitempty"`
	// EventsTag identifies the current list of the room's events. Only stockd sets it.
	EventsTag string `json:"events_tag,omitempty"`
	// Events is that list, if Report.EventsTag differs.
	Events []Event `json:"events,omitempty"`
}

// About describes the event that visitors are waiting for. Unknown fields are empty.
type About struct {
	Name   string `json:"name"`
	Venue  string `json:"venue,omitempty"`
	Zone   string `json:"zone,omitempty"`   // the venue's IANA time zone; empty: UTC
	Starts int64  `json:"starts,omitempty"` // Unix milliseconds
	Ends   int64  `json:"ends,omitempty"`
	Image  string `json:"image,omitempty"` // a path of stockd's API
}

// Void revokes a visitor's passes before their expiry. Times are Unix milliseconds.
type Void struct {
	N      uint64 `json:"n"` // sequence number; restarts with each owner
	Tid    Tid    `json:"tid"`
	Hard   int64  `json:"hard"`   // passes issued before this time are void immediately
	Before int64  `json:"before"` // passes issued before this time are void starting at From
	From   int64  `json:"from"`
	Until  int64  `json:"until"` // all affected passes have expired by this time
}

// covers reports whether v revokes a pass, given the current time and the pass's issue time.
func (v *Void) covers(at, issued int64) bool {
	return issued < v.Hard || issued < v.Before && at >= v.From
}

// Errors returned for a rejected sync.
var (
	ErrEdgeTwice = errors.New("another process uses this edge's name; each edge needs a name of its own")
	ErrEdgesFull = errors.New("this room has the maximum of 255 edges; an hour of silence frees the slot of an edge")
	ErrReport    = errors.New("malformed report")
)

// ErrAnswer is returned for an invalid sync response, such as one from another program or an incompatible version.
var ErrAnswer = errors.New("malformed answer to a sync")

const (
	// edgeLease is how many milliseconds after its last sync an edge still accepts passes. After that, the owner ignores
	// the edge until it syncs again.
	edgeLease = 5 * 60 * 1000
	// edgeReplaceAfter is how many milliseconds after an edge's last sync a new process may take its name.
	edgeReplaceAfter = 2000
	// edgeIDTTL is how many milliseconds after an edge's last sync its ID may be reassigned.
	edgeIDTTL = 60 * 60 * 1000
	// p99Max is the largest valid Report.P99Ms.
	p99Max = 60 * 60 * 1000
	// voidsPerAnswer is the maximum number of pass revocations in one Answer.
	voidsPerAnswer = 5000
)

// Validate checks that a report is well formed, without consulting the room's state.
func (p *Report) Validate() error {
	if len(p.Edge) == 0 || len(p.Edge) > 64 {
		return fmt.Errorf("%w: an edge's name has 1 to 64 bytes", ErrReport)
	}
	if !(p.Pressure >= 0 && p.Pressure <= 1) {
		return fmt.Errorf("%w: pressure %v is not from 0 to 1", ErrReport, p.Pressure)
	}
	if !(p.P99Ms >= 0 && p.P99Ms <= p99Max) {
		return fmt.Errorf("%w: p99 latency %v ms is not from 0 to %d", ErrReport, p.P99Ms, p99Max)
	}
	for class := range classes {
		if err := p.Lines[class].validate(class); err != nil {
			return fmt.Errorf("%w: class %d: %w", ErrReport, class, err)
		}
	}
	return errors.Join(p.Lobby.validate(), validateSwitches(p.Switches))
}

// validate checks a Line received from another process.
func (l *Line) validate(class Class) error {
	if len(l.Buckets) > bucketsMax {
		return fmt.Errorf("%d buckets, at most %d", len(l.Buckets), bucketsMax)
	}
	if len(l.Buckets) > 0 && RankClass(l.Before+1) != class {
		return fmt.Errorf("the lower bound %d is in the wrong class %d", l.Before, RankClass(l.Before))
	}
	last, sum := l.Before, l.From
	for _, b := range l.Buckets {
		if b.Last <= last || b.Sum <= sum || b.Sum > math.MaxUint32 || RankClass(b.Last) != class {
			return fmt.Errorf("bucket %+v does not grow from rank %d, count %d", b, last, sum)
		}
		last, sum = b.Last, b.Sum
	}
	return nil
}

// timestampMax is the largest valid time in Unix milliseconds: the end of the year 9999.
const timestampMax = 253_402_300_799_999

// Validate checks an answer received over the network. Call it before Edge.Took, because an edge cannot recover from an
// out-of-range time, rank or phase.
func (a *Answer) Validate() error {
	for name, at := range map[string]int64{
		"now": a.Now, "base": a.Base, "since": a.Since, "opens_at": a.Lobby.OpensAt, "lobby_at": a.Lobby.LobbyAt,
		"ends_at": a.Lobby.EndsAt, "next_at": a.Lobby.NextAt,
	} {
		if at < 0 || at > timestampMax {
			return fmt.Errorf("%w: %s is %d ms, not a moment from 1970 to 9999", ErrAnswer, name, at)
		}
	}
	switch {
	case a.Fence == 0 || a.ID == 0:
		return fmt.Errorf("%w: no fence, or no number for the edge", ErrAnswer)
	case !a.Phase.known():
		return fmt.Errorf("%w: there is no phase %q", ErrAnswer, a.Phase)
	case RankClass(a.Frontier[GroupMain]) >= ClassSlow || RankClass(a.Frontier[GroupSlow]) >= classes:
		return fmt.Errorf("%w: a frontier of %v", ErrAnswer, a.Frontier)
	case len(a.Voids) > voidsPerAnswer:
		return fmt.Errorf("%w: %d voids at once, at most %d", ErrAnswer, len(a.Voids), voidsPerAnswer)
	case len(a.Events) > EventsMax:
		return fmt.Errorf("%w: %d events, at most %d", ErrAnswer, len(a.Events), EventsMax)
	case a.Lobby.Draw != nil && a.Lobby.Draw.Sealed == nil:
		return fmt.Errorf("%w: a draw without a seal", ErrAnswer)
	}
	return nil
}
