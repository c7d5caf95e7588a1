package pass

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"math/big"
)

const (
	// devicePointBytes is the size of an uncompressed P-256 point in WebCrypto's "raw" format: 0x04, x, y.
	devicePointBytes = 65
	// signatureBytes is the size of a WebCrypto ECDSA signature: r and s, 32 bytes each, without ASN.1.
	signatureBytes = 64
)

// DeviceKey is a browser's public key, which binds tokens to that browser: the private key never leaves it. The zero
// value represents no key.
type DeviceKey struct {
	public *ecdsa.PublicKey
	print  [sha256.Size]byte
}

// ReadDeviceKey parses a P-256 public key from the unpadded base64url of its 65-byte uncompressed point.
func ReadDeviceKey(text string) (k DeviceKey, err error) {
	raw, ok := decodeExact(devicePointBytes, text)
	if !ok {
		return k, errors.New("key must be the base64url of a 65-byte uncompressed P-256 point")
	}
	if k.public, err = ecdsa.ParseUncompressedPublicKey(elliptic.P256(), raw); err != nil {
		return DeviceKey{}, errors.New("key is not a point on P-256")
	}
	k.print = sha256.Sum256(raw)
	if k.Short() == [8]byte{} {
		return DeviceKey{}, errors.New("key has the reserved all-zero thumbprint; generate another")
	}
	return k, nil
}

// Known reports whether k holds a key.
func (k *DeviceKey) Known() bool { return k.public != nil }

// Print returns the key's thumbprint, the SHA-256 of its 65-byte point.
func (k *DeviceKey) Print() [sha256.Size]byte { return k.print }

// Short returns the first 8 bytes of the thumbprint, as stored in Token.BrowserKey. They are zero if k holds no key.
func (k *DeviceKey) Short() (b [8]byte) {
	copy(b[:], k.print[:])
	return b
}

// Signed reports whether k has signed the given text. The signature is in WebCrypto's format, encoded as base64url.
func (k *DeviceKey) Signed(text, signature string) bool {
	raw, ok := decodeExact(signatureBytes, signature)
	if !ok || k.public == nil {
		return false
	}
	sum := sha256.Sum256([]byte(text))
	r, s := new(big.Int).SetBytes(raw[:32]), new(big.Int).SetBytes(raw[32:])
	return ecdsa.Verify(k.public, sum[:], r, s)
}

// decodeExact decodes the base64url of exactly n bytes. It checks the length first, because encoding/base64 ignores
// line breaks.
func decodeExact(n int, text string) ([]byte, bool) {
	if len(text) != base64.RawURLEncoding.EncodedLen(n) {
		return nil, false
	}
	raw, err := base64.RawURLEncoding.Strict().DecodeString(text)
	return raw, err == nil && len(raw) == n
}
