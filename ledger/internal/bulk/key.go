package bulk

import (
	"cmp"
	"context"
	"crypto/sha256"
	"maps"
	"slices"

	"github.com/google/uuid"

	"ticketrush/internal/batch"
	"ticketrush/ledger/db"
)

// KeyHashes holds the hashes under which an API key may be stored.
type KeyHashes [2][sha256.Size]byte

// Origin names the API key that created an order, a guest list or a ticket offer.
type Origin struct{ ID, APIKey uuid.UUID }

// AuditEntry is a new entry of the audit log. Detail is JSON. Detail and Address may be empty.
type AuditEntry struct{ Actor, Action, Subject, Detail, Address string }

type keyQueries struct {
	// KeyByHash returns a key that is not revoked, and KeyByID any key.
	KeyByHash    Call[KeyHashes, db.APIKeysFindRow]
	KeyByID      Call[uuid.UUID, db.APIKeysFindRow]
	Origin       Call[uuid.UUID, db.KeyOriginsRow]
	InsertOrigin func(context.Context, Origin) error
	Audit        func(context.Context, AuditEntry) error
}

func newKeyQueries(q *db.Queries, turns *batch.Turns) keyQueries {
	return keyQueries{
		KeyByHash: found(turns, func(ctx context.Context, all []KeyHashes) ([]*db.APIKeysFindRow, error) {
			return findKeys(ctx, q, all)
		}),
		KeyByID: lookUp(turns, func(ctx context.Context, ids []uuid.UUID) ([]db.APIKeysFindRow, error) {
			return q.APIKeysFind(ctx, nil, ids)
		}, func(r *db.APIKeysFindRow) uuid.UUID { return r.ID }),
		Origin: lookUp(turns, q.KeyOrigins, func(r *db.KeyOriginsRow) uuid.UUID { return r.ID }),
		InsertOrigin: write(turns, func(ctx context.Context, all []Origin) error {
			return q.KeyOriginsInsert(ctx, column(all, func(o Origin) uuid.UUID { return o.ID }),
				column(all, func(o Origin) uuid.UUID { return o.APIKey }))
		}),
		Audit: write(turns, func(ctx context.Context, all []AuditEntry) error {
			return q.AuditsInsert(ctx, column(all, func(e AuditEntry) string { return e.Actor }),
				column(all, func(e AuditEntry) string { return e.Action }),
				column(all, func(e AuditEntry) string { return e.Subject }),
				column(all, func(e AuditEntry) string { return e.Detail }),
				column(all, func(e AuditEntry) string { return e.Address }))
		}),
	}
}

// findKeys looks up each distinct key once, since most requests of a batch have the same one.
func findKeys(ctx context.Context, q *db.Queries, all []KeyHashes) ([]*db.APIKeysFindRow, error) {
	byHash := map[[sha256.Size]byte]*db.APIKeysFindRow{}
	for _, h := range all {
		byHash[h[0]], byHash[h[1]] = nil, nil
	}
	hashes := column(slices.Collect(maps.Keys(byHash)), func(h [sha256.Size]byte) []byte { return h[:] })
	rows, err := q.APIKeysFind(ctx, hashes, nil)
	for i, r := range rows {
		if !r.RevokedAt.Valid {
			byHash[[sha256.Size]byte(r.Hash)] = &rows[i]
		}
	}
	return column(all, func(h KeyHashes) *db.APIKeysFindRow { return cmp.Or(byHash[h[0]], byHash[h[1]]) }), err
}
