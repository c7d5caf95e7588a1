package ledger_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/csv"
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"ticketrush/ledger/finance"
)

// exportRows runs an export and parses its output.
func (c *closer) exportRows(o finance.ExportOptions) [][]string {
	c.t.Helper()
	var b bytes.Buffer
	n, err := c.desk.Export(c.t.Context(), o, &b)
	if err != nil {
		c.t.Fatal(err)
	}
	if o.Format == "jsonl" {
		if got := strings.Count(b.String(), "\n"); int64(got) != n {
			c.t.Errorf("%d lines of %d rows", got, n)
		}
		for line := range strings.Lines(b.String()) {
			if !json.Valid([]byte(line)) {
				c.t.Errorf("not JSON: %s", line)
			}
		}
		return make([][]string, n)
	}
	if o.Format == "xlsx" {
		f, err := excelize.OpenReader(&b)
		if err != nil {
			c.t.Fatal(err)
		}
		defer f.Close()
		rows, err := f.GetRows(o.Kind)
		if err != nil || int64(len(rows)) != n+1 {
			c.t.Errorf("%d rows, the workbook has %d: %v", n, len(rows), err)
		}
		return rows
	}
	records, err := csv.NewReader(&b).ReadAll()
	if err != nil || int64(len(records)) != n+1 {
		c.t.Fatalf("%d rows, %d records: %v", n, len(records), err)
	}
	return records
}

func TestExport(t *testing.T) {
	t.Parallel()
	c := newCloser(t)
	order, _ := c.sale(2, 130)
	c.late(1, 90)
	c.orphan("KWD", 12345, 5, true)
	c.importLines(plain, c.lines)
	if made, err := c.db.InvoicesDue(t.Context(), true, c.now); err != nil || made != 1 {
		t.Fatalf("%d, %v", made, err)
	}
	c.mustClose()
	c.sale(1, 50)
	for _, kind := range finance.ExportKinds() {
		if slices.Contains([]string{"journal", "accounts", "lines", "tax", "statement"}, kind) {
			continue // see TestAccountingExports
		}
		table := map[string]string{"transfers": "transfers", "movements": "seat_movements", "orders": "orders",
			"settlement": "settlement_lines", "invoices": "invoices", "invoice-taxes": "invoices"}[kind]
		want := c.queryInt("SELECT count(*) FROM ledger." + table)
		if got := c.exportRows(finance.ExportOptions{Kind: kind, Format: "csv"}); len(got)-1 != want || want == 0 {
			t.Errorf("%s: %d rows, want %d", kind, len(got)-1, want)
		}
		if got := c.exportRows(finance.ExportOptions{Kind: kind, Format: "jsonl"}); len(got) != want {
			t.Errorf("%s as JSON: %d rows, want %d", kind, len(got), want)
		}
		if got := c.exportRows(finance.ExportOptions{Kind: kind, Format: "xlsx"}); len(got)-1 != want {
			t.Errorf("%s as a workbook: %d rows, want %d", kind, len(got)-1, want)
		}
	}
	transfers := c.exportRows(finance.ExportOptions{Kind: "transfers", Format: "csv"})
	if got := strings.Join(transfers[0],
		","); got != "id,day,source,leg,debit,credit,currency,amount_minor,amount,order,effective_at,recorded_at,reverses" {
		t.Errorf("header %s", got)
	}
	// Programs may read columns by position, so new ones follow the released ones.
	const released = "id,event,state,attempt,buyer_ref,currency,total_minor,total,seats,captured_minor,captured," +
		"refunded_minor,refunded,created_at,updated_at,"
	orders := c.exportRows(finance.ExportOptions{Kind: "orders", Format: "csv"})
	if got := strings.Join(orders[0], ","); !strings.HasPrefix(got, released) {
		t.Errorf("header of orders %s", got)
	}
	first := transfers[1]
	if first[2] != "order:"+order.String()+":1" || first[4] != "1200" || first[7] != "10000" || first[8] != "100.00" ||
		first[10] != c.now.UTC().Round(time.Microsecond).Format(time.RFC3339Nano) {
		t.Errorf("the first posting is %q", first)
	}
	today := c.clock.AddDate(0, 0, -1).UTC().Truncate(24 * time.Hour)
	closed := c.exportRows(finance.ExportOptions{Kind: "transfers", Format: "csv", From: today, To: today})
	if want := c.queryInt("SELECT transfers FROM ledger.day_closings"); len(closed)-1 != want ||
		len(closed) >= len(transfers) {
		t.Errorf("%d postings of the closed day, want %d", len(closed)-1, want)
	}
	if got := c.exportRows(finance.ExportOptions{Kind: "orders", Format: "csv", Event: c.event + 1}); len(got) != 1 {
		t.Errorf("%d orders of no event", len(got)-1)
	}
	if got := c.exportRows(finance.ExportOptions{Kind: "orders", Format: "csv",
		From: today.AddDate(0, 0, 2)}); len(got) != 1 {
		t.Errorf("%d orders of the future", len(got)-1)
	}
}

