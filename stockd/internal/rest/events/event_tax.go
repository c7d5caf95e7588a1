package events

import (
	"cmp"
	"fmt"

	"ticketrush/ledger/money"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

// ratesRow holds the tax rates of a price or a SKU in a response. They are omitted if it has only a tax amount.
type ratesRow struct {
	rest.RatesDoc
	TaxIncluded *bool `json:"tax_included,omitempty"`
}

func newRatesRow(t node.Tier) ratesRow {
	if !t.Rated() {
		return ratesRow{}
	}
	return ratesRow{rest.NewRatesDoc(t.Rates), new(t.TaxIncluded)}
}

// readRates returns a price with only the rates that result from the request, given the current price. A fee that was
// taxed like the face value follows its new rate.
func (p priceBody) readRates(current stock.Price, at string, f *problem.FieldErrors) (rates stock.Price) {
	read := func(name string, sent rest.Percent, omitted stock.TaxRate) stock.TaxRate {
		rate, err := sent.Or(omitted)
		if err != nil {
			f.Add(at+"/"+name, "%.20s is not a tax rate. Write a percentage from 0 to 100 with at most three "+
				"decimals, such as 19 or 7.5.", sent)
		}
		return rate
	}
	before := len(*f)
	rates.TaxRate = read("tax_rate", p.TaxRate, current.TaxRate)
	var separate stock.TaxRate
	if rates.Rated() && current.FeeTaxRate != current.TaxRate {
		separate = current.FeeTaxRate
	}
	rates.FeeTaxRate = cmp.Or(read("fee_tax_rate", p.FeeTaxRate, separate), rates.TaxRate)
	rates.TaxIncluded = rest.ValueOr(p.TaxIncluded, rates.Rated() && current.TaxIncluded)
	if len(*f) == before && !rates.Rated() && (rates != stock.Price{} || p.FeeTax != "") {
		f.Add(at+"/tax_rate", "The tax rate is required with fee_tax_rate, fee_tax or tax_included. Use 0 for no tax.")
	}
	return rates
}

// readAmounts applies the amounts and rates that p has to tier. It adds errors under the JSON pointer at.
func readAmounts(tier *node.Tier, p priceBody, currency, at string, f *problem.FieldErrors) {
	before, current := len(*f), tier.Price()
	read := func(name string, sent rest.Amount, omitted int64) int64 {
		n, wrong := sent.MinorUnits(currency)
		if wrong != "" {
			f.Add(at+"/"+name, "%s", wrong)
		} else if sent != "" {
			return n
		}
		return omitted
	}
	sent := p.readRates(current, at, f)
	face, fee := current.Amounts(sent.TaxIncluded)
	sent.Face, sent.Fee = read("face", p.Face, face), read("fee", p.Fee, fee)
	if !current.Rated() && !sent.Rated() {
		sent.Tax = current.Tax
	}
	sent.Tax, sent.FeeTax = read("tax", p.Tax, sent.Tax), read("fee_tax", p.FeeTax, 0)
	if len(*f) > before {
		return
	}
	price, ok := sent, true
	if sent.Rated() {
		price, ok = p.applyRates(sent, current)
	}
	if !ok {
		f.Add(at+"/tax", "The tax contradicts the rate, which gives %s %s (%s). Omit tax and fee_tax to have them "+
			"computed, or set tax_rate to \"\" to use an amount.", money.Format(price.Tax, currency), currency,
			describeRates(price))
	}
	tier.SetPrice(price)
}

// applyRates computes a price from the amounts and rates that were sent, and reports whether a tax amount in the
// request agrees. The net amounts of a response are accepted too, so that a client can send a price back unchanged.
func (p priceBody) applyRates(sent, current stock.Price) (stock.Price, bool) {
	computed := stock.NewPrice(sent.Face, sent.Fee, sent.TaxRate, sent.FeeTaxRate, sent.TaxIncluded)
	// A client that cannot omit the tax sends 0 together with the rate.
	if (p.Tax == "" || sent.Tax == 0 && p.TaxRate != "") && sent.FeeTax == 0 {
		return computed, true
	}
	if !sent.TaxIncluded {
		return computed, computed.Tax == sent.Tax && (p.FeeTax == "" || computed.FeeTax == sent.FeeTax)
	}
	if p.Fee == "" {
		sent.Fee = current.Fee
	}
	feeTaxes := []int64{sent.FeeTax}
	if p.FeeTax == "" {
		unchanged := sent.Face == current.Face && sent.Fee == current.Fee && sent.Tax == current.Tax
		if p.TaxIncluded != nil && !unchanged && computed.Tax == sent.Tax {
			return computed, true
		}
		// The tax in a gross fee differs by at most 1 from the rate times its net amount.
		near := stock.NewPrice(0, sent.Fee, sent.TaxRate, sent.FeeTaxRate, false).FeeTax
		feeTaxes = []int64{current.FeeTax, near, near - 1, near + 1}
	}
	for _, sent.FeeTax = range feeTaxes {
		face, fee := sent.Amounts(true)
		if sent.Valid(sent.Tax) && stock.NewPrice(face, fee, sent.TaxRate, sent.FeeTaxRate, true) == sent {
			return sent, true
		}
	}
	return computed, false
}

// describeRates returns the rates of a price in words, such as "7 % included, fee 19 %".
func describeRates(p stock.Price) string {
	text := fmt.Sprintf("%s %% added", p.TaxRate)
	if p.TaxIncluded {
		text = fmt.Sprintf("%s %% included", p.TaxRate)
	}
	if p.FeeTaxRate != p.TaxRate {
		text += fmt.Sprintf(", fee %s %%", p.FeeTaxRate)
	}
	return text
}

// warnOfFractions warns of a rate below 1 %, which is probably a fraction such as 0.19 for 19 %.
func warnOfFractions(tiers []node.Tier, warn func(string, ...any)) {
	for _, t := range tiers {
		for _, rate := range []stock.TaxRate{t.TaxRate, t.FeeTaxRate} {
			if rate.Thousandths > 0 && rate.Thousandths < 1000 {
				meant := stock.TaxRate{Thousandths: rate.Thousandths * 100, Valid: true}
				warn("A tax rate is %s %%. If you mean %s %%, write %[2]s.", rate, meant)
				return
			}
		}
	}
}
