package pass

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base32"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// An access code gives a visitor priority in the queue. It encodes 10 bytes as 16 base32 characters: serial number (3),
// use limit (1) and truncated HMAC-SHA-256 (6). The HMAC lets an edge reject forged codes itself. Only authentic ones
// reach the room's owner, which counts their uses.
const (
	codeHeaderBytes = 4
	codeBytes       = codeHeaderBytes + 6
)

// crockford is Crockford's base32 alphabet, which omits I, L, O and U.
const crockford = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"

var codeEncoding = base32.NewEncoding(crockford).WithPadding(base32.NoPadding)

// normalizeCode converts a typed code to upper case, removes spaces and hyphens, and maps O, I and L to the digits they
// resemble.
func normalizeCode(text string) string {
	return lookalikes.Replace(strings.ToUpper(strings.TrimSpace(text)))
}

var lookalikes = strings.NewReplacer("-", "", " ", "", "O", "0", "I", "1", "L", "1")

// ErrAccessCode is returned for a string that is not a valid access code for the room and edition.
var ErrAccessCode = errors.New("it is not a code of this room, or it is mistyped")

// AccessCodes generates and verifies the access codes of one edition of a room.
type AccessCodes struct {
	keys [][]byte // the first signs; all verify
}

// AccessCodes returns the generator and verifier of access codes for one edition of a room.
func (k *Keyring) AccessCodes(room string, edition uint16) AccessCodes {
	use := fmt.Sprintf("code/%s/%d", room, edition)
	// Also accept all other keys, because earlier versions signed with the current one.
	return AccessCodes{append([][]byte{k.Lasting(use, 32)}, k.DeriveAll(use, 32)...)}
}

// Write returns the code for a 24-bit serial number and a use limit, in groups of four characters.
func (c AccessCodes) Write(serial uint32, uses uint8) string {
	code := binary.BigEndian.AppendUint32(nil, serial<<8|uint32(uses))
	text := codeEncoding.EncodeToString(append(code, codeMAC(c.keys[0], code)...))
	return text[:4] + "-" + text[4:8] + "-" + text[8:12] + "-" + text[12:]
}

// Read verifies a typed code and returns its serial number and use limit. The room's owner enforces the limit.
func (c AccessCodes) Read(text string) (serial uint32, uses int, err error) {
	code, err := codeEncoding.DecodeString(normalizeCode(text))
	if err != nil || len(code) != codeBytes {
		return 0, 0, ErrAccessCode
	}
	fits := func(key []byte) bool { return hmac.Equal(code[codeHeaderBytes:], codeMAC(key, code[:codeHeaderBytes])) }
	if !slices.ContainsFunc(c.keys, fits) {
		return 0, 0, ErrAccessCode
	}
	head := binary.BigEndian.Uint32(code)
	return head >> 8, int(head & 0xff), nil
}

func codeMAC(key, head []byte) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write(head)
	return mac.Sum(nil)[:codeBytes-codeHeaderBytes]
}
