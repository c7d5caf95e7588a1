package finance

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/google/uuid"
	"github.com/lib/pq"

	"ticketrush/ledger/db"
	"ticketrush/ledger/money"
)

// Table is a table of the finance page. Cells are text; amounts are in major units, with their currency in the row.
type Table struct {
	ID      string     `json:"id"`
	Title   string     `json:"title"`
	Columns []string   `json:"columns"`
	Rows    [][]string `json:"rows"`
	// Leads holds, for each row, the argument for Service.Detail that shows its record: "order ID", "payment PROVIDER REF"
	// or "series NAME".
	Leads   []string `json:"leads,omitempty"`
	More    bool     `json:"more,omitempty"`    // some rows are not shown
	Amounts []int    `json:"amounts,omitempty"` // indexes of the columns with amounts
}

// Sale holds the amounts sold and refunded in one time interval. The At field is the start of the interval. The
// refunded amount includes lost disputes.
type Sale struct {
	At       time.Time `json:"at"`
	Currency string    `json:"currency"`
	Sold     int64     `json:"sold_minor"`
	Refunded int64     `json:"refunded_minor"`
}

// Overview is the content of the finance page.
type Overview struct {
	At        time.Time      `json:"at"`
	Tables    []Table        `json:"tables"`
	Sales     []Sale         `json:"sales"`
	WidthS    int64          `json:"sales_width_s"` // length of the intervals in seconds
	Exponents map[string]int `json:"exponents"`     // decimal digits of each currency
}

// ErrNoDetail means that the ledger has nothing with this name or number.
var ErrNoDetail = errors.New("no order, payment or series of invoices that the ledger knows")

// pageRows is the maximum number of rows in a table on the page.
const pageRows = 100

// overviewTable is a table of the overview, with its query and arguments.
type overviewTable struct {
	id, title, query string
	args             []any
}

// tables returns the tables of the finance page's overview. Most of them cover the whole ledger, so a service that is
// restricted to one organiser returns only that organiser's balance and invoices.
func (d *Service) tables() []overviewTable {
	limit := []any{pageRows + 1}
	series := overviewTable{"series", "Invoices", db.FinanceInvoiceSeries, []any{d.organiser, pageRows + 1}}
	if d.organiser != "" {
		owed := overviewTable{"organiser", "What was earned, and what is owed", db.FinanceOrganiser, []any{d.organiser}}
		return []overviewTable{owed, series}
	}
	return []overviewTable{
		{"days", "Business days", db.FinanceDays, limit},
		{"settlement", "Settlement breaks", db.FinanceSettlementBreaks, limit},
		{"orders", "Payment mismatches", db.FinanceOrderBreaks, limit},
		{"elsewhere", "Refunds made at the provider: what were they for?", db.FinanceRefundsElsewhere, limit},
		{"unpaid", "Refunds that the provider has not sent", db.FinanceRefundsUnpaid, limit},
		{"seats", "Seat mismatches", db.FinanceSeatBreaks, limit},
		{"invoices", "Missing or mismatched invoices", db.FinanceInvoiceBreaks, limit},
		{"external", "Refunds that the shop owes for external payments", db.FinanceRefundsExternal, limit},
		{"clearing", "Clearing accounts", db.FinanceClearing, limit},
		{"till", "Box office takings", db.FinanceTillBalances, limit},
		{"owed", "Open sales on invoice", db.FinanceOpenInvoices, limit},
		{"banked", "Deposits and invoice payments", db.FinanceBankEntries, limit},
		{"trial", "Trial balance", db.FinanceTrialBalance, limit},
		series,
	}
}

// Overview reads the content of the page in one snapshot. On a large ledger it takes seconds.
func (d *Service) Overview(ctx context.Context, now time.Time) (*Overview, error) {
	o := &Overview{At: now.UTC(), Sales: []Sale{}, Exponents: map[string]int{}}
	err := d.onSnapshot(ctx, func(tx *sql.Tx) error {
		for _, t := range d.tables() {
			table, err := readTable(ctx, tx, t.id, t.title, t.query, t.args...)
			if err != nil {
				return err
			}
			o.Tables = append(o.Tables, *table)
		}
		span, err := db.New(tx).FinanceSpan(ctx, d.organiser)
		if err != nil {
			return err
		}
		o.WidthS = saleWidth(span)
		sales, err := d.sales(ctx, tx, o.WidthS)
		for _, s := range sales {
			o.Sales = append(o.Sales, Sale{At: time.Unix(s.At, 0).UTC(), Currency: s.Currency,
				Sold: s.Sold, Refunded: s.Refunded})
			if e, err := money.Exponent(s.Currency); err == nil {
				o.Exponents[s.Currency] = e
			}
		}
		return err
	})
	return o, err
}

