package ledger_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/ledger/db"
	"ticketrush/ledger/finance"
	"ticketrush/ledger/internal/records"
	"ticketrush/ledger/reconcile"
)

const insertAudit = `INSERT INTO ledger.audit_log(actor, action, subject) VALUES ('Ada', 'note', 'test')`

// writeRecords adds rows to every signed table. The till entries and the payout have no postings, so the day can be
// signed only with a reason.
func (c *closer) writeRecords() {
	c.t.Helper()
	order := c.refundWithCopiedReason("Zelda is ill")
	if _, err := c.db.InvoicesDue(c.t.Context(), true, c.now); err != nil {
		c.t.Fatal(err)
	}
	c.exec(`WITH sale AS (INSERT INTO ledger.desk_payments(payment, person, method, amount, waived, reference, at)
			SELECT id, 'Ada', 'cash', amount, 0, '', now() FROM ledger.payments WHERE order_id = $1),
		deposit AS (INSERT INTO ledger.desk_deposits(id, method, currency, amount, reference, actor, day, at)
			VALUES ($1, 'cash', 'EUR', 5, $1::text, 'Ada', ledger.open_day(), now())),
		paid AS (INSERT INTO ledger.desk_invoice_payments(id, order_id, currency, amount, reference, actor, day, at)
			VALUES ($1, $1, 'EUR', 5, 'r', 'Ada', ledger.open_day(), now()))
		INSERT INTO ledger.payouts(id, organiser, currency, amount, reference, actor, paid_at)
			VALUES ($1, 'arts', 'EUR', 5, $1::text, 'Ada', now())`, order)
}

// signAnyway closes, signs and publishes the open day despite discrepancies.
func (c *closer) signAnyway() string {
	c.t.Helper()
	done, _, err := c.close("a test")
	if err != nil {
		c.t.Fatal(err)
	}
	c.publish()
	return done[0].Day
}

// wantSigned checks that reconciliation and the published file both report exactly the given tables and days.
func (c *closer) wantSigned(when string, want ...string) {
	c.t.Helper()
	var got []string
	for _, b := range brokenBy(c.reconcile(reconcile.Options{}), "signed rows") {
		got = append(got, b.Row)
	}
	if !slices.Equal(got, want) {
		c.t.Errorf("%s: reconcile reports %q, want %q", when, got, want)
	}
	_, err := c.desk.CheckPublished(c.t.Context(), c.published(), c.public)
	got = regexp.MustCompile(`\w+ of day [\d-]+`).FindAllString(fmt.Sprint(err), -1)
	if !slices.Equal(got, want) || (err != nil) != (len(want) > 0) {
		c.t.Errorf("%s: the published file: %v, want %q", when, err, want)
	}
}

// bypassTriggers runs statements as a superuser who has switched the triggers off.
func (c *closer) bypassTriggers(statements string) {
	c.t.Helper()
	c.exec("SET LOCAL session_replication_role = replica; " + statements)
}

func TestSignedRowsReportTableAndDay(t *testing.T) {
	t.Parallel()
	c := newCloser(t)
	c.writeRecords()
	first := c.signAnyway()
	c.writeRecords()
	second := c.signAnyway()
	c.writeRecords()
	c.wantSigned("untouched")
	of := func(table, day string) string { return table + " of day " + day }
	open := c.clock.UTC().Format(time.DateOnly)
	forged := func(age, day string) string {
		return "INSERT INTO %s(actor, action, subject, at, signing_day) VALUES ('', '', '', now() - interval '" + age +
			"', " + day + ")"
	}
	for _, x := range []struct {
		table, change string
		want          []string
	}{
		{"invoices", "UPDATE %s SET issuer = 'x' WHERE number = 3", []string{of("invoices", second)}},
		{"payouts", "DELETE FROM %s", []string{of("payouts", first), of("payouts", second)}},
		{"desk_payments", "UPDATE %s SET method = 'card' WHERE signing_day = '$1'", []string{of("desk_payments", first)}},
		{"desk_deposits", "UPDATE %s SET at = 'infinity' WHERE day = '$1'", []string{of("desk_deposits", first)}},
		{"desk_invoice_payments", "UPDATE %s SET day = '$2' WHERE day = '$1'",
			[]string{of("desk_invoice_payments", first), of("desk_invoice_payments", second)}},
		{"order_lines", "UPDATE %s SET list_face = 9000, list_fee = 0, list_tax = 0",
			[]string{of("order_lines", first), of("order_lines", second)}},
		{"events", "UPDATE %s SET organiser = 'x'", []string{of("events", first), of("events", second)}},
		{"audit_log", `UPDATE %s SET detail = detail || '{"key": "x"}' WHERE id = 1`, []string{of("audit_log", first)}},
		{"audit_log", forged("0", "'$2'"), []string{of("audit_log", second)}},
		{"audit_log", forged("0", "NULL"), []string{of("audit_log", first)}},
		{"audit_log", forged("0", "'2999-01-01'"), []string{of("audit_log", "2999-01-01")}},
		{"audit_log", forged("2 hours", "ledger.open_day()"), []string{of("audit_log", open)}},
		{"audit_log", forged("10 minutes", "ledger.open_day()"), nil},
		{"day_closings", "UPDATE %s SET records = NULL WHERE day = '$1'", []string{of("day_closings", first)}},
		{"day_closings", "UPDATE %s SET records = replace(records, 'payouts 1', 'payouts 2') WHERE day = '$2'",
			[]string{of("day_closings", second)}},
		{"day_closing_parts", "DELETE FROM %s WHERE day = '$1'", []string{of("day_closing_parts", first)}},
	} {
		table := "ledger." + x.table
		change := strings.NewReplacer("%s", table, "$1", first, "$2", second).Replace(x.change)
		c.bypassTriggers("CREATE TABLE kept AS TABLE " + table + "; " + change)
		c.wantSigned(change, x.want...)
		c.bypassTriggers(fmt.Sprintf("DELETE FROM %s; INSERT INTO %[1]s OVERRIDING SYSTEM VALUE TABLE kept; DROP TABLE kept",
			table))
	}
	c.exec("SELECT ledger.refund_reasons_erase(ARRAY(SELECT id FROM ledger.orders))")
	if n := c.queryInt("SELECT count(*) FROM ledger.audit_log WHERE detail::text LIKE '%Zelda%'"); n > 0 {
		t.Errorf("%d reasons were not erased", n)
	}
	c.wantSigned("after an erasure")

	stripped := regexp.MustCompile(`,"records":"[^"]+"`).ReplaceAll(c.published(), nil)
	if _, err := c.desk.CheckPublished(t.Context(), stripped, c.public); err != nil ||
		bytes.Equal(stripped, c.published()) {
		t.Errorf("a file without statements: %v", err)
	}
	c.bypassTriggers("UPDATE ledger.day_closings SET records = NULL")
	if _, err := c.desk.CheckPublished(t.Context(), stripped, c.public); !errors.Is(err, finance.ErrPublished) {
		t.Errorf("statements stripped from the file and the ledger: %v", err)
	}
}

