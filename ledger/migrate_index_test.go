package ledger_test

import (
	"testing"

	"ticketrush/ledger"
)

// A concurrent index build that fails leaves an invalid index. The retry must not take it for the replacement of the
// constraint against double reversals.
func TestRetriedMigrationRebuildsInvalidIndex(t *testing.T) {
	t.Parallel()
	dsn := database(t).DSN
	b := newBench(t, dsn)
	b.exec(`ALTER TABLE ledger.transfers ADD CONSTRAINT transfers_reverses_key UNIQUE (reverses)`)
	b.exec(`UPDATE pg_index SET indisvalid = false, indisready = false
		WHERE indexrelid = 'ledger.transfers_reverses'::regclass`)
	b.exec(`DELETE FROM goose_db_version WHERE version_id = 41`)
	if _, err := ledger.Migrate(t.Context(), dsn); err != nil {
		t.Fatal(err)
	}
	b.wantCount(1, `pg_index WHERE indexrelid = 'ledger.transfers_reverses'::regclass AND indisvalid AND indisunique`)
}
