// Package reconcile checks that the ledger is consistent: the journal with the seats, the sales with the orders, the
// orders with the money, and the money with the providers' settlements. It only reads, and shares no code with the
// writers except package journal.
package reconcile

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"time"

	"ticketrush/ledger"
	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
)

// Options limits what Run checks. The zero value checks everything.
type Options struct {
	// Event limits the checks to one event; 0 means all. Events share partitions, so Run checks the partitions of the
	// event as a whole. It skips checks that belong to no event, and lists them in a note.
	Event stock.EventID
	Slug  string // the slug of Event, for the report
	// MaxBreaks limits the discrepancies that each check reports; 0 means 100. Check.More is set if there are more.
	MaxBreaks int32
}

// Report is the result of Run. OK means that no check found a discrepancy.
type Report struct {
	At     time.Time     `json:"at"` // the database's clock when the snapshot was taken
	Event  stock.EventID `json:"event,omitempty"`
	Slug   string        `json:"event_slug,omitempty"`
	OK     bool          `json:"ok"`
	Totals Totals        `json:"totals"`
	Checks []Check       `json:"checks"`
	Notes  []string      `json:"notes,omitempty"` // observations that are not discrepancies
	Took   time.Duration `json:"took_ns"`

	zone *time.Location // the business's time zone
}

// Totals are the stock's counters: Capacity = Available + Held + Paying + Sold.
type Totals struct {
	Capacity  int64 `json:"capacity"`
	Available int64 `json:"available"`
	Held      int64 `json:"held"`
	Paying    int64 `json:"paying"`
	Sold      int64 `json:"sold"`
}

// Check is the result of one check. If several checks share a scan, its duration is attributed to the first.
type Check struct {
	Name   string        `json:"name"`
	About  string        `json:"about"`
	Rows   int64         `json:"rows"`
	Breaks []Break       `json:"breaks"`
	More   bool          `json:"more,omitempty"` // more breaks than MaxBreaks
	Took   time.Duration `json:"took_ns"`
}

// Break is a discrepancy: a row and a description of its inconsistency.
type Break struct {
	Row   string   `json:"row"`
	Text  string   `json:"text"`
	Names []string `json:"names,omitempty"` // names of the events and accounts that it mentions by number
}

// check is one of the checks that Run performs.
type check struct {
	name  string
	about string
	// run is nil if the check is computed by a task that serves several checks; see newTasks.
	run    func(ctx context.Context, r *reconciler) error
	global bool // the check cannot be limited to one event
}

// checks lists all checks in report order.
var checks = slices.Concat(stockChecks, moneyChecks, invoiceChecks, settlementChecks, closingChecks, roomChecks,
	haltChecks)

// checksOf returns the checks for one event, or all for 0.
func checksOf(event int32) []check {
	return slices.DeleteFunc(slices.Clone(checks), func(c check) bool { return event != 0 && c.global })
}

// reconciler is the state of one task: a read-only transaction on the shared snapshot, and its results.
type reconciler struct {
	*tally // result of the task's first check
	tx     *sql.Tx
	q      *db.Queries
	at     time.Time // the database's time of the snapshot
	event  int32     // 0: all
	totals func() (db.OrderTotalsRow, error)
	found  []Check
}

// tallyFor returns the task's result for the named check.
func (r *reconciler) tallyFor(name string) *tally {
	i := slices.IndexFunc(r.found, func(c Check) bool { return c.Name == name })
	return &tally{Check: &r.found[i], maxBreaks: r.maxBreaks}
}

// limit returns the row limit for a discrepancy query, which is one more than is reported, to detect truncation.
func (r *reconciler) limit() int32 { return r.maxBreaks + 1 }

// tally collects the result of a check.
type tally struct {
	*Check
	maxBreaks int32 // maximum number of discrepancies to report
}

// addRows adds n to the number of checked rows.
func (t *tally) addRows(n int64) { t.Rows += n }

// addBreak records a discrepancy. Beyond maxBreaks it only sets More.
func (t *tally) addBreak(row, format string, args ...any) {
	if len(t.Breaks) >= int(t.maxBreaks) {
		t.More = true
		return
	}
	t.Breaks = append(t.Breaks, Break{Row: row, Text: fmt.Sprintf(format, args...)})
}

// Run checks the ledger in one consistent snapshot, using several connections. It blocks no writer, so it can run
// during a sale.
func Run(ctx context.Context, l *ledger.DB, options Options) (*Report, error) {
	start := time.Now()
	if options.MaxBreaks <= 0 {
		options.MaxBreaks = 100
	}
	tx, err := beginScan(ctx, l.SQL(), "")
	if err != nil {
		return nil, fmt.Errorf("reconcile: %w", err)
	}
	defer tx.Rollback()
	q := db.New(tx)
	t, err := q.ReconcileTotals(ctx, int32(options.Event))
	if err != nil {
		return nil, fmt.Errorf("reconcile: %w", ledger.Explain(err))
	}
	report := &Report{
		At: t.At, Event: options.Event, Slug: options.Slug, OK: true,
		Totals: Totals{Capacity: t.Capacity, Available: t.Capacity - t.Held - t.Paying - t.Sold, Held: t.Held,
			Paying: t.Paying, Sold: t.Sold},
	}
	if report.Checks, err = runChecks(ctx, l.SQL(), tx, reconciler{at: t.At, event: int32(options.Event),
		tally: &tally{maxBreaks: options.MaxBreaks}}); err != nil {
		return nil, fmt.Errorf("reconcile %w", err)
	}
	for i := range report.Checks {
		report.OK = report.OK && len(report.Checks[i].Breaks) == 0
	}
	conflicts, err := q.FlushConflictCount(ctx)
	if err != nil {
		return nil, fmt.Errorf("reconcile: %w", ledger.Explain(err))
	}
	if conflicts > 0 {
		report.Notes = append(report.Notes,
			fmt.Sprintf("flush_conflicts has %d batches that a constraint rejected: no client got an answer for them, but each "+
				"is a bug to report", conflicts))
	}
	if err := report.noteRecovery(ctx, q); err != nil {
		return nil, fmt.Errorf("reconcile: %w", ledger.Explain(err))
	}
	if err := report.noteUnpaidRefunds(ctx, q); err != nil {
		return nil, fmt.Errorf("reconcile: %w", ledger.Explain(err))
	}
	if err := report.resolveNames(ctx, q); err != nil {
		return nil, fmt.Errorf("reconcile: %w", ledger.Explain(err))
	}
	if options.Event != 0 {
		report.Notes = append(report.Notes,
			"skipped, because they belong to no event: payouts, deposits, imports, clearing accounts, trial balance, closed "+
				"days, rooms; stockd reconcile without --event checks them")
	}
	report.Took = time.Since(start)
	return report, nil
}

// noteUnpaidRefunds adds notes for the refunds that no node will send. They are still payable, so they are not
// discrepancies.
func (r *Report) noteUnpaidRefunds(ctx context.Context, q *db.Queries) error {
	unpaid, err := q.RefundsUnpaidCounts(ctx, int32(r.Event))
	if unpaid.Rejected > 0 {
		r.Notes = append(r.Notes, fmt.Sprintf("%d refunds were rejected by their provider and are still owed: "+
			"stockd refund unpaid lists them", unpaid.Rejected))
	}
	if unpaid.External > 0 {
		r.Notes = append(r.Notes, fmt.Sprintf("%d refunds of external payments are owed by the shop, which has not "+
			"reported them as sent: stockd refund unpaid lists them", unpaid.External))
	}
	return err
}
