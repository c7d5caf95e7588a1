package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/stockd/command/failure"
)

// useEmptyLedger creates an empty ledger, points the commands at it, and returns its connection string.
func useEmptyLedger(t *testing.T) string {
	t.Helper()
	dsn := ledgertest.Durable(t).DSN
	setenv(t, "STOCKD_POSTGRES", dsn)
	return dsn
}

// expectOutput runs a command and checks its exit code and that its output contains each of want.
func expectOutput(t *testing.T, code int, args []string, want ...string) string {
	t.Helper()
	got, out, errs := stockd(t, args...)
	for _, w := range append(want, "") {
		if got != code || !strings.Contains(out+errs, w) {
			t.Errorf("stockd %s: exit code %d, want %d and %q:\n%s%s", strings.Join(args, " "), got, code, w, out, errs)
		}
	}
	return out
}

func TestSettlementImport(t *testing.T) {
	t.Parallel()
	useEmptyLedger(t)
	const header = "txn,category,ref,gross,fee,currency,at\n"
	june := write(t, "june.csv", header+"t1,charge,pi_1,12.00,0.30,EUR,2026-06-01\nt2,fee,,-1.50,0,EUR,2026-06-02\n")
	expectOutput(t, failure.Done, []string{"settlement", "import", june}, "june.csv of sandbox: 2 lines, 2 of them new",
		"charge     EUR      1 lines  gross        12.00  fee       0.30  net        11.70")
	expectOutput(t, failure.Done, []string{"settlement", "import", june},
		"june.csv was imported before, as june.csv by ", "nothing to do")
	july := write(t, "july.csv", header+"t2,fee,,-1.50,0,EUR,2026-06-02\nt3,charge,pi_3,5.00,x,EUR,2026-07-01\n")
	expectOutput(t, failure.Failed, []string{"settlement", "import", july},
		`july.csv: line 3, column fee: "x" is not a number`, "nothing was imported")
	expectOutput(t, failure.Misused, []string{"settlement", "import", "/nowhere.csv"}, "/nowhere.csv")
	expectOutput(t, failure.Misused, []string{"settlement", "import", june, "--provider", "paypal"}, "paypal")
	expectOutput(t, failure.Failed, []string{"reconcile"},
		"payment sandbox pi_1: missing in ledger: the provider settled it, and the ledger knows no such payment",
		"settled 12.00 EUR; june.csv line 2)")
	fixed := write(t, "fixed.csv", header+"t2,fee,,-1.50,0,EUR,2026-06-02\nt1,charge,pi_1,13.00,0.30,EUR,2026-06-01\n")
	expectOutput(t, failure.Failed, []string{"settlement", "import", fixed},
		`line 3 has the same id "t1" as line 2 of june.csv`,
		"stockd settlement withdraw 1 --reason")
	stripe := write(t, "stockd.toml", "stripe = true\n")
	shared := write(t, "shared.csv",
		"balance_transaction_id,created_utc,currency,gross,fee,net,reporting_category,payment_intent_id,"+
			"payment_metadata[ticketrush_cluster]\n"+
			"txn_1,2026-06-01 10:00:00,eur,20.00,0.40,19.60,charge,pi_8,club\ntxn_2,2026-06-01 "+
			"10:00:00,eur,20.00,0.40,19.60,charge,pi_9,ticketrush\n")
	expectOutput(t, failure.Done, []string{"settlement", "import", shared, "--config", stripe}, "2 of them new",
		"of other systems in the account, posted to 1400: 1")
	expectOutput(t, failure.Misused, []string{"settlement", "import", fixed, "--config", stripe},
		"--provider stripe or --provider sandbox")
	expectOutput(t, failure.Misused, []string{"settlement", "import", june, "--time-zone", "Berlin"}, "Europe/Berlin")
}

func TestSettlementWithdraw(t *testing.T) {
	t.Parallel()
	useEmptyLedger(t)
	expectOutput(t, failure.Done, []string{"settlement", "list"}, "nothing was imported yet")
	expectOutput(t, failure.Failed, []string{"settlement", "sample"}, "the sandbox bank has settled nothing")
	june := write(t, "june.csv", "txn,category,ref,gross,fee,currency,at\nt1,charge,pi_1,12.00,0.30,EUR,2026-06-01\n"+
		"t2,fee,,-1.50,0,EUR,2026-06-02\n")
	expectOutput(t, failure.Done, []string{"settlement", "import", june}, "2 of them new")
	expectOutput(t, failure.Misused, []string{"settlement", "withdraw", "june.csv"}, "--reason")
	expectOutput(t, failure.Misused, []string{"settlement", "withdraw", "july.csv", "--reason", "x"},
		"stockd settlement list")
	expectOutput(t, failure.Done, []string{"settlement", "withdraw", june, "--reason", "a typing mistake"},
		"withdrawn: june.csv (1) of sandbox; 2 lines count no more")
	expectOutput(t, failure.Done, []string{"settlement", "withdraw", "1", "--reason", "again"},
		"june.csv (1) was withdrawn before", "nothing to do")
	expectOutput(t, failure.Done, []string{"reconcile"})
	expectOutput(t, failure.Done, []string{"settlement", "list"}, "june.csv", ": a typing mistake")
	expectOutput(t, failure.Done, []string{"settlement", "list", "--json"}, `"reason": "a typing mistake"`)
	expectOutput(t, failure.Done, []string{"settlement", "import", june}, "2 of them new")
}

