package ledger

import (
	"context"
	"database/sql"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/lib/pq"
	"github.com/pressly/goose/v3"
	"github.com/pressly/goose/v3/lock"
)

//go:embed migrations/*.sql
var migrations embed.FS

// Migration is one step of a schema migration. The last step, which replaces the SQL functions, has no version.
type Migration struct {
	Version int64
	Name    string
}

// Errors of Migrate.
var (
	// ErrNewerSchema means that a later version of the program has migrated the ledger. Downgrades are not supported.
	ErrNewerSchema = errors.New("the ledger's schema is newer than this program")
	// ErrNoRights means that the database user lacks the privileges for a migration.
	ErrNoRights = errors.New("the database user may not migrate the ledger")
)

// Migrate upgrades the database at dsn to the newest schema and returns the steps that it applied. A new ledger gets
// the newest format level, and an existing one keeps its level; see Finalize. Concurrent calls are serialized, and a
// failed call can be retried. Errors: ErrNewerSchema, ErrNoRights, ErrUnavailable.
func Migrate(ctx context.Context, dsn string) ([]Migration, error) {
	db, err := openPool(dsn, 2)
	if err != nil {
		return nil, err
	}
	defer db.Close()
	provider, err := migrator(db)
	if err != nil {
		return nil, err
	}
	if _, err := pendingSteps(ctx, db, provider); err != nil {
		return nil, err
	}
	results, err := provider.Up(ctx)
	if err != nil {
		return nil, migrationError(err)
	}
	var done []Migration
	for _, r := range results {
		done = append(done, Migration{Version: r.Source.Version, Name: r.Source.Path})
	}
	replaced, err := retryLocked(ctx, db, applyFunctions)
	if err != nil {
		return done, migrationError(err)
	}
	if replaced {
		done = append(done, Migration{Name: functionsStep})
	}
	// The backfill needs the new functions. It runs each time, so that a retry completes an interrupted migration.
	if _, err := db.ExecContext(ctx, "SELECT ledger.disputes_backfill(now())"); err != nil {
		return done, migrationError(err)
	}
	if len(results) > 0 && results[0].Source.Version == 1 { // this call has created the ledger
		_, err = raiseFormat(ctx, db)
	}
	return done, err
}

// MigrationsPending returns the steps that Migrate would apply, in order, without writing. It returns the same errors
// as Migrate.
func MigrationsPending(ctx context.Context, dsn string) ([]Migration, error) {
	db, err := openPool(dsn, 1)
	if err != nil {
		return nil, err
	}
	defer db.Close()
	provider, err := migrator(db)
	if err != nil {
		return nil, err
	}
	return pendingSteps(ctx, db, provider)
}

// pendingSteps compares goose's version table with this program's migrations. It reads the table directly, because
// goose's own status calls would create it.
func pendingSteps(ctx context.Context, db *sql.DB, provider *goose.Provider) ([]Migration, error) {
	tx, err := db.BeginTx(ctx, &sql.TxOptions{ReadOnly: true})
	if err != nil {
		return nil, migrationError(err)
	}
	defer tx.Rollback()
	applied := map[int64]bool{}
	var hasTable bool
	if err := tx.QueryRowContext(ctx, "SELECT to_regclass('goose_db_version') IS NOT NULL").Scan(&hasTable); err != nil {
		return nil, migrationError(err)
	}
	if hasTable {
		rows, err := tx.QueryContext(ctx, "SELECT version_id FROM goose_db_version WHERE is_applied")
		if err != nil {
			return nil, migrationError(err)
		}
		defer rows.Close()
		for rows.Next() {
			var version int64
			if err := rows.Scan(&version); err != nil {
				return nil, migrationError(err)
			}
			applied[version] = true
		}
		if err := rows.Err(); err != nil {
			return nil, migrationError(err)
		}
	}
	var newest int64
	var steps []Migration
	for _, s := range provider.ListSources() {
		newest = max(newest, s.Version)
		if !applied[s.Version] {
			steps = append(steps, Migration{Version: s.Version, Name: s.Path})
		}
	}
	for version := range applied {
		if version > newest {
			return nil, fmt.Errorf("%w: it has step %d, and this program knows the steps up to %d; run the program that made "+
				"it, or a later one", ErrNewerSchema, version, newest)
		}
	}
	if len(steps) > 0 {
		return append(steps, Migration{Name: functionsStep}), nil
	}
	hash, _, err := functionSet()
	if err != nil {
		return nil, err
	}
	if replace, err := functionsPending(ctx, tx, hash); err != nil {
		return nil, migrationError(err)
	} else if replace {
		steps = append(steps, Migration{Name: functionsStep})
	}
	return steps, nil
}

// migrationError adds the likely cause and remedy to an error of a migration.
func migrationError(err error) error {
	var p *pq.Error
	if errors.As(err, &p) && p.Code == "42501" {
		return fmt.Errorf("%w: %w; connect as the owner of the database, or as a user with CREATE on it", ErrNoRights, err)
	}
	if errors.As(err, &p) && p.Code == "55P03" {
		return fmt.Errorf("migrate the ledger: %w; a backup, an export or a reconciliation is reading the table: retry "+
			"when it has finished", err)
	}
	return fmt.Errorf("migrate the ledger: %w", translateError(err))
}

func migrator(db *sql.DB) (*goose.Provider, error) {
	dir, err := fs.Sub(migrations, "migrations")
	if err != nil {
		return nil, err
	}
	// Poll the lock every second for five minutes, so that waiting nodes start soon after the first has finished.
	locker, err := lock.NewPostgresSessionLocker(lock.WithLockTimeout(1, 300))
	if err != nil {
		return nil, err
	}
	return goose.NewProvider(goose.DialectPostgres, db, dir, goose.WithSessionLocker(locker))
}

// shortLockTimeout limits the wait for a table lock, because the nodes' statements queue behind a waiting lock.
const shortLockTimeout = "SET LOCAL lock_timeout = '500ms'"

// retryLocked runs a transaction that uses shortLockTimeout up to ten times, until it gets its locks. The pause lets
// the queued statements finish.
func retryLocked(ctx context.Context, pool *sql.DB, run func(context.Context, *sql.DB) (bool, error)) (bool, error) {
	for try := 1; ; try++ {
		changed, err := run(ctx, pool)
		var p *pq.Error
		if try == 10 || !errors.As(err, &p) || p.Code != "55P03" {
			return changed, err
		}
		select {
		case <-time.After(500 * time.Millisecond):
		case <-ctx.Done():
			return false, err
		}
	}
}