// sales returns the sales totals per interval. The width parameter is the interval in seconds; daily intervals follow
// business days.
func (d *Service) sales(ctx context.Context, tx *sql.Tx, width int64) ([]db.FinanceSalesRow, error) {
	if width < 24*3600 {
		return db.New(tx).FinanceSales(ctx, width, d.organiser)
	}
	days, err := db.New(tx).FinanceSalesByDay(ctx, d.organiser)
	rows := make([]db.FinanceSalesRow, len(days))
	for i, x := range days {
		rows[i] = db.FinanceSalesRow(x)
	}
	return rows, err
}

// saleWidth returns the interval, in seconds, that limits the sales graph to a few hundred points.
func saleWidth(span int64) int64 {
	for _, w := range []int64{1, 10, 60, 600, 3600, 6 * 3600} {
		if span/w <= 300 {
			return w
		}
	}
	return 24 * 3600
}

// Detail returns the tables that describe one record. For an order or a payment, they show its history, seats,
// movements, payments, invoices, webhook events, postings and settlement lines. For an invoice series, they show the
// latest documents and those around any gaps in the numbering.
//
// The record is identified by an entry of Table.Leads, or by any identifier that buyers or providers see. If several
// records match, the result is one table that lists them. If none does, Detail returns ErrNoDetail.
func (d *Service) Detail(ctx context.Context, of string) (tables []Table, err error) {
	if !utf8.ValidString(of) || strings.ContainsRune(of, 0) {
		return nil, ErrNoDetail
	}
	err = d.onSnapshot(ctx, func(tx *sql.Tx) error {
		if tables, err = d.leadTables(ctx, tx, of); err != nil || !empty(tables) {
			return err
		}
		found, err := d.find(ctx, tx, of)
		if err != nil || found == nil {
			return err
		}
		leads := slices.Compact(slices.Sorted(slices.Values(found.Leads)))
		if len(leads) != 1 {
			tables = []Table{*found}
			return nil
		}
		tables, err = d.leadTables(ctx, tx, leads[0])
		return err
	})
	if err == nil && empty(tables) {
		return nil, ErrNoDetail
	}
	return tables, err
}

// leadTables returns the detail tables of the record that an overview row links to (see Table.Leads). The link has the
// form "order ID", "payment PROVIDER REF" or "series NAME".
func (d *Service) leadTables(ctx context.Context, tx *sql.Tx, of string) (tables []Table, err error) {
	words := strings.SplitN(of, " ", 3)
	var order uuid.UUID
	var provider, ref string
	switch {
	case len(words) == 2 && words[0] == "order":
		order, _ = uuid.Parse(words[1]) // an invalid id gives zero, which no order has
	case len(words) == 3 && words[0] == "payment":
		provider, ref = words[1], words[2]
		order, err = db.New(tx).PaymentOrder(ctx, provider, ref)
		if err != nil && !errors.Is(err, sql.ErrNoRows) {
			return nil, err
		}
	case len(words) == 2 && words[0] == "series":
		title := "Documents of " + words[1] + " beside what is missing, and the last"
		documents, err := readTable(ctx, tx, "documents", title, db.DetailSeries, words[1],
			d.organiser, pageRows+1)
		if err != nil {
			return nil, err
		}
		return []Table{*documents}, nil
	default:
		return nil, nil
	}
	if theirs, err := d.covers(ctx, tx, order); err != nil || !theirs {
		return nil, err
	}
	if order != uuid.Nil {
		if tables, err = d.orderTables(ctx, tx, order); err != nil {
			return nil, err
		}
	}
	for _, p := range paymentsOf(tables, provider, ref) {
		more, err := d.paymentTables(ctx, tx, p[0], p[1], order == uuid.Nil)
		if err != nil {
			return nil, err
		}
		tables = append(tables, more...)
	}
	return tables, nil
}

// covers reports whether the service may show an order. uuid.Nil represents a payment without an order.
func (d *Service) covers(ctx context.Context, tx *sql.Tx, order uuid.UUID) (bool, error) {
	if d.organiser == "" {
		return true, nil
	}
	organiser, err := db.New(tx).OrderOrganiser(ctx, order)
	if errors.Is(err, sql.ErrNoRows) {
		return false, nil
	}
	return organiser == d.organiser, err
}

func empty(tables []Table) bool {
	for _, t := range tables {
		if len(t.Rows) > 0 {
			return false
		}
	}
	return true
}

// freeProvider is the provider of free orders. It has no webhooks or settlements.
const freeProvider = "free"

