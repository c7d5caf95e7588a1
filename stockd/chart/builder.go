package chart

import (
	"strconv"
	"unicode/utf8"
)

// palette contains the default category colors.
var palette = []string{"#4c6ef5", "#12b886", "#fab005", "#e64980", "#7950f2", "#15aabf", "#fd7e14", "#868e96"}

// builder assembles a Chart from imported seats, grouping them into sections and rows by name.
type builder struct {
	chart      *Chart
	report     *report
	sections   map[string]int
	rows       map[[2]string]int
	categories spellings
	listed     bool           // the file declares its categories
	own        string         // fallback category for seats without one
	copies     map[string]int // number of renamed duplicates per section name
}

func newBuilder(name string, r *report) *builder {
	return &builder{chart: &Chart{Format: Format, Name: name}, report: r,
		sections: map[string]int{}, rows: map[[2]string]int{},
		categories: spellings{}, copies: map[string]int{}}
}

// spellings merges variant spellings of an imported name, such as "Stalls" and "STALLS", by mapping each to the one
// that the chart uses. A map key is "=" plus an exact spelling, or "~" plus the normalized name (see nameKey).
type spellings map[string]string

// find returns the chart's spelling of name, or "" if name is new. Names with the same nameKey are merged, with one
// warning per variant.
func (s spellings) find(name string, loc *location, r *report) string {
	if known := s["="+name]; known != "" {
		return known
	}
	known := s["~"+nameKey(name)]
	if known != "" {
		s["="+name] = known
		r.warn(loc, "%q was interpreted as %q", name, known)
	}
	return known
}

func (s spellings) add(name string) {
	if s["="+name] == name {
		return
	}
	s["="+name] = name
	if key := "~" + nameKey(name); s[key] == "" {
		s[key] = name
	}
}

// declare adds a category unless it exists. The text parameter is the category's color; an invalid color is replaced by
// one from the palette.
func (g *builder) declare(name, text string) {
	if g.categories["="+name] != "" {
		return
	}
	if !color.MatchString(text) {
		text = palette[len(g.chart.Categories)%len(palette)]
	}
	g.categories.add(name)
	g.chart.Categories = append(g.chart.Categories, Category{name, text})
}

// category returns the chart's spelling of a category, adding the category if it is new.
func (g *builder) category(name string, loc *location) string {
	if known := g.categories.find(name, loc, g.report); known != "" {
		return known
	}
	if g.listed && name != g.own {
		g.report.warn(loc, "the category %q is not in the file's list of categories; it was added", name)
	}
	g.declare(name, "")
	return name
}

// ownCategory returns the fallback category for seats without one, choosing an unused name on the first call.
func (g *builder) ownCategory() string {
	if g.own == "" {
		g.own = "Seats"
		for n := 2; g.categories["~"+nameKey(g.own)] != ""; n++ {
			g.own = numbered("Seats", n)
		}
	}
	return g.own
}

// numbered appends n to name, truncating name so that the result fits NameMax.
func numbered(name string, n int) string {
	end := " " + strconv.Itoa(n)
	for utf8.RuneCountInString(name)+len(end) > NameMax {
		_, size := utf8.DecodeLastRuneInString(name)
		name = name[:len(name)-size]
	}
	return name + end
}

// newSection adds a section and returns its ID: name, with a numeric suffix if that is already used.
func (g *builder) newSection(name string, loc *location) string {
	id := name
	for _, taken := g.sections[id]; taken; _, taken = g.sections[id] {
		g.copies[name]++
		id = numbered(name, g.copies[name]+1)
	}
	g.sections[id] = len(g.chart.Sections)
	g.chart.Sections = append(g.chart.Sections, Section{ID: id, Name: id, from: loc})
	return id
}

// add appends a seat to its row. The section must exist.
func (g *builder) add(section, row string, from *location, seat Seat) {
	s := &g.chart.Sections[g.sections[section]]
	j, ok := g.rows[[2]string{section, row}]
	if !ok {
		j = len(s.Rows)
		g.rows[[2]string{section, row}] = j
		s.Rows = append(s.Rows, Row{Name: row, from: from})
	}
	s.Rows[j].Seats = append(s.Rows[j].Seats, seat)
}
