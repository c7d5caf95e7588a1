package table

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// headerRowsMax is the number of non-empty rows that are searched for the header.
const headerRowsMax = 30

// findHeader returns a table's header row or, if there is none, the row that most resembles a header. The header is the
// first row with all required columns, unless a later row shows that it is only a title.
func findHeader(r records, layouts []Layout) (*header, error) {
	var best *header
	previous := 0 // the last line with content
	block := 0    // largest number of non-empty cells in any row since the last empty line
	for range headerRowsMax {
		line, cells, err := r.next()
		if errors.Is(err, io.EOF) || err != nil && best.complete() {
			break
		}
		if err != nil {
			return best, err
		}
		if allEmpty(cells) || len(layouts) == 0 {
			continue
		}
		h := matchBest(layouts, line, cells)
		if line > previous+1 {
			block = 0
		}
		if h.complete() && !h.credible() && (h.hasValue || block >= max(h.filled, 2)) {
			h.markAmbiguous()
		}
		switch {
		case !best.complete():
			if h.betterThan(best) {
				best = h
			}
		case h.replaces(best):
			if previous > best.line && best.mayHeadTable(h.layout) {
				h.rejection = fmt.Sprintf("looks like a header, and so does line %d: keep one header, and delete the lines "+
					"above it or move them below it", best.line)
			}
			best = h
		case !best.credible() && best.repeats(cells) && !sameHeadings(best.row, cells):
			best.markAmbiguous()
		}
		previous, block = line, max(block, h.filled)
	}
	return best, nil
}

// matchBest compares a row with each layout and returns the best match.
func matchBest(layouts []Layout, line int, cells []string) (best *header) {
	for i := range layouts {
		if h := match(&layouts[i], line, cells); h.betterThan(best) {
			best = h
		}
	}
	return best
}

// credible reports whether a row with all required columns is likely to be a header rather than data. That is the case
// if no required heading could also be a data value (as "Guest" could), or if the row consists of several known
// headings and nothing else.
func (h *header) credible() bool { return h.ambiguous == "" || h.found > 1 && h.found == h.filled }

// markAmbiguous rejects the row as a header because one of its headings, such as "Guest", may instead be a data value.
func (h *header) markAmbiguous() {
	i := slices.Index(h.names, h.ambiguous)
	h.rejection = fmt.Sprintf("may be data or the header, because %.40q can be a value or a heading: "+
		"begin the table with a header that has the column %s", h.ambiguous, h.layout.Columns[i].Name)
}

// replaces reports whether h is the real header and the earlier row in the above parameter only a title, even though
// that row also has all required columns.
func (h *header) replaces(above *header) bool {
	switch {
	case !h.fits() || h.hasValue && above.ambiguous == "" && above.layout == h.layout:
		return false
	case h.found > above.found:
		return h.credible() || above.ambiguous != "" && above.filled == 1
	}
	return h.found == above.found && h.ambiguous == "" && (above.ambiguous != "" || h.width > above.width)
}

// mayHeadTable reports whether h, a header candidate that was dropped in favour of a later row, might be a real header
// after all. If so, skipping the lines below it could lose data. A label such as "Name:" is not a header.
func (h *header) mayHeadTable(layout *Layout) bool {
	isLabel := slices.ContainsFunc(h.names, func(name string) bool { return strings.HasSuffix(name, ":") })
	return h.found > 1 && h.found == h.filled ||
		!isLabel && h.ambiguous == "" && (h.found > 1 || h.layout == layout)
}

func sameHeadings(a, b []string) bool {
	return headingKey(strings.Join(a, "")) == headingKey(strings.Join(b, ""))
}
