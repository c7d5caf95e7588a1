package ledger_test

import (
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/finance"
)

// wantColumns compares some columns of an export. A row of want has their cells, separated by commas.
func (c *closer) wantColumns(o finance.ExportOptions, columns string, want ...string) {
	c.t.Helper()
	o.Format = "csv"
	rows := c.exportRows(o)
	var got []string
	for _, row := range rows[1:] {
		var cells []string
		for _, name := range strings.Fields(columns) {
			cells = append(cells, row[slices.Index(rows[0], name)])
		}
		got = append(got, strings.Join(cells, ","))
	}
	if !slices.Equal(got, want) {
		c.t.Errorf("%s of %s:\n%s\nwant\n%s", columns, o.Kind, strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func accountMap(t testing.TB, rows ...string) *finance.AccountMap {
	t.Helper()
	m, _, err := finance.ReadAccountMap(strings.NewReader("account,target,name\n" + strings.Join(rows, "\n")))
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// TestAccountingExports sells three tickets on one day and fails the capture of a fourth on the next. That day also has
// the recognition, a payout and a refund. A ticket costs 50.00 plus a fee of 3.00.
func TestAccountingExports(t *testing.T) {
	t.Parallel()
	c := newCloser(t)
	c.exec("UPDATE ledger.events SET organiser = 'arts'")
	first := c.clock.UTC().Truncate(24 * time.Hour)
	second := first.AddDate(0, 0, 1)
	c.sale(2, 0)
	c.now = c.now.Add(time.Millisecond) // orders of the same instant are exported by their random IDs
	refunded, _ := c.sale(1, 0)
	_, failed, payment, ref, _ := c.order(1)
	c.take("authorized", ref, "EUR", 5300)
	c.exec("SELECT ledger.close_open_day($1, $1, $2)", first, c.now)
	c.exec("SELECT ledger.capture_fail($1, $2, 'declined', $3)", failed, payment, c.now)
	c.recognise()
	if _, err := c.db.PayoutRecord(t.Context(), ledger.Payout{Organiser: "arts", Currency: "EUR", Amount: 4000,
		Reference: "first"}, c.now); err != nil {
		t.Fatal(err)
	}
	c.decideRefund(refunded)
	day1, day2 := first.Format(time.DateOnly), second.Format(time.DateOnly)

	c.wantColumns(finance.ExportOptions{Kind: "lines"}, "day organiser total state refund_day",
		day1+",arts,53.00,sold,", day1+",arts,53.00,sold,", day1+",arts,53.00,refunded,"+day2)
	c.wantColumns(finance.ExportOptions{Kind: "lines", From: second}, "day")
	c.wantColumns(finance.ExportOptions{Kind: "tax", Period: "day"}, "from to account sales_gross refunds_gross net",
		day1+","+day1+",2300,212.00,0.00,212.00", day2+","+day2+",2300,-53.00,53.00,-106.00")
	c.wantColumns(finance.ExportOptions{Kind: "tax", Period: "quarter", From: second, To: second}, "from to net",
		day2+","+day2+",-106.00")

	const figures = "row sold refunded sales refunds fees tax deferred recognised paid_out balance"
	event := "event,3,1,159.00,53.00,6.00,0.00,0.00,100.00,0.00,100.00"
	c.wantColumns(finance.ExportOptions{Kind: "statement"}, figures, event,
		"payout,0,0,0.00,0.00,0.00,0.00,0.00,0.00,40.00,-40.00", "total,3,1,159.00,53.00,6.00,0.00,0.00,100.00,40.00,60.00")
	c.wantColumns(finance.ExportOptions{Kind: "statement", Event: c.event}, figures, event)
	c.wantColumns(finance.ExportOptions{Kind: "statement", To: first}, "row deferred balance",
		"event,200.00,0.00", "total,200.00,0.00")
	c.wantColumns(finance.ExportOptions{Kind: "statement", Organiser: "arts", From: second.AddDate(0, 0, 1)},
		"row balance", "opening,60.00", "total,60.00")

	c.checkMappedJournal(first)
	house := c.desk
	for _, kind := range []string{"journal", "accounts", "lines", "tax", "statement"} {
		c.desk = house
		n := len(c.exportRows(finance.ExportOptions{Kind: kind, Format: "csv"})) - 1
		if lines, sheet := c.exportRows(finance.ExportOptions{Kind: kind, Format: "jsonl"}),
			c.exportRows(finance.ExportOptions{Kind: kind, Format: "xlsx"}); len(lines) != n || len(sheet) != n+1 {
			t.Errorf("%s has %d rows as CSV, %d as JSON and %d as a workbook", kind, n, len(lines), len(sheet)-1)
		}
		c.desk = house.Of("other")
		for _, row := range c.exportRows(finance.ExportOptions{Kind: kind, Format: "csv"})[1:] {
			if kind != "accounts" || strings.Contains(row[0], ":") {
				t.Errorf("%s shows %q to another organiser", kind, row)
			}
		}
		theirs := finance.ExportOptions{Kind: kind, Format: "csv", Organiser: "arts"}
		if _, err := c.desk.Export(t.Context(), theirs, io.Discard); !errors.Is(err, finance.ErrExport) {
			t.Errorf("another organiser requests %s of arts: %v", kind, err)
		}
	}
	for _, o := range []finance.ExportOptions{{Kind: "tax", Period: "week"}, {Kind: "lines", Period: "day"},
		{Kind: "tax", Accounts: accountMap(t, "1200,1")}, {Kind: "statement", Organiser: uuid.NewString()},
		{Kind: "statement", Organiser: "../arts"}, {Kind: "settlement", Organiser: "arts"}} {
		o.Format = "csv"
		if _, err := house.ExportFile(t.Context(), o, t.TempDir(), false); !errors.Is(err, finance.ErrExport) {
			t.Errorf("%+v: %v", o, err)
		}
	}
}

func (c *closer) checkMappedJournal(day time.Time) {
	t := c.t
	o := finance.ExportOptions{Kind: "journal", Format: "xlsx", From: day, To: day}
	c.wantColumns(o, "debit credit amount postings",
		"1100:sandbox,1200,159.00,2", "1200,2400:1,200.00,3", "1200,2410:1,12.00,3")

	o.Accounts = accountMap(t, "1200,1400,Debtors", "2400,9", "2400:1,0990,Deferred", "2410,0990", "1100,1400")
	c.wantColumns(o, "debit credit amount postings", "1400,0990,212.00,6")
	if got := c.exportRows(o)[1][1:5]; !slices.Equal(got, []string{"1400", "Debtors", "0990", "Deferred"}) {
		t.Errorf("the workbook has the accounts %q", got)
	}
	if m, err := c.desk.ExportFile(t.Context(), o, t.TempDir(), false); err != nil || len(m.AccountsSHA256) != 64 {
		t.Errorf("manifest %+v, %v", m, err)
	}

	dir := t.TempDir()
	o.Accounts = accountMap(t, "1200,1400", "2410,0990", "1100:stripe,1360")
	_, err := c.desk.ExportFile(t.Context(), o, dir, false)
	if files, _ := os.ReadDir(dir); !errors.Is(err, finance.ErrExport) || len(files) > 0 ||
		!strings.Contains(err.Error(), "lacks 1100:sandbox, 2400:1;") {
		t.Errorf("an incomplete mapping returns %v and leaves %v", err, files)
	}

	// A template with all targets filled in maps every account.
	var filled []string
	for _, row := range c.exportRows(finance.ExportOptions{Kind: "accounts", Format: "csv"})[1:] {
		if row[1] == "account" {
			t.Errorf("%s has no name", row[0])
		}
		filled = append(filled, row[0]+",x"+row[0])
	}
	whole := finance.ExportOptions{Kind: "journal", Format: "csv"}
	want := len(c.exportRows(whole))
	if whole.Accounts = accountMap(t, filled...); len(c.exportRows(whole)) != want {
		t.Errorf("the journal has other rows with the template %q", filled)
	}
}

// Units from before schema 16 are stored in the first category, so their area's category takes precedence.
func TestLinesUseCategoryOfArea(t *testing.T) {
	t.Parallel()
	c := newCloser(t)
	c.sale(1, 0)
	c.bypassTriggers(`INSERT INTO ledger.price_tiers(event, category, type, category_name, type_name, face, fee, tax)
		SELECT id, 7, 0, 'floor', 'adult', 5000, 300, 0 FROM ledger.events; UPDATE ledger.segments SET category = 7`)
	c.wantColumns(finance.ExportOptions{Kind: "lines"}, "category", "floor")
}
