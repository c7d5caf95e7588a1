package rest

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"ticketrush/ledger/money"
)

// Amount is the raw JSON of a money amount in a request body: either an integer in minor units, or a string in major
// units with all decimals of the currency, such as "50.00". MinorUnits rejects ambiguous values.
type Amount string

// UnmarshalJSON stores the value unparsed, because its currency is in another field.
func (a *Amount) UnmarshalJSON(raw []byte) error {
	*a = Amount(raw)
	return nil
}

// MarshalJSON returns the original JSON, or 0 if the amount is unset.
func (a Amount) MarshalJSON() ([]byte, error) {
	if a == "" {
		return []byte("0"), nil
	}
	return []byte(a), nil
}

// MinorUnits converts the amount to minor units of the currency. If the amount is invalid or ambiguous, msg explains
// how to write it.
func (a Amount) MinorUnits(currency string) (n int64, msg string) {
	var quoted string
	switch {
	case a == "":
		return 0, ""
	case json.Unmarshal([]byte(a), &quoted) == nil:
		return parseQuotedAmount(quoted, currency)
	}
	n, err := strconv.ParseInt(string(a), 10, 64)
	if err == nil && n >= 0 && n <= amountMax {
		return n, ""
	}
	if err == nil {
		return 0, fmt.Sprintf("Must be 0 to %d in minor units.", int64(amountMax))
	}
	if n, err := money.Parse(string(a), currency); err == nil && n >= 0 {
		if n == 0 {
			return 0, "" // zero is the same in minor and major units
		}
		exact := money.Format(n, currency)
		return 0, fmt.Sprintf("%s is not a whole number of minor units. For %s %s write %d, or %q in quotes.", a,
			exact, currency, n, exact)
	}
	return 0, amountFormatHint(currency)
}

func parseQuotedAmount(text, currency string) (n int64, msg string) {
	n, err := money.Parse(strings.Replace(text, ",", ".", 1), currency)
	if err != nil || n < 0 || n > amountMax {
		return 0, amountFormatHint(currency)
	}
	exact := money.Format(n, currency)
	if text == exact || n == 0 {
		return n, ""
	}
	if whole, err := strconv.ParseInt(text, 10, 64); err == nil {
		return 0, fmt.Sprintf("%q could mean two amounts. Write %q for %s %s, or %d without quotes for %s %s.",
			text, exact, exact, currency, whole, money.Format(whole, currency), currency)
	}
	return 0, fmt.Sprintf("Write %q for %s %s.", exact, exact, currency)
}

func amountFormatHint(currency string) string {
	if _, err := money.Exponent(currency); err != nil {
		return "Write whole minor units as a number, for example 5000 for 50.00 EUR."
	}
	exact := money.Format(5000, currency)
	return fmt.Sprintf("This is not an amount up to %s %s. Write minor units as a number, or major units in "+
		"quotes: 5000 and %q are both %s %s.",
		money.Format(amountMax, currency), currency, exact, exact, currency)
}
