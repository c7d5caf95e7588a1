package paper

import (
	"embed"
	"html/template"
	"regexp"
	"slices"
	"strings"

	"ticketrush/stockd/locale"
)

//go:embed locales *.html
var files embed.FS

//go:embed style.css
var style string

// Texts has the words on tickets and receipts.
var Texts = locale.MustLoad(files, "locales/LANG.json")

var pages = template.Must(template.New("").Funcs(template.FuncMap{
	"t":     Texts.Text,
	"style": func() template.CSS { return template.CSS(style) },
	// SVG writes no text of the code, so its output is safe HTML.
	"draw": func(kind Symbology, code string) (template.HTML, error) {
		svg, err := SVG(kind, code)
		return template.HTML(svg), err
	},
}).ParseFS(files, "*.html"))

// TypeName translates the usual names of ticket types, such as "adult". Other names stay as the organiser wrote them.
func TypeName(l locale.Language, name string) string {
	key := "type." + strings.ToLower(name)
	if Texts[l][key] == nil || l == locale.English {
		return name
	}
	return Texts.Text(l, key)
}

// Place is a seat, or without a Row a numbered place of an area. Code is the id of its section, which the map shows,
// and Section the name. Space is "wheelchair", "companion" or empty.
type Place struct{ Code, Section, Row, Number, Space string }

// sectionCode finds sections with a code for a name, such as 104 or N.
var sectionCode = regexp.MustCompile(`^[0-9A-Z-]{1,5}$`)

// Words returns the lines of a ticket: "Section 104", "Row 2, seat 7", "Companion seat".
func (p Place) Words(l locale.Language) (section, seat, space string) {
	section = p.Section
	switch {
	case p.Number == "":
		return section, "", ""
	case p.Row == "":
		return section, Texts.Text(l, "place.number", "number", p.Number), ""
	case sectionCode.MatchString(section):
		section = Texts.Text(l, "place.section", "section", section)
	case sectionCode.MatchString(p.Code) && !slices.Contains(strings.Fields(section), p.Code):
		section = Texts.Text(l, "place.section", "section", p.Code+", "+section)
	}
	if p.Space != "" {
		space = Texts.Text(l, "place."+p.Space)
	}
	return section, Texts.Text(l, "place.seat", "row", p.Row, "number", p.Number), space
}

// Line returns the place in one line: "Balcony, row 2, seat 7 · Companion seat".
func (p Place) Line(l locale.Language) string {
	section, seat, space := p.Words(l)
	if p.Row == "" {
		return joined(section, seat)
	}
	return joined(Texts.Text(l, "place.whole", "where", section, "row", p.Row, "number", p.Number), space)
}

// joined puts the parts that are not empty into one line.
func joined(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), " · ")
}