// A German-locale CSV file and a workbook show formatted amounts, names and local times.
func TestLocalizedExports(t *testing.T) {
	t.Parallel()
	c := newCloser(t)
	c.exec("UPDATE ledger.events SET organiser = 'jazz-club'")
	order, _ := c.sale(2, 130)
	// 7 % of 49.53 each
	c.exec("UPDATE ledger.order_lines SET face = 4700, fee = 253, tax = 347 WHERE order_id = $1", order)
	if made, err := c.db.InvoicesDue(t.Context(), true, c.now); err != nil || made != 1 {
		t.Fatalf("%d, %v", made, err)
	}
	if err := c.desk.SetDayEnd(t.Context(), finance.DayEnd{At: "04:00", Zone: "Europe/Berlin", By: "tester"}); err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	if _, err := c.desk.Export(t.Context(), finance.ExportOptions{Kind: "transfers", Format: "csv", Locale: "de-DE"},
		&b); err != nil {
		t.Fatal(err)
	}
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	at := c.now.In(berlin).Format("02.01.2006 15:04:05")
	for _, want := range []string{"\ufeffid;day;", ";1200;receivable from buyers;", ";100,00;",
		";'2400:1;\"deferred revenue of event concert (A concert, organiser jazz-club)\";", ";" + at + ";"} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("the file for Germany has no %q:\n%s", want, b.String())
		}
	}
	invoices := c.exportRows(finance.ExportOptions{Kind: "invoices", Format: "xlsx"})
	if got := strings.Join(invoices[1][:12],
		"|"); got != "JAZZ-CLUB-000001|jazz-club|1|invoice|"+order.String()+"|concert|A concert|EUR|99.06|6.94|106.00|7" {
		t.Errorf("an invoice is %s\nunder %q", got, invoices[0])
	}
}

// The tax rate is reported only if the amounts determine it.
func TestTaxRate(t *testing.T) {
	t.Parallel()
	c := newCloser(t)
	for _, x := range []struct {
		net, tax int
		want     string
	}{{4953, 347, "7"}, {4202, 798, "19"}, {5000, 275, "5.5"}, {300, 21, "7"}, {5000, 0, "0"}, {0, 0, "0"},
		{10, 1, "none"}, {0, 5, "none"}, {5000, 277, "none"}} {
		var got string
		if err := c.db.SQL().QueryRowContext(t.Context(),
			"SELECT coalesce(trim_scale(ledger.tax_rate($1, $2))::text, 'none')", x.net, x.tax).Scan(&got); err != nil ||
			got != x.want {
			t.Errorf("%d tax on %d is %s %%, want %s (%v)", x.tax, x.net, got, x.want, err)
		}
	}
}

func TestExportFile(t *testing.T) {
	t.Parallel()
	c := newCloser(t)
	c.sale(1, 0)
	closed := c.mustClose()
	dir := filepath.Join(t.TempDir(), "books")
	o := finance.ExportOptions{Kind: "transfers", Format: "csv", Event: c.event, Now: c.clock}
	m, err := c.desk.ExportFile(t.Context(), o, dir, false)
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(dir, m.File))
	if err != nil {
		t.Fatal(err)
	}
	sum := sha256.Sum256(text)
	if m.File != "transfers-event1.csv" || m.SHA256 != hex.EncodeToString(sum[:]) || m.Bytes != int64(len(text)) ||
		m.Checkpoint != closed.Checkpoint || m.Rows != closed.Transfers {
		t.Errorf("%+v", m)
	}
	var again finance.Manifest
	if text, err = os.ReadFile(filepath.Join(dir, m.File+".manifest.json")); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &again); err != nil || again != *m {
		t.Errorf("%+v, %v", again, err)
	}
	if _, err := c.desk.ExportFile(t.Context(), o, dir, false); !errors.Is(err, finance.ErrExportExists) {
		t.Errorf("overwriting an existing file: %v", err)
	}
	if _, err := c.desk.ExportFile(t.Context(), o, dir, true); err != nil {
		t.Error(err)
	}
	if found, _ := filepath.Glob(filepath.Join(dir, "*")); len(found) != 2 {
		t.Errorf("the directory contains %v", found)
	}
	today := c.clock.UTC().Truncate(24 * time.Hour)
	for name, o := range map[string]finance.ExportOptions{
		"kind":   {Kind: "people", Format: "csv"},
		"format": {Kind: "orders", Format: "xls"},
		"locale": {Kind: "orders", Format: "csv", Locale: "xx-XX"},
		"jsonl":  {Kind: "orders", Format: "jsonl", Locale: "de-DE"},
		"event":  {Kind: "settlement", Format: "csv", Event: 1},
		"range":  {Kind: "orders", Format: "csv", From: today, To: today.AddDate(0, 0, -1)},
	} {
		if _, err := c.desk.ExportFile(t.Context(), o, dir, false); !errors.Is(err, finance.ErrExport) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
