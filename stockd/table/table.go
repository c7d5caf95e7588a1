// Package table reads tables that were typed by hand or saved by a spreadsheet: CSV with any common separator and
// encoding, and xlsx workbooks.
//
// The caller names its columns and receives the rows one at a time. The package finds the header, pads short rows,
// skips empty rows and totals, and parses numbers and dates in the file's notation. An error for ambiguous content
// names the line, the column, the content and the remedy. Memory use does not grow with the number of rows.
package table

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// Limits of a table. Callers may have smaller ones.
const (
	BytesMax = 1 << 30
	LinesMax = 2_000_000

	errorsMax = 20 // reading stops after this many errors
	notesMax  = 20
)

// Source is a table's file: a *bytes.Reader, a *strings.Reader, or an *io.SectionReader of an *os.File.
type Source interface {
	io.ReaderAt
	Size() int64
}

// Column is a column that a caller reads.
type Column struct {
	Name     string   // the key for Row's methods, and the default heading
	Also     []string // alternative headings
	Optional bool
	// Ambiguous lists further headings that may also occur as cell values, such as "Guest". They are tried last, and are
	// not enough to make a row that resembles data the header.
	Ambiguous []string
}

// Layout is a schema that a caller accepts for an imported table: a named set of columns. Headings match without regard
// to case, spaces and punctuation.
type Layout struct {
	Name    string
	Columns []Column
	// LeadingZeros reads a workbook's number with a format such as 0000 as it is displayed: 400 becomes 0400. It applies
	// if any of the caller's layouts sets it.
	LeadingZeros bool
}

// Fault is an error or a warning about a table.
type Fault struct {
	Sheet  string // if the workbook has several
	Line   int    // as in a spreadsheet or an editor; 0: the whole table
	Column string // its heading; empty: the whole line
	Text   string // the content of the cell
	Why    string // the cause and the remedy
}

func (f Fault) String() string {
	var place []string
	if f.Sheet != "" {
		place = append(place, fmt.Sprintf("sheet %q", f.Sheet))
	}
	if f.Line > 0 {
		place = append(place, fmt.Sprintf("line %d", f.Line))
	}
	if f.Column != "" {
		place = append(place, fmt.Sprintf("column %s", f.Column))
	}
	text := strings.Join(place, ", ")
	if text != "" {
		text += ": "
	}
	if f.Column != "" {
		text += fmt.Sprintf("%.80q ", f.Text)
	}
	return text + f.Why
}

// Error lists the first errors of a rejected table.
type Error struct {
	Faults []Fault
}

func (e *Error) Error() string {
	lines := make([]string, 0, len(e.Faults))
	for _, f := range e.Faults {
		lines = append(lines, f.String())
	}
	return strings.Join(lines, "; ")
}

// tableError returns an error about the whole table, and lineError one about a line.
func tableError(format string, args ...any) error { return lineError(0, format, args...) }

func lineError(line int, format string, args ...any) error {
	return &Error{Faults: []Fault{{Line: line, Why: fmt.Sprintf(format, args...)}}}
}

// Read calls the callback for every non-empty row below the header. A Row is valid only during the call. The header is
// the first of the top 30 rows that has all required columns of a layout and is not a title. The returned notes list
// every non-empty line that was skipped.
//
// The error is either a read error from src, or an *Error that lists the invalid cells, including those reported with
// Row.Fail. Read continues after an invalid cell to find more, so the caller must discard all rows on error.
func Read(src Source, layouts []Layout, each func(*Row)) (notes []Fault, err error) {
	return Limits{}.Read(src, layouts, each)
}

// Read is like the function Read, with the caller's limits.
func (l Limits) Read(src Source, layouts []Layout, each func(*Row)) (notes []Fault, err error) {
	t := &table{layouts: layouts, limits: l.withDefaults()}
	s, err := open(src, t)
	if err != nil {
		return nil, err
	}
	records, err := s.records()
	if err != nil {
		return nil, err
	}
	t.document = s
	if err := t.read(records, each); err != nil {
		var e *Error
		if !errors.As(err, &e) {
			return nil, err
		}
		t.faults = append(t.faults, e.Faults...)
	}
	if len(t.faults) > 0 {
		return nil, &Error{Faults: t.faults}
	}
	return t.allNotes(), nil
}

// document is an opened file whose header is known. Each call of its records method iterates from the first line.
type document interface {
	records() (records, error)
	separator() rune                  // 0: a workbook
	convertSerial(text string) string // converts a date that the spreadsheet stores as a number
}

// records iterates over rows. next returns io.EOF after the last one, and cells is valid until the next call.
type records interface {
	next() (line int, cells []string, err error)
}

// table is the state of reading a table.
type table struct {
	layouts  []Layout
	limits   Limits
	document document
	header   *header
	styles   []style // by column of the layout; nil until needed
	faults   []Fault
	notes    []Fault
	above    []int  // lines with content above the header
	title    string // the first cell of those lines
	overflow []int  // the first lines that were skipped after notesMax notes
	skipped  int    // the number of such lines
	joined   bool   // noteJoined has added its note
}

func (t *table) read(r records, each func(*Row)) error {
	row := &Row{table: t}
	for len(t.faults) < errorsMax {
		line, cells, err := r.next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if line == t.header.line || allEmpty(cells) {
			continue
		}
		if line < t.header.line {
			t.skipAbove(line, cells)
			continue
		}
		row.line, row.cells = line, cells
		if sheet, ok := r.(*workbookRows); ok {
			row.percents = sheet.percents
		}
		if !t.rejectIfLong(row) && !t.skipNonData(row) {
			t.noteJoined(row)
			each(row)
		}
	}
	return nil
}

// rejectIfLong records an error and returns true if a row has content beyond the last heading, because its cells may be
// shifted.
func (t *table) rejectIfLong(row *Row) bool {
	width := t.header.width
	if len(row.cells) <= width || allEmpty(row.cells[width:]) {
		return false
	}
	why := fmt.Sprintf("has %d cells, the header has %d", len(row.cells), width)
	if c := t.document.separator(); c != 0 {
		why += fmt.Sprintf(": a text or number with %q in it needs quotation marks around it", c)
	}
	t.fail(Fault{Line: row.line, Why: why})
	return true
}

// skipNonData adds a note and returns true if a row is a repeated header or a total.
func (t *table) skipNonData(row *Row) bool {
	switch {
	case t.header.repeats(row.cells):
		row.Skip("it is the header again")
	case t.header.lacksRequired(row.cells) && hasTotal(row.cells):
		row.Skip("it is a total")
	default:
		return false
	}
	return true
}

// fail records an error. Only the first error of each cell is kept, because later ones are consequences of it.
func (t *table) fail(f Fault) {
	f.Sheet = t.header.sheet
	sameCell := func(other Fault) bool { return f.Column != "" && other.Line == f.Line && other.Column == f.Column }
	if len(t.faults) < errorsMax && !slices.ContainsFunc(t.faults, sameCell) {
		t.faults = append(t.faults, f)
	}
}

func allEmpty(cells []string) bool { return !slices.ContainsFunc(cells, visible) }
