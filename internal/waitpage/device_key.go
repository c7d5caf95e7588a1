package waitpage

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
)

// DeviceKey is a browser's signing key. The waiting page binds the browser's queue place to it.
type DeviceKey struct {
	private [32]byte // the scalar, which takes a tenth of the memory of a parsed key
	public  string
}

// NewDeviceKey generates a P-256 key. Like sign, it ignores errors, which cannot occur with crypto/rand.
func NewDeviceKey() DeviceKey {
	private, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	public, _ := private.PublicKey.Bytes()
	scalar, _ := private.Bytes()
	return DeviceKey{[32]byte(scalar), base64.RawURLEncoding.EncodeToString(public)}
}

// sign signs the challenge that the room issues when a visitor claims a pass, to prove possession of the device key.
// The signature is in WebCrypto's format (r and s concatenated), encoded as base64url.
func (k DeviceKey) sign(challenge string) string {
	digest := sha256.Sum256([]byte("ticketrush/claim/v1\n" + challenge))
	private, _ := ecdsa.ParseRawPrivateKey(elliptic.P256(), k.private[:])
	r, s, _ := ecdsa.Sign(rand.Reader, private, digest[:])
	var signature [64]byte
	r.FillBytes(signature[:32])
	s.FillBytes(signature[32:])
	return base64.RawURLEncoding.EncodeToString(signature[:])
}
