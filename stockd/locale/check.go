package locale

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
)

// Check compares each language with English. It reports texts that are missing, empty or unknown, placeholders that
// differ, and plural forms that are missing. A translation may use one form for all numbers ("Tickets: {n}"), and
// forms but "other" may omit {n}.
func (c Catalog) Check() error {
	if len(c[English]) == 0 {
		return errors.New("there are no English texts")
	}
	var faults []error
	for _, l := range All {
		keys := maps.Clone(c[English])
		maps.Copy(keys, c[l])
		for _, key := range slices.Sorted(maps.Keys(keys)) {
			if fault := c[l][key].fault(l, c[English][key]); fault != "" {
				faults = append(faults, fmt.Errorf("%s: %s %s", l, key, fault))
			}
		}
	}
	return errors.Join(faults...)
}

// fault says what is wrong with t as a translation, or nothing.
func (t Text) fault(l Language, english Text) string {
	switch {
	case english == nil:
		return "has no English text"
	case t[other] == "":
		return "is missing"
	}
	for n := int64(0); n <= 11 && len(t) > 1; n++ { // each category but "other" has a number up to 11
		if t[l.category(n)] == "" {
			return "lacks the plural form " + l.category(n)
		}
	}
	for category, form := range t {
		optional := "{n}"
		if category == other {
			optional = ""
		}
		if !slices.Equal(placeholders(form+optional), placeholders(english[other]+optional)) {
			return fmt.Sprintf("has the placeholders %v, English has %v", placeholders(form), placeholders(english[other]))
		}
	}
	return ""
}

var placeholder = regexp.MustCompile(`\{\w+\}`)

func placeholders(text string) []string {
	return slices.Compact(slices.Sorted(slices.Values(placeholder.FindAllString(text, -1))))
}
