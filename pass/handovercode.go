package pass

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
)

// A handover code moves a visitor's place to another device. It encodes 45 random bits and a 5-bit HMAC-SHA-256
// checksum as ten base32 characters. The checksum lets an edge reject 31 of 32 typos itself, so that they do not count
// against the room owner's limit on wrong codes.
const (
	handoverLetters = 10
	handoverCheck   = 5 // bits
)

// ErrHandoverCode is returned for a string that is not a valid handover code for the room and edition.
var ErrHandoverCode = errors.New("it is mistyped, or not a code of this room")

// HandoverCode is a 50-bit code that moves a place to another device.
type HandoverCode uint64

// HandoverCodes generates and checks the handover codes of one edition of a room.
type HandoverCodes struct{ key []byte }

// HandoverCodes returns the generator and verifier of handover codes for one edition of a room.
func (k *Keyring) HandoverCodes(room string, edition uint16) HandoverCodes {
	return HandoverCodes{k.Lasting(fmt.Sprintf("handover/%s/%d", room, edition), 32)}
}

func (h HandoverCodes) mac(what string, n uint64) []byte {
	mac := hmac.New(sha256.New, h.key)
	mac.Write([]byte(what))
	mac.Write(binary.BigEndian.AppendUint64(nil, n))
	return mac.Sum(nil)
}

// New returns a random code.
func (h HandoverCodes) New() HandoverCode {
	var b [8]byte
	_, _ = rand.Read(b[:]) // never fails
	return h.code(binary.BigEndian.Uint64(b[:]) >> (64 - 5*handoverLetters + handoverCheck))
}

// code appends the checksum to the random bits.
func (h HandoverCodes) code(random uint64) HandoverCode {
	return HandoverCode(random<<handoverCheck | uint64(h.mac("check", random)[0])>>(8-handoverCheck))
}

// Read parses a code that a visitor typed, and verifies its checksum. Only the room's owner can check whether a place
// is currently offered under that code.
func (h HandoverCodes) Read(text string) (c HandoverCode, err error) {
	text = normalizeCode(text)
	if len(text) != handoverLetters {
		return 0, ErrHandoverCode
	}
	for i := range text {
		digit := strings.IndexByte(crockford, text[i])
		if digit < 0 {
			return 0, ErrHandoverCode
		}
		c = c<<5 | HandoverCode(digit)
	}
	if h.code(uint64(c)>>handoverCheck) != c {
		return 0, ErrHandoverCode
	}
	return c, nil
}

// Digest returns a keyed hash of c, at least 16 bytes long. The room's owner receives the digest instead of the code.
func (h HandoverCodes) Digest(c HandoverCode) []byte { return h.mac("code", uint64(c)) }

// String formats c as two groups of five characters.
func (c HandoverCode) String() string {
	var text [handoverLetters]byte
	for i := range text {
		text[i] = crockford[c>>(5*(handoverLetters-1-i))&31]
	}
	return string(text[:5]) + "-" + string(text[5:])
}
