// Package recovery implements the reports and the adoption of lost sales behind `stockd restored` and `stockd
// recovery`, which repair a ledger that has lost commits. See docs/operate/high-availability.md.
package recovery

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/command/failure"
)

// WithRemedy adds the remedy to an error of `stockd restored` or `stockd recovery`.
func WithRemedy(err error) error {
	switch {
	case errors.Is(err, ledger.ErrNodesRun):
		return failure.ByAbsence(fmt.Errorf("%w, wait until their sessions are over (3 s), and run this again", err))
	case errors.Is(err, ledger.ErrNotOwner):
		return failure.ByMisuse(fmt.Errorf("%w; set STOCKD_POSTGRES_FILE to a file with that user's connection string",
			err))
	case errors.Is(err, ledger.ErrHalted):
		return fmt.Errorf("%w. %s", err, ledger.HaltRemedy)
	case errors.Is(err, ledger.ErrUnreported):
		return failure.ByAbsence(fmt.Errorf("%w. Sales stay halted. Check the logs of these nodes, and run this again "+
			"with a longer --wait. If a node cannot report, stop it and run this again; the seats that only it knew as "+
			"sold are then not quarantined", err))
	}
	return err
}

// PrintSummary writes the outcome of `stockd restored --lost` and the steps that remain for the operator.
func PrintSummary(w io.Writer, r *ledger.Recovery) {
	list := func(names []string) string {
		if len(names) == 0 {
			return "none"
		}
		return strings.Join(names, ", ")
	}
	since := r.LostAfter.UTC().Format(time.RFC3339)
	fmt.Fprintf(w, "The ledger has a new generation and is not halted. %d partitions have new epochs.\n", r.Partitions)
	fmt.Fprintf(w, "  last surviving sale or hold: %s\n", since)
	fmt.Fprintf(w, "  nodes that reported:         %s\n", list(r.Reported))
	fmt.Fprintf(w, "  newly quarantined seats:     %d\n", r.Quarantined)
	fmt.Fprintf(w, "  paused events:               %s\n", list(r.Paused))
	fmt.Fprintf(w, "  invoice series now end in:   %s\n", strings.ToUpper(r.InvoiceSuffix))
	fmt.Fprintln(w, "  unmatched payments:          not refunded until you resume refunds")
	if len(r.Reported) == 0 {
		fmt.Fprintln(w, "Warning: no node reported, so lost seats are NOT quarantined. Adopt them before you resume sales.")
	}
	for _, e := range r.LostEvents {
		fmt.Fprintf(w, "Warning: event evt_%s is lost, with %d pinned or sold seats in %d orders. They cannot be "+
			"adopted: refund the payments at the provider.\n", e.EventUid, e.Seats, e.Orders)
	}
	fmt.Fprintf(w, `Check what happened after %s:
  - payments: export the provider's list, and adopt each one that succeeded
  - revoked API keys work again: stockd apikey list, then revoke them again
  - refunded tickets are valid again: have the provider resend those refunds' events, and do not refund twice
  - transfers and name changes are undone, unless you adopt the new ticket; names must be entered again
  - erased personal data is back: run stockd erase again
Next (docs/high-availability.md):
  stockd recovery list
  stockd recovery adopt --payments FILE --tickets FILE
  stockd recovery release --all
  stockd recovery resume-refunds
  stockd reconcile
`, since)
	for _, slug := range r.Paused {
		fmt.Fprintf(w, "  stockd event open %s\n", slug)
	}
}
