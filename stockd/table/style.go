package table

import "strings"

// style is the number and date notation of a column, inferred from its unambiguous cells. The order of day and month
// applies to the whole file. The decimal separator is per column, because a hand-typed column may differ from a
// generated one.
type style struct {
	point, comma         bool // seen as the decimal mark
	dayFirst, monthFirst bool
	fractions            bool // some numbers are not whole
}

func (s *style) learn(text string) {
	if text == "" || text[0] > '9' {
		return
	}
	if d, why := parseDate(text); why == "" {
		s.dayFirst = s.dayFirst || d.dayFirst
		s.monthFirst = s.monthFirst || d.monthFirst
		return
	}
	if n, why := parseNumber(text); why == "" {
		s.point = s.point || n.decimal == '.'
		s.comma = s.comma || n.decimal == ','
		s.fractions = s.fractions || strings.Trim(n.fraction, "0") != ""
	}
}

// style returns the notation of a column. The first call reads the whole table again.
func (t *table) style(column int) style {
	if t.styles == nil {
		t.styles = make([]style, len(t.header.at))
		r, err := t.document.records()
		row := &Row{table: t}
		for err == nil {
			if row.line, row.cells, err = r.next(); err != nil || row.line <= t.header.line {
				continue
			}
			for i := range t.styles {
				t.styles[i].learn(row.text(i))
			}
		}
		var all style
		for _, s := range t.styles {
			all.dayFirst, all.monthFirst = all.dayFirst || s.dayFirst, all.monthFirst || s.monthFirst
		}
		for i := range t.styles {
			t.styles[i].dayFirst, t.styles[i].monthFirst = all.dayFirst, all.monthFirst
		}
	}
	return t.styles[column]
}