func TestRefundCommand(t *testing.T) {
	t.Parallel()
	useEmptyLedger(t)
	expectOutput(t, failure.Done, []string{"refund", "list"}, "none")
	expectOutput(t, failure.Done, []string{"refund", "list", "--json"}, "[]")
	expectOutput(t, failure.Misused, []string{"refund", "assign", "re_1"}, "--seat", "--reason")
	expectOutput(t, failure.Misused, []string{"refund", "assign", "re_1", "--reason", "goodwill"}, "stockd refund list")
}

func TestCloseDayAndProve(t *testing.T) {
	t.Parallel()
	useEmptyLedger(t)
	dir := t.TempDir()
	key, file, proof := filepath.Join(dir, "closer.key"), filepath.Join(dir, "checkpoints.jsonl"),
		filepath.Join(dir, "proof.json")
	expectOutput(t, failure.Done, []string{"keys", "closer", "--out", key}, "closer.key; keep it secret",
		"closer.key.pub; give it to everybody")
	expectOutput(t, failure.Misused, []string{"keys", "closer", "--out", key + "2", "--name", "a b"}, "no spaces")
	june := write(t, "june.csv", "txn,category,ref,gross,fee,currency,at\nt2,fee,,-1.50,0,EUR,2026-06-02\n")
	expectOutput(t, failure.Done, []string{"settlement", "import", june}, "1 of them new")
	expectOutput(t, failure.Failed, []string{"prove", "1"},
		"transfer 1: its business day is not signed yet: run stockd close-day first")
	today := time.Now().UTC().Format(time.DateOnly)
	closing := []string{"close-day", "--key", key, "--publish", file}
	expectOutput(t, failure.Misused, closing, "has not ended", "--day "+today)
	expectOutput(t, failure.Misused, append(closing, "--day", "soon"), `--day "soon" is not a date`)
	expectOutput(t, failure.Missing, []string{"close-day", "--key", "/nowhere", "--publish", file}, "stockd keys closer")
	expectOutput(t, failure.Misused, []string{"close-day", "--key", key + ".pub", "--publish", file}, "not the .pub")
	expectOutput(t, failure.Done, append(closing, "--day", today), "signed "+today+": 1 postings, 1 in the tree",
		"published 1 checkpoints", "ticketrush-ledger\n1\n", "breaks 0\n", "\u2014 ticketrush-ledger ")
	expectOutput(t, failure.Done, append(closing, "--day", today), "has it already")
	out := expectOutput(t, failure.Done, []string{"prove", "1"}, `"source": "settlement:sandbox:t2"`, `"amount": "1.50"`)
	if err := os.WriteFile(proof, []byte(out), 0o600); err != nil {
		t.Fatal(err)
	}
	expectOutput(t, failure.Done, []string{"prove", "--published", file, "--key", key + ".pub"},
		"the ledger is what was published: 1 checkpoints")
	expectOutput(t, failure.Done, []string{"prove", "--between", today + "," + today}, `"older"`)
	books := filepath.Join(dir, "books")
	expectOutput(t, failure.Done, []string{"export", "transfers", "--day", today, "--out", books},
		"transfers-"+today+".csv: 1 rows", "sha256 ")
	expectOutput(t, failure.Misused, []string{"export", "transfers", "--day", today, "--out", books},
		"exists already", "--force")
	expectOutput(t, failure.Done, []string{"export", "settlement", "--format", "jsonl", "--out", books},
		"settlement.jsonl: 1 rows")
	expectOutput(t, failure.Misused, []string{"export", "orders", "--day", today, "--from", today, "--out", books},
		"either --day, or --from and --to")
	expectOutput(t, failure.Misused, []string{"export", "orders", "--from", "soon", "--out", books},
		`"soon" is not a date`)
	expectOutput(t, failure.Misused, []string{"export", "orders", "--event", "gala", "--out", books},
		"no event with this slug")
	expectOutput(t, failure.Misused, []string{"export", "orders"}, "--out")
	expectOutput(t, failure.Misused, []string{"export", "people", "--out", books}, "people")
	expectOutput(t, failure.Done, []string{"export", "settlement", "--format", "xlsx", "--out", books},
		"settlement.xlsx: 1 rows")
	expectOutput(t, failure.Done, []string{"export", "settlement", "--locale", "de-DE", "--force", "--out", books},
		"settlement.csv: 1 rows")
	expectOutput(t, failure.Misused, []string{"export", "settlement", "--locale", "xx", "--force", "--out", books},
		`no locale "xx"`)
	checkBusinessDay(t)
	setenv(t, "STOCKD_POSTGRES", "") // verifying a proof must not need a database
	expectOutput(t, failure.Done, []string{"prove", "--verify", proof, "--key", key + ".pub"},
		"posting 1 (settlement:sandbox:t2, 1.50 EUR from 5100 to 1100:sandbox) is leaf 0 of the 1 that ticketrush-ledger "+
			"signed with "+today)
	forged := write(t, "forged.json", strings.Replace(out, `"5100"`, `"1000"`, 1))
	expectOutput(t, failure.Failed, []string{"prove", "--verify", forged, "--key", key + ".pub"},
		"the proof does not hold")
	expectOutput(t, failure.Misused, []string{"prove", "--verify", june, "--key", key + ".pub"},
		"not a proof as stockd prove prints it")
	expectOutput(t, failure.Misused, []string{"prove"}, "specify exactly one of")
	expectOutput(t, failure.Misused, []string{"prove", "--verify", proof}, "need --key")
}
