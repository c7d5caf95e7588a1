package testkit

import (
	"context"
	"testing"

	"ticketrush/ledger/pgdev"
)

// NeedPostgres skips the test under -short. Only tests that start Postgres without this package need to call it.
func NeedPostgres(t testing.TB) {
	t.Helper()
	SkipIfShort(t, "needs Postgres")
}

// Database returns a new database on a server without fsync, which the tests of the package share. The database is
// cloned from a template identified by key. The prepare function fills that template on first use.
func Database(t testing.TB, key string, prepare func(ctx context.Context, dsn string) error) *pgdev.Database {
	t.Helper()
	NeedPostgres(t)
	return pgdev.Test(t, key, prepare)
}

// EmptyDatabase returns a new database without a schema on the shared server.
func EmptyDatabase(t testing.TB) *pgdev.Database {
	t.Helper()
	return Database(t, "empty", func(context.Context, string) error { return nil })
}

// StartPostgres starts a server for this test alone, and stops it when the test ends.
func StartPostgres(t testing.TB, options pgdev.Options) *pgdev.Server {
	t.Helper()
	NeedPostgres(t)
	server, err := pgdev.Start(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Stop() })
	return server
}
