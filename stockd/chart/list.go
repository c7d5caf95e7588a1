package chart

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"ticketrush/stockd/table"
)

// headings maps each column of a seat list to its accepted alternative headings.
var headings = map[string][]string{
	"row": {
		"reihe", "row number", "row name", "reihennummer", "tisch", "table", "rangée", "fila", "riga", "rij",
		"rad", "række", "rząd", "řada", "sor", "rivi", "ряд", "列", "seat row", "row no", "row label", "fileira",
	},
	"seat": {
		"platz", "sitz", "sitzplatz", "seat number", "seat no", "platznummer", "platz nr", "sitznummer",
		"stuhl", "siège", "place", "asiento", "butaca", "posto", "stoel", "plaats", "plats", "plads", "sæde",
		"sete", "miejsce", "místo", "sedadlo", "szék", "paikka", "assento", "lugar", "cadeira", "место", "座席",
		"seat nr", "seat num", "seat label", "座席番号",
	},
	"section": {
		"block", "bereich", "sektor", "sector", "sektion", "abschnitt", "area", "zone", "stand", "tribüne",
		"secteur", "bloc", "sección", "zona", "settore", "vak", "sektör", "sekce", "блок", "сектор", "seat zone",
		"seat section",
	},
	"category": {
		"kategorie", "price category", "preiskategorie", "preisgruppe", "preisklasse", "platzkategorie", "pk",
		"price level", "price group", "catégorie", "categoría", "categoria", "categorie", "kategori",
		"kategoria", "категория", "seat category",
	},
	"capacity": {
		"kapazität", "plätze", "anzahl", "anzahl plätze", "stehplätze", "places", "quantity", "capacité",
		"aforo", "capacidad", "capacidade", "capienza", "capaciteit", "kapacitet", "pojemność", "kapacita",
		"вместимость",
	},
	"seats": {"sitze", "sitzplätze", "anzahl sitze", "number of seats", "seat count", "sièges", "asientos", "posti"},
	"x":     {"x position", "position x", "pos x", "x coordinate", "x-koordinate"},
	"y":     {"y position", "position y", "pos y", "y coordinate", "y-koordinate"},
	"flags": {"flag", "merkmale", "merkmal", "hinweis", "attributes"},
}

// listLayouts lists the recognized table layouts: one line per seat; standing areas only; a seat count per row, which
// is recognized only to be rejected; and one line per seat with a generic heading such as "Number".
var listLayouts = []table.Layout{
	{Name: "seats", Columns: append(columns(false, "row", "seat"),
		columns(true, "section", "category", "x", "y", "flags", "capacity")...)},
	{Name: "areas", Columns: append(columns(false, "capacity"), columns(true, "section", "category", "row")...)},
	{Name: "rows", Columns: append(columns(false, "row", "seats"), columns(true, "section", "category")...)},
	{Name: "numbers", Columns: slices.Concat(columns(false, "row"),
		[]table.Column{{Name: "seat", Also: []string{"number", "nummer", "numéro", "número", "numero", "numer", "番号",
			"no", "nr", "num"}}},
		columns(true, "section", "category", "x", "y", "flags", "capacity", "seats"))},
}

func columns(optional bool, names ...string) []table.Column {
	var list []table.Column
	for _, name := range names {
		list = append(list, table.Column{Name: name, Also: headings[name], Optional: optional})
	}
	return list
}

// fromList imports a CSV file or workbook with one line per seat or standing area. Sections, rows and categories are
// created in order of first appearance. It sorts each row's seats by their coordinates, or generates a layout if there
// are none, and links companion seats to nearby accessible seats.
func fromList(body []byte, stage Stage) (*Chart, []Warning, error) {
	r := &report{}
	if len(body) > BodyMax {
		r.problem(nil, "the file has %d bytes, at most %d", len(body), BodyMax)
		return nil, nil, r.err()
	}
	l, err := readList(body, respelling{})
	if err == nil && l.respell.needed() {
		l, err = readList(body, l.respell)
	}
	if err != nil {
		return nil, nil, listError(err)
	}
	r = l.report
	if l.own != "" {
		r.note(nil, "the list has no categories; all seats and areas were assigned to %q", l.own)
	}
	l.chart.fillGeometry(stage, nil, r)
	reordered := l.chart.sortSeats()
	reordered.report(r, "the order of the seats in %s was changed to follow their x and y")
	return finish(l.chart, r)
}

