package ledger

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sqlc-dev/pqtype"

	"ticketrush/ledger/db"
)

// epochJump is added to epochs and session numbers after a restore, so that they exceed any that the lost commits can
// have used.
const epochJump = 1 << 20

var (
	// ErrNodesRun means that nodes have live sessions.
	ErrNodesRun = errors.New("nodes are running on this ledger")
	// ErrNotOwner means that an operation needs the database user that owns the schema.
	ErrNotOwner = errors.New("this command needs the database user that owns the ledger's schema")
	// ErrUnreported means that running nodes have not yet reported the sales in their memory; see StoreEvidence.
	ErrUnreported = errors.New("running nodes have not reported which sales the ledger lacks")
)

// Restored prepares a ledger that was restored from a backup, and returns the number of partitions. Edges and clients
// prefer the highest epoch that they have seen, so it raises all epochs, session numbers and room fences above those of
// the lost commits. It also starts a new generation, and writes actor and reason to the audit log.
//
// Errors: ErrNotOwner, ErrHalted, ErrNodesRun.
func (l *DB) Restored(ctx context.Context, actor, reason string) (parts int64, err error) {
	err = l.inRecovery(ctx, func(tx *db.Queries) error {
		nodes, err := tx.SessionsAlive(ctx)
		if err != nil {
			return err
		}
		if len(nodes) > 0 {
			return fmt.Errorf("%w: %s; stop them first", ErrNodesRun, strings.Join(nodes, ", "))
		}
		if parts, err = startGeneration(ctx, tx); err != nil {
			return err
		}
		return tx.AuditInsert(ctx, actor, "ledger.restored", reason, pqtype.NullRawMessage{}, pqtype.Inet{})
	})
	return parts, err
}

// inRecovery runs f in a transaction during which no halt can begin. The database user must own the schema.
func (l *DB) inRecovery(ctx context.Context, f func(tx *db.Queries) error) error {
	return l.inRecoveryTx(ctx, func(tx *sql.Tx) error { return f(db.New(tx)) })
}

func (l *DB) inRecoveryTx(ctx context.Context, f func(tx *sql.Tx) error) error {
	if err := l.requireOwner(ctx); err != nil {
		return err
	}
	return l.inSQLTx(ctx, func(tx *sql.Tx) error {
		identity, err := db.New(tx).IdentityLock(ctx)
		if err != nil {
			return err
		}
		if identity.HaltedAt.Valid {
			return fmt.Errorf("%w (%s)", ErrHalted, identity.HaltReason)
		}
		return f(tx)
	})
}

func (l *DB) requireOwner(ctx context.Context) error {
	user, err := l.LedgerOwner(ctx)
	if err == nil && !user.Permitted {
		return fmt.Errorf("%w: connect as %s, not as %s", ErrNotOwner, user.OwnerName, user.CurrentName)
	}
	return err
}

// startGeneration fences off the nodes from before a restore. It ends all sessions, raises epochs, session numbers and
// room fencing tokens by epochJump, and starts a new ledger generation, which ends a sales halt. It returns the number
// of partitions.
func startGeneration(ctx context.Context, tx *db.Queries) (parts int64, err error) {
	if err := tx.SessionsForget(ctx); err != nil {
		return 0, err
	}
	if _, err := tx.SessionNumberJump(ctx, epochJump); err != nil {
		return 0, err
	}
	if parts, err = tx.PartEpochsJump(ctx, epochJump); err != nil {
		return 0, err
	}
	if _, err := tx.RoomFencesJump(ctx, epochJump); err != nil {
		return 0, err
	}
	return parts, tx.GenerationStart(ctx)
}

// Recovery is the result of RestoredLost.
type Recovery struct {
	Partitions    int64     `json:"partitions"`
	Reported      []string  `json:"reported"`    // the nodes that stored evidence
	Quarantined   int32     `json:"quarantined"` // seats and units that this call added
	Paused        []string  `json:"paused"`      // slugs of events
	InvoiceSuffix string    `json:"invoice_suffix"`
	LostAfter     time.Time `json:"lost_after"` // the last surviving stock commit
	// LostEvents counts the reported sales for events that the ledger lacks. Their seats cannot be quarantined.
	LostEvents []db.EvidenceOfLostEventsRow `json:"-"`
}

