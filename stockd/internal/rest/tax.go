package rest

import (
	"encoding/json"
	"strconv"

	"ticketrush/stockd/stock"
)

// RatesDoc holds the JSON fields of a price that has tax rates, which are percentages.
type RatesDoc struct {
	TaxRate    json.Number `json:"tax_rate,omitempty"`
	FeeTaxRate json.Number `json:"fee_tax_rate,omitempty"`
	FeeTax     json.Number `json:"fee_tax,omitempty"` // minor units; present even if 0
}

// NewRatesDoc returns the JSON form of rates, which is empty for a price that has only a tax amount.
func NewRatesDoc(r stock.Rates) RatesDoc {
	if !r.Rated() {
		return RatesDoc{}
	}
	return RatesDoc{json.Number(r.TaxRate.String()), json.Number(r.FeeTaxRate.String()),
		json.Number(strconv.FormatInt(r.FeeTax, 10))}
}

// LinePrice returns the JSON form of an order line's price.
func LinePrice(l stock.OrderLine, currency string) PriceDoc {
	return PriceDoc{Face: l.Face, Fee: l.Fee, Tax: l.Tax, RatesDoc: NewRatesDoc(l.Rates), Currency: currency}
}

// Percent is a tax rate in a request, as unparsed JSON: a number, or a string such as "7,5 %". It is empty if the
// field was omitted.
type Percent string

// UnmarshalJSON stores the value unparsed, so that an error can name its field.
func (p *Percent) UnmarshalJSON(raw []byte) error {
	*p = Percent(raw)
	return nil
}

// MarshalJSON returns the original JSON, or "" if the field was omitted.
func (p Percent) MarshalJSON() ([]byte, error) {
	if p == "" {
		return []byte(`""`), nil
	}
	return []byte(p), nil
}

// Or returns the rate, or omitted if the field was omitted. An empty JSON string is no rate.
func (p Percent) Or(omitted stock.TaxRate) (stock.TaxRate, error) {
	switch p {
	case "":
		return omitted, nil
	case `""`:
		return stock.TaxRate{}, nil
	}
	var quoted string
	if json.Unmarshal([]byte(p), &quoted) == nil {
		return stock.ParseTaxRate(quoted)
	}
	return stock.ParseTaxRate(string(p))
}
