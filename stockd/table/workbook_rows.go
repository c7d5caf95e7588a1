package table

import (
	"encoding/xml"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

// textBudget counts and limits the bytes of cell text that are read from a sheet. That text can be much larger than the
// sheet's XML, because shared strings repeat and rows are padded with empty cells.
type textBudget struct{ used, limit int64 }

// workbookRows iterates over the non-empty rows of a sheet.
type workbookRows struct {
	*workbook
	xml      *partScanner
	budget   *textBudget
	line     int
	returned int // number of rows returned; line can be far larger, because empty rows are skipped
	cells    []string
	percents []int // indexes of the cells that are formatted as percentages
}

func (r *workbookRows) next() (int, []string, error) {
	for {
		token, err := r.xml.next()
		if err != nil {
			return 0, nil, err
		}
		element, ok := token.(xml.StartElement)
		if !ok || element.Name.Local != "row" || r.xml.ancestor(1) != "sheetData" {
			continue
		}
		if err := r.readRow(element); err != nil {
			if _, explained := errors.AsType[*Error](err); !explained {
				err = &Error{Faults: []Fault{{Sheet: r.sheet.label, Line: r.line, Why: err.Error()}}}
			}
			return 0, nil, err
		}
		if len(r.cells) == 0 {
			continue
		}
		if r.returned++; r.returned > WorkbookRowsMax {
			return 0, nil, errRows()
		}
		return r.line, r.cells, nil
	}
}

func errDamagedRow(what, value string) error {
	return fmt.Errorf("the workbook is damaged here: %s: invalid %s %.20q", saveAsCSV, what, value)
}

// readRow fills r.cells, up to the last cell with content.
func (r *workbookRows) readRow(row xml.StartElement) error {
	r.line++
	if number := attribute(row, "r"); number != "" && number != "0" {
		n, err := strconv.Atoi(number)
		if err != nil || n < r.line || n > rowNumberMax {
			return errDamagedRow("row number", number)
		}
		r.line = n
	}
	r.cells, r.percents = r.cells[:0], r.percents[:0]
	column, size := 0, 0
	for depth := len(r.xml.open); len(r.xml.open) >= depth; {
		token, err := r.xml.next()
		if err != nil {
			return err
		}
		cell, ok := token.(xml.StartElement)
		if !ok || cell.Name.Local != "c" {
			continue
		}
		reference := attribute(cell, "r")
		if column++; reference != "" {
			column = columnNumber(reference)
		}
		if column < 1 || column > columnsMax {
			return fmt.Errorf("has a cell outside the %d columns of a sheet: %s", columnsMax, saveAsCSV)
		}
		value, err := r.readCell(cell)
		if err != nil {
			return err
		}
		if value == "" {
			continue
		}
		if missing := column - len(r.cells); missing > 0 {
			r.cells = append(r.cells, make([]string, missing)...)
		}
		if r.cells[column-1] != "" {
			return errDamagedRow("repetition of the cell", reference)
		}
		r.cells[column-1] = value
		if style, _ := strconv.Atoi(attribute(cell, "s")); style > 0 && style < len(r.percentStyles) &&
			r.percentStyles[style] && (attribute(cell, "t") == "" || attribute(cell, "t") == "n") {
			r.percents = append(r.percents, column-1)
		}
		if size += len(value); size > lineBytesMax {
			return fmt.Errorf("has more than %d kB of text: shorten its cells", lineBytesMax>>10)
		}
	}
	if r.budget.used += int64(size + len(r.cells)); r.budget.used > r.budget.limit {
		return fmt.Errorf("the cells up to here hold more than %d MB: "+
			"delete long texts and stray cells to the right of the table, or divide the table", r.budget.limit>>20)
	}
	return nil
}

// columnNumber returns the 1-based column number of a cell reference, such as 28 for AB7. It returns 0 if the reference
// has no column letters, and a number above columnsMax if it has too many.
func columnNumber(reference string) (column int) {
	for _, c := range strings.ToUpper(strings.TrimPrefix(reference, "$")) {
		if c < 'A' || c > 'Z' || column > columnsMax {
			break
		}
		column = column*26 + int(c-'A') + 1
	}
	return column
}

// readCell returns the text of a cell. It ignores number formats, except for dates and Layout.LeadingZeros.
func (r *workbookRows) readCell(cell xml.StartElement) (string, error) {
	value, formula, err := r.xml.content()
	kind := attribute(cell, "t")
	switch {
	case err != nil:
		return "", err
	case value == "" && formula && (kind == "" || kind == "n"): // an empty result has the type "str"
		return uncalculated, nil
	case value == "":
		return "", nil
	}
	switch kind {
	case "s":
		i, err := strconv.Atoi(strings.TrimSpace(value))
		if err != nil || i < 0 || i >= len(r.shared) {
			return "", errDamagedRow("shared string", value)
		}
		return r.shared[i], nil
	case "b":
		if is, err := strconv.ParseBool(value); err == nil {
			return strings.ToUpper(strconv.FormatBool(is)), nil
		}
	case "d":
		if at, err := time.Parse("2006-01-02T15:04:05", strings.TrimSuffix(value, "Z")); err == nil {
			return dateMark + at.Format(dateLayout), nil
		}
	case "", "n":
		value = strings.TrimSpace(value)
		number, ok := parseFinite(value)
		if !ok {
			break
		}
		style, _ := strconv.Atoi(attribute(cell, "s"))
		styled := style > 0 && style < len(r.dateStyles)
		if styled && r.dateStyles[style] {
			return dateMark + r.date(value), nil
		}
		text := formatNumber(number, value)
		if styled && int(r.digits[style]) > len(text) && isDigits(text) {
			text = strings.Repeat("0", int(r.digits[style])-len(text)) + text
		}
		return text, nil
	}
	return value, nil
}

// parseFinite reads a cell's number. It rejects the infinities and digit separators that Go's syntax allows.
func parseFinite(value string) (float64, bool) {
	number, err := strconv.ParseFloat(value, 64)
	return number, err == nil && !math.IsInf(number, 0) && !math.IsNaN(number) && !strings.Contains(value, "_")
}

// formatNumber rounds to the 15 significant digits of a spreadsheet, which turns a stored 53.200000000000003 into 53.2.
// A whole number that loses digits gets an exponent, so that Row.Text rejects it.
func formatNumber(number float64, stored string) string {
	const precision = 15
	plain := strconv.FormatFloat(number, 'f', -1, 64)
	exact := isDigits(strings.TrimLeft(stored, "+-")) && len(strings.Trim(stored, "+-0")) <= precision
	if exact || len(plain)-strings.Count(plain, ".") <= precision {
		return plain
	}
	return strconv.FormatFloat(number, 'G', precision, 64)
}