const (
	// reportGrace is how long after a halt a running node may need to reopen its session, if the ledger has lost the
	// session too.
	reportGrace = 3 * time.Second
	reportPoll  = 100 * time.Millisecond
)

// RestoredLost recovers a ledger that has lost commits. If nodes are running, it halts sales and waits up to the given
// duration for them to report the sales in their memory. One transaction then quarantines the reported seats, pauses
// the events and the refunds of unmatched payments, starts new invoice series, performs the steps of [DB.Restored], and
// ends the halt.
//
// Errors: ErrNotOwner, and ErrUnreported, after which sales stay halted.
func (l *DB) RestoredLost(ctx context.Context, actor, reason string, wait time.Duration) (*Recovery, error) {
	if err := l.requireOwner(ctx); err != nil {
		return nil, err
	}
	for deadline := time.Now().Add(wait); ; {
		var r *Recovery
		var missing []string
		late := !time.Now().Before(deadline)
		ctx := WithoutTimeout(ctx) // the evidence may be a whole sale
		err := l.inTx(ctx, func(tx *db.Queries) (err error) {
			var ready bool
			if missing, ready, err = collectReports(ctx, tx, actor); err == nil && len(missing) == 0 && (ready || late) {
				r, err = recoverLoss(ctx, tx, actor, reason)
			}
			return err
		})
		switch {
		case err != nil:
			return nil, err
		case r != nil:
			return r, nil
		case late:
			return nil, fmt.Errorf("%w: %s", ErrUnreported, strings.Join(missing, ", "))
		}
		select {
		case <-time.After(reportPoll):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// collectReports locks the ledger's identity row and returns the live nodes that have not yet reported their in-memory
// sales. If there are any, it halts sales, which makes them report. The graceOver result is false while further nodes
// may appear.
func collectReports(ctx context.Context, tx *db.Queries, actor string) (missing []string, graceOver bool, err error) {
	if _, err := tx.IdentityLock(ctx); err != nil {
		return nil, false, err
	}
	identity, err := tx.IdentityGet(ctx)
	if err != nil {
		return nil, false, err
	}
	if missing, err = tx.NodesUnreported(ctx); err != nil {
		return nil, false, err
	}
	if len(missing) > 0 {
		return missing, false, tx.HaltBegin(ctx, actor+" ran stockd restored --lost", identity.Generation)
	}
	now, err := tx.Clock(ctx)
	return nil, !identity.HaltedAt.Valid || now.At.Sub(identity.HaltedAt.Time) >= reportGrace, err
}

func recoverLoss(ctx context.Context, tx *db.Queries, actor, reason string) (r *Recovery, err error) {
	r = &Recovery{}
	if err := tx.PartsLockAll(ctx); err != nil {
		return nil, err
	}
	if r.Reported, err = tx.NodesReported(ctx); err != nil {
		return nil, err
	}
	if r.Quarantined, err = tx.QuarantineEvidence(ctx); err != nil {
		return nil, err
	}
	if r.LostEvents, err = tx.EvidenceOfLostEvents(ctx); err != nil {
		return nil, err
	}
	if r.Paused, err = tx.EventsPause(ctx); err != nil {
		return nil, err
	}
	slices.Sort(r.Paused)
	if err := tx.CatalogBump(ctx); err != nil {
		return nil, err
	}
	loss, err := tx.LossRecord(ctx)
	if err != nil {
		return nil, err
	}
	r.InvoiceSuffix, r.LostAfter = loss.InvoiceSuffix, loss.LostAfter
	if r.Partitions, err = startGeneration(ctx, tx); err != nil {
		return nil, err
	}
	return r, auditRecovery(ctx, tx, actor, "ledger.restored", reason, r)
}

func auditRecovery(ctx context.Context, tx *db.Queries, actor, action, subject string, detail any) error {
	text, err := json.Marshal(detail)
	if err != nil {
		return err
	}
	return tx.RecoveryAudit(ctx, actor, action, subject, string(text))
}
