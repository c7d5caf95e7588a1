package verifydraw

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"ticketrush/room/draw"
	"ticketrush/room/openlog"
	"ticketrush/stockd/command/failure"
)

// printer prints the result of each check and counts the outcomes.
type printer struct {
	out                     io.Writer
	passed, skipped, failed int
}

// check prints one result: "ok", "FAILED" with the error, or "--" if the check was skipped.
func (t *printer) check(step draw.Step, c draw.Check) {
	word := "ok"
	switch {
	case c.Err != nil:
		word = "FAILED"
		t.failed++
	case c.Skipped:
		word = "--"
		t.skipped++
	default:
		t.passed++
	}
	fmt.Fprintf(t.out, "%-7s %-11s %s\n", word, step, c.Text)
	if c.Err != nil {
		fmt.Fprintf(t.out, "%-7s %-11s %v\n", "", "", c.Err)
	}
}

func (t *printer) checks(all []draw.Check) {
	for _, c := range all {
		t.check(c.Step, c)
	}
}

// places prints the result of the draw for each of the given visitor IDs: the visitor's queue rank and position
// ("number 5 of 100"), or that they did not take part. It prints nothing if the draw's list of visitors is corrupt.
func (t *printer) places(r *draw.Report, tids []draw.Tid) {
	for _, p := range r.Places[:min(len(tids), len(r.Places))] {
		if p.Member {
			fmt.Fprintf(t.out, "        place       %x has rank %d and is number %d of %d\n", p.Tid,
				p.Rank, p.Ordinal, r.Header.N)
		} else {
			fmt.Fprintf(t.out, "        place       %x is not on the list\n", p.Tid)
		}
	}
}

func (t *printer) receipts(r *draw.Report, receipts []namedReceipt) {
	for _, n := range receipts {
		err := n.err
		text := n.name + " is a receipt of this draw"
		if err == nil {
			text = fmt.Sprintf("%s: number %d of %d, with the place in the list that it says", n.name,
				n.receipt.Ordinal, n.receipt.N)
			err = r.CheckReceipt(n.receipt)
		}
		t.check("receipt", draw.Check{Text: text, Err: err})
	}
}

// log prints the results of verifying the room's transparency log, and the number of log entries of each kind. The
// counts reveal any queue places that the operator granted manually.
func (t *printer) log(r *openlog.Report) {
	t.checks(r.Checks)
	var kinds []string
	for kind, n := range r.Kinds {
		kinds = append(kinds, fmt.Sprintf("%s %d", kind, n))
	}
	if slices.Sort(kinds); len(kinds) > 0 {
		fmt.Fprintf(t.out, "        kinds       %s\n", strings.Join(kinds, ", "))
	}
}

// printVerdict prints the overall result and returns an error if any check failed.
func (t *printer) printVerdict() error {
	if t.failed > 0 {
		fmt.Fprintf(t.out, "the draw does not hold: %d of %d steps failed\n", t.failed, t.passed+t.skipped+t.failed)
		return failure.Told(failure.Failed)
	}
	fmt.Fprintf(t.out, "the draw holds: %d steps", t.passed)
	if t.skipped > 0 {
		fmt.Fprintf(t.out, ", %d more could not be checked here (--)", t.skipped)
	}
	fmt.Fprintln(t.out)
	return nil
}
