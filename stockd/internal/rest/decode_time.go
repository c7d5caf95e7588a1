package api

import (
	"cmp"
	"encoding/json"
	"reflect"
	"time"

	"ticketrush/internal/venuetime"
)

var timeOrNoneType = reflect.TypeFor[timeOrNone]()

// venueBody is a target of decodeJSON whose times may also be local times at the venue, such as "2027-07-24 20:00".
type venueBody struct {
	to   any
	zone string // of the event; a field time_zone in the body overrides it
}

// localTime is a string token with a local time. It has size bytes, and rest bytes of the body follow it.
type localTime struct {
	text, pointer string
	size, rest    int
}

// decode rewrites the local times of a body in RFC 3339, and then decodes it.
func (v venueBody) decode(body []byte) error {
	var named struct {
		Zone string `json:"time_zone"`
	}
	c := checker{rest: body}
	if json.Unmarshal(body, &named) != nil || c.value(c.token(), reflect.TypeOf(v.to).Elem(), "", 0) != nil ||
		len(c.local) == 0 {
		return decodeJSON(body, v.to) // it reports any error
	}
	var f faults
	var rewritten []byte
	from := 0
	for _, local := range c.local[:min(len(c.local), faultsMax)] {
		at, err := venuetime.Parse(local.text, cmp.Or(named.Zone, v.zone))
		if err != nil {
			f.add(local.pointer, "This time cannot be used: %v.", err)
		}
		end := len(body) - local.rest
		rewritten = append(append(rewritten, body[from:end-local.size]...), `"`+at.Format(time.RFC3339)+`"`...)
		from = end
	}
	if len(f) > 0 {
		return invalid(f...)
	}
	return decodeJSON(append(rewritten, body[from:]...), v.to)
}
