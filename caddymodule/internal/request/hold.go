package request

import (
	"net/http"
	"path"
	"strings"
)

// HoldEvent returns the event, in lower case, if r is POST /v1/events/{event}/holds without an API key. Only such a
// request needs a pass. For other requests it returns "".
func HoldEvent(r *http.Request) string {
	if r.Method != http.MethodPost || HasAPIKey(r) {
		return ""
	}
	// Clean the path as stockd's router does, so that extra slashes and dots cannot evade the check.
	parts := strings.Split(strings.Trim(path.Clean("/"+strings.ToLower(r.URL.Path)), "/"), "/")
	if len(parts) != 4 || parts[0] != "v1" || parts[1] != "events" || parts[3] != "holds" {
		return ""
	}
	return parts[2]
}
