package ledger_test

import (
	"os"
	"testing"

	"github.com/pressly/goose/v3"

	"ticketrush/internal/testkit"
	"ticketrush/ledger"
)

// A concurrent index build that fails leaves an invalid index. The retry must not take it for the replacement of the
// constraint against double reversals.
func TestRetriedMigrationRebuildsInvalidIndex(t *testing.T) {
	t.Parallel()
	dsn := testkit.EmptyDatabase(t).DSN
	db := openPlain(t, dsn)
	steps, err := goose.NewProvider(goose.DialectPostgres, db, os.DirFS("migrations"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := steps.UpTo(t.Context(), 40); err != nil {
		t.Fatal(err)
	}
	if _, err := db.Exec(`CREATE UNIQUE INDEX transfers_reverses ON ledger.transfers (reverses);
		UPDATE pg_index SET indisvalid = false, indisready = false
		 WHERE indexrelid = 'ledger.transfers_reverses'::regclass`); err != nil {
		t.Fatal(err)
	}
	if _, err := ledger.Migrate(t.Context(), dsn); err != nil {
		t.Fatal(err)
	}
	newBench(t, dsn).wantCount(1,
		`pg_index WHERE indexrelid = 'ledger.transfers_reverses'::regclass AND indisvalid AND indisunique`)
}