// paymentsOf returns the provider and reference of each payment in an order's tables. If there are none, it returns the
// given provider and reference.
func paymentsOf(tables []Table, provider, ref string) (all [][2]string) {
	for _, t := range tables {
		if t.ID != "payments" {
			continue
		}
		for _, r := range t.Rows {
			all = append(all, [2]string{r[0], r[1]})
		}
	}
	if len(all) == 0 && provider != "" {
		all = append(all, [2]string{provider, ref})
	}
	return slices.DeleteFunc(all, func(p [2]string) bool { return p[0] == freeProvider })
}

func (d *Service) orderTables(ctx context.Context, tx *sql.Tx, order uuid.UUID) ([]Table, error) {
	var tables []Table
	for _, t := range []struct{ id, title, query string }{
		{"order", "Order", db.DetailOrder}, {"history", "History", db.DetailHistory}, {"seats", "Seats", db.DetailSeats},
		{"movements", "Movements of its seats", db.DetailMovements},
		{"payments", "Payments", db.DetailPayments}, {"transfers", "Postings", db.DetailTransfers},
		{"invoices", "Invoices", db.DetailInvoices},
	} {
		table, err := readTable(ctx, tx, t.id, t.title, t.query, order)
		if err != nil {
			return nil, err
		}
		tables = append(tables, *table)
	}
	return tables, nil
}

func (d *Service) paymentTables(ctx context.Context, tx *sql.Tx, provider, ref string, orphan bool) ([]Table, error) {
	var tables []Table
	for _, t := range []struct{ id, title, query string }{
		{"facts", "What " + provider + " told about " + ref, db.DetailFacts},
		{"orphan", "Postings", db.DetailOrphanTransfers},
		{"lines", "What " + provider + " settled for " + ref, db.DetailSettlement},
	} {
		if t.id == "orphan" && !orphan {
			continue
		}
		table, err := readTable(ctx, tx, t.id, t.title, t.query, provider, ref)
		if err != nil {
			return nil, err
		}
		tables = append(tables, *table)
	}
	return tables, nil
}

// onSnapshot runs f in a transaction on one database snapshot, with the session set to the business's time zone.
func (d *Service) onSnapshot(ctx context.Context, f func(tx *sql.Tx) error) error {
	return d.inTx(ctx, &sql.TxOptions{Isolation: sql.LevelRepeatableRead, ReadOnly: true}, func(tx *sql.Tx) error {
		zone, err := d.zone(ctx, tx, time.Now())
		if err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx,
			"SET LOCAL datestyle = 'ISO'; SET LOCAL timezone = "+pq.QuoteLiteral(zone.String())); err != nil {
			return err
		}
		return f(tx)
	})
}

// fraction matches the fractional seconds of a timestamp.
var fraction = regexp.MustCompile(`\.[0-9]+`)

// readTable runs a query whose columns are all text; NULL becomes "". It converts columns whose names end in _minor to
// major units, using the row's "currency" column.
func readTable(ctx context.Context, tx *sql.Tx, id, title, query string, args ...any) (*Table, error) {
	rows, err := tx.QueryContext(ctx, query, args...)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", title, err)
	}
	defer rows.Close()
	names, err := rows.Columns()
	if err != nil {
		return nil, err
	}
	t := &Table{ID: id, Title: title, Columns: []string{}, Rows: [][]string{}}
	currency := -1
	for i, n := range names {
		if n == "currency" {
			currency = i
		}
		if strings.HasSuffix(n, "_minor") {
			t.Amounts = append(t.Amounts, len(t.Columns))
		}
		if n != "detail" {
			t.Columns = append(t.Columns, strings.ReplaceAll(strings.TrimSuffix(n, "_minor"), "_", " "))
		}
	}
	cells := make([]string, len(names))
	raw := make([]sql.RawBytes, len(names)) // nil is NULL
	into := make([]any, len(names))
	for i := range raw {
		into[i] = &raw[i]
	}
	for rows.Next() {
		if err := rows.Scan(into...); err != nil {
			return nil, fmt.Errorf("%s: %w", title, err)
		}
		for i := range raw {
			cells[i] = string(raw[i])
		}
		if len(t.Rows) == pageRows && strings.Contains(query, "LIMIT") {
			t.More = true
			break
		}
		row := make([]string, 0, len(t.Columns))
		for i, n := range names {
			if n == "detail" {
				t.Leads = append(t.Leads, cells[i])
				continue
			}
			if minor, err := strconv.ParseInt(cells[i], 10, 64); err == nil && strings.HasSuffix(n, "_minor") {
				row = append(row, money.Format(minor, cells[currency]))
				continue
			}
			if n == "at" || strings.HasSuffix(n, "_at") {
				cells[i] = fraction.ReplaceAllString(cells[i], "")
			}
			row = append(row, cells[i])
		}
		t.Rows = append(t.Rows, row)
	}
	return t, rows.Err()
}
