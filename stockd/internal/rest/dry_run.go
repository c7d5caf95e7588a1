package rest

import (
	"net/http"

	"ticketrush/stockd/internal/rest/problem"
)

// ReasonMax is the maximum length of the reason for a change, in characters.
const ReasonMax = 500

// IsDryRun reports whether the dry_run query parameter is set. It rejects an unrecognized value, so that a typo cannot
// cause a write.
func IsDryRun(r *http.Request) (bool, error) {
	switch values := r.URL.Query()["dry_run"]; {
	case len(values) == 0, len(values) == 1 && (values[0] == "false" || values[0] == "0"):
		return false, nil
	case len(values) == 1 && (values[0] == "true" || values[0] == "1"):
		return true, nil
	}
	return false, problem.InvalidField("dry_run", "Must be true or false.")
}

// WithReason appends the request's reason, if any, to the detail of an audit entry.
func WithReason(detail string, reason Text) string {
	if reason == "" {
		return detail
	}
	return detail + "; reason: " + reason.String()
}
