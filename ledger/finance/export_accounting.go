package finance

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/lib/pq"

	"ticketrush/ledger/db"
)

// The exports for accounting. Their queries are in queries/accounting.sql.
var (
	journalExport = exportKind{query: db.ExportJournal, event: true, arguments: journalArguments, columns: []column{
		{"day", asDay}, {"debit", asNamed}, {"credit", asNamed}, {"currency", asText}, {"amount_minor", asMinor},
		{"postings", asNumber},
	}}
	accountsExport = exportKind{query: db.ExportAccounts, event: true, arguments: accountsArguments, columns: []column{
		{"account", asText}, {"description", asText}, {"target", asText}, {"target_name", asText},
	}}
	linesExport = exportKind{query: db.ExportLines, event: true, columns: []column{
		{"order", asText}, {"day", asDay}, {"paid_at", asTime}, {"organiser", asText}, {"event", asNamed},
		{"seat", asText}, {"sku", asText}, {"category", asText}, {"type", asText}, {"currency", asText},
		{"face_minor", asMinor}, {"fee_minor", asMinor}, {"tax_minor", asMinor}, {"total_minor", asMinor},
		{"tax_percent", asNumber}, {"fee_tax_percent", asNumber}, {"fee_tax_minor", asMinor},
		{"discount_minor", asMinor}, {"complimentary", asFlag}, {"complimentary_value_minor", asMinor},
		{"state", asText}, {"refund", asText}, {"refund_day", asDay}, {"provider", asText}, {"reference", asText},
	}}
	taxExport = exportKind{query: db.ExportTax, event: true, arguments: taxArguments, columns: []column{
		{"from", asDay}, {"to", asDay}, {"organiser", asText}, {"currency", asText}, {"tax_percent", asNumber},
		{"account", asText},
		{"sales_net_minor", asMinor}, {"sales_tax_minor", asMinor}, {"sales_gross_minor", asMinor},
		{"refunds_net_minor", asMinor}, {"refunds_tax_minor", asMinor}, {"refunds_gross_minor", asMinor},
		{"chargebacks_net_minor", asMinor}, {"chargebacks_tax_minor", asMinor}, {"chargebacks_gross_minor", asMinor},
		{"net_minor", asMinor}, {"tax_minor", asMinor}, {"gross_minor", asMinor},
	}}
	statementExport = exportKind{query: db.ExportStatement, event: true, columns: []column{
		{"organiser", asText}, {"row", asText}, {"event", asNamed}, {"day", asDay}, {"reference", asText},
		{"currency", asText},
		{"sold", asNumber}, {"complimentary", asNumber}, {"refunded", asNumber}, {"charged_back", asNumber},
		{"discounts_minor", asMinor}, {"complimentary_value_minor", asMinor},
		{"sales_minor", asMinor}, {"refunds_minor", asMinor}, {"chargebacks_minor", asMinor}, {"fees_minor", asMinor},
		{"tax_minor", asMinor}, {"deferred_minor", asMinor}, {"recognised_minor", asMinor},
		{"paid_out_minor", asMinor}, {"balance_minor", asMinor},
	}}
)

// periodLengths maps the periods of the tax report to Postgres intervals.
var periodLengths = map[string]string{"day": "1 day", "month": "1 month", "quarter": "3 months", "year": "1 year"}

// checkAccounting validates the options that apply to only one kind of export.
func (o ExportOptions) checkAccounting() error {
	switch {
	case o.Accounts != nil && o.Kind != "journal":
		return fmt.Errorf("%w: an account mapping applies only to journal, not to %s", ErrExport, o.Kind)
	case o.Period != "" && o.Kind != "tax":
		return fmt.Errorf("%w: a period applies only to tax, not to %s", ErrExport, o.Kind)
	case o.Period != "" && periodLengths[o.Period] == "":
		return fmt.Errorf("%w: there is no period %q; there are day, month, quarter and year", ErrExport, o.Period)
	}
	return nil
}

func taxArguments(_ context.Context, _ *sql.Tx, o ExportOptions, _ *plan) ([]any, error) {
	period := cmp.Or(o.Period, "month")
	return []any{period, periodLengths[period]}, nil
}

func accountsArguments(context.Context, *sql.Tx, ExportOptions, *plan) ([]any, error) {
	return []any{pq.Array(accountFamilies)}, nil
}

// journalArguments returns the target of each account in the journal, as a JSON object. It reads the unmapped journal
// to find these accounts, and returns an error that names all those without a target.
func journalArguments(ctx context.Context, tx *sql.Tx, o ExportOptions, p *plan) ([]any, error) {
	unmapped := []any{"{}"}
	if o.Accounts == nil {
		return unmapped, nil
	}
	targets := map[string]string{}
	var missing []string
	_, err := p.stream(ctx, tx, unmapped, func(cells [][]byte) error {
		for _, cell := range cells[1:3] { // debit and credit
			account := string(cell)
			if _, seen := targets[account]; seen {
				continue
			}
			if targets[account] = o.Accounts.target(account); targets[account] == "" {
				missing = append(missing, account)
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if len(missing) > 0 {
		slices.Sort(missing)
		return nil, fmt.Errorf("%w: the account mapping lacks %s; add a row for each account, or for its first four digits",
			ErrExport, strings.Join(missing, ", "))
	}
	object, err := json.Marshal(targets)
	return []any{string(object)}, err
}
