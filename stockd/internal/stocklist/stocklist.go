// Package stocklist reads the SKUs of a sale of goods from a CSV file or a workbook.
package stocklist

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"ticketrush/ledger/money"
	"ticketrush/stockd/chart"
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
}

var layout = table.Layout{Name: "stock list", Columns: []table.Column{
	{Name: "sku", Also: []string{"article number", "item number", "product code"}},
	{Name: "name", Also: []string{"title", "product name"}, Optional: true},
	{Name: "quantity", Also: []string{"qty", "stock"}},
	{Name: "price", Also: []string{"face"}},
	{Name: "fee", Optional: true},
	{Name: "tax", Optional: true},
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
		item.Fee, item.Tax = readAmount(r, "fee", currency, decimals), readAmount(r, "tax", currency, decimals)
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
