package stock

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// TaxRateMax is a rate of 100 %, in thousandths of a percent.
const TaxRateMax = 100_000

// TaxRate is an optional tax rate. The zero value means that there is none, which differs from 0 %. Its JSON form is
// that of the ledger's columns: thousandths of a percent, or null.
type TaxRate struct {
	Thousandths int32 // of a percent: 19 % is 19000
	Valid       bool
}

// ErrTaxRate is returned for a string that is not a possible tax rate.
var ErrTaxRate = errors.New("a tax rate is a percentage from 0 to 100 with at most three decimals, such as 19 or 7.5")

var percentPattern = regexp.MustCompile(`^[\s\pZ]*0*(\d{1,3})(?:[.,](\d{1,3})0*)?[\s\pZ]*[%％]?[\s\pZ]*$`)

// ParseTaxRate parses a percentage such as "19", "7,5" or "8.875 %".
func ParseTaxRate(percent string) (TaxRate, error) {
	m := percentPattern.FindStringSubmatch(percent)
	if m == nil {
		return TaxRate{}, ErrTaxRate
	}
	n, err := strconv.ParseInt(m[1]+(m[2] + "000")[:3], 10, 32)
	if err != nil || n > TaxRateMax {
		return TaxRate{}, ErrTaxRate
	}
	return TaxRate{int32(n), true}, nil
}

// String returns the percentage without a percent sign, such as "7.5", or "" if there is no rate.
func (r TaxRate) String() string {
	if !r.Valid {
		return ""
	}
	text := fmt.Sprintf("%d.%03d", r.Thousandths/1000, r.Thousandths%1000)
	return strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
}

// MarshalJSON implements json.Marshaler.
func (r TaxRate) MarshalJSON() ([]byte, error) {
	if !r.Valid {
		return []byte("null"), nil
	}
	return strconv.AppendInt(nil, int64(r.Thousandths), 10), nil
}

// UnmarshalJSON implements json.Unmarshaler.
func (r *TaxRate) UnmarshalJSON(raw []byte) error {
	if string(raw) == "null" {
		*r = TaxRate{}
		return nil
	}
	n, err := strconv.ParseInt(string(raw), 10, 32)
	*r = TaxRate{int32(n), err == nil}
	return err
}

// split returns the net amount and the tax of an amount below 2^44, which is gross if included is set. The tax is
// rounded half up.
func (r TaxRate) split(amount int64, included bool) (net, tax int64) {
	rate, base := int64(r.Thousandths), int64(TaxRateMax)
	if included {
		base += rate
	}
	if tax = (2*amount*rate + base) / (2 * base); included {
		return amount - tax, tax
	}
	return amount, tax
}

// Rates holds the tax rates of a price or an order line. It is zero if the price has only a tax amount.
type Rates struct {
	TaxRate    TaxRate `json:"tax_rate,omitzero"` // of the face value
	FeeTaxRate TaxRate `json:"fee_tax_rate,omitzero"`
	FeeTax     int64   `json:"fee_tax,omitzero"` // the part of the tax that is on the fee
}

// Rated reports whether the price has tax rates.
func (r Rates) Rated() bool { return r.TaxRate.Valid }

// Valid reports whether the ledger can store the rates for a price with the given total tax.
func (r Rates) Valid(tax int64) bool {
	possible := func(t TaxRate) bool { return t.Valid && t.Thousandths >= 0 && t.Thousandths <= TaxRateMax }
	return r == Rates{} || possible(r.TaxRate) && possible(r.FeeTaxRate) && r.FeeTax >= 0 && r.FeeTax <= tax
}

// ListPrice is a price before a discount or a box office waiver. It is zero if there was none.
type ListPrice struct {
	ListFace int64 `json:"list_face,omitzero"`
	ListFee  int64 `json:"list_fee,omitzero"`
	ListTax  int64 `json:"list_tax,omitzero"`
}

// Price is the price of a ticket in minor units. Face and Fee are net, and the buyer pays their sum with Tax.
type Price struct {
	Face, Fee, Tax int64
	Rates
	TaxIncluded bool // the organiser has set gross amounts
}

// NewPrice computes a price from its tax rates. If included is set, face and fee are gross amounts.
func NewPrice(face, fee int64, rate, feeRate TaxRate, included bool) Price {
	p := Price{Rates: Rates{TaxRate: rate, FeeTaxRate: feeRate}, TaxIncluded: included}
	p.Face, p.Tax = rate.split(face, included)
	p.Fee, p.FeeTax = feeRate.split(fee, included)
	p.Tax += p.FeeTax
	return p
}

// Amounts returns the face value and the fee, each with its tax if gross is set.
func (p Price) Amounts(gross bool) (face, fee int64) {
	if gross {
		return p.Face + p.Tax - p.FeeTax, p.Fee + p.FeeTax
	}
	return p.Face, p.Fee
}

// Apply returns a price after the discount. A price with rates keeps them, and its tax is computed again; if they are
// included, the discount comes off the gross face value. For other prices, see Lower.
func (d Discount) Apply(typ int16, p Price) Price {
	if !p.Rated() {
		p.Face, p.Fee, p.Tax = d.Lower(typ, p.Face, p.Fee, p.Tax)
		return p
	}
	face, fee := p.Amounts(p.TaxIncluded)
	face, fee, _ = d.Lower(typ, face, fee, 0)
	return NewPrice(face, fee, p.TaxRate, p.FeeTaxRate, p.TaxIncluded)
}

// LineDetails holds the rates and the list price of an order line, in the order of the ledger's columns tax_rate,
// fee_tax_rate, fee_tax, list_face, list_fee and list_tax. -1 represents null.
type LineDetails [6]int64

// NoDetails is the LineDetails of a line with neither rates nor a list price.
var NoDetails = LineDetails{-1, -1, -1, -1, -1, -1}

// Details returns the line's rates and list price.
func (l *OrderLine) Details() LineDetails {
	d := NoDetails
	if l.Rated() {
		d[0], d[1], d[2] = int64(l.TaxRate.Thousandths), int64(l.FeeTaxRate.Thousandths), l.FeeTax
	}
	if l.ListPrice != (ListPrice{}) {
		d[3], d[4], d[5] = l.ListFace, l.ListFee, l.ListTax
	}
	return d
}

// SetDetails is the inverse of Details. It reports whether d is valid for the line's tax.
func (l *OrderLine) SetDetails(d LineDetails) bool {
	if d[0] >= 0 {
		l.Rates = Rates{TaxRate{int32(d[0]), true}, TaxRate{int32(d[1]), true}, d[2]}
	}
	if min(d[3], d[4], d[5]) >= 0 {
		l.ListPrice = ListPrice{d[3], d[4], d[5]}
	}
	return l.Valid(l.Tax) && l.Details() == d
}
