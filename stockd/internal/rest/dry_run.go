package api

import "net/http"

// reasonMax is the most letters of the reason for a change.
const reasonMax = 500

// dryRun reports whether a write is only to be checked and answered. A mistyped value is refused: it must not write.
func dryRun(r *http.Request) (bool, error) {
	switch values := r.URL.Query()["dry_run"]; {
	case len(values) == 0, len(values) == 1 && (values[0] == "false" || values[0] == "0"):
		return false, nil
	case len(values) == 1 && (values[0] == "true" || values[0] == "1"):
		return true, nil
	}
	return false, invalid(fault{"dry_run", "true or false."})
}

// orDry marks a route whose handler knows dry runs.
func (g gating) orDry() gating {
	g.dry = true
	return g
}

// checkDryRun refuses the dry run of a write that has none: its handler would carry it out.
func (rt route) checkDryRun(r *http.Request) error {
	if rt.dry || rt.method == http.MethodGet || r.URL.RawQuery == "" {
		return nil
	}
	dry, err := dryRun(r)
	if dry {
		return invalid(fault{"dry_run", "This operation has no dry run. Nothing was changed."})
	}
	return err
}

// withReason is the detail of an entry of the audit log, with the reason that its request gave.
func withReason(detail string, reason text) string {
	if reason == "" {
		return detail
	}
	return detail + "; reason: " + reason.String()
}
