package ledger_test

import (
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pressly/goose/v3"
	"pgregory.net/rapid"

	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/ledger/finance"
)

// withdraw withdraws the named settlement file.
func (x *trade) withdraw(name string) *finance.Withdrawn {
	x.t.Helper()
	done, err := finance.New(x.db).WithdrawSettlement(x.t.Context(), name, "it was wrong", "tester")
	if err != nil {
		x.t.Fatal(err)
	}
	return done
}

// wantReconciled checks that the accounts have no discrepancy.
func (x *trade) wantReconciled(when string) {
	x.t.Helper()
	if found := x.moneyBreaks(); len(found) != 0 {
		x.t.Errorf("%s: %v", when, found)
	}
}

// A file with a wrong amount is withdrawn after its day was signed, although a payout, a dispute and a refund depend on
// its lines. The accounts reconcile before and after the corrected file arrives, and the closed day is unchanged.
func TestWrongFileIsWithdrawnAndReplaced(t *testing.T) {
	t.Parallel()
	c := newCloser(t)
	c.now = c.now.Add(-20 * 24 * time.Hour)
	c.sale(2, 130)
	_, ref := c.sale(1, 40)
	c.dispute(ref, 5300, 1500, 0, "lost")
	c.late(1, 90)
	c.settled("fee", "", "EUR", -250, 0)
	c.payout(0, 1, 2, 3, 4, 5)
	wrong := slices.Clone(c.lines)
	wrong[0].Gross += 90000
	wrong[0].Net += 90000
	wrong[0].Fee, wrong[0].Net = wrong[0].Fee+7, wrong[0].Net-7
	c.importLines(plain, wrong)
	if found := c.verdicts(); len(found) != 1 || found[wrong[0].Ref] != "amount_mismatch" {
		t.Fatalf("the wrong file gives %v", found)
	}
	if _, _, err := c.close("the bank has been asked"); err != nil {
		t.Fatal(err)
	}
	before := c.queryInt("SELECT count(*) FROM ledger.transfers")

	done := c.withdraw("june.csv")
	if done.Again || done.Ended != int64(len(wrong)) || done.Kept != 0 || done.File.WithdrawnAt == nil ||
		done.File.Reason != "it was wrong" {
		t.Errorf("%+v", done)
	}
	c.wantReconciled("withdrawn")
	if got, want := c.accounts("1000", "5100"), "1000 0, 5100 0, "; got != want {
		t.Errorf("withdrawn: %s, want %s", got, want)
	}
	if n := c.queryInt("SELECT count(*) FROM ledger.transfers WHERE reverses IS NOT NULL AND day = (SELECT day FROM " +
		"ledger.business_days WHERE closed_at IS NULL)"); n == 0 ||
		c.queryInt("SELECT count(*) FROM ledger.transfers") != before+n {
		t.Errorf("%d postings were reversed on the open day", n)
	}
	c.mustClose()
	if again := c.withdraw("june.csv"); !again.Again || again.Ended != 0 {
		t.Errorf("withdrawn twice: %+v", again)
	}

	c.importLines(plain, c.lines)
	c.wantReconciled("corrected")
	if got, want := c.accounts("5100", "1100:sandbox"), "5100 2010, 1100:sandbox 0, "; got != want {
		t.Errorf("corrected: %s, want %s", got, want)
	}
	c.mustClose()
}

// A withdrawal must identify exactly one file, which can then be imported again.
func TestWithdrawalNamesOneFile(t *testing.T) {
	t.Parallel()
	x := newTrade(t, database(t).DSN, 20*24*time.Hour)
	x.sale(1, 30)
	x.sale(1, 40)
	desk := finance.New(x.db)
	if _, err := desk.WithdrawSettlement(t.Context(), "june.csv", "x", "x"); !errors.Is(err, finance.ErrNoSettlementFile) {
		t.Errorf("a file that was never imported: %v", err)
	}
	first := x.importLines(plain, x.lines[:1])
	second := x.importLines(plain, x.lines[1:])
	if _, err := desk.WithdrawSettlement(t.Context(), "june.csv", "x", "x"); !errors.Is(err,
		finance.ErrNoSettlementFile) || !strings.Contains(err.Error(),
		fmt.Sprintf("%d or %d", first.File, second.File)) {
		t.Errorf("two files of one name: %v", err)
	}
	if done := x.withdraw(fmt.Sprint(first.File)); done.File.ID != first.File || done.Ended != 1 {
		t.Errorf("%+v", done)
	}
	if done := x.withdraw("june.csv"); done.File.ID != second.File || done.Ended != 1 {
		t.Errorf("%+v", done)
	}
	again := x.importLines(plain, x.lines[:1])
	if again.File == 0 || again.New != 1 {
		t.Errorf("the same file after its withdrawal: %+v", again)
	}
	if third := x.importLines(plain, x.lines[:1]); third.File != 0 {
		t.Errorf("the same file once more: %+v", third)
	}
	files, err := desk.SettlementFiles(t.Context())
	if err != nil || len(files) != 3 || files[0].WithdrawnAt == nil || files[0].Counts != 0 ||
		files[2].WithdrawnAt != nil || files[2].Counts != 1 {
		t.Errorf("%+v, %v", files, err)
	}
}

