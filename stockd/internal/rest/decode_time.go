package rest

import (
	"cmp"
	"encoding/json"
	"reflect"
	"time"

	"ticketrush/internal/venuetime"
	"ticketrush/stockd/internal/rest/problem"
)

var optionalTimeType = reflect.TypeFor[OptionalTime]()

// VenueBody wraps a target of DecodeJSON so that times in the body may also be given in the venue's local time, such as
// "2027-07-24 20:00".
type VenueBody struct {
	To   any
	Zone string // the event's time zone; a time_zone field in the body overrides it
}

// localTime records a time without a UTC offset in a JSON body, so that it can be replaced by an RFC 3339 timestamp.
// The size field is the length of its string token, and the rest field is the number of bytes after that token.
type localTime struct {
	text, pointer string
	size, rest    int
}

// decode converts the local times in a body to RFC 3339 timestamps, and then decodes the body.
func (v VenueBody) decode(body []byte) error {
	var named struct {
		Zone string `json:"time_zone"`
	}
	c := checker{rest: body}
	if json.Unmarshal(body, &named) != nil || c.value(c.token(), reflect.TypeOf(v.To).Elem(), "", 0) != nil ||
		len(c.local) == 0 {
		return DecodeJSON(body, v.To) // DecodeJSON reports any error
	}
	var f problem.FieldErrors
	var rewritten []byte
	from := 0
	for _, local := range c.local[:min(len(c.local), problem.MaxFieldErrors)] {
		at, err := venuetime.Parse(local.text, cmp.Or(named.Zone, v.Zone))
		if err != nil {
			f.Add(local.pointer, "Invalid time: %v.", err)
		}
		end := len(body) - local.rest
		rewritten = append(append(rewritten, body[from:end-local.size]...), `"`+at.Format(time.RFC3339)+`"`...)
		from = end
	}
	if len(f) > 0 {
		return problem.Validation(f...)
	}
	return DecodeJSON(append(rewritten, body[from:]...), v.To)
}

// OptionalTime is a time in a request body. The empty string clears the stored value.
type OptionalTime string

// Or parses the time, or returns the old value if the field was omitted. If parsing fails, it adds a field error to f.
func (t *OptionalTime) Or(old time.Time, pointer string, f *problem.FieldErrors) time.Time {
	if t == nil {
		return old
	}
	at, err := time.Parse(time.RFC3339, string(*t))
	if err != nil && *t != "" {
		f.Add(pointer, `Write a time with its offset from UTC, as 2026-12-24T20:00:00+01:00, or "" for none.`)
	}
	return at
}
