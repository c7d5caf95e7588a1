//go:build compat

package ledger_test

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"testing"
	"time"

	"ticketrush/internal/testkit"
	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/ledger"
)

// During an upgrade, the last release verifies new checkpoints and may sign a day between two new ones.
func TestLastReleaseSharesThePublishedFile(t *testing.T) {
	testkit.NeedPostgres(t)
	t.Parallel()
	stockd := testkit.Released(t, testkit.LastRelease, "stockd")
	for level, finalize := range map[string]bool{"level 1": false, "finalized": true} {
		t.Run(level, func(t *testing.T) {
			t.Parallel()
			o := restoreOldLedger(t, ledgertest.EmptyDurable(t).DSN, "testdata/released/00031.sql.gz")
			c := o.migrate()
			if finalize {
				_, err := ledger.Finalize(t.Context(), o.dsn)
				noError(t, err)
			}
			c.mustClose()
			c.publish()
			o.closeWith(stockd)
			c.wantSigned("after the release's checkpoint")
			var err error
			c.clock, err = time.Parse(time.DateOnly, o.openDay())
			noError(t, err)
			c.mustClose()
			c.publish()
			c.wantSigned("after a new checkpoint")
			if out := o.run(nil, stockd, "prove", "--published", o.log, "--key", "key.pub"); !bytes.Contains(out,
				[]byte("3 checkpoints")) {
				t.Errorf("%s", out)
			}
			o.run(nil, stockd, "reconcile")
		})
	}
}

// installReleasedFunctions replaces the functions of a file with those of schema 31, until the next migration.
func (x *trade) installReleasedFunctions(file string) {
	x.t.Helper()
	source, err := zip.OpenReader(testkit.Released(x.t, testkit.ReleaseOfSchema31, "source"))
	if err != nil {
		x.t.Fatal(err)
	}
	defer source.Close()
	text, err := fs.ReadFile(source, "ledger/functions/"+file)
	if err != nil {
		x.t.Fatal(err)
	}
	x.exec(string(text))
	x.exec(`DELETE FROM ledger.function_sets`)
}

func TestMigrationReversesStoredChargebacks(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		end      func(*trade)
		breaks   []string
		balances string
	}{
		"on sale":    {func(*trade) {}, []string{"chargebacks"}, "1100=5300 2400=-5000 2410=-300"},
		"cancelled":  {(*trade).cancelEvent, []string{"chargebacks", "deferred"}, "1100=5300 2400=-5000 2410=-300"},
		"recognised": {(*trade).recognise, []string{"chargebacks"}, "1100=5300 2200=-5000 4100=-300"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dsn := database(t).DSN
			x := newCloserAt(t, dsn)
			x.installReleasedFunctions("dispute.sql")
			_, ref := x.sale(2, 0)
			x.sale(1, 0)
			x.disputeEvent(ref, "a", "lost", 10600, 1)
			c.end(x.trade)
			x.wantBreaks(c.breaks...)
			if _, _, err := x.close("the release does not have these checks"); err != nil {
				t.Fatal(err)
			}
			for range 2 {
				if _, err := ledger.Migrate(t.Context(), dsn); err != nil {
					t.Fatal(err)
				}
				x.wantBalances(c.balances)
			}
			x.wantSales(5300) // reconcile also verifies the signed day
			x.mustClose()
		})
	}
}