// Concurrent withdrawals of a file race with imports of an overlapping one. Exactly one withdrawal succeeds, and no
// line is lost or counted twice.
func TestConcurrentWithdrawals(t *testing.T) {
	t.Parallel()
	x := newTrade(t, database(t).DSN, 20*24*time.Hour)
	for range 5 {
		x.sale(1, 30)
	}
	first := x.importLines(plain, x.lines[:4])
	var all sync.WaitGroup
	var did [4]bool
	for i := range did {
		all.Go(func() {
			done, err := finance.New(x.db).WithdrawSettlement(t.Context(), fmt.Sprint(first.File), "wrong", "tester")
			did[i] = err == nil && !done.Again
			if err != nil {
				t.Error(err)
			}
		})
	}
	all.Go(func() {
		if _, err := finance.New(x.db).ImportSettlement(t.Context(),
			fileOf("july.csv", plain.file(x.lines[1:]))); err != nil {
			t.Error(err)
		}
	})
	all.Wait()
	if n := len(slices.DeleteFunc(did[:], func(b bool) bool { return !b })); n != 1 {
		t.Errorf("%d have withdrawn it", n)
	}
	if n := x.queryInt("SELECT count(*) FROM ledger.settlement_lines"); n != 4 {
		t.Errorf("%d lines count, want the 4 of july.csv", n)
	}
	if got, want := x.accounts("5100"), "5100 120, "; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// Overlapping files are imported and withdrawn in random order. The lines of the remaining files are each posted once.
func TestRemainingFilesArePostedOnce(t *testing.T) {
	t.Parallel()
	x := newTrade(t, database(t).DSN, 20*24*time.Hour)
	desk, round := finance.New(x.db), 0
	rapid.Check(t, func(rt *rapid.T) {
		round++
		lines := make([]finance.SettlementLine, 6)
		for i := range lines {
			lines[i] = finance.SettlementLine{Txn: fmt.Sprintf("r%d_%d", round, i), Category: "fee", Currency: "EUR",
				Gross: -1 << i, Net: -1 << i, At: x.now.UTC().Truncate(time.Second)}
		}
		live := map[int64][]int{} // which lines each file has
		left := func() (sum int) {
			found := map[int]bool{}
			for _, has := range live {
				for _, i := range has {
					found[i] = true
				}
			}
			for i := range found {
				sum += 1 << i
			}
			return sum
		}
		for range rapid.IntRange(2, 8).Draw(rt, "steps") {
			if len(live) > 0 && rapid.Bool().Draw(rt, "withdraw") {
				file := rapid.SampledFrom(slices.Sorted(maps.Keys(live))).Draw(rt, "file")
				if _, err := desk.WithdrawSettlement(t.Context(), fmt.Sprint(file), "wrong", "tester"); err != nil {
					rt.Fatal(err)
				}
				delete(live, file)
			} else {
				var some []finance.SettlementLine
				has := rapid.SliceOfNDistinct(rapid.IntRange(0, 5), 1, 6, rapid.ID[int]).Draw(rt, "lines")
				for _, i := range has {
					l := lines[i]
					if rapid.Bool().Draw(rt, "paid out") {
						l.Payout = "po"
					}
					some = append(some, l)
				}
				done, err := desk.ImportSettlement(t.Context(), fileOf("some.csv", plain.file(some)))
				if err != nil {
					rt.Fatal(err)
				}
				if done.File != 0 {
					live[done.File] = has
				}
			}
			posted := x.queryInt(fmt.Sprintf("SELECT coalesce(sum(CASE WHEN debit = '5100' THEN amount ELSE -amount END), 0) "+
				"FROM ledger.transfers WHERE source LIKE 'settlement:sandbox:r%d\\_%%'", round))
			counted := x.queryInt(fmt.Sprintf("SELECT coalesce(-sum(net), 0) FROM ledger.settlement_lines WHERE balance_txn "+
				"LIKE 'r%d\\_%%'", round))
			if want := left(); posted != want || counted != want {
				rt.Fatalf("%v are left: %d is posted and %d counted, want %d", live, posted, counted, want)
			}
		}
	})
}

// One balance report predates its payout, and a second one follows it. The payout adds up although the first file does
// not name it.
func TestPayoutNamedByLaterFile(t *testing.T) {
	t.Parallel()
	x := newTrade(t, database(t).DSN, 20*24*time.Hour)
	x.sale(1, 30)
	x.importLines(plain, x.lines)
	x.sale(1, 40)
	x.payout(0, 1)
	done := x.importLines(plain, x.lines)
	x.wantReconciled("the second report")
	if n := x.queryInt("SELECT count(*) FROM ledger.settlement_lines WHERE payout_ref IS NOT NULL"); n != 2 ||
		done.Lines != 3 {
		t.Errorf("%d lines know their payout", n)
	}
}

func TestFileThatContradictsItself(t *testing.T) {
	t.Parallel()
	x := newTrade(t, database(t).DSN, 20*24*time.Hour)
	x.sale(1, 30)
	if done := x.importLines(plain, append(x.lines, x.lines[0])); done.New != 1 || done.Lines != 2 {
		t.Errorf("a line that is there twice: %+v", done)
	}
	other := x.lines[0]
	other.Txn = "txn_9"
	twice := []finance.SettlementLine{other, other}
	twice[1].Gross, twice[1].Net = 1, 1-other.Fee
	_, err := finance.New(x.db).ImportSettlement(t.Context(), fileOf("july.csv", plain.file(twice)))
	if err == nil || !strings.Contains(err.Error(), `the same id "txn_9" as line 2`) || strings.Contains(err.Error(),
		"withdraw") {
		t.Errorf("%v", err)
	}
}

// Tickets are sold in EUR and settled in CHF. Payments match by the amount that the buyer paid, and both clearing
// accounts are explained.
func TestSoldInAnotherCurrency(t *testing.T) {
	t.Parallel()
	x := newTrade(t, database(t).DSN, 20*24*time.Hour)
	_, ref := x.sale(1, 0)
	back := x.late(1, 0)
	file := "balance_transaction_id,created_utc,currency,gross,fee,net,reporting_category,payment_intent_id," +
		"customer_facing_amount,customer_facing_currency\n" +
		"t1,2026-06-01 10:00:00,chf,49.50,1.00,48.50,charge," + ref + ",53.00,eur\n" +
		"t2,2026-06-01 10:00:00,chf,49.50,1.00,48.50,charge," + back + ",53.00,eur\n" +
		"t3,2026-06-02 10:00:00,chf,-49.90,0.00,-49.90,refund," + back + ",53.00,eur\n"
	if _, err := finance.New(x.db).ImportSettlement(t.Context(), fileOf("june.csv", []byte(file))); err != nil {
		t.Fatal(err)
	}
	x.wantReconciled("imported")
	if got, want := x.accounts("1100:sandbox", "1300"), "1100:sandbox 0, 1300 5300, "; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if n := x.queryInt("SELECT balance FROM ledger.v_trial_balance WHERE account = '1100:sandbox' AND currency = " +
		"'CHF'"); n != 4710 {
		t.Errorf("%d are at the bank, want 47.10 CHF", n)
	}
	x.withdraw("june.csv")
	x.wantReconciled("withdrawn")
}

// importAsOldVersion imports a charge with its fee and a payout, as versions before schema 17 do.
func importAsOldVersion(t *testing.T, db *sql.DB, name string) {
	t.Helper()
	tx, err := db.BeginTx(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer tx.Rollback()
	var file int64
	if err := tx.QueryRowContext(t.Context(),
		"SELECT ledger.settlement_file('sandbox', $1::text, sha256(convert_to($1::text, 'UTF8')), 2, 'tester')",
		name).Scan(&file); err != nil {
		t.Fatal(err)
	}
	var conflicts int
	if err := tx.QueryRowContext(t.Context(), `SELECT count(*)
		FROM ledger.settlement_take($1, '{2,3}', ARRAY[$2::text || '1', $2::text || '2'], '{fee,payout}', '{"",po_1}',
		'{"",""}', '{-100,-200}', '{0,0}', '{EUR,EUR}',
		ARRAY[now(), now()])`, file, name).Scan(&conflicts); err != nil || conflicts != 0 {
		t.Fatalf("%d conflicts, %v", conflicts, err)
	}
	if err := tx.Commit(); err != nil {
		t.Fatal(err)
	}
}

// A file that an earlier version imported can be withdrawn too.
func TestFilesOfEarlierVersions(t *testing.T) {
	t.Parallel()
	d := testkit.EmptyDatabase(t)
	db := openPlain(t, d.DSN)
	steps, err := goose.NewProvider(goose.DialectPostgres, db, os.DirFS("migrations"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := steps.UpTo(t.Context(), 14); err != nil {
		t.Fatal(err)
	}
	importAsOldVersion(t, db, "before")
	if _, err := ledger.Migrate(t.Context(), d.DSN); err != nil {
		t.Fatal(err)
	}
	x := newTrade(t, d.DSN, 0)
	x.wantReconciled("imported")
	if got, want := x.accounts("1000", "5100"), "1000 200, 5100 100, "; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if done := x.withdraw("before"); done.Ended != 2 {
		t.Errorf("%+v", done)
	}
	x.wantReconciled("withdrawn")
	if got, want := x.accounts("1000", "5100"), "1000 0, 5100 0, "; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// Several systems share a provider account and its payouts. Lines marked as another system's cause no discrepancy, and
// are posted to a separate account until the file is withdrawn.
func TestOtherSystemsInTheAccount(t *testing.T) {
	t.Parallel()
	x := newTrade(t, database(t).DSN, 20*24*time.Hour)
	_, ref := x.sale(2, 50)
	report := "balance_transaction_id,created_utc,currency,gross,fee,net,reporting_category,automatic_payout_id," +
		"payment_intent_id,payment_metadata[ticketrush_cluster]\n" +
		// ours, though its metadata is missing
		"txn_1,2026-06-03 10:00:00,eur,106.00,0.50,105.50,charge,po_1," + ref + ",\n" +
		"txn_2,2026-06-03 11:00:00,eur,20.00,0.40,19.60,charge,po_1,pi_shirt,\n" +
		"txn_3,2026-06-04 11:00:00,eur,-5.00,0.00,-5.00,refund,po_1,pi_shirt,\n" +
		"txn_4,2026-06-04 12:00:00,eur,30.00,0.60,29.40,charge,po_1,pi_club,club\n" +
		"txn_5,2026-06-05 00:00:00,eur,-149.50,0.00,-149.50,payout,,po_1,\n"
	file := fileOf("balance.csv", []byte(report))
	file.Cluster = "theatre"
	for _, when := range []string{"imported", "imported anew"} {
		done, err := finance.New(x.db).ImportSettlement(t.Context(), file)
		if err != nil || done.Others != 3 {
			t.Fatalf("%s: %+v, %v", when, done, err)
		}
		x.wantReconciled(when)
		if owed := x.queryInt("SELECT -balance FROM ledger.v_trial_balance WHERE account = '1400'"); owed != 4400 {
			t.Errorf("%s: %d are of other systems, want 4400", when, owed)
		}
		x.withdraw("balance.csv")
		x.wantReconciled(when + " and withdrawn")
		if owed := x.queryInt("SELECT balance FROM ledger.v_trial_balance WHERE account = '1400'"); owed != 0 {
			t.Errorf("%s and withdrawn: %d are left", when, owed)
		}
	}
	// An unknown payment that is marked with this cluster's name remains a discrepancy. Without a name, its origin cannot
	// be determined.
	file.Cluster = "club"
	if done, err := finance.New(x.db).ImportSettlement(t.Context(), file); err != nil || done.Others != 2 {
		t.Fatalf("as the club: %+v, %v", done, err)
	}
	if found := x.moneyBreaks()["settlement"]; len(found) != 1 || !strings.Contains(found[0].Text, "missing in ledger") {
		t.Errorf("a lost payment of ours: %v", found)
	}
}
