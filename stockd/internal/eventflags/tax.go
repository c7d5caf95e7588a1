package eventflags

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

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
// removed holds the keys of the prices that the request removes.
func (t *TaxFlags) AddRates(ev *shop.Event, prices []map[string]any,
	removed ...map[string]any) ([]map[string]any, error) {
	fields, err := t.fields()
	if err != nil || !t.Given() {
		return prices, err
	}
	if len(prices) == 0 {
		for _, p := range ev.Prices {
			if !slices.ContainsFunc(removed, func(key map[string]any) bool {
				return key["category"] == p.Category && key["type"] == p.Type
			}) {
				prices = append(prices, t.currentPrice(p))
			}
		}
	}
	for _, price := range prices {
		maps.Copy(price, fields)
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
		feeTax := t.feeShare(p)
		price["face"], price["fee"] = p.Face+p.Tax-feeTax, p.Fee+feeTax
	}
	return price
}

// feeShare returns the part of a price's tax amount that is on its fee: what exceeds the tax of the face value at the
// new rate, up to the tax of the fee. If the amount was computed from these rates, both net amounts thus stay.
func (t *TaxFlags) feeShare(p shop.Price) int64 {
	rate, _ := stock.ParseTaxRate(t.TaxRate) // validated by fields
	feeRate, _ := stock.ParseTaxRate(t.FeeTaxRate)
	added := stock.NewPrice(p.Face, p.Fee, rate, cmp.Or(feeRate, rate), false)
	return min(max(p.Tax-(added.Tax-added.FeeTax), 0), added.FeeTax)
}

// SetDefaults applies the flags to the items of a stock list, where their own cells are empty.
func (t *TaxFlags) SetDefaults(items []stocklist.Item) error {
	fields, err := t.fields()
	if err != nil {
		return err
	}
	rated := false
	for i := range items {
		item := &items[i]
		if item.TaxRate == "" {
			item.TaxRate, _ = fields["tax_rate"].(string)
		}
		if item.TaxRate == "" {
			continue
		}
		rated = true
		if item.FeeTaxRate == "" {
			item.FeeTaxRate, _ = fields["fee_tax_rate"].(string)
		}
		if item.TaxIncluded == nil {
			item.TaxIncluded = t.TaxIncluded
		}
	}
	if !rated && (t.FeeTaxRate != "" && t.FeeTaxRate != noRate || t.TaxIncluded != nil && *t.TaxIncluded) {
		return errors.New("--tax-included and --fee-tax-rate need a tax rate: pass --tax-rate, or fill the column " +
			"\"tax rate\"")
	}
	return nil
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
