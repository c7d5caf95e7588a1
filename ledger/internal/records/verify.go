package records

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"ticketrush/ledger/db"
)

// Signed is what a checkpoint claims about its day.
type Signed struct {
	Day       string
	Stock     tlog.Hash // the checkpoint's stock hash
	Statement string    // a published copy; if empty, the ledger's is used
}

// Difference is a table whose rows of one day are not those that were signed.
type Difference struct {
	Table, Day, Text string
}

// Subject names the table and the day.
func (d Difference) Subject() string { return d.Table + " of day " + d.Day }

// Result is the outcome of Verify.
type Result struct {
	Rows        int64 // that were hashed
	Differences []Difference
}

func (r *Result) add(table, day, format string, args ...any) {
	r.Differences = append(r.Differences, Difference{table, day, fmt.Sprintf(format, args...)})
}

// clockTolerance is how long before the previous close a row may be dated. It allows for clock skew, and for work that
// read the time before the close.
const clockTolerance = time.Hour

// Verify compares the ledger with its first checkpoints, which must be in date order. closings is the result of
// ClosingRecords in the same snapshot as q.
func Verify(ctx context.Context, q *db.Queries, closings []db.ClosingRecordsRow, signed []Signed) (*Result, error) {
	stored := map[string]db.ClosingRecordsRow{}
	for _, c := range closings {
		stored[c.Day.Format(time.DateOnly)] = c
	}
	r := &Result{}
	var ends []string
	var statements []*Statement
	for _, c := range signed {
		row := stored[c.Day]
		if c.Statement == "" && row.Records == "" && bytes.Equal(c.Stock[:], row.Stock) {
			continue // signed without a statement
		}
		s, err := c.open(row.Records)
		switch {
		case err != nil:
			r.add("day_closings", c.Day, "%v", err)
			s = &Statement{} // still ends a period, so that the following days can be compared
		case !bytes.Equal(s.Stock[:], row.Stock):
			r.add("day_closing_parts", c.Day, "the heads of the stock journals are not those that were signed")
		case s.Text() != row.Records:
			r.add("day_closings", c.Day, "its records statement is not the published one")
		}
		ends, statements = append(ends, c.Day), append(statements, s)
	}
	if len(statements) == 0 {
		return r, nil
	}
	now, err := readDigests(ctx, q, ends, 0)
	if err != nil {
		return nil, err
	}
	for period, s := range statements {
		r.compare(s, now, period)
	}
	// The rows of days that were signed later were checked then, and their discrepancies may have been accepted.
	if last := statements[len(statements)-1]; last.Day != "" && len(signed) == len(closings) {
		err = r.findMisdated(ctx, q, last)
	}
	return r, err
}

// open returns the statement that the checkpoint commits to.
func (c Signed) open(stored string) (*Statement, error) {
	text := c.Statement
	if text == "" {
		text = stored
	}
	switch {
	case text == "":
		return nil, errors.New("its records statement was removed, or its rows in day_closing_parts were changed")
	case Binding(text) != c.Stock:
		return nil, errors.New("its records statement is not the one that was signed")
	}
	return parse(text)
}

func (r *Result) compare(s *Statement, now digests, period int) {
	for _, want := range s.Tables {
		if !slices.Contains(sections, want.Name) {
			continue // added by a newer program
		}
		got := now.table(period, want.Name)
		r.Rows += got.Rows
		switch {
		case got.Rows != want.Rows:
			r.add(want.Name, s.Day, "%d rows were signed, the ledger has %d", want.Rows, got.Rows)
		case got.Digest != want.Digest:
			r.add(want.Name, s.Day, "at least one of its %d rows is not what was signed", want.Rows)
		}
	}
}

// findMisdated reports unsigned rows that claim to be from a signed day, or that no day would ever cover.
func (r *Result) findMisdated(ctx context.Context, q *db.Queries, last *Statement) error {
	rows, err := q.RecordsMisdated(ctx, last.Day, last.ClosedAt.Add(-clockTolerance))
	for _, m := range rows {
		if m.Known {
			r.add(m.Name, m.Day, "%d rows, such as %s, were written after %s was closed, but are dated before that",
				m.Count, m.Example, last.Day)
		} else {
			r.add(m.Name, m.Day, "%d rows, such as %s, belong to no business day", m.Count, m.Example)
		}
	}
	return err
}
