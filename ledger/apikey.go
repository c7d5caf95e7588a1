package ledger

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"net/netip"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/ledger/internal/bulk"
)

// APIKey describes the holder and the permissions of an API key. The ledger stores only the secret's SHA-256 hash.
type APIKey struct {
	ID     uuid.UUID
	Name   string
	Person string
	Scopes []string
	// Organiser restricts the key to that organiser's events. If empty, the key is valid for all events.
	Organiser string
	EndsAt    time.Time // zero if the key never expires
	// CreatedAt is set by APIKeyList only. RevokedAt is zero unless the key was revoked.
	CreatedAt, RevokedAt time.Time
}

// NewAPIKey returns a random secret for an API key. Its prefix lets secret scanners recognize a leaked key.
func NewAPIKey() string {
	var raw [32]byte
	_, _ = rand.Read(raw[:]) // never fails
	return "trk_" + base64.RawURLEncoding.EncodeToString(raw[:])
}

// APIKeyInsert stores a new key under its hash. It returns ErrExists if the name is taken.
func (l *DB) APIKeyInsert(ctx context.Context, k APIKey, key string) error {
	hash, restricted := keyHashes(key)
	if k.Organiser != "" || !k.EndsAt.IsZero() {
		hash = restricted
	}
	return l.Queries.APIKeyInsert(ctx, db.APIKeyInsertParams{ID: k.ID, Name: k.Name, Person: k.Person,
		Scopes: k.Scopes, Hash: hash[:], Organiser: k.Organiser, EndsAt: nullTime(k.EndsAt)})
}

// keyHashes returns the two hashes under which an API key may be stored. A key with an organiser or an expiry uses the
// restricted hash, so that older nodes, which would ignore the restriction, do not find it. That hash covers a prefix
// and the key. The prefix contains a NUL byte, so a client cannot send the prefixed key to bypass the restriction.
func keyHashes(key string) (unrestricted, restricted [sha256.Size]byte) {
	return sha256.Sum256([]byte(key)), sha256.Sum256([]byte("limited\x00" + key))
}

// APIKeyFind looks up a key by its secret. It returns ErrNotFound if the key is unknown or revoked. Expired keys are
// returned, so the caller must check EndsAt.
func (l *DB) APIKeyFind(ctx context.Context, key string) (APIKey, error) {
	unrestricted, restricted := keyHashes(key)
	r, err := l.bulk.KeyByHash(ctx, bulk.KeyHashes{unrestricted, restricted})
	return keyFromRow(r.ID, &r), err
}

// keyFromRow copies the scopes, because the requests of a batch share the row.
func keyFromRow(id uuid.UUID, r *db.APIKeysFindRow) APIKey {
	return APIKey{ID: id, Name: r.Name, Person: r.Person, Scopes: slices.Clone(r.Scopes), Organiser: r.Organiser,
		EndsAt: r.EndsAt.Time, RevokedAt: r.RevokedAt.Time}
}

// APIKeyByID returns a key, even one that was revoked or has expired. It returns ErrNotFound for an unknown ID.
func (l *DB) APIKeyByID(ctx context.Context, id uuid.UUID) (APIKey, error) {
	r, err := l.bulk.KeyByID(ctx, id)
	return keyFromRow(id, &r), err
}

// KeyOrigin returns the API key that created an order, a guest list or a ticket offer, or ErrNotFound.
func (l *DB) KeyOrigin(ctx context.Context, id uuid.UUID) (uuid.UUID, error) {
	r, err := l.bulk.Origin(ctx, id)
	return r.ApiKey, err
}

// KeyOriginInsert stores the API key that creates an order, a guest list or a ticket offer. The first key is kept.
func (l *DB) KeyOriginInsert(ctx context.Context, id, apiKey uuid.UUID) error {
	return l.bulk.InsertOrigin(ctx, bulk.Origin{ID: id, APIKey: apiKey})
}

// APIKeyList returns all keys, including revoked ones, oldest first.
func (l *DB) APIKeyList(ctx context.Context) ([]APIKey, error) {
	rows, err := l.APIKeys(ctx)
	keys := make([]APIKey, len(rows))
	for i, r := range rows {
		keys[i] = APIKey{ID: r.ID, Name: r.Name, Person: r.Person, Scopes: r.Scopes, Organiser: r.Organiser,
			EndsAt: r.EndsAt.Time, CreatedAt: r.CreatedAt, RevokedAt: r.RevokedAt.Time}
	}
	return keys, err
}

// Audit appends an entry to the audit log. The detail may be nil, and the client address may be the zero address.
func (l *DB) Audit(ctx context.Context, actor, action, subject string, detail json.RawMessage, from netip.Addr) error {
	entry := bulk.AuditEntry{Actor: actor, Action: action, Subject: subject, Detail: string(detail)}
	if from.IsValid() {
		entry.Address = from.Unmap().WithZone("").String()
	}
	return l.bulk.Audit(ctx, entry)
}
