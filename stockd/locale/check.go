package locale

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
)

// Check validates each language against English. It reports missing, empty and unknown keys, mismatched placeholders
// and missing plural forms. A translation may use one form for all numbers ("Tickets: {n}"), and forms other than
// "other" may omit {n}.
func (c Catalog) Check() error {
	if len(c[English]) == 0 {
		return errors.New("there are no English texts")
	}
	var errs []error
	for _, l := range All {
		keys := maps.Clone(c[English])
		maps.Copy(keys, c[l])
		for _, key := range slices.Sorted(maps.Keys(keys)) {
			if problem := c[l][key].problem(l, c[English][key]); problem != "" {
				errs = append(errs, fmt.Errorf("%s: %s %s", l, key, problem))
			}
		}
	}
	return errors.Join(errs...)
}

// problem describes why t is not a valid translation of the English text, or returns "" if it is valid.
func (t Text) problem(l Language, english Text) string {
	switch {
	case english == nil:
		return "has no English text"
	case t[other] == "":
		return "is missing"
	}
	for n := int64(0); n <= 11 && len(t) > 1; n++ { // 0 to 11 cover every category except "other"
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
