package finance

import (
	"context"
	"database/sql"
	"slices"

	"ticketrush/ledger/db"
)

// columnFormat selects how a column's values are written.
type columnFormat byte

const (
	asText   columnFormat = iota // quoted if necessary, with formulas escaped
	asDay                        // a string; a date in spreadsheets
	asNamed                      // an account number or event slug; spreadsheets add a column with its name
	asNumber                     // an unchanged number
	// asMinor is an amount in minor units of the row's currency. It is followed by a column with the same amount in major
	// units, whose name lacks the suffix _minor.
	asMinor
	asTime // RFC 3339 in UTC; in sheets the time zone of the business
	asFlag // true or false
)

// column is one column of an export.
type column struct {
	name   string
	format columnFormat
}

// exportKind describes the query and columns of one kind of export.
type exportKind struct {
	query   string
	columns []column
	event   bool // rows belong to events
	// arguments returns the query's arguments after the first day, last day, event and organiser. It may be nil.
	arguments func(context.Context, *sql.Tx, ExportOptions, *plan) ([]any, error)

	currencyAt int // index of the currency
}

// exportKinds describes every kind of export. Columns are listed in the order in which the query returns them.
var exportKinds = map[string]exportKind{
	"journal": journalExport, "accounts": accountsExport, "lines": linesExport, "tax": taxExport,
	"statement": statementExport,

	"transfers": {query: db.ExportTransfers, event: true, columns: []column{
		{"id", asNumber}, {"day", asDay}, {"source", asText}, {"leg", asNumber}, {"debit", asNamed}, {"credit", asNamed},
		{"currency", asText}, {"amount_minor", asMinor},
		{"order", asText}, {"effective_at", asTime}, {"recorded_at", asTime}, {"reverses", asNumber},
	}},
	"movements": {query: db.ExportMovements, event: true, columns: []column{
		{"part", asNumber}, {"seq", asNumber}, {"row", asNumber}, {"event", asNamed}, {"seat", asNumber}, {"label", asText},
		{"seat_ver", asNumber}, {"kind", asNumber}, {"from_state", asNumber},
		{"to_state", asNumber}, {"hold", asText}, {"order", asText}, {"attempt", asNumber}, {"currency", asText},
		{"price_minor", asMinor}, {"occurred_at", asTime}, {"recorded_at", asTime},
		{"kind_name", asText}, {"from_state_name", asText}, {"to_state_name", asText},
	}},
	"orders": {query: db.ExportOrders, event: true, columns: []column{
		{"id", asText}, {"event", asNamed}, {"state", asText}, {"attempt", asNumber}, {"buyer_ref", asText},
		{"currency", asText}, {"total_minor", asMinor}, {"seats", asNumber},
		{"captured_minor", asMinor}, {"refunded_minor", asMinor}, {"created_at", asTime}, {"updated_at", asTime},
		{"disputed_minor", asMinor}, {"charged_back_minor", asMinor},
		{"reference", asText}, {"metadata", asText}, {"provider", asText}, {"payment_reference", asText},
	}},
	"invoices": {query: db.ExportInvoices, event: true, columns: []column{
		{"document", asText}, {"series", asText}, {"number", asNumber}, {"kind", asText}, {"order", asText},
		{"event", asNamed}, {"currency", asText}, {"net_minor", asMinor},
		{"tax_minor", asMinor}, {"total_minor", asMinor}, {"tax_percent", asNumber}, {"at", asTime},
		{"refund", asText}, {"issuer", asText},
	}},
	"invoice-taxes": {query: db.ExportInvoiceTaxes, event: true, columns: []column{
		{"document", asText}, {"series", asText}, {"number", asNumber}, {"kind", asText}, {"order", asText},
		{"event", asNamed}, {"currency", asText}, {"tax_percent", asNumber}, {"account", asText}, {"net_minor", asMinor},
		{"tax_minor", asMinor}, {"total_minor", asMinor}, {"at", asTime}, {"refund", asText},
	}},
	"settlement": {query: db.ExportSettlement, columns: []column{
		{"provider", asText}, {"txn", asText}, {"category", asText}, {"ref", asText}, {"payout", asText},
		{"currency", asText}, {"gross_minor", asMinor}, {"fee_minor", asMinor},
		{"net_minor", asMinor}, {"occurred_at", asTime}, {"file", asText}, {"line", asNumber},
	}},
}

// currencyColumn returns the index of the currency column.
func (k exportKind) currencyColumn() int {
	return slices.IndexFunc(k.columns, func(c column) bool { return c.name == "currency" })
}
