package finance

import (
	"strings"

	"ticketrush/stockd/table"
)

// SettlementFormat is a kind of settlement file, recognised by the names of its columns.
type SettlementFormat struct {
	Name     string
	Provider string // the provider that writes this format
	Title    string // its usual name, for example "an itemised report of Stripe's"
	// Columns maps internal field names to the file's headings, as "field=heading", with a trailing ? if the column is
	// optional. The fields are txn, category, ref, source, payout, gross, fee, net, currency, sold, sold_currency, at,
	// local (a time without a zone) and cluster.
	Columns []string
	// Categories maps the provider's categories to the ledger's: charge, refund, dispute, fee, payout, adjustment. Any
	// other category is treated as an adjustment, with a warning unless the Adjustments field lists it.
	Categories  map[string]string
	Adjustments []string
	// Unsigned means that a payout's amounts have no sign: money that left the balance is positive.
	Unsigned bool
	// Wrong is the error message for a format that users download by mistake. It names the formats to use instead.
	Wrong string
}

// ownFormat is the format in docs/finance/settlements.md, for any provider.
var ownFormat = SettlementFormat{
	Name: "ticketrush",
	Columns: []string{"txn=txn", "category=category", "ref=ref", "gross=gross", "fee=fee", "currency=currency", "at=at",
		"payout=payout?", "net=net?"},
	Categories: map[string]string{"charge": "charge", "refund": "refund", "dispute": "dispute", "fee": "fee",
		"payout": "payout", "adjustment": "adjustment"},
}

// layout returns the format's table layout, and a map from internal field names to the file's headings.
func (f *SettlementFormat) layout() (layout table.Layout, headings map[string]string) {
	layout.Name, headings = f.Name, map[string]string{}
	for _, c := range f.Columns {
		ours, heading, _ := strings.Cut(c, "=")
		heading, optional := strings.CutSuffix(heading, "?")
		headings[ours] = heading
		layout.Columns = append(layout.Columns, table.Column{Name: heading, Optional: optional})
	}
	return layout, headings
}

// describeFormats lists the accepted formats, for an error message.
func describeFormats(formats []SettlementFormat) string {
	text := "a settlement file "
	for _, f := range formats {
		if f.Title != "" && !strings.Contains(text, f.Title) {
			text += "is " + f.Title + ", or "
		}
	}
	return text + "has the columns txn, category, ref, gross, fee, currency and at: see docs/finance/settlements.md"
}
