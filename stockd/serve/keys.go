package serve

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"slices"

	"ticketrush/ledger"
	"ticketrush/pass"
	"ticketrush/stockd/config"
	"ticketrush/stockd/contact"
)

// Domain separation labels for key derivation. Each derives an independent key from the same secrets file.
const (
	ticketsPurpose = "stockd/tickets"
	tokensPurpose  = "stockd/tokens"
	buyersPurpose  = "stockd/buyers"
)

// TicketKeys derives the ticket signing keys. It returns the valid keys, of which the first signs new tickets, and the
// keys that were withdrawn because they leaked.
func TicketKeys(secrets *pass.Keyring) (good, withdrawn []ed25519.PrivateKey) {
	keys := func(seeds [][]byte) (keys []ed25519.PrivateKey) {
		for _, seed := range seeds {
			keys = append(keys, ed25519.NewKeyFromSeed(seed))
		}
		return keys
	}
	return keys(secrets.DeriveAll(ticketsPurpose, ed25519.SeedSize)),
		keys(secrets.DeriveWithdrawn(ticketsPurpose, ed25519.SeedSize))
}

// limitsKeys derives the keys that pseudonymise buyers for purchase limits: one from each key in the secrets file,
// including keys withdrawn after a leak. The second result holds the fingerprints by which the ledger identifies the
// derived keys.
func limitsKeys(secrets *pass.Keyring) (keys, marks [][]byte) {
	const use = "stockd/pseudonyms"
	keys = slices.Concat(secrets.DeriveAll(use, sha256.Size), secrets.DeriveWithdrawn(use, sha256.Size))
	for _, key := range keys {
		sum := sha256.Sum256(append([]byte("ticketrush/limits-key/v1"), key...))
		marks = append(marks, sum[:16])
	}
	return keys, marks
}

// nodeKeys returns the fingerprints of the secrets file, for comparison with those in the ledger.
func nodeKeys(s config.Secrets) ledger.NodeKeys {
	_, marks := limitsKeys(s.Tokens)
	return ledger.NodeKeys{Marks: marks, Rotated: s.Tokens.FirstKeyRemoved(), Force: s.TokensReplaced}
}

// CheckSecrets returns an error if the secrets do not match the ledger, which would prevent a node from starting. It
// does not write to the ledger.
func CheckSecrets(ctx context.Context, l *ledger.DB, s config.Secrets) error {
	if err := l.CheckKeys(ctx, nodeKeys(s)); err != nil {
		return explainStartError(err, "")
	}
	return nil
}

// limitsKey returns the key that pseudonymises accounts and identity documents for purchase limits. After a key
// rotation, the same key stays in use for as long as it remains in the secrets file.
func limitsKey(ctx context.Context, l *ledger.DB, secrets *pass.Keyring, log *slog.Logger) ([]byte, error) {
	keys, marks := limitsKeys(secrets)
	i, replaced, err := l.LimitsKey(ctx, marks)
	if err != nil {
		return nil, fmt.Errorf("look up the purchase-limit key: %w", err)
	}
	if replaced {
		log.Warn("the purchase-limit key is no longer in the secrets file; counts per account and document restart at zero")
	}
	return keys[i], nil
}

// BuyersKeys derives the keys for buyers' pseudonyms and contact details. The first is used for new records, the others
// for existing ones.
func BuyersKeys(secrets *pass.Keyring) (keys []contact.Key) {
	for _, key := range slices.Concat(secrets.DeriveAll(buyersPurpose, sha256.Size),
		secrets.DeriveWithdrawn(buyersPurpose, sha256.Size)) {
		keys = append(keys, key)
	}
	return keys
}
