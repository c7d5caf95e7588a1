package pass

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"time"
)

// Type is the purpose of a token.
type Type byte

// The token types. Each uses separately derived keys.
const (
	Lobby     Type = 'L' // in the lobby: no rank yet
	Queued    Type = 'Q' // a place in the queue
	Pass      Type = 'P' // admitted
	Challenge Type = 'C' // a proof-of-work challenge
	Released  Type = 'R' // the visitor has finished, and may reload the last page without a slot
)

// Flags is a bit set of token properties.
type Flags byte

// The flags of a token.
const (
	Unbound  Flags = 1 << iota // not bound to a browser key
	NoJS                       // issued to a plain navigation, without JavaScript
	Priority                   // priority class, from an access code
	SlowLane                   // in the slow lane
	Test                       // made by a load test
	InDraw                     // the owner has stored this lobby place for the draw
	Open                       // an unsettled place, or a provisional pass
	TurnOver                   // the place was requeued at the end of its turn
)

// Token sizes. Size is in bytes, and TextLen in base64url characters. Size is a multiple of 3, so each token has
// exactly one encoding.
const (
	bodyLen = 62
	tagLen  = 16
	Size    = bodyLen + tagLen
	TextLen = Size * 4 / 3
)

const version = 1

// timeBase is the epoch of token timestamps. Their 40 bits of milliseconds last until 2058.
var timeBase = time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)

const timeMax = 1<<40 - 1

// Token holds the fields of a signed token. Times have a resolution of one millisecond.
type Token struct {
	Type    Type
	KeyID   byte // set by Sign
	Flags   Flags
	Room    uint32 // RoomNumber of the room's name
	Edition uint16
	Renewal uint16 // renewal count of a pass, or handover count of a place
	Tid     [16]byte
	Rank    uint64 // smaller is earlier; 0 in the lobby
	Issued  time.Time
	Expires time.Time
	// BrowserKey is the truncated thumbprint of the browser's key, zero when unbound.
	BrowserKey [8]byte
	// Network is a keyed hash of the visitor's network. It is only a heuristic signal.
	Network [4]byte
	Risk    byte
}

// ErrRange is returned by Sign if a token's times are outside the encodable range, 2024 to 2058.
var ErrRange = errors.New("token times are out of range")

// RoomNumber returns the number that identifies a room in tokens: the first 4 bytes of the SHA-256 of its name.
func RoomNumber(name string) uint32 {
	sum := sha256.Sum256([]byte(name))
	return binary.BigEndian.Uint32(sum[:4])
}

func (t *Token) encode(b *[Size]byte) error {
	issued, expires := t.Issued.Sub(timeBase).Milliseconds(), t.Expires.Sub(timeBase).Milliseconds()
	if issued < 0 || issued > timeMax || expires < 0 || expires > timeMax {
		return ErrRange
	}
	b[0], b[1], b[2], b[3] = version, byte(t.Type), t.KeyID, byte(t.Flags)
	binary.BigEndian.PutUint32(b[4:], t.Room)
	binary.BigEndian.PutUint16(b[8:], t.Edition)
	binary.BigEndian.PutUint16(b[10:], t.Renewal)
	copy(b[12:28], t.Tid[:])
	binary.BigEndian.PutUint64(b[28:], t.Rank)
	put40(b[36:41], uint64(issued))
	put40(b[41:46], uint64(expires))
	copy(b[46:54], t.BrowserKey[:])
	copy(b[54:58], t.Network[:])
	b[58] = t.Risk
	b[59], b[60], b[61] = 0, 0, 0
	return nil
}

// decode sets the fields of t from b, whose MAC must have been verified.
func (t *Token) decode(b *[Size]byte) {
	t.Type, t.KeyID, t.Flags = Type(b[1]), b[2], Flags(b[3])
	t.Room = binary.BigEndian.Uint32(b[4:])
	t.Edition = binary.BigEndian.Uint16(b[8:])
	t.Renewal = binary.BigEndian.Uint16(b[10:])
	copy(t.Tid[:], b[12:28])
	t.Rank = binary.BigEndian.Uint64(b[28:])
	t.Issued = fromMillis(get40(b[36:41]))
	t.Expires = fromMillis(get40(b[41:46]))
	copy(t.BrowserKey[:], b[46:54])
	copy(t.Network[:], b[54:58])
	t.Risk = b[58]
}

func fromMillis(ms uint64) time.Time { return timeBase.Add(time.Duration(ms) * time.Millisecond) }

func put40(b []byte, v uint64) {
	b[0], b[1], b[2], b[3], b[4] = byte(v>>32), byte(v>>24), byte(v>>16), byte(v>>8), byte(v)
}

func get40(b []byte) uint64 {
	return uint64(b[0])<<32 | uint64(b[1])<<24 | uint64(b[2])<<16 | uint64(b[3])<<8 | uint64(b[4])
}
