package rush

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
)

// deviceKey is a browser's signing key. The waiting page binds the browser's queue place to it.
type deviceKey struct {
	private *ecdsa.PrivateKey
	public  string
}

// newDeviceKey generates a P-256 key. Like sign, it ignores errors, which cannot occur with crypto/rand.
func newDeviceKey() deviceKey {
	private, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	public, _ := private.PublicKey.Bytes()
	return deviceKey{private, base64.RawURLEncoding.EncodeToString(public)}
}

// sign signs the challenge that the room issues when a visitor claims a pass, to prove possession of the device key.
// The signature is in WebCrypto's format (r and s concatenated), encoded as base64url.
func (k deviceKey) sign(challenge string) string {
	digest := sha256.Sum256([]byte("ticketrush/claim/v1\n" + challenge))
	r, s, _ := ecdsa.Sign(rand.Reader, k.private, digest[:])
	var signature [64]byte
	r.FillBytes(signature[:32])
	s.FillBytes(signature[32:])
	return base64.RawURLEncoding.EncodeToString(signature[:])
}
