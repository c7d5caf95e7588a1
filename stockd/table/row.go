package table

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// Row is one row of a table. Its methods identify a column by Column.Name, and panic for unknown names.
//
// If a cell is invalid, the methods that have an ok result record the error and return a zero value and false.
type Row struct {
	table    *table
	line     int
	cells    []string
	percents []int // indexes of a workbook's cells that are formatted as percentages
}

// Line returns the row's line in the file, or its row number in the workbook.
func (r *Row) Line() int { return r.line }

// Layout returns the Name of the table's layout.
func (r *Row) Layout() string { return r.table.header.layout.Name }

// Has reports whether the table has an optional column.
func (r *Row) Has(column string) bool { return r.table.header.at[r.index(column)] >= 0 }

// Unread returns the headings of columns that are not in the layout.
func (r *Row) Unread() (headings []string) {
	h := r.table.header
	for i, c := range h.row {
		if c = clean(c); c != "" && !slices.Contains(h.at, i) {
			headings = append(headings, c)
		}
	}
	return headings
}

// Cell is a cell of a column that is not in the layout.
type Cell struct {
	Heading string // empty if the column has none
	Text    string
}

// UnreadCells returns the cells of the columns that are not in the layout. All rows have the same number of them.
func (r *Row) UnreadCells() (cells []Cell) {
	h := r.table.header
	for i, heading := range h.row[:h.width] {
		if slices.Contains(h.at, i) {
			continue
		}
		cell := Cell{Heading: clean(heading)}
		if i < len(r.cells) {
			cell.Text = strings.TrimPrefix(clean(r.cells[i]), dateMark)
		}
		cells = append(cells, cell)
	}
	return cells
}

// Heading returns a column's heading as the file spells it.
func (r *Row) Heading(column string) string { return r.table.header.names[r.index(column)] }

// Filled reports whether a cell has content, even content that Text rejects.
func (r *Row) Filled(column string) bool { return r.text(r.index(column)) != "" }

// IsTotal reports whether the row looks like a spreadsheet's summary row: it begins with a word such as "total" or
// "sum". Read skips such a row itself only if one of its required cells is empty.
func (r *Row) IsTotal() bool { return hasTotal(r.cells) }

// HasTotalIn reports whether the cell in the given column contains a word such as "total". It ignores such words that
// are also personal names.
func (r *Row) HasTotalIn(column string) bool {
	k := headingKey(r.text(r.index(column)))
	return slices.Contains(totals, k) && !slices.Contains([]string{"sum", "suma", "soma"}, k)
}

// Text returns the content of a cell, trimmed and in NFC, or "" if the table has no such column. It records an error if
// a spreadsheet has replaced the content with an error value, a date or a rounded number.
func (r *Row) Text(column string) string {
	text := r.text(r.index(column))
	if why := corruption(text); why != "" {
		r.Fail(column, why)
		return ""
	}
	return text
}

// Percent is like Text, but returns a workbook's cell that is formatted as a percentage as the spreadsheet shows it:
// "19%" for the stored 0.19.
func (r *Row) Percent(column string) string {
	text := r.Text(column)
	if number, ok := parseFinite(text); ok && slices.Contains(r.percents, r.table.header.at[r.index(column)]) {
		return strconv.FormatFloat(number*100, 'g', 12, 64) + "%"
	}
	return text
}

// Label returns a cell as an identifier, such as a seat's name or number. It converts "1.0" to "1", because some
// programs write whole numbers that way. It rejects names like 1-2 that a spreadsheet has converted to dates.
func (r *Row) Label(column string) string {
	text := r.Text(column)
	if len(text) > 4 && datedLabel.MatchString(text) {
		r.Fail(column, isDated)
		return ""
	}
	if whole, ok := strings.CutSuffix(text, ".0"); ok && isDigits(whole) && !r.table.style(r.index(column)).fractions {
		return whole
	}
	return text
}

// Decimal returns a number in the notation of Go and SQL, with all its digits: "-1234.50". It fails for an empty cell.
func (r *Row) Decimal(column string) (number string, ok bool) { return r.Amount(column, 0) }

// Amount is like Decimal, for amounts with a known number of decimal places. If that number is three, an otherwise
// ambiguous value such as 1.234 is read as having a decimal separator.
func (r *Row) Amount(column string, decimals int) (number string, ok bool) {
	i := r.index(column)
	number, why := r.table.decimal(i, r.text(i), decimals == 3)
	if why != "" {
		r.Fail(column, why)
	}
	return number, why == ""
}

// Float returns a number. It fails for an empty cell.
func (r *Row) Float(column string) (number float64, ok bool) {
	text, ok := r.Decimal(column)
	if !ok {
		return 0, false
	}
	number, err := strconv.ParseFloat(text, 64)
	if err != nil {
		r.Fail(column, "is too large")
	}
	return number, err == nil
}

