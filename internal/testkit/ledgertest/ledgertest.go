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
	return testkit.Database(t, "migrated", func(ctx context.Context, dsn string) error {
		_, err := ledger.Migrate(ctx, dsn)
		return err
	})
}

// StartServer starts a server with fsync on for this test alone, as the stockd program requires. The ledger is in the
// database "postgres".
func StartServer(t testing.TB) *pgdev.Server {
	t.Helper()
	server := testkit.StartPostgres(t, pgdev.Options{Durable: true})
	if _, err := ledger.Migrate(t.Context(), server.DSN("postgres")); err != nil {
		t.Fatal(err)
	}
	return server
}
