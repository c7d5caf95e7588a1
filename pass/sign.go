package pass

import (
	"crypto/hmac"
	"encoding/base64"
	"errors"
	"time"
)

// Errors returned by Verify. Only ErrExpired implies that the token is authentic.
var (
	ErrMalformed  = errors.New("token is malformed")
	ErrUnknownKey = errors.New("token names a key that is not in the keyring")
	ErrWrongType  = errors.New("token is of another type")
	ErrWrongRoom  = errors.New("token is for another room")
	ErrForged     = errors.New("token has a wrong signature")
	ErrExpired    = errors.New("token has expired")
)

// Sign signs t with the current key, sets t.KeyID, and returns the encoded token of TextLen characters.
func (k *Keyring) Sign(t *Token) (string, error) {
	t.KeyID = k.current
	m := k.macs.get(k, scope{t.KeyID, t.Type, t.Room, t.Edition})
	defer k.macs.put(m)
	if err := t.encode(&m.raw); err != nil {
		return "", err
	}
	copy(m.raw[bodyLen:], m.tag())
	base64.RawURLEncoding.Encode(m.text[:], m.raw[:])
	k.macs.keep(m)
	return string(m.text[:]), nil
}

// Verify authenticates a token, checks its type, room and expiry, and decodes it into *out, which is unchanged on
// error. The expected type and room must come from the caller's configuration, never from the token. The caller must
// check that out.Edition is the room's current edition.
func (k *Keyring) Verify(text string, want Type, room uint32, now time.Time, out *Token) error {
	if len(text) != TextLen {
		return ErrMalformed
	}
	h, ok := peekHeader(text)
	switch {
	case !ok || h.version != version:
		return ErrMalformed
	case h.scope.kind != want:
		return ErrWrongType
	case h.scope.room != room:
		return ErrWrongRoom
	case k.roots[h.scope.key] == nil:
		return ErrUnknownKey
	}
	m := k.macs.get(k, h.scope)
	defer k.macs.put(m)
	copy(m.text[:], text)
	if n, err := base64.RawURLEncoding.Decode(m.raw[:], m.text[:]); err != nil || n != Size {
		return ErrMalformed
	}
	if !hmac.Equal(m.tag(), m.raw[bodyLen:]) {
		return ErrForged
	}
	k.macs.keep(m)
	if m.raw[59]|m.raw[60]|m.raw[61] != 0 {
		return ErrMalformed
	}
	if get40(m.raw[41:46]) <= uint64(max(0, now.Sub(timeBase).Milliseconds())) {
		return ErrExpired
	}
	out.decode(&m.raw)
	return nil
}