// Int parses a cell as a whole number, and also accepts forms such as 12.0. It fails for an empty cell.
func (r *Row) Int(column string) (number int, ok bool) {
	i := r.index(column)
	text, why := r.table.decimal(i, r.text(i), false)
	if why != "" && why != wantNumber {
		r.Fail(column, why)
		return 0, false
	}
	whole, fraction, _ := strings.Cut(text, ".")
	number, err := strconv.Atoi(whole)
	if why != "" || err != nil || strings.Trim(fraction, "0") != "" {
		r.Fail(column, "must be a whole number, written in digits only")
		return 0, false
	}
	return number, true
}

// Time returns a date with or without a time of day. zone is the default time zone. It fails for an empty cell.
func (r *Row) Time(column string, zone *time.Location) (at time.Time, ok bool) {
	i := r.index(column)
	at, why := r.table.time(i, r.text(i), zone)
	if why != "" {
		r.Fail(column, why)
	}
	return at, why == ""
}

// Fail records an error for a cell, or for the whole row if column is empty. Read then rejects the table. The message
// is a format string that completes a sentence about the cell's content, such as "must be a name of at most 64
// letters".
func (r *Row) Fail(column, why string, args ...any) {
	if len(args) > 0 {
		why = fmt.Sprintf(why, args...)
	}
	f := Fault{Line: r.line, Why: why}
	if column != "" {
		i := r.index(column)
		f.Column, f.Text = r.table.header.names[i], strings.TrimPrefix(r.text(i), dateMark)
	}
	r.table.fail(f)
}

func (r *Row) index(column string) int {
	i := slices.IndexFunc(r.table.header.layout.Columns, func(c Column) bool { return c.Name == column })
	if i < 0 {
		panic(fmt.Sprintf("table: layout %q has no column %q", r.Layout(), column))
	}
	return i
}

func (r *Row) text(i int) string {
	if at := r.table.header.at[i]; at >= 0 && at < len(r.cells) {
		return clean(r.cells[at])
	}
	return ""
}

const isDated = "is a date, which a spreadsheet may have made of something else: " +
	"format the column as text and write it again"

var (
	cellError  = regexp.MustCompile(`^#(?:[\p{L}/0]+[!?]|N/?[AV]|#+)$`)
	shortened  = regexp.MustCompile(`^-?\d(?:[.,]\d+)?E\+(?:1[1-9]|[2-9]\d|\d{3})$`)
	datedLabel = regexp.MustCompile(`^(?:\d{1,2}[./-]\d{1,2}[./-]\d{4}|` +
		`\d{4}[./-]\d{1,2}[./-]\d{1,2}(?:[ T]00:00(?::00)?)?|` +
		`\d{1,2}(?:[-/ ]|\. ?)(?:` + month + `|` + romanceMonth + `)\.?|` + month + `[- ]\d{1,2}|\d{1,2}月\d{1,2}日)$`)
)

// romanceMonth matches months as French, Italian, Spanish and Portuguese spreadsheets abbreviate them.
const romanceMonth = `(?:janv?|févr?|feb|fev|mars?|avr|abr|apr|mai|may|mag|juin|jui?l|jun|giu|lug|août|ago|` +
	`sept?|set|oct|ott|out|nov|déc|dic|dez|ene|gen)`

const month = `(Jan|Feb|M[aä]r|Mrz|Apr|Ma[iy]|Jun|Jul|Aug|Sep|O[ck]t|Nov|De[cz])`

// corruption describes how a spreadsheet has damaged a cell's text, or returns "" if it is intact.
func corruption(text string) string {
	switch {
	case text == "":
	case text == uncalculated:
		return "is a formula without a stored result: open the file in a spreadsheet and save it again"
	case text[0] == '#' && cellError.MatchString(text):
		return "is a spreadsheet error value: correct the cell"
	case text[0] == dateMark[0]:
		return isDated
	case len(text) > 4 && text[0] <= '9' && shortened.MatchString(text):
		return "was shortened by a spreadsheet: format the column as text and write it again in full"
	}
	return ""
}

// clean normalizes a cell's text and removes invisible characters.
func clean(text string) string {
	for i := range len(text) {
		if text[i] >= utf8.RuneSelf {
			text = norm.NFC.String(blanks.Replace(text))
			break
		}
	}
	return strings.TrimSpace(text)
}

// visible reports whether a cell has content other than white space and invisible characters.
func visible(text string) bool {
	for _, r := range text {
		if !unicode.IsSpace(r) && blanks.Replace(string(r)) != "" {
			return true
		}
	}
	return false
}

func isDigits(text string) bool {
	return text != "" && strings.Trim(text, "0123456789") == ""
}
