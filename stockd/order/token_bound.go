package order

import (
	"time"

	"github.com/google/uuid"
)

// BoundToken is the content of a token that gives access to one hold, order or ticket and is tied to the API key that
// it was issued to. The caller must accept the token only until its expiry, and only while that key is valid.
type BoundToken struct {
	ID    uuid.UUID // the hold, order or ticket
	Key   uuid.UUID
	Until time.Time
}

// Bind returns a signed token that is bound to an API key. The token has the same format as an order link, so a bound
// order token can also be used as a link.
func (t *Tokens) Bind(purpose string, b BoundToken) string {
	payload := append(appendSeconds(b.ID[:], b.Until), b.Key[:]...)
	return linkPrefix + encodeSigned(payload, boundMAC(t.keys[0], purpose, payload))
}

// OpenBound verifies the signature of a bound token and returns its content. It does not check the expiry.
func (t *Tokens) OpenBound(purpose, text string) (b BoundToken, ok bool) {
	payload, ok := t.open(linkPrefix, text, linkBytes+len(b.Key), func(key *tokenKey, payload []byte) []byte {
		return boundMAC(key, purpose, payload)
	})
	if !ok {
		return b, false
	}
	return BoundToken{ID: uuid.UUID(payload[:16]), Until: decodeSeconds(payload[16:linkBytes]),
		Key: uuid.UUID(payload[linkBytes:])}, true
}

func boundMAC(key *tokenKey, purpose string, payload []byte) []byte {
	return tokenMAC(key, "bound/"+purpose, payload)
}
