package rest

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"ticketrush/ledger/money"
)

// Amount is money in a body, as its JSON has it: a number of whole minor units, or a string in major units with all
// decimals of the currency, such as "50.00". Anything that could mean two amounts is refused.
type Amount string

// UnmarshalJSON keeps the value as it is written: its currency is another member.
func (a *Amount) UnmarshalJSON(raw []byte) error {
	*a = Amount(raw)
	return nil
}

// MarshalJSON gives the value as it was written.
func (a Amount) MarshalJSON() ([]byte, error) {
	if a == "" {
		return []byte("0"), nil
	}
	return []byte(a), nil
}

// MinorUnits is the amount in minor units of the currency; wrong says how to write it, when it is not one exact amount.
func (a Amount) MinorUnits(currency string) (n int64, wrong string) {
	var quoted string
	switch {
	case a == "":
		return 0, ""
	case json.Unmarshal([]byte(a), &quoted) == nil:
		return quotedMinor(quoted, currency)
	}
	n, err := strconv.ParseInt(string(a), 10, 64)
	if err == nil && n >= 0 && n <= amountMax {
		return n, ""
	}
	if err == nil {
		return 0, fmt.Sprintf("0 to %d in minor units.", int64(amountMax))
	}
	if n, err := money.Parse(string(a), currency); err == nil && n >= 0 {
		if n == 0 {
			return 0, "" // in cents and in euros
		}
		exact := money.Format(n, currency)
		return 0, fmt.Sprintf("%s is not a whole number of minor units. For %s %s write %d, or %q in quotes.", a,
			exact, currency, n, exact)
	}
	return 0, howToWrite(currency)
}

func quotedMinor(text, currency string) (n int64, wrong string) {
	n, err := money.Parse(strings.Replace(text, ",", ".", 1), currency)
	if err != nil || n < 0 || n > amountMax {
		return 0, howToWrite(currency)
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

func howToWrite(currency string) string {
	if _, err := money.Exponent(currency); err != nil {
		return "Write whole minor units as a number, for example 5000 for 50.00 EUR."
	}
	exact := money.Format(5000, currency)
	return fmt.Sprintf("This is not an amount up to %s %s. Write minor units as a number, or major units in "+
		"quotes: 5000 and %q are both %s %s.",
		money.Format(amountMax, currency), currency, exact, exact, currency)
}
