// Package eventflags converts between the flags of the event commands and the fields of API requests.
package eventflags

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"ticketrush/client/shop"
	"ticketrush/ledger/money"
	"ticketrush/stockd/internal/stocklist"
)

var priceFlag = regexp.MustCompile(`^(.+/.+)=([^=+]+)(?:\+([^=+]+))?(?:\+([^=+]+))?$`)

// ParsePrice parses a --price value into a request object with amounts in minor units.
func ParsePrice(ev *shop.Event, text string) (price map[string]any, err error) {
	m := priceFlag.FindStringSubmatch(text)
	if m == nil {
		return nil, fmt.Errorf("--price %q: write category, ticket type and amount, as A/adult=89.50", text)
	}
	price = ParsePriceKey(ev, m[1])
	for i, part := range []string{"face", "fee", "tax"} {
		if m[i+2] == "" {
			continue
		}
		if price[part], err = ParseAmount(m[i+2], ev.Currency); err != nil {
			return nil, fmt.Errorf("--price %q: %w", text, err)
		}
	}
	return price, nil
}

// ParsePriceKey splits CATEGORY/TYPE into a price category and a ticket type. Either name may itself contain slashes,
// so the longest matching category is chosen.
func ParsePriceKey(ev *shop.Event, text string) map[string]any {
	category, typ, _ := strings.Cut(text, "/")
	for _, name := range ev.Categories {
		if rest, ok := strings.CutPrefix(text, name+"/"); ok && len(name) > len(category) {
			category, typ = name, rest
		}
	}
	return map[string]any{"category": category, "type": typ}
}

// ParseAmount converts an amount such as 89.50 or 89,50 to minor currency units. It rejects more decimals than
// the currency has, because "1,000" could mean one thousand.
func ParseAmount(text, currency string) (minor int64, err error) {
	plain := strings.Replace(strings.TrimSpace(text), ",", ".", 1)
	_, decimals, _ := strings.Cut(plain, ".")
	exponent, _ := money.Exponent(currency) // Parse reports an unknown currency
	if minor, err = money.Parse(plain, currency); err != nil || minor < 0 || len(decimals) > exponent {
		return 0, fmt.Errorf("%q is not an amount in %s: write it as %s", text, currency, money.Format(125000, currency))
	}
	return minor, nil
}

// ForField returns the flag that sets a request field.
func ForField(member string) string {
	return "--" + strings.NewReplacer("_", "-", "prices", "price", "types", "price", "limits", "limit").Replace(member)
}

// NameFlags rewrites the field errors in an API problem to name flags instead of JSON pointers.
func NameFlags(err error) error {
	p, ok := errors.AsType[*shop.Problem](err)
	if !ok {
		return err
	}
	for i := range p.Errors {
		if parts := strings.Split(p.Errors[i].Pointer, "/"); len(parts) > 1 {
			p.Errors[i].Pointer = ForField(parts[1])
		}
	}
	return p
}

// NameLines rewrites the field errors in an API problem to name the lines of a stock list, or flags.
func NameLines(err error, file string, items []stocklist.Item) error {
	p, ok := errors.AsType[*shop.Problem](err)
	if !ok {
		return err
	}
	for i := range p.Errors {
		at := &p.Errors[i].Pointer
		parts := append(strings.Split(*at, "/"), "", "", "")
		if parts[1] != "stock" {
			*at = ForField(parts[1])
		} else if n, err := strconv.Atoi(parts[2]); err == nil && n >= 0 && n < len(items) {
			*at = fmt.Sprintf("%s, line %d, %s", file, items[n].Line, strings.Replace(parts[3], "face", "price", 1))
		} else {
			*at = file
		}
	}
	return p
}
