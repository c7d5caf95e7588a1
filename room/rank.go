package room

import (
	"encoding/hex"
	"fmt"
)

// Tid identifies a visitor within a room.
type Tid [16]byte

// String returns 32 hexadecimal digits.
func (t Tid) String() string { return hex.EncodeToString(t[:]) }

// MarshalText returns 32 hexadecimal digits.
func (t Tid) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// UnmarshalText reads 32 hexadecimal digits.
func (t *Tid) UnmarshalText(text []byte) error {
	if len(text) != 2*len(t) {
		return fmt.Errorf("tid %q: want %d hexadecimal digits", text, 2*len(t))
	}
	_, err := hex.Decode(t[:], text)
	return err
}

// Class is a priority class, stored in the top 3 bits of a rank. It records how the visitor joined.
type Class uint8

// The classes, in order of admission. The slow lane has its own frontier.
const (
	ClassPriority Class = iota // access codes, invitations
	ClassLobby                 // joined before the opening
	ClassArrival               // joined after the lobby closed
	ClassSlow                  // suspected bots, which are informed of this
	classes
)

const (
	classShift  = 61
	arrivalBits = 42
	edgeBits    = 8
	seqBits     = 11
	seqMax      = 1<<seqBits - 1
)

// slowFloor is the initial frontier of the slow lane. All ranks up to it belong to the main queue.
const slowFloor = uint64(ClassSlow)<<classShift - 1

// RankClass returns the priority class of a rank.
func RankClass(rank uint64) Class { return Class(rank >> classShift) }

// rankMs returns the time at which a rank was issued, in milliseconds since State.Base.
func rankMs(rank uint64) int64 { return int64(rank >> (edgeBits + seqBits) & (1<<arrivalBits - 1)) }

// rankEdge returns the ID of the edge that issued a rank.
func rankEdge(rank uint64) uint8 { return uint8(rank >> seqBits & (1<<edgeBits - 1)) }

// Group identifies the main queue or the slow lane. Each has its own frontier.
type Group uint8

// The groups. Classes 0 to 2 form the main queue, and class 3 the slow lane.
const (
	GroupMain Group = iota
	GroupSlow
	groups
)

func groupOf(rank uint64) Group {
	if RankClass(rank) >= ClassSlow {
		return GroupSlow
	}
	return GroupMain
}

// rankClock generates unique, increasing ranks from the milliseconds since State.Base (42 bits), the edge ID (8) and a
// sequence number (11). After 2,048 ranks in one millisecond, it borrows from the next.
type rankClock struct {
	LastMs int64  `json:"last_ms"`
	Seq    uint32 `json:"seq"`
}

func (a *rankClock) next(class Class, sinceBase int64, edge uint8) uint64 {
	switch {
	case sinceBase > a.LastMs:
		a.LastMs, a.Seq = sinceBase, 0
	case a.Seq == seqMax:
		a.LastMs, a.Seq = a.LastMs+1, 0
	default:
		a.Seq++
	}
	ms := uint64(a.LastMs) & (1<<arrivalBits - 1)
	return uint64(class)<<classShift | ms<<(edgeBits+seqBits) | uint64(edge)<<seqBits | uint64(a.Seq)
}

// advancePast makes all future ranks higher than the given rank, such as a stored frontier whose last joins were lost.
// It ignores priority and lobby ranks, which contain no time.
func (a *rankClock) advancePast(rank uint64) {
	if class := RankClass(rank); class != ClassArrival && class != ClassSlow || rank == slowFloor {
		return
	}
	if ms := rankMs(rank); ms >= a.LastMs {
		a.LastMs, a.Seq = ms, seqMax
	}
}
