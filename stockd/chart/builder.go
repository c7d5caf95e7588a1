package chart

import (
	"strconv"
	"unicode/utf8"
)

// palette has the colors of categories without one.
var palette = []string{"#4c6ef5", "#12b886", "#fab005", "#e64980", "#7950f2", "#15aabf", "#fd7e14", "#868e96"}

// gather collects seats of other formats into sections and rows by name.
type gather struct {
	chart      *Chart
	report     *report
	sections   map[string]int
	rows       map[[2]string]int
	categories spellings
	listed     bool           // the file has a list of its categories
	own        string         // the category of seats that have none
	copies     map[string]int // how many sections got a number because their name was taken
}

func newGather(name string, r *report) *gather {
	return &gather{chart: &Chart{Format: Format, Name: name}, report: r,
		sections: map[string]int{}, rows: map[[2]string]int{},
		categories: spellings{}, copies: map[string]int{}}
}

// spellings maps names to the chart's spelling. Its keys are "=" and a spelling, or "~" and a nameKey.
type spellings map[string]string

// find returns the known spelling of a name, "" for a new one. Names with the same nameKey are the same, with one
// warning for each spelling.
func (s spellings) find(name string, place *at, r *report) string {
	if known := s["="+name]; known != "" {
		return known
	}
	known := s["~"+nameKey(name)]
	if known != "" {
		s["="+name] = known
		r.warn(place, "%q was taken for %q", name, known)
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

// declare adds a category of the file's list; text may be its color.
func (g *gather) declare(name, text string) {
	if g.categories["="+name] != "" {
		return
	}
	if !color.MatchString(text) {
		text = palette[len(g.chart.Categories)%len(palette)]
	}
	g.categories.add(name)
	g.chart.Categories = append(g.chart.Categories, Category{name, text})
}

// category finds a seat's category, or adds it.
func (g *gather) category(name string, place *at) string {
	if known := g.categories.find(name, place, g.report); known != "" {
		return known
	}
	if g.listed && name != g.own {
		g.report.warn(place, "the category %q is not in the file's list of categories; it was added", name)
	}
	g.declare(name, "")
	return name
}

// ownCategory returns the category of seats that have none. Its name differs from all others.
func (g *gather) ownCategory() string {
	if g.own == "" {
		g.own = "Seats"
		for n := 2; g.categories["~"+nameKey(g.own)] != ""; n++ {
			g.own = numbered("Seats", n)
		}
	}
	return g.own
}

// numbered returns a name with a number after it, cut to NameMax.
func numbered(name string, n int) string {
	end := " " + strconv.Itoa(n)
	for utf8.RuneCountInString(name)+len(end) > NameMax {
		_, size := utf8.DecodeLastRuneInString(name)
		name = name[:len(name)-size]
	}
	return name + end
}

// newSection adds a section. If the name is taken, it gets a number.
func (g *gather) newSection(name string, place *at) string {
	id := name
	for _, taken := g.sections[id]; taken; _, taken = g.sections[id] {
		g.copies[name]++
		id = numbered(name, g.copies[name]+1)
	}
	g.sections[id] = len(g.chart.Sections)
	g.chart.Sections = append(g.chart.Sections, Section{ID: id, Name: id, from: place})
	return id
}

// add appends a seat to its row. The section must exist.
func (g *gather) add(section, row string, from *at, seat Seat) {
	s := &g.chart.Sections[g.sections[section]]
	j, ok := g.rows[[2]string{section, row}]
	if !ok {
		j = len(s.Rows)
		g.rows[[2]string{section, row}] = j
		s.Rows = append(s.Rows, Row{Name: row, from: from})
	}
	s.Rows[j].Seats = append(s.Rows[j].Seats, seat)
}
