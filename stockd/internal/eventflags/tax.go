package eventflags

import (
	"fmt"

	"ticketrush/client/shop"
	"ticketrush/ledger/money"
	"ticketrush/stockd/internal/stocklist"
	"ticketrush/stockd/stock"
)

// noRate is the value of --tax-rate that removes a rate.
const noRate = "none"

// TaxFlags holds the flags that set the tax rates of prices.
type TaxFlags struct {
	TaxRate     string `placeholder:"PERCENT" help:"Tax rate of each --price, or without one of all prices, such as 19 or 7.5; none removes it."`
	FeeTaxRate  string `placeholder:"PERCENT" help:"Tax rate of the fees. Default: that of the prices."`
	TaxIncluded *bool  `negatable:"" help:"Prices and fees include the tax at these rates. Default: it is added."`
}

// Given reports whether any of the flags is set.
func (t *TaxFlags) Given() bool { return *t != TaxFlags{} }

// fields returns the request fields of the flags that were given.
func (t *TaxFlags) fields() (map[string]any, error) {
	fields := map[string]any{}
	for _, flag := range [][2]string{{"tax_rate", t.TaxRate}, {"fee_tax_rate", t.FeeTaxRate}} {
		rate, err := stock.ParseTaxRate(flag[1])
		switch {
		case flag[1] == "":
		case flag[1] == noRate:
			fields[flag[0]] = ""
		case err != nil:
			return nil, fmt.Errorf("%s %q: %w", ForField(flag[0]), flag[1], err)
		default:
			fields[flag[0]] = rate.String()
		}
	}
	if t.TaxIncluded != nil {
		fields["tax_included"] = *t.TaxIncluded
	}
	return fields, nil
}

// AddRates adds the flags to the prices of a request. If there are none, it returns the event's prices with the new
// rates instead: with an included tax or no rate the buyer pays the same as before, and otherwise the net amounts stay.
func (t *TaxFlags) AddRates(ev *shop.Event, prices []map[string]any) ([]map[string]any, error) {
	fields, err := t.fields()
	if err != nil || !t.Given() {
		return prices, err
	}
	if len(prices) == 0 {
		for _, p := range ev.Prices {
			prices = append(prices, t.currentPrice(p))
		}
	}
	for _, price := range prices {
		for name, value := range fields {
			price[name] = value
		}
	}
	return prices, nil
}

// currentPrice returns the request object that keeps a price under the flags. The API keeps the omitted fee.
func (t *TaxFlags) currentPrice(p shop.Price) map[string]any {
	price := map[string]any{"category": p.Category, "type": p.Type, "face": p.Face}
	if t.TaxIncluded != nil {
		p.TaxIncluded = *t.TaxIncluded
	}
	switch {
	case t.TaxRate == noRate:
		price["tax"] = p.Tax
	case p.TaxIncluded && p.FeeTax != nil:
		price["face"] = p.Face + p.Tax - *p.FeeTax
	case p.TaxIncluded:
		price["face"] = p.Face + p.Tax
	}
	return price
}

// SetDefaults applies the flags to the items of a stock list, where their own cells are empty.
func (t *TaxFlags) SetDefaults(items []stocklist.Item) error {
	fields, err := t.fields()
	for i := range items {
		item := &items[i]
		if item.TaxRate == "" {
			item.TaxRate, _ = fields["tax_rate"].(string)
		}
		if item.TaxRate == "" {
			continue
		}
		if item.FeeTaxRate == "" {
			item.FeeTaxRate, _ = fields["fee_tax_rate"].(string)
		}
		if item.TaxIncluded == nil {
			item.TaxIncluded = t.TaxIncluded
		}
	}
	return err
}

// FormatPrice returns the cells of a table row for a price, each after a tab: the net amounts, the tax, the total and,
// if it has any, the rates.
func FormatPrice(face, fee, tax int64, r shop.TaxRates, currency string) (cells string) {
	for _, amount := range []int64{face, fee, tax, face + fee + tax} {
		cells += "\t" + money.Format(amount, currency)
	}
	cells += " " + currency
	switch {
	case r.TaxRate == "":
		return cells
	case r.TaxIncluded:
		cells += fmt.Sprintf("\t%s %% tax included", r.TaxRate)
	default:
		cells += fmt.Sprintf("\t%s %% tax added", r.TaxRate)
	}
	if r.FeeTaxRate != r.TaxRate {
		cells += fmt.Sprintf(", fee %s %%", r.FeeTaxRate)
	}
	return cells
}