// readList makes one pass over a seat list, applying the corrections found by an earlier pass.
func readList(body []byte, apply respelling) (*listReader, error) {
	l := &listReader{
		builder: newBuilder("Imported chart", &report{}), names: spellings{}, first: map[string]cell{},
		reported: map[string]bool{}, apply: apply, similar: map[[2]string]string{},
	}
	notes, err := table.Limits{Unpacked: 256 << 20, Text: 64 << 20}.Read(bytes.NewReader(body), listLayouts, l.line)
	for _, note := range notes {
		l.report.note(lineAt(note.Line), "%s", note.Why)
	}
	return l, err
}

// listError converts a *table.Error to an *Error. It returns other errors unchanged.
func listError(err error) error {
	var tableErr *table.Error
	if !errors.As(err, &tableErr) {
		return err
	}
	out := &Error{}
	for i, fault := range tableErr.Faults {
		if fault.Column == "" && i > 0 && fault.Why == tableErr.Faults[i-1].Why {
			continue // every line beyond a limit repeats the same error
		}
		loc := lineAt(fault.Line)
		fault.Line = 0
		out.Problems = append(out.Problems, Problem{loc.String(), fault.String()})
	}
	return out
}

// lineAt returns the location of a table line, or nil for line 0.
func lineAt(line int) *location {
	if line == 0 {
		return nil
	}
	return (*location)(nil).member("line").item(line)
}

// listReader holds the state of one pass over a seat list.
type listReader struct {
	*builder
	names    spellings // section names
	seats    int
	first    map[string]cell // first cell of each column that must be filled on all lines or none
	reported map[string]bool // keys of the messages that are reported only once

	apply   respelling           // corrections from the first pass
	respell respelling           // corrections found in this pass
	similar map[[2]string]string // the first name for each scope and looseKey
}

type cell struct {
	line   int
	filled bool
}

func (l *listReader) line(row *table.Row) {
	loc := lineAt(row.Line())
	if len(l.first) == 0 {
		if unread := row.Unread(); len(unread) > 0 {
			l.report.warn(nil, "columns that were not read: %.400s", strings.Join(unread, ", "))
			if row.Layout() == "numbers" {
				l.report.warn(nil, "the column %q was used as the seat number; if another column has the seats, name it \"seat\"",
					row.Heading("seat"))
			}
		}
	}
	if row.Layout() == "areas" && (row.IsTotal() || row.HasTotalIn("section") || row.HasTotalIn("category")) {
		row.Skip("it is a total")
		return
	}
	if l.rejectSeatCount(row) {
		return
	}
	section, category := l.uniformCell(row, "section"), l.uniformCell(row, "category")
	section, category = l.respelled("section", section, loc), l.respelled("category", category, loc)
	seated := row.Layout() != "areas" && (!row.Has("capacity") || row.Filled("row") || row.Filled("seat"))
	switch {
	case section != "":
	case seated:
		section = "Hall"
	default:
		section = cmp.Or(category, "Standing")
	}
	if known := l.names.find(section, loc, l.report); known != "" {
		l.respell.prefer("section", known, section)
		section = known
	}
	l.names.add(section)
	if category == "" {
		category = l.ownCategory()
	}
	known := l.category(category, loc)
	l.respell.prefer("category", known, category)
	category = known
	l.warnOfSimilar("section", "", section, loc)
	l.warnOfSimilar("category", "", category, loc)
	if !seated {
		l.area(row, section, category)
		return
	}
	if l.seats++; l.seats > SeatsMax {
		row.Fail("", "exceeds the limit of %d seats per chart", SeatsMax)
		return
	}
	seat := Seat{Name: l.label(row, "seat"), Category: category, Flags: flagsIn(row), from: loc}
	if span.MatchString(seat.Name) {
		l.report.warn(loc, "%q was interpreted as one seat; several seats need a line each", seat.Name)
	}
	seat.X, seat.Y = l.position(row)
	if _, known := l.sections[section]; !known {
		l.newSection(section, loc)
	}
	name := l.label(row, "row")
	if _, known := l.rows[[2]string{section, name}]; !known {
		l.warnOfSimilar("row", section, name, loc)
	}
	l.add(section, name, loc, seat)
}

// rejectSeatCount reports whether a line gives a row's seat count instead of a single seat, and records an error if so.
func (l *listReader) rejectSeatCount(row *table.Row) bool {
	column := "capacity"
	switch layout := row.Layout(); {
	case layout == "rows" || layout == "numbers" && row.Has("seats"):
		column = "seats"
	case layout == "areas":
		if row.Text("row") == "" {
			return false
		}
	default:
		count, err := strconv.Atoi(table.Digits(row.Label(column)))
		if err != nil || count < 1 || row.Text("row") == "" || count == 1 && row.Text("seat") != "" {
			return false
		}
	}
	l.failOnce(row, column, "is a seat count for a row: write a line for each seat, with its number in the column ")
	return true
}

