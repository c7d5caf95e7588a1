package stripe

import (
	"fmt"
	"strings"

	"ticketrush/stockd/order"
)

// Stripe uses the minor units of ISO 4217, with these exceptions (docs.stripe.com/currencies): ISK and UGX have no
// decimals in ISO but two at Stripe, MGA has two in ISO but none at Stripe, and amounts in three-decimal currencies
// must end in 0.
var (
	timesHundred   = map[string]bool{"ISK": true, "UGX": true} // ISO amount × 100
	wholeUnitsOnly = map[string]bool{"MGA": true}              // ISO amount ÷ 100
	threeDecimals  = map[string]bool{
		"BHD": true, "IQD": true, "JOD": true, "KWD": true, "LYD": true, "OMR": true, "TND": true,
	}
)

// minimumCharges holds Stripe's minimum charge per currency in ISO 4217 minor units (docs.stripe.com/currencies). If
// the account settles in another currency, Stripe checks the converted amount and may reject a charge just above this
// minimum.
var minimumCharges = map[string]int64{
	"AED": 200, "AUD": 50, "BGN": 100, "BRL": 50, "CAD": 50, "CHF": 50, "CZK": 1500, "DKK": 250, "EUR": 50, "GBP": 30,
	"HKD": 400, "HUF": 17500, "INR": 50, "JPY": 50,
	"MXN": 1000, "MYR": 200, "NOK": 300, "NZD": 50, "PLN": 200, "RON": 200, "SEK": 300, "SGD": 50, "THB": 1000, "USD": 50,
}

// Least returns Stripe's minimum charge in minor units of currency, or 0 if none is documented.
func (*Provider) Least(currency string) int64 { return minimumCharges[currency] }

// toStripe converts ISO minor units to Stripe's amount and currency code. It returns order.ErrDeclined if Stripe cannot
// represent the amount.
func toStripe(minor int64, currency string) (int64, string, error) {
	code := strings.ToLower(currency)
	switch {
	case minor < 0:
		return 0, "", fmt.Errorf("%w: negative amount %d", order.ErrDeclined, minor)
	case timesHundred[currency]:
		return minor * 100, code, nil
	case wholeUnitsOnly[currency] && minor%100 != 0:
		return 0, "", fmt.Errorf("%w: Stripe accepts only whole amounts of %s, not %d hundredths",
			order.ErrDeclined, currency, minor)
	case wholeUnitsOnly[currency]:
		return minor / 100, code, nil
	case threeDecimals[currency] && minor%10 != 0:
		return 0, "", fmt.Errorf("%w: Stripe accepts only two decimals for %s, not %d thousandths",
			order.ErrDeclined, currency, minor)
	}
	return minor, code, nil
}

// fromStripe is the inverse of toStripe. It truncates fractions of ISK and UGX, which Stripe does not accept.
func fromStripe(amount int64, code string) (int64, string) {
	currency := strings.ToUpper(code)
	switch {
	case timesHundred[currency]:
		return amount / 100, currency
	case wholeUnitsOnly[currency]:
		return amount * 100, currency
	}
	return amount, currency
}
