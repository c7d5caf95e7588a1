package recovery

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"ticketrush/ledger"
	"ticketrush/ledger/db"
	"ticketrush/ledger/money"
)

// store is the part of the ledger that a Report is read from.
type store interface {
	QuarantineList(ctx context.Context) ([]ledger.QuarantinedSeat, error)
	RecoveryState(ctx context.Context, event int32) (db.RecoveryStateRow, error)
	OrphansWaiting(ctx context.Context) ([]db.OrphansWaitingRow, error)
}

// Report is the output of `stockd recovery list`.
type Report struct {
	Seats         []quarantineEntry  `json:"seats"` // including the units of areas
	Areas         []quarantineArea   `json:"areas"`
	RefundsPaused bool               `json:"refunds_paused"`
	Unmatched     []unmatchedPayment `json:"unmatched_payments"`
}

type quarantineEntry struct {
	Event       string `json:"event"`
	Seat        string `json:"seat"`
	Area        string `json:"area,omitempty"`
	Order       string `json:"order"`
	Attempt     int32  `json:"attempt"`
	LostState   string `json:"lost_state"`
	LedgerState string `json:"ledger_state"`
	LedgerOrder string `json:"ledger_order,omitempty"`
}

type quarantineArea struct {
	Event string `json:"event"`
	Area  string `json:"area"`
	Units int    `json:"units"`
}

type unmatchedPayment struct {
	Provider string `json:"provider"`
	Ref      string `json:"ref"`
	Amount   int64  `json:"amount_minor"`
	Currency string `json:"currency"`
	Reason   string `json:"reason,omitempty"` // why the last refund attempt did not succeed
}

// ReadReport loads the quarantined seats and the unmatched payments from the ledger.
func ReadReport(ctx context.Context, l store) (*Report, error) {
	seats, err := l.QuarantineList(ctx)
	if err != nil {
		return nil, err
	}
	state, err := l.RecoveryState(ctx, 0)
	if err != nil {
		return nil, err
	}
	orphans, err := l.OrphansWaiting(ctx)
	if err != nil {
		return nil, err
	}
	report := &Report{Seats: []quarantineEntry{}, Areas: []quarantineArea{},
		RefundsPaused: state.LostAfter.Valid, Unmatched: []unmatchedPayment{}}
	states := [...]string{"free", "held", "paying", "sold"}
	for i := range seats {
		s := &seats[i]
		entry := quarantineEntry{Event: s.Slug, Seat: s.Label, Area: s.Area, Order: "ord_" + s.OrderID.String(),
			Attempt: s.Attempt, LostState: states[s.State], LedgerState: states[s.LedgerState]}
		if s.LedgerOrder.Valid {
			entry.LedgerOrder = "ord_" + s.LedgerOrder.UUID.String()
		}
		report.Seats = append(report.Seats, entry)
		if s.Area == "" {
			continue
		}
		at := slices.IndexFunc(report.Areas, func(a quarantineArea) bool { return a.Event == s.Slug && a.Area == s.Area })
		if at < 0 {
			at, report.Areas = len(report.Areas), append(report.Areas, quarantineArea{Event: s.Slug, Area: s.Area})
		}
		report.Areas[at].Units++
	}
	for _, o := range orphans {
		report.Unmatched = append(report.Unmatched, unmatchedPayment(o))
	}
	return report, nil
}

// Print writes the report as text.
func (r *Report) Print(out io.Writer) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	if len(r.Seats) == 0 {
		fmt.Fprintln(w, "The quarantine is empty.")
	} else {
		fmt.Fprintln(w, "EVENT\tSEAT\tLOST STATE\tLOST ORDER\tIN THE LEDGER")
	}
	for _, s := range r.Seats {
		now := s.LedgerState
		if s.LedgerOrder != "" && s.LedgerOrder != s.Order {
			now += " (another order: " + s.LedgerOrder + ")"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", s.Event, s.Seat, s.LostState, s.Order, now)
	}
	for _, a := range r.Areas {
		fmt.Fprintf(w, "Area %s of %s: %d units are off sale.\n", a.Area, a.Event, a.Units)
	}
	for _, p := range r.Unmatched {
		fmt.Fprintf(w, "Unmatched payment at %s: %s, %s %s\n", p.Provider, p.Ref, money.Format(p.Amount, p.Currency),
			p.Currency)
		if p.Reason != "" {
			fmt.Fprintf(w, "  %s\n", p.Reason)
		}
	}
	if r.RefundsPaused {
		fmt.Fprintln(w, "Refunds of unmatched payments are paused.")
	}
	return w.Flush()
}

// SelectSeats returns the seats whose label or area is in names. It fails if a name matches no seat, or seats of
// several events.
func SelectSeats(seats []ledger.QuarantinedSeat, names []string) ([]ledger.QuarantinedSeat, error) {
	events := map[string][]string{} // event slugs by matched name
	seats = slices.DeleteFunc(seats, func(s ledger.QuarantinedSeat) bool {
		named := false
		for _, name := range names {
			if name != "" && (name == s.Label || name == s.Area) {
				named, events[name] = true, append(events[name], s.Slug)
			}
		}
		return !named
	})
	for _, name := range names {
		switch slugs := slices.Compact(events[name]); {
		case len(slugs) == 0:
			return nil, fmt.Errorf("%q is not in quarantine, so nothing was released: see stockd recovery list", name)
		case len(slugs) > 1:
			return nil, fmt.Errorf("%q is in quarantine in several events (%s): choose one with --event", name,
				strings.Join(slugs, ", "))
		default:
			events[name] = slugs
		}
	}
	return seats, nil
}
