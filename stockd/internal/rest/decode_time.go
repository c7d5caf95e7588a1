package rest

import (
	"cmp"
	"encoding/json"
	"reflect"
	"time"

	"ticketrush/internal/venuetime"
	"ticketrush/stockd/internal/rest/problem"
)

var timeOrNoneType = reflect.TypeFor[OptionalTime]()

// VenueBody is a target of DecodeJSON whose times may also be local times at the venue, such as "2027-07-24 20:00".
type VenueBody struct {
	To   any
	Zone string // of the event; a field time_zone in the body overrides it
}

// localTime is a string token with a local time. It has size bytes, and rest bytes of the body follow it.
type localTime struct {
	text, pointer string
	size, rest    int
}

// decode rewrites the local times of a body in RFC 3339, and then decodes it.
func (v VenueBody) decode(body []byte) error {
	var named struct {
		Zone string `json:"time_zone"`
	}
	c := checker{rest: body}
	if json.Unmarshal(body, &named) != nil || c.value(c.token(), reflect.TypeOf(v.To).Elem(), "", 0) != nil ||
		len(c.local) == 0 {
		return DecodeJSON(body, v.To) // it reports any error
	}
	var f problem.FieldErrors
	var rewritten []byte
	from := 0
	for _, local := range c.local[:min(len(c.local), problem.MaxFieldErrors)] {
		at, err := venuetime.Parse(local.text, cmp.Or(named.Zone, v.Zone))
		if err != nil {
			f.Add(local.pointer, "This time cannot be used: %v.", err)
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

// Or returns the time, and the old one when the member was left out.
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
