package finance

import (
	"bytes"
	"fmt"
	"io"
	"strconv"
	"time"
)

// Spreadsheet is a small in-memory table that is formatted like the exports. Its strings are never interpreted as
// formulas.
type Spreadsheet struct {
	Name   string // of the sheet
	Titles []string
	rows   [][]any
}

// Money is a cell that holds an amount. It is written in major units.
type Money struct {
	Minor    int64
	Currency string
}

// Add appends a row. A cell is a string, an integer, Money, nil, or a time.Time, which is shown in its own location.
// The zero time is an empty cell.
func (t *Spreadsheet) Add(cells ...any) {
	row := make([]any, len(cells))
	for i, cell := range cells {
		switch c := cell.(type) {
		case int, int32, int64:
			row[i] = number(fmt.Sprint(c))
		case Money:
			row[i] = majorUnits(strconv.FormatInt(c.Minor, 10), c.Currency)
		case time.Time:
			if !c.IsZero() {
				row[i] = wallClock(c)
			}
		default:
			row[i] = c
		}
	}
	t.rows = append(t.rows, row)
}

// CSV returns the table as CSV for a spreadsheet locale such as de-DE. Without a locale, it uses commas, decimal points
// and ISO dates. For an unknown locale it returns an error that wraps ErrExport.
func (t *Spreadsheet) CSV(localeName string) ([]byte, error) {
	var file bytes.Buffer
	err := t.StreamCSV(&file, localeName, noMoreRows)
	return file.Bytes(), err
}

// Workbook returns the table as an xlsx file.
func (t *Spreadsheet) Workbook() ([]byte, error) {
	var file bytes.Buffer
	err := t.StreamWorkbook(&file, noMoreRows)
	return file.Bytes(), err
}

func noMoreRows() (bool, error) { return false, nil }

// StreamCSV is like CSV, for a table that is too large for memory. It calls addPage, which adds rows to t, until that
// reports no more pages. Each page is written to out, and dropped before the next one.
func (t *Spreadsheet) StreamCSV(out io.Writer, localeName string, addPage func() (more bool, err error)) (err error) {
	l := locale{point: ".", comma: ",", date: day}
	if localeName != "" {
		if l, err = findLocale(localeName); err != nil {
			return err
		}
	}
	text := l.head(t.Titles)
	return t.eachPage(addPage, func() error {
		for _, row := range t.rows {
			text = l.appendRow(text, row)
		}
		_, err := out.Write(text)
		text = text[:0]
		return err
	})
}

// StreamWorkbook is like StreamCSV, but writes an xlsx file. It writes to out only after the last page.
func (t *Spreadsheet) StreamWorkbook(out io.Writer, addPage func() (more bool, err error)) error {
	b, err := titledWorkbook(t.Titles, t.Name, out)
	if err != nil {
		return err
	}
	defer b.close()
	err = t.eachPage(addPage, func() error {
		for _, row := range t.rows {
			if err := b.add(append(b.cells[:0], row...)); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return b.end()
}

func (t *Spreadsheet) eachPage(addPage func() (bool, error), write func() error) error {
	for {
		more, err := addPage()
		if err != nil {
			return err
		}
		if err := write(); err != nil || !more {
			return err
		}
		t.rows = t.rows[:0]
	}
}
