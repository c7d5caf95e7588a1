package account

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

// Claims holds the claims of a verified token.
type Claims struct {
	jwt.RegisteredClaims
	all map[string]any
}

// UnmarshalJSON decodes the registered claims, and retains all claims for lookup by name.
func (c *Claims) UnmarshalJSON(text []byte) error {
	if err := json.Unmarshal(text, &c.RegisteredClaims); err != nil {
		return err
	}
	return json.Unmarshal(text, &c.all)
}

// dateLayouts are the accepted formats of a date claim. A date without a time zone is in UTC.
var dateLayouts = []string{
	time.RFC3339, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05", "2006-01-02 15:04:05Z07:00",
	"2006-01-02 15:04:05Z0700", "2006-01-02 15:04:05 Z0700", "2006-01-02 15:04:05", time.DateOnly,
}

// ParseDate parses an RFC 3339 date, with optional time and zone, and reports whether it succeeded.
func ParseDate(text string) (time.Time, bool) {
	for _, layout := range dateLayouts {
		if at, err := time.Parse(layout, strings.TrimSpace(text)); err == nil {
			return at, true
		}
	}
	return time.Time{}, false
}

// secondsMin and secondsMax are Unix times in 1973 and 5138. A smaller number, such as 0 or 20261101, is not a
// timestamp. A larger one is in milliseconds.
const secondsMin, secondsMax = 1e8, 1e11

// Date returns the named claim as a time. The claim must be a string that ParseDate accepts, or a number of Unix
// seconds or milliseconds. Placeholder dates (year 1, the Unix epoch) are rejected. Errors have type *Fault.
func (c *Claims) Date(name string) (time.Time, error) {
	value, ok := c.all[name]
	if !ok || value == nil {
		return time.Time{}, &Fault{"claim", fmt.Sprintf("The token has no %s.", name)}
	}
	switch value := value.(type) {
	case string:
		if at, ok := ParseDate(value); ok && at.Year() > 1 && at.Unix() != 0 {
			return at, nil
		}
	case float64:
		if value >= secondsMin && value < secondsMax {
			return time.Unix(int64(value), 0).UTC(), nil
		}
		if value >= secondsMax && value < secondsMax*1000 {
			return time.UnixMilli(int64(value)).UTC(), nil
		}
	}
	text, _ := json.Marshal(value)
	const want = "want a date such as 2026-11-01 or 2026-11-01T10:00:00Z, or Unix seconds as a number"
	return time.Time{}, &Fault{"claim", fmt.Sprintf("The token's %s is %.60s; %s.", name, text, want)}
}
