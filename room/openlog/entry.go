package openlog

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"time"
	"unicode/utf8"

	"ticketrush/room/draw"
)

// EntryMax and kindMax are the maximum sizes of an entry and of its kind, in bytes.
const (
	EntryMax = 4 << 10
	kindMax  = 32
)

// Kind is the type of an entry.
type Kind string

// The kinds of entries. This package defines the fields of the first four, and package room/host those of the others.
const (
	KindCommit   Kind = "commit"   // Commit: publishes the commitment and the rule
	KindSeal     Kind = "seal"     // Seal: the lobby is closed
	KindDraw     Kind = "draw"     // Draw: reveals the secret and the seed
	KindFrontier Kind = "frontier" // Frontier: more visitors may enter
	KindRate     Kind = "rate"     // the rate or the limits were set
	KindFilter   Kind = "filter"   // an operator changed the bot filter
	KindPause    Kind = "pause"
	KindResume   Kind = "resume"
	KindEnd      Kind = "end"
	KindEdition  Kind = "edition" // a new edition voids all places
	KindGrant    Kind = "grant"   // a place was issued for an access code
	KindLate     Kind = "late"    // a lobby place missed the seal and leads the later arrivals

	KindCodes       Kind = "codes"        // access codes were issued
	KindCodeRevoked Kind = "code_revoked" // an access code was revoked
	KindSchedule    Kind = "schedule"     // opening, lobby, end or repetition were set
	KindBan         Kind = "ban"          // the site banned a visitor temporarily
	KindPassthrough Kind = "passthrough"  // the queue is bypassed
	KindEnforce     Kind = "enforce"      // passthrough ends
)

// Head holds the fields common to all entries.
type Head struct {
	N       int64     `json:"n"` // zero-based index in the log
	At      time.Time `json:"at"`
	Kind    Kind      `json:"kind"`
	Edition uint16    `json:"edition"`
	Why     string    `json:"why,omitempty"`
}

// Commit is the entry that commits to a draw's secret. Each edition with a draw has one.
type Commit struct {
	Head
	Room       string    `json:"room"`
	Rule       string    `json:"rule"`
	Commitment draw.Hash `json:"commitment"`
}

// Seal is the log entry that commits to the final list of a draw's participants. Source and Round identify the
// randomness beacon that the draw will use, and are empty in mode "operator".
type Seal struct {
	Head
	Root   draw.Hash `json:"root"`
	Count  int64     `json:"count"`
	Source string    `json:"source,omitempty"`
	Round  uint64    `json:"round,omitempty"`
}

// Draw is the entry that reveals a draw's secret, beacon and seed.
type Draw struct {
	Head
	Secret draw.Secret `json:"secret"`
	Beacon draw.Beacon `json:"beacon"`
	Seed   draw.Hash   `json:"seed"`
}

// Frontier is the entry for a move of the frontier, the rank up to which visitors may enter.
type Frontier struct {
	Head
	Frontier Frontiers `json:"frontier"`
}

// Frontiers holds the frontiers of the main queue and the slow lane. In JSON they are decimal strings.
type Frontiers struct {
	Main uint64 `json:"main,string"`
	Slow uint64 `json:"slow,string"`
}

// ErrEntry is wrapped by the error for a malformed entry.
var ErrEntry = errors.New("openlog: not an entry")

// checkEntry validates the entry at index n and returns its common fields.
func checkEntry(entry []byte, n int64) (head Head, err error) {
	wrong := func(format string, args ...any) (Head, error) {
		return Head{}, fmt.Errorf("%w: %s", ErrEntry, fmt.Sprintf(format, args...))
	}
	switch {
	case len(entry) > EntryMax:
		return wrong("it has %d bytes, at most %d", len(entry), EntryMax)
	case bytes.ContainsAny(entry, "\r\n") || !utf8.Valid(entry):
		return wrong("it is not one line of UTF-8")
	case len(entry) == 0 || entry[0] != '{':
		return wrong("it is not a JSON object")
	}
	head.N = -1
	if err := json.Unmarshal(entry, &head); err != nil {
		return wrong("%v", err)
	}
	if head.N != n {
		return wrong(`"n" is %d, its index is %d`, head.N, n)
	}
	if head.Kind == "" || len(head.Kind) > kindMax {
		return wrong(`its "kind" must have 1 to %d bytes`, kindMax)
	}
	return head, nil
}
