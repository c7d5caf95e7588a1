package ledgertest

import (
	"context"
	"database/sql"
	"fmt"
	"os/exec"
	"testing"

	"ticketrush/internal/testkit"
	"ticketrush/ledger/pgdev"
)

// Released is like Durable, but the last release has created the ledger, and this version has not migrated it.
func Released(t testing.TB) *pgdev.Database {
	t.Helper()
	testkit.NeedPostgres(t)
	stockd := testkit.Released(t, testkit.LastRelease, "stockd")
	return durable.Database(t, "released", func(ctx context.Context, dsn string) error {
		cmd := exec.CommandContext(ctx, stockd, "migrate")
		cmd.Env = []string{"STOCKD_POSTGRES=" + dsn}
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
}

// createRoles creates the ledger's roles, which a migration of another test may be creating too.
const createRoles = `DO $$
DECLARE
    r text;
BEGIN
    FOREACH r IN ARRAY '{stockd,checkout,finance,closer,audit}'::text[] LOOP
        BEGIN
            EXECUTE 'CREATE ROLE ledger_' || r;
        EXCEPTION WHEN duplicate_object OR unique_violation THEN NULL;
        END;
    END LOOP;
END $$`

// EmptyDurable is like Durable, but the database is empty. Its server has the ledger's roles, which a dump lacks.
func EmptyDurable(t testing.TB) *pgdev.Database {
	t.Helper()
	testkit.NeedPostgres(t)
	return durable.Database(t, "empty", func(ctx context.Context, dsn string) error {
		db, err := sql.Open("postgres", dsn)
		if err != nil {
			return err
		}
		defer db.Close()
		_, err = db.ExecContext(ctx, createRoles)
		return err
	})
}
