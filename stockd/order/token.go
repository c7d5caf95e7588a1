package order

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"hash"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"
)

// ErrToken means that a token is invalid or belongs to another object. It deliberately does not reveal which.
var ErrToken = errors.New("invalid token")

// tokenPrefix starts every token. It consists of the format version and a field that used to be a key ID and is now
// constant.
const tokenPrefix = "sh1.1."

// Token purposes. The purpose is signed, so that a hold's token cannot be used for an order.
const (
	PurposeHold   = "hold"
	PurposeOrder  = "order"
	PurposeTicket = "ticket" // for a transferred ticket, to which the order's token gives no access
)

// Tokens creates and verifies the bearer tokens of holds and orders, in the format `sh1.1.payload.mac`. A token proves
// that its bearer created the object, and carries no state. Tokens is safe for concurrent use.
type Tokens struct {
	keys []*tokenKey // the first signs new tokens
}

// tokenKey pools the HMACs of one key, because creating an HMAC costs more than signing a token.
type tokenKey struct{ macs sync.Pool }

// NewTokens returns a Tokens for 32-byte keys, which must be the same on all nodes. The first key signs and all keys
// verify, because order tokens are used for years and nodes rotate keys one at a time.
func NewTokens(keys ...[]byte) (*Tokens, error) {
	if len(keys) == 0 {
		return nil, errors.New("no key is configured for hold and order tokens")
	}
	t := &Tokens{}
	for _, key := range keys {
		if len(key) != sha256.Size {
			return nil, fmt.Errorf("the key of hold and order tokens has %d bytes, it must have %d", len(key), sha256.Size)
		}
		t.keys = append(t.keys, &tokenKey{sync.Pool{New: func() any { return hmac.New(sha256.New, key) }}})
	}
	return t, nil
}

// New returns the token for a purpose and ID.
func (t *Tokens) New(purpose string, id uuid.UUID) string {
	return tokenPrefix + encodeSigned(id[:], tokenMAC(t.keys[0], purpose, id[:]))
}

// Check returns ErrToken unless text is a valid token for purpose and id.
func (t *Tokens) Check(purpose, text string, id uuid.UUID) error {
	got, err := t.Verify(purpose, text)
	if err != nil || got != id {
		return ErrToken
	}
	return nil
}

// Verify returns the ID in a token, or ErrToken if the token is not valid for purpose.
func (t *Tokens) Verify(purpose, text string) (id uuid.UUID, err error) {
	payload, ok := t.open(tokenPrefix, text, len(id), func(key *tokenKey, payload []byte) []byte {
		return tokenMAC(key, purpose, payload)
	})
	if !ok {
		return id, ErrToken
	}
	return uuid.UUID(payload), nil
}

func encodeSigned(payload, mac []byte) string {
	return base64.RawURLEncoding.EncodeToString(payload) + "." + base64.RawURLEncoding.EncodeToString(mac)
}

// open decodes a token that consists of the given prefix followed by the output of encodeSigned. It returns the payload
// and reports whether any key verifies the MAC.
func (t *Tokens) open(prefix, text string, size int, mac func(*tokenKey, []byte) []byte) (payload []byte, ok bool) {
	rest, ours := strings.CutPrefix(text, prefix)
	first, second, _ := strings.Cut(rest, ".")
	payload, err1 := decodeBase64URL(first)
	seal, err2 := decodeBase64URL(second)
	if !ours || err1 != nil || err2 != nil || len(payload) != size {
		return nil, false
	}
	return payload, slices.ContainsFunc(t.keys, func(key *tokenKey) bool { return hmac.Equal(seal, mac(key, payload)) })
}

func tokenMAC(key *tokenKey, purpose string, id []byte) []byte {
	h := key.macs.Get().(hash.Hash)
	defer key.macs.Put(h)
	h.Reset()
	h.Write([]byte("ticketrush/token/v1\x00" + purpose + "\x00\x01"))
	h.Write(id)
	return h.Sum(nil)[:16]
}

// ErrLinkOver means that an order link is authentic but has expired.
var ErrLinkOver = errors.New("the link has expired")

const (
	linkPrefix  = "sl1.1."
	linkPurpose = "link"
	linkBytes   = 16 + 5
)

// Link returns a signed string, `sl1.1.payload.mac`, that gives access to an order on another device until the given
// time. It belongs in a URL fragment, which browsers do not send, so it appears in no log.
func (t *Tokens) Link(id uuid.UUID, until time.Time) string {
	payload := appendSeconds(id[:16:16], until)
	return linkPrefix + encodeSigned(payload, linkMAC(t.keys[0], payload))
}

// OpenLink verifies a link and returns its order ID and expiry. It returns ErrToken if the link is invalid and
// ErrLinkOver if it has expired.
func (t *Tokens) OpenLink(text string, now time.Time) (id uuid.UUID, until time.Time, err error) {
	payload, ok := t.open(linkPrefix, text, linkBytes, linkMAC)
	if !ok {
		return id, until, ErrToken
	}
	if until = decodeSeconds(payload[16:]); now.After(until) {
		return id, until, ErrLinkOver
	}
	return uuid.UUID(payload[:16]), until, nil
}

// linkMAC authenticates the order ID and the expiry. It uses its own purpose, so that links and order tokens are not
// interchangeable.
func linkMAC(key *tokenKey, payload []byte) []byte {
	return tokenMAC(key, linkPurpose+string(payload[16:]), payload[:16])
}

var errBase64URL = errors.New("it is not base64url")

// decodeBase64URL decodes canonical, unpadded base64url. It rejects line breaks, which the standard decoder skips even
// in strict mode, so that each token has exactly one encoding.
func decodeBase64URL(text string) ([]byte, error) {
	if strings.ContainsAny(text, "\r\n") {
		return nil, errBase64URL
	}
	b, err := base64.RawURLEncoding.Strict().DecodeString(text)
	if err != nil {
		return nil, errBase64URL
	}
	return b, nil
}
