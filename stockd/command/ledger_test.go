package command

import (
	"database/sql"
	"strings"
	"testing"

	"ticketrush/internal/testkit"
	"ticketrush/ledger/pgdev"
	"ticketrush/stockd/command/failure"
)

// TestMigrateCommand checks that --dry-run lists pending migrations without applying them and signals them in its exit
// code, and that errors include a remedy.
func TestMigrateCommand(t *testing.T) {
	t.Parallel()
	server := testkit.StartPostgres(t, pgdev.Options{Durable: true})
	exec := func(statement string) {
		t.Helper()
		if err := server.Exec(t.Context(), "postgres", statement); err != nil {
			t.Fatal(err)
		}
	}
	dsn := server.DSN("postgres")
	setenv(t, "STOCKD_POSTGRES", dsn)
	for range 2 {
		expectOutput(t, failure.Failed, []string{"migrate", "--dry-run"}, "would apply 00001_core.sql\n",
			"would apply 00013_roles.sql\n", "nothing was touched")
	}
	exec("CREATE ROLE nobody_much LOGIN")
	setenv(t, "STOCKD_POSTGRES", strings.Replace(dsn, "user=postgres", "user=nobody_much", 1))
	expectOutput(t, failure.Missing, []string{"migrate"}, "may not migrate the ledger",
		"connect as the owner of the database")
	setenv(t, "STOCKD_POSTGRES", dsn)
	expectOutput(t, failure.Missing, []string{"reconcile"}, "stockd migrate")
	expectOutput(t, failure.Done, []string{"migrate"}, "applied 00001_core.sql\n", "applied 00013_roles.sql\n")
	for _, args := range [][]string{{"migrate"}, {"migrate", "--dry-run"}} {
		expectOutput(t, failure.Done, args, "the schema is up to date")
	}
	db, err := sql.Open("postgres", dsn)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.ExecContext(t.Context(),
		"INSERT INTO goose_db_version(version_id, is_applied) VALUES (90210, true)"); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"migrate"}, {"migrate", "--dry-run"}} {
		expectOutput(t, failure.Missing, args, "newer than this program", "step 90210", "run the program that made it")
	}
}
