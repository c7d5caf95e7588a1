package ledger

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"

	"ticketrush/ledger/db"
)

// FormatLevel is the newest storage format that this program reads and writes. A migrated ledger keeps its level, and
// so stays readable for older nodes, until Finalize raises it.
const FormatLevel = 2

// ErrOldNodes means that Finalize found a live session of a node that cannot read FormatLevel.
var ErrOldNodes = errors.New("nodes of an older version are running")

// ErrNotFinalized means that a feature is unavailable until Finalize has excluded older nodes.
var ErrNotFinalized = errors.New("this feature needs a finished upgrade: run `stockd migrate --finalize`")

// Format describes a ledger's storage format.
type Format struct {
	Level    int
	OldNodes []string // nodes with a live session that cannot read FormatLevel
}

// Format returns the ledger's current format.
func (l *DB) Format(ctx context.Context) (Format, error) {
	row, err := l.FormatGet(ctx, FormatLevel)
	return Format{Level: int(row.FormatLevel), OldNodes: row.OldNodes}, err
}

// Finalize raises the format level of the migrated ledger at dsn to FormatLevel, and reports whether it was lower. From
// then on, the ledger denies sessions to older nodes. Errors: ErrOldNodes, ErrNoRights, ErrUnavailable.
func Finalize(ctx context.Context, dsn string) (raised bool, err error) {
	pool, err := openPool(dsn, 1)
	if err != nil {
		return false, err
	}
	defer pool.Close()
	return retryLocked(ctx, pool, raiseFormat)
}

func raiseFormat(ctx context.Context, pool *sql.DB) (raised bool, err error) {
	tx, err := pool.BeginTx(ctx, nil)
	if err != nil {
		return false, migrationError(err)
	}
	defer tx.Rollback()
	q := db.New(tx)
	format, err := q.FormatGet(ctx, FormatLevel)
	if err == nil && format.FormatLevel < FormatLevel {
		if _, err = tx.ExecContext(ctx, shortLockTimeout); err == nil {
			err = q.SessionsLock(ctx)
		}
		if err == nil {
			format, err = q.FormatGet(ctx, FormatLevel)
		}
	}
	switch {
	case err != nil:
		return false, migrationError(err)
	case format.FormatLevel >= FormatLevel:
		return false, nil
	case len(format.OldNodes) > 0:
		return false, fmt.Errorf("%w: %s; upgrade or stop them, and try again", ErrOldNodes,
			strings.Join(format.OldNodes, ", "))
	}
	if err = q.FormatSet(ctx, FormatLevel); err == nil {
		err = tx.Commit()
	}
	if err != nil {
		return false, migrationError(err)
	}
	return true, nil
}
