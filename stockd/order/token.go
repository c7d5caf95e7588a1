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

// ErrToken says that a token is not one of ours for this thing. Why is not told to its bearer.
var ErrToken = errors.New("the token does not fit")

// tokenStart is what a token begins with: its version, and a number that once named a key.
const tokenStart = "sh1.1."

// Purposes of a token: one for each kind of thing, so that a hold's token never opens an order.
const (
	PurposeHold   = "hold"
	PurposeOrder  = "order"
	PurposeTicket = "ticket" // of a ticket that changed hands: its order's token does not open it
)

// Tokens makes and checks the bearer tokens of holds and orders: `sh1.1.payload.mac`. A token proves that its bearer
// made the thing; it says nothing about what became of it. It is safe for concurrent use.
type Tokens struct {
	keys []*tokenKey // the first makes new ones
}

// tokenKey keeps HMACs for reuse: setting one up costs more than signing a token.
type tokenKey struct{ macs sync.Pool }

// NewTokens uses keys of 32 bytes, the same on all nodes. The first makes tokens, those of all are accepted: an order's
// token is shown again years later, and nodes change to another key one after the other.
func NewTokens(keys ...[]byte) (*Tokens, error) {
	if len(keys) == 0 {
		return nil, errors.New("there is no key for hold and order tokens")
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

// New is the token of a thing.
func (t *Tokens) New(purpose string, id uuid.UUID) string {
	return tokenStart + sealed(id[:], tokenMAC(t.keys[0], purpose, id[:]))
}

// Check says whether text is the token of a thing; ErrToken if not.
func (t *Tokens) Check(purpose, text string, id uuid.UUID) error {
	got, err := t.Verify(purpose, text)
	if err != nil || got != id {
		return ErrToken
	}
	return nil
}

// Verify reads the id out of a token of the purpose; ErrToken if it is none of ours.
func (t *Tokens) Verify(purpose, text string) (id uuid.UUID, err error) {
	payload, ok := t.open(tokenStart, text, len(id), func(key *tokenKey, payload []byte) []byte {
		return tokenMAC(key, purpose, payload)
	})
	if !ok {
		return id, ErrToken
	}
	return uuid.UUID(payload), nil
}

func sealed(payload, mac []byte) string {
	return base64.RawURLEncoding.EncodeToString(payload) + "." + base64.RawURLEncoding.EncodeToString(mac)
}

// open reads what sealed wrote after start, if one of the keys made its MAC.
func (t *Tokens) open(start, text string, size int, mac func(*tokenKey, []byte) []byte) (payload []byte, ok bool) {
	rest, ours := strings.CutPrefix(text, start)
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

// ErrLinkOver says that an order's link was one, and that its time is over.
var ErrLinkOver = errors.New("the link's time is over")

const (
	linkStart   = "sl1.1."
	linkPurpose = "link"
	linkBytes   = 16 + 5
)

// Link is the signed text that opens an order on another device until a time: `sl1.1.payload.mac`. It stands behind the
// # of an address, which browsers do not send: so it is in no log.
func (t *Tokens) Link(id uuid.UUID, until time.Time) string {
	payload := appendSeconds(id[:16:16], until)
	return linkStart + sealed(payload, linkMAC(t.keys[0], payload))
}

// OpenLink reads the order out of a link, and until when it opens it; ErrToken when it is none of ours, ErrLinkOver
// when its time is over.
func (t *Tokens) OpenLink(text string, now time.Time) (id uuid.UUID, until time.Time, err error) {
	payload, ok := t.open(linkStart, text, linkBytes, linkMAC)
	if !ok {
		return id, until, ErrToken
	}
	if until = seconds(payload[16:]); now.After(until) {
		return id, until, ErrLinkOver
	}
	return uuid.UUID(payload[:16]), until, nil
}

// linkMAC is over the id and the end together: two halves of one MAC'd id, so that a link is never a token of the
// order, nor the other way round.
func linkMAC(key *tokenKey, payload []byte) []byte {
	return tokenMAC(key, linkPurpose+string(payload[16:]), payload[:16])
}

var errBase64URL = errors.New("it is not base64url")

// decodeBase64URL reads base64url without padding in its one spelling. The decoder of the standard library skips line
// breaks wherever they are, even when it is strict: one token would be many texts.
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
