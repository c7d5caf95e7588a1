package ledger

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/lib/pq"

	"ticketrush/internal/pgconn"
)

// parseConfig parses a connection string. It requires an explicit sslmode, because the driver's default differs between
// versions.
func parseConfig(dsn string) (pq.Config, error) {
	config, err := pq.NewConfig(dsn)
	if err != nil {
		return config, fmt.Errorf("the Postgres connection string is not valid: %w", err)
	}
	if !strings.Contains(dsn, "sslmode=") && os.Getenv("PGSSLMODE") == "" {
		return config, errors.New("the Postgres connection string does not set sslmode: add sslmode=verify-full, or " +
			"sslmode=disable for a Unix socket or loopback")
	}
	if config.ConnectTimeout == 0 {
		config.ConnectTimeout = 5 * time.Second
	}
	if config.ApplicationName == "" {
		config.ApplicationName = "stockd"
	}
	return config.Clone(), nil
}

// poolOptions configures all connections except the dedicated flush connections. Lock waits and idle transactions time
// out, so that a hung owner cannot block another node from claiming its partitions.
func poolOptions(config pq.Config, timeout time.Duration) pgconn.Options {
	return pgconn.Options{Config: config, Timeout: timeout, Settings: map[string]string{
		"lock_timeout":                        "2s",
		"idle_in_transaction_session_timeout": "10s",
		// Plans are cached while a sale's tables are still empty. Allow only nested index lookups, which stay fast when the
		// tables are full.
		"plan_cache_mode":  "force_generic_plan",
		"enable_seqscan":   "off",
		"enable_hashjoin":  "off",
		"enable_mergejoin": "off",
		"jit":              "off",
	}}
}

// openPool opens a pool for migrations, without a statement timeout.
func openPool(dsn string, connections int) (*sql.DB, error) {
	config, err := parseConfig(dsn)
	if err != nil {
		return nil, err
	}
	options := poolOptions(config, 0)
	options.Settings["statement_timeout"] = "0"
	return pgconn.NewGroup().Open(options, connections), nil
}

// laneSettings configures the Postgres session of a lane (flush connection). It forces generic plans, because planning
// each call would halve the throughput of small batches. Generic plans may be made while the tables are empty, so the
// settings permit only plans with one index lookup per array element. No statement in ledger.flush joins two arrays.
//
// The SELECT makes the backend keep its memory between flushes, by allocating and freeing a large block. glibc trims
// the heap above twice the size of the largest block that the process has freed. Without such a block the threshold is
// 128 kB, less than a flush uses. The calls are nested because repeat costs time for each copy, not for each byte.
const laneSettings = `SET plan_cache_mode = force_generic_plan; SET jit = off; SET search_path = ledger;
	SET enable_seqscan = off; SET enable_bitmapscan = off; SET enable_hashjoin = off; SET enable_mergejoin = off;
	SET enable_hashagg = off; SELECT octet_length(repeat(repeat('x', 8000), 1000))`

// openLane opens a flush connection and prepares its statements. Closing the returned pool closes the connection, even
// during a call.
//
// Calls have no timeout, but lock waits do. A resent batch waits for the locks of its first attempt. If that attempt is
// waiting for a standby, each resend would occupy another server connection unless it timed out.
func (l *DB) openLane(ctx context.Context, queries ...string) (_ *sql.DB, prepared []*sql.Stmt, err error) {
	if err := l.group.Wait(ctx); err != nil {
		return nil, nil, err
	}
	options := pgconn.Options{Config: l.config, OnFull: l.limit.Yield,
		FinishAbandoned: true, // otherwise a batch that is slower than the caller's timeout would restart forever
		Settings:        map[string]string{"lock_timeout": "3s", "statement_timeout": "0"}}
	options.Config.BinaryParameters = true
	pool := l.group.Open(options, 1)
	defer func() {
		if err != nil {
			_ = pool.Close()
		}
	}()
	conn, err := pool.Conn(ctx)
	if err != nil {
		return nil, nil, translateError(err)
	}
	if _, err := conn.ExecContext(ctx, laneSettings); err != nil {
		return nil, nil, translateError(err)
	}
	prepared = make([]*sql.Stmt, len(queries))
	for i, query := range queries {
		//nolint:sqlclosecheck // the statements are returned, and end with the pool
		if prepared[i], err = conn.PrepareContext(ctx, query); err != nil {
			return nil, nil, translateError(err)
		}
	}
	return pool, prepared, nil
}
