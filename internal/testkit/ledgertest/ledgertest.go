// Package ledgertest provides tests with a migrated, empty ledger. Its functions skip the test under -short.
package ledgertest

import (
	"context"
	"testing"

	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/ledger/pgdev"
)

// Database returns a new ledger on the server that the tests of the package share. Migrations run once per package. The
// server has fsync off, so open the ledger with AllowNoFsync.
func Database(t testing.TB) *pgdev.Database {
	t.Helper()
	return testkit.Database(t, "migrated", migrate)
}

func migrate(ctx context.Context, dsn string) error {
	_, err := ledger.Migrate(ctx, dsn)
	return err
}

var durable = pgdev.Shared{Options: pgdev.Options{Durable: true, MaxConnections: 600}}

// Durable is like Database, on a shared server with fsync on, as the stockd program requires.
func Durable(t testing.TB) *pgdev.Database {
	t.Helper()
	testkit.NeedPostgres(t)
	return durable.Database(t, "migrated", migrate)
}

// StartServer starts a server with fsync on for this test alone, and migrates its database "postgres". That is slow, so
// use it only to stop, reconfigure or measure the server.
func StartServer(t testing.TB) *pgdev.Server {
	t.Helper()
	server := testkit.StartPostgres(t, pgdev.Options{Durable: true})
	if err := migrate(t.Context(), server.DSN("postgres")); err != nil {
		t.Fatal(err)
	}
	return server
}
