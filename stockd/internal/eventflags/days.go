package eventflags

import (
	"strings"
	"unicode"
)

// DayFlags holds the flag that limits ticket types to days.
type DayFlags struct {
	Days map[string]string `mapsep:"none" placeholder:"TYPE=DATE,..." help:"Limit a ticket type to days, such as saturday=2027-07-24. TYPE= removes the limit."`
}

// AddDays adds the field days to a request body, if the flag was given. The API validates the dates.
func (f *DayFlags) AddDays(body map[string]any) {
	if len(f.Days) == 0 {
		return
	}
	days := map[string][]string{}
	for name, list := range f.Days {
		days[name] = strings.FieldsFunc(list, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
	}
	body["days"] = days
}
