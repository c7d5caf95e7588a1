package ledger

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/lib/pq"

	"ticketrush/internal/batch"
	"ticketrush/internal/pgconn"
	"ticketrush/ledger/db"
	"ticketrush/ledger/internal/bulk"
)

// Options configures Open. The zero value is suitable for production.
type Options struct {
	// Connections is the size of the pool, which excludes lanes. 0 means 24: commits mostly wait for the disk, and
	// concurrent ones share an fsync.
	Connections int
	// Handover reserves two of the Connections for Claim, Load and ReleaseParts, if there are at least eight. A partition
	// that changes its owner then does not compete with requests for a connection.
	Handover bool
	// AllowNoFsync accepts a server that may lose acknowledged commits when its machine crashes. Use it only for tests and
	// disposable demos.
	AllowNoFsync bool
	// Timeout bounds each statement whose context has no deadline and is not marked by WithoutTimeout. 0 means 1 min.
	Timeout time.Duration
}

const (
	// DefaultConnections is the default of Options.Connections.
	DefaultConnections  = 24
	defaultTimeout      = time.Minute
	handoverConnections = 2
	// connectionLifetime makes the pool reconnect periodically, so it notices when a host name moves to another primary.
	connectionLifetime = 5 * time.Minute
)

// WithoutTimeout exempts calls, and all statements of a transaction begun with the context, from Options.Timeout.
func WithoutTimeout(ctx context.Context) context.Context { return pgconn.WithoutTimeout(ctx) }

// DB is an open ledger. It is safe for concurrent use.
type DB struct {
	// Queries runs single prepared statements and returns this package's errors. A DB method with the same name as a query
	// wraps that query.
	*db.Queries
	bulk   *bulk.Queries // the batched queries
	turns  *batch.Turns
	config pq.Config
	group  *pgconn.Group
	pool   *sql.DB
	limit  *pgconn.Limit
	// handover runs claims, loads and releases: on their own pool with Options.Handover, and otherwise it is this DB.
	handover *DB
	// sessions runs on the dedicated probe connection, so that session renewals never queue behind requests.
	sessions      *db.Queries
	close         func() error
	warnings      []string
	keysExpiredAt atomic.Int64 // Retain has deleted idempotency keys that expired up to this Unix µs; initially 0
	lists         atomic.Int32 // number of claimed guest lists
}

// minVersion is the oldest supported Postgres version, as server_version_num.
const minVersion = 140000

// Open connects to the ledger. It returns an error if the server is too old, is read-only, has fsync off, does not
// default to READ COMMITTED, or has no ledger schema.
func Open(ctx context.Context, dsn string, options Options) (*DB, error) {
	config, err := parseConfig(dsn)
	if err != nil {
		return nil, err
	}
	l := &DB{config: config, group: pgconn.NewGroup(), turns: batch.NewTurns()}
	pooled := poolOptions(config, cmp.Or(options.Timeout, defaultTimeout))
	size := cmp.Or(options.Connections, DefaultConnections)
	l.handover = l
	if options.Handover && size >= 4*handoverConnections {
		size -= handoverConnections
		l.handover = &DB{group: l.group}
		urgent := pooled
		urgent.OnFull = func() { l.limit.Yield() }
		l.handover.openPool(urgent, handoverConnections)
	}
	l.openPool(pooled, size)
	l.limit = pgconn.NewLimit(l.pool, size)
	l.bulk = bulk.New(l.Queries, l.turns)
	pooled.Probe, pooled.OnFull = true, l.limit.Yield
	probe := l.group.Open(pooled, 1)
	l.sessions = db.New(errorMapper{newStatementCache(probe, nil)})
	l.close = func() error { return errors.Join(l.pool.Close(), l.handover.pool.Close(), probe.Close()) }
	if err := l.checkServer(ctx, options); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

func (l *DB) openPool(options pgconn.Options, size int) {
	l.pool = l.group.Open(options, size)
	l.pool.SetConnMaxLifetime(connectionLifetime)
	l.Queries = db.New(errorMapper{newStatementCache(l.pool, l.group.Wait)})
}

func (l *DB) checkServer(ctx context.Context, options Options) error {
	s, err := l.SettingsOfServer(ctx)
	if errors.Is(err, pgconn.ErrStandby) && len(l.config.Multi) == 0 {
		return pgconn.ErrStandby // a configuration error, not a temporary outage
	}
	if err != nil {
		return fmt.Errorf("reach Postgres: %w", err)
	}
	switch {
	case s.Version < minVersion:
		return fmt.Errorf("the Postgres server has version %d.%d; ticketrush needs 14 or later",
			s.Version/10000, s.Version%10000)
	case s.Fsync != "on" && !options.AllowNoFsync:
		return errors.New("the Postgres server runs with fsync=off and would lose sales in a crash: turn fsync on")
	case s.Isolation != "read committed":
		return fmt.Errorf("default_transaction_isolation is %q; ticketrush needs 'read committed', because claims and "+
			"flushes must see concurrent commits", s.Isolation)
	}
	if _, err := l.CatalogVersion(ctx); err != nil {
		return err
	}
	warnings, err := l.CurrentWarnings(ctx)
	l.warnings = warnings
	return err
}

// Connections returns the group that tracks all of the ledger's Postgres connections and resets them together after a
// failure. It includes the pool and the dedicated connections for Probe, flushes and LISTEN.
func (l *DB) Connections() *pgconn.Group { return l.group }

// Turns returns the scheduler that all batched calls to this ledger share, or nil if l is nil.
func (l *DB) Turns() *batch.Turns {
	if l == nil {
		return nil
	}
	return l.turns
}

// SQL returns the connection pool, for reports and tests.
func (l *DB) SQL() *sql.DB { return l.pool }

// Close closes the pools. Callers must close their lanes themselves.
func (l *DB) Close() error { return l.close() }

// inTx runs f in a transaction.
func (l *DB) inTx(ctx context.Context, f func(tx *db.Queries) error) error {
	return l.inSQLTx(ctx, func(tx *sql.Tx) error { return f(db.New(tx)) })
}

func (l *DB) inSQLTx(ctx context.Context, f func(tx *sql.Tx) error) error {
	if err := l.group.Wait(ctx); err != nil {
		return err
	}
	tx, err := l.pool.BeginTx(ctx, nil)
	if err != nil {
		return translateError(err)
	}
	defer tx.Rollback()
	if err := f(tx); err != nil {
		return translateError(err)
	}
	return translateError(tx.Commit())
}
