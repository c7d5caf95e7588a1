package pgconn

import (
	"context"
	"database/sql"
	"errors"
	"testing"
	"time"
)

// writes are the ways to commit a row. Each prepares what it can and returns the call that commits.
var writes = map[string]func(ctx context.Context, t *testing.T, pool *sql.DB) func() error{
	"exec": func(ctx context.Context, _ *testing.T, pool *sql.DB) func() error {
		return func() error {
			_, err := pool.ExecContext(ctx, "INSERT INTO t VALUES (1)")
			return err
		}
	},
	"prepared query": func(ctx context.Context, t *testing.T, pool *sql.DB) func() error {
		stmt, err := pool.Prepare("INSERT INTO t VALUES ($1) RETURNING n")
		must(t, err)
		t.Cleanup(func() { stmt.Close() })
		return func() error { return stmt.QueryRowContext(ctx, 1).Scan(new(int)) }
	},
	"transaction": func(ctx context.Context, t *testing.T, pool *sql.DB) func() error {
		tx, err := pool.BeginTx(ctx, nil)
		must(t, err)
		_, err = tx.Exec("INSERT INTO t VALUES (1)")
		must(t, err)
		return tx.Commit
	},
}

func TestWriteIsNotRepeated(t *testing.T) {
	t.Parallel()
	dsn, g := database(t), NewGroup()
	pool := open(t, g, dsn, Options{})
	_, err := pool.Exec("BEGIN; INSERT INTO t VALUES (1); COMMIT; SELECT pg_terminate_backend(pg_backend_pid())")
	wantErrors(t, err, ErrUnavailable)
	if n := number(t, pool, "SELECT count(*) FROM t"); n != 1 {
		t.Errorf("the row was written %d times", n)
	}
	wantEpoch(t, g, 2)
}

func TestReadOnlyErrorResetsGroup(t *testing.T) {
	t.Parallel()
	g := NewGroup()
	pool := open(t, g, database(t), Options{})
	if _, err := pool.Exec("SELECT 1/0"); err == nil || errors.Is(err, ErrUnavailable) {
		t.Errorf("an ordinary error is returned as %v", err)
	}
	exec(t, pool, "SET default_transaction_read_only = on")
	_, err := pool.Exec("INSERT INTO t VALUES (1)")
	wantErrors(t, err, ErrUnavailable, errReadOnly)
	wantEpoch(t, g, 2)
	exec(t, pool, "INSERT INTO t VALUES (1)")
}

func TestCancelledCallKeepsConnection(t *testing.T) {
	t.Parallel()
	dsn, g := database(t), NewGroup()
	g.grace = patience
	pool, observer := open(t, g, dsn, Options{}), plain(t, dsn)
	before := backend(t, pool)
	lock, err := observer.Begin()
	must(t, err)
	_, err = lock.Exec("LOCK t")
	must(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	tx, err := pool.BeginTx(ctx, nil)
	must(t, err)
	done := make(chan error)
	go func() {
		_, err := tx.ExecContext(ctx, "INSERT INTO t VALUES (1)")
		done <- err
	}()
	awaitBackends(t, observer, 1, "wait_event_type = 'Lock'")
	cancel()
	must(t, lock.Rollback())
	must(t, <-done)
	if after := backend(t, pool); after != before {
		t.Errorf("the backend changed from %d to %d", before, after)
	}
	if n := number(t, pool, "SELECT count(*) FROM t"); n != 0 {
		t.Error("the cancelled transaction was not rolled back")
	}
}

func TestDefaultTimeout(t *testing.T) {
	t.Parallel()
	pool := open(t, NewGroup(), database(t), Options{Timeout: 50 * time.Millisecond})
	_, err := pool.Exec("SELECT pg_sleep(30)")
	wantErrors(t, err, ErrUnavailable, context.DeadlineExceeded)

	const slow = "SELECT pg_sleep(0.1)"
	exec(t, pool, slow) // has its own deadline
	tx, err := pool.BeginTx(WithoutTimeout(t.Context()), nil)
	must(t, err)
	_, err = tx.Exec(slow)
	must(t, errors.Join(err, tx.Commit()))
}

func TestClosedStatementIsDeallocated(t *testing.T) {
	t.Parallel()
	pool := open(t, NewGroup(), database(t), Options{})
	stmt, err := pool.Prepare("SELECT 1")
	must(t, err)
	must(t, stmt.Close()) //nolint:sqlclosecheck // closing is what is tested
	if n := number(t, pool, "SELECT count(*) FROM pg_prepared_statements"); n != 0 {
		t.Errorf("%d statements are still prepared", n)
	}
}
