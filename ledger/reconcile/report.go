package reconcile

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"
)

// Breaks returns the number of reported discrepancies.
func (r *Report) Breaks() int {
	n := 0
	for i := range r.Checks {
		n += len(r.Checks[i].Breaks)
	}
	return n
}

// WriteText writes a human-readable report: the discrepancies, then one line per check, with money before stock.
func (r *Report) WriteText(w io.Writer) error {
	e := &errWriter{w: w}
	of := "all events"
	if r.Event != 0 {
		of = "event " + cmp.Or(r.Slug, strconv.Itoa(int(r.Event)))
	}
	zone := r.zone
	if zone == nil {
		zone = time.UTC
	}
	e.printf("reconcile %s, as of %s\n", of, r.At.In(zone).Format("2006-01-02 15:04:05 MST"))
	e.printf("  stock: capacity %d = available %d + held %d + paying %d + sold %d\n", r.Totals.Capacity,
		r.Totals.Available, r.Totals.Held, r.Totals.Paying, r.Totals.Sold)
	inOrder := slices.Clone(r.Checks)
	slices.SortStableFunc(inOrder, func(a, b Check) int { return cmp.Compare(sortGroup(a.Name), sortGroup(b.Name)) })
	for i := range inOrder {
		inOrder[i].writeBreaks(e)
	}
	e.printf("checks:\n")
	for i := range inOrder {
		c := &inOrder[i]
		e.printf("  %-12s %-10s %9d rows  %s\n", c.Name, c.verdict(), c.Rows, c.About)
	}
	for _, n := range r.Notes {
		e.printf("  note: %s\n", n)
	}
	if r.OK {
		e.printf("everything adds up\n")
	} else {
		e.printf("%d breaks\n", r.Breaks())
	}
	return e.err
}

// sortGroup returns 0 for checks of money, and 1 for those of seats, journals and rooms.
func sortGroup(name string) int {
	named := func(c check) bool { return c.name == name }
	if slices.ContainsFunc(stockChecks, named) || slices.ContainsFunc(roomChecks, named) {
		return 1
	}
	return 0
}

func (c *Check) verdict() string {
	switch n := len(c.Breaks); {
	case n == 0:
		return "ok"
	case c.More:
		return fmt.Sprintf("more than %d BROKEN", n)
	default:
		return fmt.Sprintf("%d BROKEN", n)
	}
}

func (c *Check) writeBreaks(e *errWriter) {
	if len(c.Breaks) > 0 {
		e.printf("%s, %s: %s\n", c.Name, c.verdict(), c.About)
	}
	var names []string
	for _, b := range c.Breaks {
		e.printf("    %s: %s\n", b.Row, b.Text)
		names = append(names, b.Names...)
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		e.printf("    (%s)\n", name)
	}
}

// WriteJSON writes the report as JSON.
func (r *Report) WriteJSON(w io.Writer) error {
	encoder := json.NewEncoder(w)
	encoder.SetIndent("", "  ")
	return encoder.Encode(r)
}

// errWriter records the first write error and skips all later writes.
type errWriter struct {
	w   io.Writer
	err error
}

func (e *errWriter) printf(format string, args ...any) {
	if e.err == nil {
		_, e.err = fmt.Fprintf(e.w, format, args...)
	}
}
