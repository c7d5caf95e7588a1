package table

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// overflowMax limits the line numbers listed in the summary of skipped lines. The first notesMax skipped lines get a
// note each, and all later ones share that summary.
const overflowMax = 200

// Skip records that the caller has skipped the row, as a note in the result of Read. The reason is a clause such as "it
// is a total".
func (r *Row) Skip(why string) {
	t := r.table
	if len(t.notes) < notesMax {
		t.notes = append(t.notes, Fault{Sheet: t.header.sheet, Line: r.line, Why: "was left out: " + why})
	} else if t.skipped++; t.skipped <= overflowMax {
		t.overflow = append(t.overflow, r.line)
	}
}

// skipAbove records a line with content above the header.
func (t *table) skipAbove(line int, cells []string) {
	if t.above = append(t.above, line); len(t.above) == 1 {
		t.title = strings.TrimPrefix(clean(cells[slices.IndexFunc(cells, visible)]), dateMark)
	}
}

// noteJoined adds a note for the first cell that seems to contain a following row. This happens when two stray
// quotation marks enclose a line break.
func (t *table) noteJoined(row *Row) {
	separator := t.document.separator()
	if separator == 0 || t.joined {
		return
	}
	for _, c := range row.cells {
		if breaks := strings.Count(c, "\n"); breaks > 0 && strings.Count(c, string(separator)) >= t.header.width-1 {
			t.joined = true
			t.notes = append(t.notes, Fault{Line: row.line, Why: fmt.Sprintf("has a quoted text that continues to line %d: "+
				"if these are separate rows, delete the quotation marks", row.line+breaks)})
			return
		}
	}
}

// allNotes returns the notes about skipped lines, plus a summary of the lines above the header and a summary of the
// skipped lines beyond notesMax.
func (t *table) allNotes() []Fault {
	notes := t.notes
	if len(t.above) > 0 {
		why := fmt.Sprintf("was left out: it is above the header in line %d, and begins with %.40q", t.header.line, t.title)
		if len(t.above) > 1 {
			why += "; also left out: " + Lines(t.above[1:])
		}
		notes = slices.Insert(notes, 0, Fault{Sheet: t.header.sheet, Line: t.above[0], Why: why})
	}
	if t.skipped > 0 {
		notes = append(notes, Fault{Sheet: t.header.sheet,
			Why: fmt.Sprintf("%d more totals or repeated headers were left out, beginning with %s", t.skipped,
				Lines(t.overflow))})
	}
	return notes
}

// Lines formats line numbers for a message: "line 3", or "lines 3, 4, 9".
func Lines(lines []int) string {
	numbers := make([]string, len(lines))
	for i, line := range lines {
		numbers[i] = strconv.Itoa(line)
	}
	if len(lines) == 1 {
		return "line " + numbers[0]
	}
	return "lines " + strings.Join(numbers, ", ")
}
