package locale

import (
	"strconv"
	"strings"

	"github.com/bojanz/currency"

	"ticketrush/ledger/money"
)

// Money formats an amount in the ledger's minor units: "€1,234.50", "1.234,50 €". It shows all decimals of ISO 4217
// and never rounds. The result may contain no-break spaces and, in Arabic, direction marks.
func (l Language) Money(minor int64, code string) string {
	decimal := money.Format(minor, code)
	digits, unknown := money.Exponent(code)
	amount, err := currency.NewAmount(decimal, code)
	if unknown != nil || err != nil {
		return decimal + " " + code
	}
	f := l.formatter(digits)
	if strings.Contains(currenciesWithoutSymbol[l], code) {
		f.CurrencyDisplay = currency.DisplayCode
	}
	return f.Format(amount)
}

// Number formats an integer with the language's grouping: "12,345".
func (l Language) Number(n int64) string {
	// The formatter accepts only currency amounts. Any integer is a valid amount of yen.
	amount, _ := currency.NewAmount(strconv.FormatInt(n, 10), "JPY")
	f := l.formatter(0)
	f.CurrencyDisplay = currency.DisplayNone
	return strings.TrimPrefix(f.Format(amount), "\u200f")
}

// Percent formats a rate in thousandths of a percent, without the percent sign: 8875 is "8.875", and 19000 is "19".
func (l Language) Percent(thousandths int32) string {
	amount, _ := currency.NewAmountFromInt64(int64(thousandths), "KWD") // a currency with three decimals
	f := l.formatter(3)
	f.MinDigits, f.CurrencyDisplay = 0, currency.DisplayNone
	return strings.TrimPrefix(f.Format(amount), "\u200f")
}

func (l Language) formatter(digits int) *currency.Formatter {
	f := currency.NewFormatter(currency.NewLocale(l.tag()))
	f.MinDigits, f.MaxDigits = uint8(digits), uint8(digits)
	return f
}

// currenciesWithoutSymbol lists, per language, the currencies that have a CLDR symbol in English but not in that
// language. Money shows their ISO code, because package currency would fall back to the English symbol.
var currenciesWithoutSymbol = map[Language]string{
	"de": "PHP",
	"fr": "CNY HKD JPY PHP TWD XCD",
	"es": "AUD BRL CAD CNY GBP HKD ILS INR JPY KRW MXN NZD PHP TWD XAF XCD XOF",
	"it": "BRL HKD INR JPY KRW MXN TWD USD VND",
	"pt": "PHP",
	"nl": "PHP XPF",
	"pl": "AUD CAD CNY GBP HKD ILS INR JPY KRW MXN NZD PHP TWD USD VND XCG",
	"ja": "PHP",
	"ar": "PHP",
}
