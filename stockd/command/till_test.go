package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/ledger"
	"ticketrush/stockd/command/failure"
)

func TestTill(t *testing.T) {
	t.Parallel()
	owner := ledgertest.StartServer(t).DSN("postgres") // a server of its own, because the test creates roles
	db, err := ledger.Open(t.Context(), owner, ledger.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	// A cash sale and a sale on invoice, of 50.00 each. The API's tests make real ones.
	const order = "00000000-0000-0000-0000-000000000002"
	if _, err := db.SQL().ExecContext(t.Context(), `SET LOCAL session_replication_role = replica;
		INSERT INTO ledger.events(uid, slug, name, chart, state, starts_at, currency, hold_ttl_s, max_hold_ttl_s,
			limit_tid, limit_account, limit_document)
			VALUES (gen_random_uuid(), 'gala', 'Gala', 1, 'closed', now(), 'EUR', 5, 5, 0, 0, 0);
		CREATE TEMP TABLE sale ON COMMIT DROP AS SELECT lpad(n::text, 32, '0')::uuid AS id, method
			FROM unnest('{cash,invoice}'::text[]) WITH ORDINALITY x(method, n);
		INSERT INTO ledger.orders(id, event, hold, state, ver, buyer_ref, total, currency, hold_until)
			SELECT s.id, e.id, s.id, 4, 1, '', 5000, 'EUR', now() FROM sale s, ledger.events e;
		INSERT INTO ledger.payments(id, order_id, attempt, provider, provider_ref, pay_url, key, amount, currency, state)
			SELECT id, id, 1, 'desk', method, '', id, 5000, 'EUR', 'captured' FROM sale;
		INSERT INTO ledger.desk_payments SELECT id, 'Ada', method, 5000, 0, 'RE-' || method, now() FROM sale;
		UPDATE ledger.orders SET reference = 'both';
		CREATE ROLE bookkeeper LOGIN IN ROLE ledger_finance;
		CREATE ROLE auditor LOGIN IN ROLE ledger_audit;
		CREATE ROLE invoicer LOGIN IN ROLE ledger_checkout`); err != nil {
		t.Fatal(err)
	}
	setenv(t, "STOCKD_POSTGRES", owner+" user=bookkeeper")
	till := func(code int, args string, want ...string) {
		t.Helper()
		expectOutput(t, code, strings.Fields("till "+args), want...)
	}
	till(failure.Misused, "deposit 0 EUR --reference a", "must be positive")
	till(failure.Misused, "deposit 1 XXQ --reference a", "XXQ")
	till(failure.Misused, "deposit 1 EUR --reference "+strings.Repeat("a", 201), "1 to 200 characters")
	till(failure.Misused, "show --from 2030-01-02 --to 2030-01-01", "--from")
	till(failure.Failed, "deposit 1 EUR --method card --reference a", "0.00 EUR")
	till(failure.Done, "deposit 30,50 eur --reference a", "recorded: till_", "cash, 30.50 EUR")
	till(failure.Done, "deposit 30.50 EUR --reference a", "already recorded")
	till(failure.Done, "show --from 2020-01-01", "19.50", "30.50")
	till(failure.Done, "pay ord_"+order+" 20 EUR --reference b", "invoice, 20.00 EUR")
	till(failure.Done, "pay re-invoice 20 EUR --reference b", "already recorded", "ord_"+order)
	till(failure.Done, "pay 000000000002 20 EUR --reference b", "already recorded")
	till(failure.Failed, "pay both 20 EUR --reference c", "several orders")
	till(failure.Failed, "pay RE-cash 20 EUR --reference c", "no sale on invoice")
	till(failure.Failed, "pay RE-none 20 EUR --reference c", "no order has")
	till(failure.Failed, "pay ord_"+order+" 20 EUR --reference c --repayment", "overpaid")
	till(failure.Done, "invoices", "ord_"+order, "30.00")
	var deposit string
	if err := db.SQL().QueryRowContext(t.Context(), "SELECT id FROM ledger.desk_deposits").Scan(&deposit); err != nil {
		t.Fatal(err)
	}
	till(failure.Done, "reverse till_"+deposit+" --reason typo", "-30.50 EUR")
	till(failure.Done, "show --json", `"banked":0,"closing":5000`)
	checkMappingMessages(t, owner)
	checkInvoiceRole(t, owner)
	setenv(t, "STOCKD_POSTGRES", owner)

	if _, err := db.SQL().ExecContext(t.Context(), "UPDATE ledger.identity SET format_level = 1"); err != nil {
		t.Fatal(err)
	}
	till(failure.Failed, "deposit 1 EUR --reference d", "--finalize")
}

// checkMappingMessages needs a ledger with one event and with postings on 1100:desk.
func checkMappingMessages(t *testing.T, dsn string) {
	setenv(t, "STOCKD_POSTGRES", dsn+" user=auditor")
	export := func(rows string) (int, string) {
		file := filepath.Join(t.TempDir(), "accounts.csv")
		if err := os.WriteFile(file, []byte("account,target\n"+rows), 0o600); err != nil {
			t.Fatal(err)
		}
		code, _, errs := stockd(t, "export", "journal", "--accounts", file, "--out", t.TempDir())
		return code, errs
	}
	code, errs := export("1000,1\n1100:dsk,2\n1100:desk,3\n2400:1,4\n2400:99,5\n5300,6\n")
	if code != failure.Done || strings.Count(errs, "warning:") != 2 ||
		!strings.Contains(errs, "line 3: the ledger has no account 1100:dsk") ||
		!strings.Contains(errs, "line 6: the ledger has no account 2400:99") {
		t.Errorf("unknown accounts: exit code %d:\n%s", code, errs)
	}
	if code, errs = export("1000,1\n1100,\n1200,\n"); code != failure.Misused || strings.Count(errs, "\n  line ") != 2 {
		t.Errorf("two empty targets: exit code %d:\n%s", code, errs)
	}
}

func checkInvoiceRole(t *testing.T, dsn string) {
	file := filepath.Join(t.TempDir(), "issuer.txt")
	if err := os.WriteFile(file, []byte("Jazz Club"), 0o600); err != nil {
		t.Fatal(err)
	}
	issuer := []string{"invoice", "issuer", "house", "--file", file}
	setenv(t, "STOCKD_POSTGRES", dsn+" user=bookkeeper")
	expectOutput(t, failure.Failed, issuer, "role ledger_checkout")
	setenv(t, "STOCKD_POSTGRES", dsn+" user=invoicer")
	expectOutput(t, failure.Done, issuer, "Jazz Club")
	expectOutput(t, failure.Done, []string{"invoice", "make"}, "made ")
}