// failOnce reports an error that affects the whole list on its first occurrence only.
func (l *listReader) failOnce(row *table.Row, column, why string) {
	if !l.reported[column+why] {
		l.reported[column+why] = true
		row.Fail(column, "%s", why)
	}
}

// position returns a seat's coordinates, or zeros if the list has none.
func (l *listReader) position(row *table.Row) (x, y float64) {
	l.respell.seeNumber(l.uniformCell(row, "x") + l.uniformCell(row, "y"))
	has := map[string]bool{"x": row.Filled("x"), "y": row.Filled("y")}
	for one, other := range map[string]string{"x": "y", "y": "x"} {
		switch {
		case !has[one] || has[other]:
		case !row.Has(other):
			l.failOnce(row, one, "needs the column "+other+" beside it: add it, or delete this column and let the rows be "+
				"laid out")
		default:
			row.Fail(other, "is empty: a seat's position needs x and y")
		}
	}
	if has["x"] && has["y"] {
		return coordinate(row, "x"), coordinate(row, "y")
	}
	return 0, 0
}

func (l *listReader) area(row *table.Row, name, category string) {
	capacity, ok := row.Int("capacity")
	l.respell.seeNumber(row.Text("capacity"))
	if ok && (capacity < 1 || capacity > CapacityMax) {
		row.Fail("capacity", "must be from 1 to %d", CapacityMax)
	}
	area := Area{ID: name, Name: name, Category: category, Capacity: capacity, from: lineAt(row.Line())}
	l.chart.Areas = append(l.chart.Areas, area)
}

// uniformCell returns a cell's text and checks that its column is filled on either all lines or none.
func (l *listReader) uniformCell(row *table.Row, column string) string {
	text := cleanName(row.Text(column))
	if why := nameProblem(text); text != "" && why != "" {
		row.Fail(column, "%s", why)
	}
	first, known := l.first[column]
	switch filled := text != "" || row.Filled(column) && row.Text(column) == ""; { // Text is empty for #REF! too
	case !known:
		l.first[column] = cell{row.Line(), filled}
	case filled && !first.filled:
		l.failOnce(row, column, fmt.Sprintf("is filled in, and line %d is not: fill in this column in each line or in none",
			first.line))
	case !filled && first.filled:
		row.Fail(column, "is empty: fill it in, as in line %d, also where cells were merged", first.line)
	}
	return text
}

// exportArtifact matches common placeholders for missing values, and numbers in exponent notation such as 1E+00.
var exportArtifact = regexp.MustCompile(`^(?:NaN|nan|[nN]/[aA]|NULL|null|-?inf|\d(?:[.,]\d+)?[eE]\+\d\d)$`)

// label validates and returns the row or seat name in column.
func (l *listReader) label(row *table.Row, column string) string {
	text := cleanName(row.Label(column))
	if why := nameProblem(text); why != "" {
		row.Fail(column, "%s", why)
	}
	if exportArtifact.MatchString(text) {
		row.Fail(column, "is a placeholder or a number in exponent notation: write the name as it is shown in the venue")
	}
	l.respell.seeLabel(column, text)
	return l.respelled(column, text, lineAt(row.Line()))
}

func coordinate(row *table.Row, column string) float64 {
	number, ok := row.Float(column)
	if ok && math.Abs(number) > coordinateMax {
		row.Fail(column, "must be a number within %d", int(coordinateMax))
	}
	return number
}

// span matches a range or pair of seat numbers in one cell, such as "1-20".
var span = regexp.MustCompile(`^\d+ ?(?:-|–|to|bis|,) ?\d+$`)

// flagWords maps the words accepted in the flags column to flag names.
var flagWords = map[string]string{
	"accessible": "accessible", "wheelchair": "accessible", "rollstuhl": "accessible", "rollstuhlplatz": "accessible",
	"companion": "companion", "begleitung": "companion", "begleitperson": "companion", "begleitplatz": "companion",
	"restricted_view": "restricted_view", "sichtbehinderung": "restricted_view", "sichteinschränkung": "restricted_view",
}

// flagsIn parses the flags column. Flags are separated by spaces, commas, semicolons, slashes or plus signs.
func flagsIn(row *table.Row) []string {
	text := strings.ReplaceAll(folded(cleanName(row.Text("flags"))), "restricted view", "restricted_view")
	var flags []string
	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" ,;/+", r) }) {
		flag := flagWords[word]
		if flag == "" {
			row.Fail("flags", "has %q, which is not known: write accessible, companion or restricted_view", word)
		}
		flags = append(flags, flag)
	}
	return flags
}