// The digest is computed as the manual specifies, whatever the session's settings.
func TestRecordDigestFormat(t *testing.T) {
	t.Parallel()
	c := newCloser(t)
	c.bypassTriggers(`INSERT INTO ledger.audit_log(at, actor, action, subject, detail, from_addr, signing_day)
		SELECT '2026-06-01 12:00:00.5Z', 'Zoë "Z"', 'a', '', '{"b":1}', '10.0.0.1', '2026-06-01' FROM generate_series(1, 600)`)
	var groups [256][][]byte
	for id := 1; id <= 600; id++ {
		h := sha256.Sum256(fmt.Appendf(nil,
			`["2026-06-01", %d, 1780315200.500000, "Zoë \"Z\"", "a", "", "{\"b\": 1}", "10.0.0.1", null]`, id))
		groups[h[0]] = append(groups[h[0]], h[:])
	}
	want := sha256.New()
	for _, g := range groups {
		if len(g) > 0 {
			slices.SortFunc(g, bytes.Compare)
			h := sha256.Sum256(bytes.Join(g, nil))
			want.Write(h[:])
		}
	}
	tx, err := c.db.SQL().BeginTx(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer tx.Rollback()
	if _, err := tx.Exec("SET LOCAL TimeZone = 'Asia/Kathmandu'; SET LOCAL DateStyle = 'German'; " +
		"SET LOCAL extra_float_digits = -5"); err != nil {
		t.Fatal(err)
	}
	got, err := db.New(tx).RecordDigests(t.Context(), 0, []string{"2026-06-01"})
	if err != nil || len(got) != 1 || got[0].Count != 600 || !bytes.Equal(got[0].Digest, want.Sum(nil)) {
		t.Errorf("%+v, %v; want %s", got, err, base64.StdEncoding.EncodeToString(want.Sum(nil)))
	}
}

// A row that is uncommitted at the close is signed with its day, and other writers continue meanwhile.
func TestSigningAwaitsRowsInFlight(t *testing.T) {
	t.Parallel()
	d := database(t)
	c := newCloserAt(t, d.DSN)
	c.desk = finance.New(loginAs(t, d, "ledger_closer"))
	node := loginAs(t, d, "ledger_stockd")
	slow, err := node.SQL().BeginTx(ledger.WithoutTimeout(t.Context()), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer slow.Rollback()
	if _, err := slow.Exec(insertAudit); err != nil {
		t.Fatal(err)
	}
	signed := make(chan error, 1)
	go func() {
		_, _, err := c.close("")
		signed <- err
	}()
	testkit.Until(t, "the closer waits", func() bool {
		return c.queryInt(`SELECT count(*) FROM pg_stat_activity
			WHERE datname = current_database() AND query LIKE '-- name: RecordWriters%'`) > 0
	})
	c.exec(insertAudit)
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if records.AwaitWriters(ctx, c.db.Queries) == nil {
		t.Error("AwaitWriters returned during a write")
	}
	if err := errors.Join(slow.Commit(), <-signed); err != nil {
		t.Fatal(err)
	}
	c.signAnyway()
	if n := c.queryInt(`SELECT count(*) FROM ledger.day_closings WHERE records LIKE '%audit_log 1 %'`); n != 2 {
		t.Errorf("%d days cover one entry each, want 2", n)
	}
	c.desk = finance.New(loginAs(t, d, "ledger_audit"))
	c.wantSigned("afterwards")
}
