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

// Texts holds the translated labels for tickets and receipts.
var Texts = locale.MustLoad(files, "locales/LANG.json")

var pages = template.Must(template.New("").Funcs(template.FuncMap{
	"t":          Texts.Text,
	"style":      func() template.CSS { return template.CSS(style) },
	"brandStyle": brandStyle,
	// The SVG contains none of the code's text, so it is safe as HTML.
	"draw": func(kind Symbology, code string) (template.HTML, error) {
		svg, err := SVG(kind, code)
		return template.HTML(svg), err
	},
}).ParseFS(files, "*.html"))

// TypeName translates common ticket type names, such as "adult". It returns other names unchanged.
func TypeName(l locale.Language, name string) string {
	key := "type." + strings.ToLower(name)
	if Texts[l][key] == nil || l == locale.English {
		return name
	}
	return Texts.Text(l, key)
}

// Place identifies a seat or, if Row is empty, a unit of an area. Code is the section's ID as shown on the seat map,
// and Section is its name. Space is "wheelchair", "companion" or empty.
type Place struct{ Code, Section, Row, Number, Space string }

// sectionCode matches short section identifiers such as 104 or N.
var sectionCode = regexp.MustCompile(`^[0-9A-Z-]{1,5}$`)

// Words returns the translated labels for a ticket, such as "Section 104", "Row 2, seat 7" and "Companion seat".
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

// Line returns the labels as one line, such as "Balcony, row 2, seat 7 · Companion seat".
func (p Place) Line(l locale.Language) string {
	section, seat, space := p.Words(l)
	if p.Row == "" {
		return joinNonEmpty(section, seat)
	}
	return joinNonEmpty(Texts.Text(l, "place.whole", "where", section, "row", p.Row, "number", p.Number), space)
}

// joinNonEmpty joins the non-empty parts with " · ".
func joinNonEmpty(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), " · ")
}
