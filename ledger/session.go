package ledger

import (
	"context"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/witness"
	"ticketrush/ledger/db"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// SessionOpen opens a session for a node process. The returned ID identifies the owner in every flush.
func (l *DB) SessionOpen(ctx context.Context, node, apiAddr, internalAddr string, ttl time.Duration) (int64, error) {
	session, err := l.Probe(uuid.Nil).OpenSession(ctx, node, apiAddr, internalAddr, ttl)
	return session.ID, err
}

// SessionRenew extends a live session to ttl from now, by the database's clock. It returns false if the session has
// expired; the caller must then open a new one.
func (l *DB) SessionRenew(ctx context.Context, id int64, ttl time.Duration) (bool, error) {
	_, alive, err := l.Probe(uuid.Nil).RenewSession(ctx, witness.Session{ID: id}, ttl)
	return alive, err
}

// Clock returns the time of the database, the only clock that all nodes share. The server result identifies the
// database server, and changes after a failover or a point-in-time restore.
func (l *DB) Clock(ctx context.Context) (at time.Time, server string, err error) {
	r, err := l.sessions.Clock(ctx)
	return r.At, r.Server, err
}

// SessionEnd ends a session; its partitions may be claimed at once.
func (l *DB) SessionEnd(ctx context.Context, id int64) error {
	return l.Probe(uuid.Nil).EndSession(ctx, id)
}

// Claim takes ownership of the partitions among parts that are unowned, have an expired session, or belong to the same
// node. Call Load afterwards. A partition that is missing from the result has a live owner or is locked by a flush;
// retry it later.
func (l *DB) Claim(ctx context.Context, session int64, node string,
	parts []stock.PartitionID) ([]owner.Claim, error) {
	var claimed []owner.Claim
	err := l.handover.inTx(ctx, func(tx *db.Queries) error {
		locked, err := tx.PartLock(ctx, convertInts[int32](parts))
		if err != nil {
			return err
		}
		rows, err := tx.PartClaim(ctx, session, locked, node)
		for _, r := range rows {
			claimed = append(claimed, owner.Claim{Part: stock.PartitionID(r.Part), Epoch: r.Epoch, Seq: r.AppliedSeq})
		}
		return err
	})
	if err != nil {
		// If the commit's outcome is unknown, a retry resolves it: a node can always claim its own partitions.
		return nil, err
	}
	return claimed, nil
}

// ReleaseParts releases partitions and stores the remaining TTL of their holds, in one statement. It skips partitions
// that have another owner by now.
func (l *DB) ReleaseParts(ctx context.Context, session int64, parts []owner.PartRelease) error {
	var numbers []int32
	var epochs, remaining []int64
	var holds []uuid.UUID
	for _, r := range parts {
		numbers, epochs = append(numbers, int32(r.Part)), append(epochs, r.Epoch)
		for _, h := range r.Lives {
			holds, remaining = append(holds, h.Hold), append(remaining, h.RemainingMs)
		}
	}
	_, err := l.handover.PartRelease(ctx, session, numbers, epochs, holds, remaining)
	return err
}
