package table

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
	"golang.org/x/text/width"
)

const headingBytesMax = 256

// header is a candidate header row, with the result of matching its cells against a layout's columns.
type header struct {
	layout    *Layout
	sheet     string   // the sheet's name, if the workbook has several
	line      int      // 0: not found
	width     int      // number of cells up to the last heading
	at        []int    // cell index for each column of the layout, or -1
	names     []string // heading in the file for each column of the layout
	found     int
	missing   []string
	duplicate string
	row       []string

	filled    int    // number of cells with content
	ambiguous string // the heading of a required column, if it is one of Column.Ambiguous
	hasValue  bool   // a cell that is not a known heading is a number or an e-mail address
	rejection string // the reason why this may not be the header; if set, the table is rejected
}

// complete reports whether the row has all required columns.
func (h *header) complete() bool { return h != nil && len(h.missing) == 0 }

// fits reports whether the row is usable as the header: it has all required columns, and has not been rejected as a
// possible data row.
func (h *header) fits() bool { return h.complete() && h.rejection == "" }

// matches returns the number of cells that match a column of the layout. It returns 0 if h is nil.
func (h *header) matches() int {
	if h == nil {
		return 0
	}
	return h.found
}

// betterThan reports whether h is a better header candidate than other. Either may be nil. The criteria are, in order:
// all required columns present, more matching headings, fewer missing columns, a wider row, and no ambiguous heading.
func (h *header) betterThan(other *header) bool {
	switch {
	case h == nil || other == nil:
		return h != nil
	case h.complete() != other.complete():
		return h.complete()
	case h.found != other.found:
		return h.found > other.found
	case h.found > 0 && len(h.missing) != len(other.missing):
		return len(h.missing) < len(other.missing)
	case h.width == other.width:
		return h.ambiguous == "" && other.ambiguous != ""
	}
	return h.width > other.width
}

// headingKey normalises a heading for comparison, keeping only its letters and digits, in lower case, and the plus sign
// in "+1". It reads at most headingBytesMax bytes.
func headingKey(heading string) string {
	heading = heading[:min(len(heading), headingBytesMax)]
	k := strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) || unicode.IsMark(r) || r == '+' {
			return unicode.ToLower(r)
		}
		return -1
	}, norm.NFC.String(width.Fold.String(heading)))
	if strings.Contains(k, "+1") {
		return k
	}
	return strings.ReplaceAll(k, "+", "")
}

// match matches a row's cells against the columns of a layout, and returns the row as a header candidate.
func match(layout *Layout, line int, cells []string) *header {
	h := &header{layout: layout, line: line, row: slices.Clone(cells)}
	keys := make([]string, len(cells))
	for i, c := range cells {
		if keys[i] = headingKey(c); keys[i] != "" || clean(c) != "" {
			h.width = i + 1
			h.filled++
		}
	}
	for _, c := range layout.Columns {
		at := -1
		for i, name := range slices.Concat([]string{c.Name}, c.Also, c.Ambiguous) {
			if at = slices.Index(keys, headingKey(name)); at < 0 {
				continue
			}
			if i > len(c.Also) && strings.Contains(cells[at], "#") { // "Guest #" is a running number
				at = -1
				continue
			}
			if slices.Contains(keys[at+1:], keys[at]) {
				h.duplicate = clean(cells[at])
			}
			if i > len(c.Also) && !c.Optional {
				h.ambiguous = clean(cells[at])
			}
			break
		}
		name := c.Name
		if at >= 0 {
			h.found++
			name = clean(cells[at])
		} else if !c.Optional {
			h.missing = append(h.missing, c.Name)
		}
		h.at, h.names = append(h.at, at), append(h.names, name)
	}
	for i, c := range cells {
		h.hasValue = h.hasValue || (isDigits(keys[i]) || strings.Contains(c, "@")) && !slices.Contains(h.at, i)
	}
	return h
}

// validate returns an error if the header is missing, incomplete, ambiguous or has a duplicate column.
func (h *header) validate() error {
	switch {
	case h == nil:
		return tableError("the table is empty")
	case h.fits() && h.duplicate == "":
		return nil
	}
	f := Fault{Sheet: h.sheet, Line: h.line}
	var wanted, has []string
	for _, c := range h.layout.Columns {
		if !c.Optional {
			wanted = append(wanted, c.Name)
		}
	}
	for _, c := range h.row {
		if c = clean(c); c != "" {
			has = append(has, fmt.Sprintf("%.40q", c))
		}
	}
	there, all := strings.Join(has[:min(len(has), 20)], ", "), strings.Join(wanted, ", ")
	switch {
	case h.rejection != "":
		f.Why = h.rejection
	case h.fits():
		f.Why = fmt.Sprintf("the header has two columns %q: rename or delete one", h.duplicate)
	case h.found > 0:
		f.Why = fmt.Sprintf("the header has no column %s; it has %s", strings.Join(h.missing, ", "), there)
	default:
		f.Why = fmt.Sprintf("no header with the columns %s was found; the closest row has %s", all, there)
		if len(has) == 1 && strings.ContainsAny(has[0], ",;") {
			f.Why += "; all columns are in one cell: divide it with Data, Text to Columns"
		}
	}
	return &Error{Faults: []Fault{f}}
}

// repeats reports whether a row repeats the headings of the layout's columns, as in printed or joined lists.
func (h *header) repeats(cells []string) bool {
	for _, at := range h.at {
		if at >= 0 && (at >= len(cells) || headingKey(cells[at]) != headingKey(h.row[at])) {
			return false
		}
	}
	return true
}

// lacksRequired reports whether a required column is empty in a row.
func (h *header) lacksRequired(cells []string) bool {
	for i, at := range h.at {
		if !h.layout.Columns[i].Optional && (at >= len(cells) || !visible(cells[at])) {
			return true
		}
	}
	return false
}

// totals are the first words of the total rows that spreadsheets add below a table.
var totals = []string{
	"total", "totals", "grandtotal", "subtotal", "sum", "summe", "gesamt", "gesamtsumme", "insgesamt", "zwischensumme",
	"totale", "somme", "soustotal", "totaal", "suma", "soma",
}

// hasTotal reports whether a row begins with a word such as "total" or "sum".
func hasTotal(cells []string) bool {
	for _, c := range cells {
		if k := headingKey(c); k != "" {
			return slices.Contains(totals, k)
		}
	}
	return false
}
