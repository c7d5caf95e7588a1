package pgconn

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/lib/pq"

	"ticketrush/internal/pgtest"
	"ticketrush/internal/testkit"
)

const createTable = "CREATE TABLE t (n int)"

// patience bounds what must happen eventually.
const patience = time.Minute

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func within(t *testing.T, timeout time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	t.Cleanup(cancel)
	return ctx
}

// database returns the connection string of a database with the table t, on a shared server.
func database(t *testing.T) string {
	t.Helper()
	d := testkit.EmptyDatabase(t)
	exec(t, plain(t, d.DSN), createTable)
	return d.DSN
}

// primary starts a server for one test, with the table t, and returns its connection string too.
func primary(t *testing.T) (*pgtest.Server, string) {
	t.Helper()
	testkit.NeedPostgres(t)
	server, err := pgtest.Start(t.Context())
	must(t, err)
	t.Cleanup(func() { server.Close() })
	must(t, server.Exec(t.Context(), "postgres", createTable))
	return server, pgtest.DSN("postgres", server.Addr())
}

// plain opens a pool outside any group.
func plain(t *testing.T, dsn string) *sql.DB {
	t.Helper()
	pool, err := sql.Open("postgres", dsn)
	must(t, err)
	t.Cleanup(func() { pool.Close() })
	return pool
}

func configOf(t *testing.T, dsn string) pq.Config {
	t.Helper()
	config, err := pq.NewConfig(dsn)
	must(t, err)
	return config
}

// open opens a pool of one connection.
func open(t *testing.T, g *Group, dsn string, options Options) *sql.DB {
	t.Helper()
	options.Config = configOf(t, dsn)
	pool := g.Open(options, 1)
	t.Cleanup(func() { pool.Close() })
	return pool
}

func exec(t *testing.T, pool *sql.DB, statement string, args ...any) {
	t.Helper()
	_, err := pool.ExecContext(within(t, patience), statement, args...)
	must(t, err)
}

func number(t *testing.T, pool *sql.DB, query string, args ...any) (n int) {
	t.Helper()
	must(t, pool.QueryRowContext(within(t, patience), query, args...).Scan(&n))
	return n
}

func backend(t *testing.T, pool *sql.DB) int {
	t.Helper()
	return number(t, pool, "SELECT pg_backend_pid()")
}

// awaitBackends polls until n backends of the observer's database match a condition.
func awaitBackends(t *testing.T, observer *sql.DB, n int, condition string, args ...any) {
	t.Helper()
	query := "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND " + condition
	testkit.Poller{Timeout: patience}.Until(t, fmt.Sprintf("%d backends with %s", n, condition), func() bool {
		return number(t, observer, query, args...) == n
	})
}

func wantErrors(t *testing.T, err error, all ...error) {
	t.Helper()
	for _, want := range all {
		if !errors.Is(err, want) {
			t.Errorf("the error is %v, want %v", err, want)
		}
	}
}

func wantEpoch(t *testing.T, g *Group, want uint64) {
	t.Helper()
	if got := g.State().Epoch; got != want {
		t.Errorf("the epoch is %d, want %d (last cause: %v)", got, want, g.Cause())
	}
}

// listen runs a listener until the test ends. The channel receives "connected" and the payloads.
func listen(t *testing.T, g *Group, dsn string) <-chan string {
	events, done := make(chan string, 1000), make(chan error)
	options := Options{Config: configOf(t, dsn)}
	go func() {
		done <- g.Listen(t.Context(), options, "news", func() { events <- "connected" }, func(p string) { events <- p })
	}()
	t.Cleanup(func() { must(t, <-done) })
	return events
}

// wantEvent waits for less than listenSilence, after which the listener would find a missed notification anyway.
func wantEvent(t *testing.T, events <-chan string, want string) {
	t.Helper()
	select {
	case got := <-events:
		if got != want {
			t.Fatalf("the listener reported %q, want %q", got, want)
		}
	case <-time.After(listenSilence - time.Second):
		t.Fatalf("the listener did not report %q", want)
	}
}
