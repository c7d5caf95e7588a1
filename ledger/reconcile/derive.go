package reconcile

import (
	"context"
	"database/sql"
	"embed"
	"fmt"
	"strings"

	"github.com/google/uuid"
	"github.com/lib/pq"
)

// queries holds SQL that is composed at run time, which sqlc cannot do. It restates the posting rules instead of
// calling the ledger's functions, so that a bug in those is a discrepancy too.
//
//go:embed sql
var queries embed.FS

// readQuery returns the query in sql/NAME.sql.
func readQuery(name string) string {
	text, err := queries.ReadFile("sql/" + name + ".sql")
	if err != nil {
		panic(err) // the names are constants
	}
	return string(text)
}

// derivation derives the postings of some sources from their causes.
type derivation struct {
	check   string
	sources []string // the part of a source before its first colon
	files   []string // in sql/postings; each returns the columns that sql/compare.sql names
	global  bool     // the postings belong to no event
}

// derivations covers every source that the ledger posts, the slowest first.
var derivations = []derivation{
	{check: "postings", sources: []string{"order", "reversal"}, files: []string{"sales"}},
	{check: "postings", sources: []string{"payment_event", "orphan"}, files: []string{"payments"}},
	{check: "postings", sources: []string{"settlement"}, files: []string{"settlements"}, global: true},
	{check: "postings", sources: []string{"refund", "refund_payment"}, files: []string{"ended_lines", "refunds"}},
	{check: "chargebacks", sources: []string{"dispute"}, files: []string{"ended_lines"}},
	{check: "postings", sources: []string{"event"}, files: []string{"recognitions"}},
	{check: "postings", sources: []string{"payout", "deposit", "invoice-payment"}, files: []string{"bank"}, global: true},
}

// patterns returns a LIKE pattern for each of the sources.
func (d derivation) patterns() (patterns []string) {
	for _, source := range d.sources {
		patterns = append(patterns, strings.ReplaceAll(source, "_", `\_`)+":%")
	}
	return patterns
}

// run reports each posting that has no cause, differs from its cause, or is missing.
func (d derivation) run(ctx context.Context, r *reconciler) error {
	parts := make([]string, len(d.files))
	for i, name := range d.files {
		parts[i] = "(" + readQuery("postings/"+name) + ")"
	}
	query := "WITH " + readQuery("shared") + ", due AS (" + strings.Join(parts, " UNION ALL ") + ")\n" +
		readQuery("compare")
	return r.scan(ctx, query, func(rows *sql.Rows) error {
		var (
			source    string
			leg       int
			id        sql.NullInt64
			got, want posting
		)
		if err := rows.Scan(append(append([]any{&source, &leg, &id}, got.fields()...), want.fields()...)...); err != nil {
			return err
		}
		row := fmt.Sprintf("transfers %d", id.Int64)
		switch {
		case !id.Valid:
			r.addBreak(fmt.Sprintf("posting %s leg %d", source, leg), "it is missing: its cause requires %s",
				want.describe(false))
		case !want.amount.Valid:
			r.addBreak(row, "%s leg %d posts %s, but has no cause", source, leg, got.describe(false))
		default:
			timed := want.at.Valid && want.at != got.at
			r.addBreak(row, "%s leg %d posts %s, but its cause requires %s", source, leg, got.describe(timed),
				want.describe(timed))
		}
		return nil
	}, pq.Array(d.patterns()))
}

// posting is one side of a comparison. All fields are null if that side has no row.
type posting struct {
	debit, credit, currency sql.NullString
	amount, reverses        sql.NullInt64
	order                   uuid.NullUUID
	at                      sql.NullString // text, because a time.Time cannot be infinite
}

func (p *posting) fields() []any {
	return []any{&p.debit, &p.credit, &p.currency, &p.amount, &p.order, &p.reverses, &p.at}
}

func (p *posting) describe(withTime bool) string {
	text := fmt.Sprintf("%s from %s to %s", formatAmount(p.amount.Int64, p.currency.String), p.debit.String,
		p.credit.String)
	if p.order.Valid {
		text += " for order " + p.order.UUID.String()
	}
	if p.reverses.Valid {
		text += fmt.Sprintf(" as the reversal of posting %d", p.reverses.Int64)
	}
	if withTime {
		text += " at " + p.at.String
	}
	return text
}

// checkSources reports the postings that no derivation covers.
func checkSources(ctx context.Context, r *reconciler) error {
	var known []string
	for _, d := range derivations {
		known = append(known, d.patterns()...)
	}
	const query = `SELECT t.id, t.source, t.leg, t.debit, t.credit, t.currency, t.amount, t.order_id, t.reverses,
		t.effective_at::text FROM ledger.transfers t WHERE NOT t.source LIKE ANY ($3::text[])
		AND ($1::int = 0 OR $1::int = (SELECT o.event FROM ledger.orders o WHERE o.id = t.order_id)) ORDER BY 1 LIMIT $2`
	return r.scan(ctx, query, func(rows *sql.Rows) error {
		var (
			id, leg int64
			source  string
			got     posting
		)
		if err := rows.Scan(append([]any{&id, &source, &leg}, got.fields()...)...); err != nil {
			return err
		}
		r.addBreak(fmt.Sprintf("transfers %d", id), "%q leg %d posts %s, but has no cause", source, leg,
			got.describe(false))
		return nil
	}, pq.Array(known))
}

// rowRules maps a check to its file in sql/rows, which compares the causes with each other. Each query returns the
// name of a row, its order, the problem, a currency, and the amounts that replace each {} in the problem.
var rowRules = map[string]string{
	"prices": "prices", "payments": "payments", "tills": "tills", "invoices": "invoices", "imports": "imports",
	"organisers": "organisers", "trial balance": "accounts", "balances": "balances",
}

// checkRows returns a function that reports the rows that a file in sql/rows finds.
func checkRows(file string) func(context.Context, *reconciler) error {
	query := "WITH " + readQuery("shared") + "SELECT * FROM (" + readQuery("rows/"+file) + `) b(name, order_id)
		WHERE $1::int = 0 OR $1::int = (SELECT o.event FROM ledger.orders o WHERE o.id = b.order_id) ORDER BY 1 LIMIT $2`
	return func(ctx context.Context, r *reconciler) error {
		return r.scan(ctx, query, func(rows *sql.Rows) error {
			var (
				name, problem string
				order         uuid.NullUUID
				currency      sql.NullString
				amounts       pq.Int64Array
			)
			if err := rows.Scan(&name, &order, &problem, &currency, &amounts); err != nil {
				return err
			}
			for _, amount := range amounts {
				problem = strings.Replace(problem, "{}", formatAmount(amount, currency.String), 1)
			}
			if order.Valid && !strings.Contains(name, order.UUID.String()) {
				problem += " (order " + order.UUID.String() + ")"
			}
			r.addBreak(name, "%s", problem)
			return nil
		})
	}
}

// scan runs a query whose parameters are the event, the row limit and args, and calls each for every row.
func (r *reconciler) scan(ctx context.Context, query string, each func(*sql.Rows) error, args ...any) error {
	rows, err := r.tx.QueryContext(ctx, query, append([]any{r.event, r.limit()}, args...)...)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		if err := each(rows); err != nil {
			return err
		}
	}
	return rows.Err()
}
