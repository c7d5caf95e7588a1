package finance

import (
	"bytes"
	"fmt"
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
func (t *Spreadsheet) CSV(localeName string) (file []byte, err error) {
	l := locale{point: ".", comma: ",", date: day}
	if localeName != "" {
		if l, err = findLocale(localeName); err != nil {
			return nil, err
		}
	}
	file = l.head(t.Titles)
	for _, row := range t.rows {
		file = l.appendRow(file, row)
	}
	return file, nil
}

// Workbook returns the table as an xlsx file.
func (t *Spreadsheet) Workbook() ([]byte, error) {
	var file bytes.Buffer
	b, err := titledWorkbook(t.Titles, t.Name, &file)
	if err != nil {
		return nil, err
	}
	defer b.close()
	for _, row := range t.rows {
		if err := b.add(append(b.cells[:0], row...)); err != nil {
			return nil, err
		}
	}
	err = b.end()
	return file.Bytes(), err
}
