// Package stocklist reads the SKUs of a sale of goods from a CSV file or a workbook.
package stocklist

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"ticketrush/ledger/money"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/stock"
	"ticketrush/stockd/table"
)

// Item is a row of the table. Its JSON form is an element of the field stock of a new event.
type Item struct {
	Line     int    `json:"-"`
	SKU      string `json:"sku"`
	Name     string `json:"name,omitempty"`
	Quantity int    `json:"quantity"`
	Face     string `json:"face"` // amounts are in major units, with all decimals of the currency
	Fee      string `json:"fee"`
	Tax      string `json:"tax"`

	TaxRate     string `json:"tax_rate,omitempty"` // percent
	FeeTaxRate  string `json:"fee_tax_rate,omitempty"`
	TaxIncluded *bool  `json:"tax_included,omitempty"`
}

var layout = table.Layout{Name: "stock list", Columns: []table.Column{
	{Name: "sku", Also: []string{"article number", "item number", "product code"}},
	{Name: "name", Also: []string{"title", "product name"}, Optional: true},
	{Name: "quantity", Also: []string{"qty", "stock"}},
	{Name: "price", Also: []string{"face"}},
	{Name: "fee", Optional: true},
	{Name: "tax", Optional: true},
	{Name: "tax rate", Also: []string{"vat rate", "tax percent", "vat percent"}, Optional: true},
	{Name: "fee tax rate", Also: []string{"fee vat rate"}, Optional: true},
	{Name: "tax included", Also: []string{"vat included"}, Optional: true},
}}

// limits bounds the work for a workbook, which needs few rows.
var limits = table.Limits{Unpacked: 32 << 20, Text: 4 << 20}

// Read returns the items of a table whose amounts are in the currency, and warnings about the lines and columns that
// it ignored. The API checks the names and quantities. An error names the lines that cannot be read.
func Read(file []byte, currency string) (items []Item, warnings []string, err error) {
	decimals, err := money.Exponent(currency)
	if err != nil {
		return nil, nil, err
	}
	var unread []string
	notes, err := limits.Read(bytes.NewReader(file), []table.Layout{layout}, func(r *table.Row) {
		if r.HasTotalIn("sku") && r.IsTotal() {
			r.Skip("it is a total")
			return
		}
		if len(items) >= chart.CategoriesMax {
			r.Fail("", "a sale has at most %d SKUs; put the others into further sales", chart.CategoriesMax)
			return
		}
		item := Item{Line: r.Line(), SKU: r.Label("sku"), Name: strings.Join(strings.Fields(r.Text("name")), " ")}
		item.Quantity, _ = r.Int("quantity")
		item.Face = readAmount(r, "price", currency, decimals)
		item.Fee, item.Tax = readAmount(r, "fee", currency, decimals), money.Format(0, currency)
		item.TaxRate, item.FeeTaxRate = readRate(r, "tax rate"), readRate(r, "fee tax rate")
		// Headings are matched without their signs, so "Tax %" is the column tax.
		if r.Filled("tax") && item.TaxRate == "" && strings.Contains(r.Heading("tax")+r.Percent("tax"), "%") {
			item.TaxRate = readRate(r, "tax")
		} else {
			item.Tax = readAmount(r, "tax", currency, decimals)
		}
		item.TaxIncluded = readIncluded(r)
		items, unread = append(items, item), r.Unread()
	})
	if err != nil {
		return nil, nil, err
	}
	if len(items) == 0 {
		return nil, nil, errors.New("the table has no SKUs below its header")
	}
	for _, note := range notes {
		warnings = append(warnings, note.String())
	}
	if len(unread) > 0 {
		warnings = append(warnings, fmt.Sprintf("these columns are ignored: %q", unread))
	}
	return items, warnings, nil
}

// readRate returns a tax rate as a percentage, or "" for an empty cell.
func readRate(r *table.Row, column string) string {
	text := r.Percent(column)
	if text == "" {
		return ""
	}
	rate, err := stock.ParseTaxRate(text)
	switch {
	case err != nil:
		r.Fail(column, "must be a percentage from 0 to 100 with at most three decimals, such as 19 or 7.5")
	case rate.Thousandths > 0 && rate.Thousandths < 1000 && !strings.ContainsAny(text, "%％") &&
		!strings.Contains(r.Heading(column), "%"):
		r.Fail(column, "could be a fraction or a percentage: write %s%% or %s%%",
			stock.TaxRate{Thousandths: rate.Thousandths * 100, Valid: true}, rate)
	}
	return rate.String()
}

// readIncluded returns whether the row's amounts include the tax, or nil for an empty cell.
func readIncluded(r *table.Row) *bool {
	switch strings.ToLower(r.Text("tax included")) {
	case "":
	case "yes", "y", "true", "1", "x", "included":
		return new(true)
	case "no", "n", "false", "0", "added":
		return new(false)
	default:
		r.Fail("tax included", "must be yes or no")
	}
	return nil
}

// readAmount returns an amount with all decimals of its currency. An empty fee or tax is zero.
func readAmount(r *table.Row, column, currency string, decimals int) string {
	if column != "price" && !r.Filled(column) {
		return money.Format(0, currency)
	}
	text, ok := r.Amount(column, decimals)
	if !ok {
		return ""
	}
	if strings.Contains(text, ".") {
		text = strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
	}
	minor, err := money.Parse(text, currency)
	if err != nil || minor < 0 {
		r.Fail(column, "must be an amount in %s, such as %s", currency, money.Format(13900, currency))
	}
	return money.Format(minor, currency)
}
