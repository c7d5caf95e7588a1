package rest

import (
	"net/http"

	"ticketrush/stockd/internal/rest/problem"
)

// ReasonMax is the most letters of the reason for a change.
const ReasonMax = 500

// IsDryRun reports whether a write is only to be checked and answered. A mistyped value is refused: it must not write.
func IsDryRun(r *http.Request) (bool, error) {
	switch values := r.URL.Query()["dry_run"]; {
	case len(values) == 0, len(values) == 1 && (values[0] == "false" || values[0] == "0"):
		return false, nil
	case len(values) == 1 && (values[0] == "true" || values[0] == "1"):
		return true, nil
	}
	return false, problem.InvalidField("dry_run", "true or false.")
}

// WithReason is the detail of an entry of the audit log, with the reason that its request gave.
func WithReason(detail string, reason Text) string {
	if reason == "" {
		return detail
	}
	return detail + "; reason: " + reason.String()
}
