package ledger_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"ticketrush/ledger"
	"ticketrush/ledger/finance"
)

// queryTexts returns the values of a query with one column.
func queryTexts(t *testing.T, db *ledger.DB, query string, args ...any) (texts []string) {
	t.Helper()
	rows, err := db.SQL().QueryContext(t.Context(), query, args...)
	if err != nil {
		t.Fatalf("%s: %v", query, err)
	}
	defer rows.Close()
	for rows.Next() {
		var text string
		if err := rows.Scan(&text); err != nil {
			t.Fatalf("%s: %v", query, err)
		}
		texts = append(texts, text)
	}
	if err := rows.Err(); err != nil {
		t.Fatalf("%s: %v", query, err)
	}
	return texts
}

// operationalTables matches the tables that hold neither money nor stock. All others need comments, including new ones.
const operationalTables = `^(api_keys|catalog_version|charts|checkins|code_batches|codes|contacts|event_changes` +
	`|event_pictures|feed.*|flush_conflicts|function_sets|guests|idempotency|identity|key_origins|limits_key|loss_.*` +
	`|mail.*|outbox|part|part_epochs|payment_event_bodies|quota|room.*|sandbox_.*|sess|ticket_.*|waitlist)$`

func TestSchemaComments(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	for _, name := range queryTexts(t, b.db, `
		WITH documented AS (
		    SELECT oid, relname FROM pg_class WHERE relnamespace = 'ledger'::regnamespace AND NOT relispartition
		       AND (relkind IN ('r', 'p') AND relname !~ $1
		            OR relname IN ('v_accounts', 'v_orders', 'v_postings', 'v_ticket_lines')))
		SELECT relname::text FROM documented WHERE obj_description(oid, 'pg_class') IS NULL
		 UNION ALL
		SELECT d.relname || '.' || a.attname FROM documented d JOIN pg_attribute a ON a.attrelid = d.oid
		 WHERE a.attnum > 0 AND NOT a.attisdropped AND col_description(d.oid, a.attnum) IS NULL`, operationalTables) {
		t.Errorf("ledger.%s has no comment", name)
	}
}

// The audit role can read every view and run the manual's examples, and the views agree with the tables.
func TestAnalystViews(t *testing.T) {
	t.Parallel()
	d := database(t)
	c := newCloserAt(t, d.DSN)
	c.sale(1, 0)
	refunded, _ := c.sale(2, 0)
	c.decideRefund(refunded, seatID(1))
	_, ref := c.sale(3, 0)
	c.dispute(ref, 3*5300, 0, 0, "lost")
	c.order(1) // never paid
	c.recognise()
	audit := loginAs(t, d, "ledger_audit")

	manual, err := os.ReadFile("../docs/finance/sql.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, view := range queryTexts(t, c.db, "SELECT viewname FROM pg_views WHERE schemaname = 'ledger'") {
		queryTexts(t, audit, "SELECT v::text FROM (SELECT * FROM ledger."+view+") v")
		if !strings.Contains(string(manual), "`"+view+"`") {
			t.Errorf("docs/finance/sql.md lacks the view %s", view)
		}
	}
	examples := regexp.MustCompile("(?s)```sql\n(.*?);\n```").FindAllSubmatch(manual, -1)
	if len(examples) == 0 {
		t.Error("the manual has no examples")
	}
	for _, example := range examples {
		if len(queryTexts(t, audit, "SELECT x::text FROM ("+string(example[1])+") x")) == 0 {
			t.Errorf("the example returns no rows: %s", example[1])
		}
	}

	for _, pair := range [][2]string{
		{"(count(*), sum(total)) FROM ledger.v_orders", "(count(*), sum(total)) FROM ledger.orders"},
		{"sum(face + fee + tax) FROM ledger.v_orders", "sum(total) FROM ledger.orders"},
		{"(sum(total), sum(refunded + charged_back)) FROM ledger.v_orders WHERE paid_at IS NOT NULL",
			"(sum(sold), sum(refunded)) FROM ledger.v_sales_postings"},
		{"(sum(total), sum(total) FILTER (WHERE status <> 'sold')) FROM ledger.v_ticket_lines",
			"(sum(sold), sum(refunded)) FROM ledger.v_sales_postings"},
		{"(sum(refunded), sum(charged_back)) FROM ledger.v_orders", "(5300, 15900)"},
		{"string_agg(status, ' ' ORDER BY status) FROM ledger.v_ticket_lines",
			"'charged_back charged_back charged_back refunded sold sold'"},
		{"count(*) FROM ledger.v_ticket_lines WHERE num_nulls(event, section, seat, category, type, sold_at) = 0 " +
			"AND (ended_at IS NULL) = (status = 'sold')", "6"},
		{"(count(debit_name || credit_name), sum(amount)) FROM ledger.v_postings",
			"(count(*), sum(amount)) FROM ledger.transfers"},
		{"string_agg(DISTINCT event, ' ') FROM ledger.v_postings WHERE cause = 'event'", "'concert'"},
		{"name FROM ledger.v_accounts WHERE account = '1200'", "'receivable from buyers'"},
	} {
		got := queryTexts(t, audit, "SELECT (SELECT "+pair[0]+")::text")[0]
		if want := queryTexts(t, c.db, "SELECT (SELECT "+pair[1]+")::text")[0]; got != want {
			t.Errorf("%s: got %s, want %s", pair[0], got, want)
		}
	}

	names := map[string]bool{}
	for _, row := range c.exportRows(finance.ExportOptions{Kind: "movements", Format: "csv"}) {
		names[strings.Join(row[len(row)-3:], " ")] = true
	}
	if !names["hold available held"] || !names["pin held paying"] || !names["sell paying sold"] {
		t.Errorf("the movements export has the names %v", names)
	}
}
