package host

import (
	"crypto/ed25519"

	"ticketrush/pass"
	"ticketrush/room"
)

const frontierUse = "frontier/ed25519"

// FrontierKey returns the key that signs the documents of all rooms with this keyring. It is derived from the current
// key, which edges one rotation step ahead or behind also have.
func FrontierKey(keys *pass.Keyring) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(keys.Derive(frontierUse, ed25519.SeedSize))
}

// FrontierSigner returns the public key that signed a document, or nil if it is not derived from keys. It tries every
// key, because the owner may be at a different step of a rotation.
func FrontierSigner(keys *pass.Keyring, document []byte) ed25519.PublicKey {
	for _, seed := range keys.DeriveAll(frontierUse, ed25519.SeedSize) {
		if key := ed25519.NewKeyFromSeed(seed).Public().(ed25519.PublicKey); room.Signed(document, key) {
			return key
		}
	}
	return nil
}

// LogKey returns the key that signs the log checkpoints of all rooms with this keyring.
func LogKey(keys *pass.Keyring) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(keys.Lasting("log/ed25519", ed25519.SeedSize))
}
