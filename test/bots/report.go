package bots

import (
	"fmt"
	"io"
	"slices"
)

// Line is one row of the report: the result of one attack.
type Line struct {
	Name, About    string
	Measured, Open float64 // the metric with and without the filter; the latter is NaN without an attack
	Bound          string
	Holds          bool // the Measured field is within the bound
	Harms          bool // the Open field violates the bound, or no comparison applies
}

// Report holds the results of all adversaries.
type Report struct{ Lines []Line }

// OK reports whether every metric is within its bound with the bot filter and violates the bound without the filter. An
// attack that is harmless without the filter proves nothing.
func (r *Report) OK() bool {
	return len(r.Lines) > 0 && !slices.ContainsFunc(r.Lines, func(l Line) bool { return !l.Holds || !l.Harms })
}

// Write writes the report as a table.
func (r *Report) Write(w io.Writer) {
	row := func(columns ...any) { fmt.Fprintf(w, "%-14s %9s %9s %12s  %-8s %s\n", columns...) }
	fmt.Fprintln(w)
	row("adversary", "measured", "bound", "filter off", "", "what is measured")
	for _, l := range r.Lines {
		verdict := "holds"
		switch {
		case !l.Holds:
			verdict = "BROKEN"
		case !l.Harms:
			verdict = "HARMLESS"
		}
		row(l.Name, formatNumber(l.Measured), l.Bound, formatNumber(l.Open), verdict, l.About)
	}
}
