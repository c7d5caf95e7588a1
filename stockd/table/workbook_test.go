package table_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"ticketrush/stockd/table"
)

const (
	sheetML = `xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"`
	office  = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
)

// sheet is a sheet of a workbook as Excel writes it.
type sheet struct {
	name, state string
	rows        []string // cells in XML
}

// styles defines the cell formats: s="1" is a German date with time, s="2" an amount with thousands separators, and
// s="3" the built-in date format.
const styles = "<styleSheet " + sheetML + `>
<numFmts count="2"><numFmt numFmtId="164" formatCode="dd/mm/yyyy\ hh:mm"/>
<numFmt numFmtId="165" formatCode="#,##0.00\ &quot;days&quot;"/></numFmts>
<fonts count="1"><font/></fonts><fills count="1"><fill/></fills><borders count="1"><border/></borders>
<cellStyleXfs count="1"><xf/></cellStyleXfs>
<cellXfs count="4"><xf numFmtId="0"/><xf numFmtId="164"/><xf numFmtId="165"/><xf numFmtId="14"/></cellXfs></styleSheet>`

// newWorkbook builds an xlsx file. The parts in more are added, or replace the default ones.
func newWorkbook(t testing.TB, sheets []sheet, more map[string]string) *bytes.Reader {
	t.Helper()
	const begin = `<?xml version="1.0" encoding="UTF-8" standalone="yes"?>` + "\n"
	const packed = `<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships">`
	relation := func(id int, kind, target string) string {
		return fmt.Sprintf(`<Relationship Id="rId%d" Type="%s/%s" Target="%s"/>`, id, office, kind, target)
	}
	var list, rels strings.Builder
	parts := map[string]string{"xl/styles.xml": styles}
	for i, s := range sheets {
		state := s.state
		if state == "" {
			state = "visible"
		}
		fmt.Fprintf(&list, `<sheet name="%s" sheetId="%d" state="%s" r:id="rId%d"/>`, s.name, i+1, state, i+1)
		rels.WriteString(relation(i+1, "worksheet", fmt.Sprintf("worksheets/sheet%d.xml", i+1)))
		var data strings.Builder
		for n, r := range s.rows {
			fmt.Fprintf(&data, `<row r="%d">%s</row>`, n+1, r)
		}
		parts[fmt.Sprintf("xl/worksheets/sheet%d.xml", i+1)] = begin + "<worksheet " + sheetML + "><sheetData>" +
			data.String() + "</sheetData></worksheet>"
	}
	parts["xl/workbook.xml"] = begin + "<workbook " + sheetML + ` xmlns:r="` + office + `"><sheets>` +
		list.String() + "</sheets></workbook>"
	parts["xl/_rels/workbook.xml.rels"] = begin + packed + rels.String() + relation(99, "styles", "styles.xml") +
		"</Relationships>"
	parts["_rels/.rels"] = begin + packed + relation(1, "officeDocument", "xl/workbook.xml") + "</Relationships>"
	for name, part := range more {
		parts[name] = part
	}
	var file bytes.Buffer
	archive := zip.NewWriter(&file)
	for name, part := range parts {
		w, err := archive.Create(name)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(w, part); err != nil {
			t.Fatal(err)
		}
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	return bytes.NewReader(file.Bytes())
}

func textCells(cells ...string) string {
	var row strings.Builder
	for _, c := range cells {
		fmt.Fprintf(&row, `<c t="inlineStr"><is><t>%s</t></is></c>`, c)
	}
	return row.String()
}

var payments = []table.Layout{{Columns: []table.Column{{Name: "id"}, {Name: "gross"}, {Name: "at"}}}}

func readPayments(file table.Source) (string, error) {
	var out []string
	_, err := table.Read(file, payments, func(r *table.Row) {
		gross, _ := r.Decimal("gross")
		at, _ := r.Time("at", time.UTC)
		out = append(out, fmt.Sprintf("%d %s %s %s", r.Line(), r.Text("id"), gross, at.Format(time.RFC3339Nano)))
	})
	return strings.Join(out, "\n"), err
}

func TestWorkbook(t *testing.T) {
	t.Parallel()
	file := newWorkbook(t, []sheet{
		{name: "Notes", rows: []string{textCells("Please read", "this", "first")}},
		{name: "Old", state: "hidden", rows: []string{textCells("id", "gross", "at"), textCells("old", "1", "2020-01-01")}},
		{name: "Payments", rows: []string{
			textCells("Payments of June"),
			"",
			textCells("ID", " Gross ", "at"),
			textCells("txn_1") + `<c s="2"><v>53.200000000000003</v></c><c s="1"><v>46176.416666666664</v></c>`,
			textCells("txn_2") + `<c><f>1+1</f><v>-1234567.5</v></c><c s="3"><v>46176</v></c>`,
			textCells("txn_3", "1.234,50") + `<c><v>46176.427083333336</v></c>`,
			`<c r="A7"><v>4</v></c><c r="B7"><v>12</v></c>` +
				strings.Replace(textCells("2026-06-03 10:00"), "<c", `<c r="C7"`, 1),
		}},
	}, nil)
	got, err := readPayments(file)
	const want = `4 txn_1 53.2 2026-06-03T10:00:00Z
5 txn_2 -1234567.5 2026-06-03T00:00:00Z
6 txn_3 1234.50 2026-06-03T10:15:00Z
7 4 12 2026-06-03T10:00:00Z`
	if err != nil || got != want {
		t.Errorf("read\n%s\n%v\nwant\n%s", got, err, want)
	}
}

// zipBomb returns a workbook with a sheet that declares a huge uncompressed size.
func zipBomb(t *testing.T) *bytes.Reader {
	t.Helper()
	var file bytes.Buffer
	archive := zip.NewWriter(&file)
	part := zip.FileHeader{Name: "xl/worksheets/sheet1.xml", Method: zip.Deflate, UncompressedSize64: 1 << 30}
	if _, err := archive.CreateRaw(&part); err != nil {
		t.Fatal(err)
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	return bytes.NewReader(file.Bytes())
}

func ods(t *testing.T) *bytes.Reader {
	t.Helper()
	var file bytes.Buffer
	archive := zip.NewWriter(&file)
	w, err := archive.Create("mimetype")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(w, "application/vnd.oasis.opendocument.spreadsheet"); err != nil {
		t.Fatal(err)
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	return bytes.NewReader(file.Bytes())
}

// A numeric cell 12.345 is a decimal, but it is ambiguous if a text cell in its column has a decimal comma.
func TestNumbersOfAWorkbookHavePoints(t *testing.T) {
	t.Parallel()
	read := func(cells ...string) (string, error) {
		rows := []string{textCells("id", "gross", "at")}
		for _, c := range cells {
			rows = append(rows, textCells("x")+c+`<c s="1" t="inlineStr"><is><t>2026-06-03</t></is></c>`)
		}
		got, err := readPayments(newWorkbook(t, []sheet{{name: "S", rows: rows}}, nil))
		return strings.NewReplacer(" x ", " ", " 2026-06-03T00:00:00Z", "").Replace(got), err
	}
	const number = `<c s="2"><v>12.345</v></c>`
	if got, err := read(number, textCells("12,345")); err == nil {
		t.Errorf("an ambiguous text cell was accepted: %s", got)
	}
	if got, err := read(number, textCells("12,5")); err == nil {
		t.Errorf("an ambiguous numeric cell was accepted: %s", got)
	}
	if got, err := read(number, "<c><v>0.5</v></c>"); err != nil || got != "2 12.345\n3 0.5" {
		t.Errorf("%s %v", got, err)
	}
	if got, err := read(textCells("12,345"), textCells("12,5")); err != nil || got != "2 12.345\n3 12.5" {
		t.Errorf("%s %v", got, err)
	}
}

// The workbook uses the 1904 date system of old Macs.
func TestWorkbook1904DateSystem(t *testing.T) {
	t.Parallel()
	file := newWorkbook(t, []sheet{{name: "S", rows: []string{
		textCells("id", "gross", "at"), textCells("txn_1", "1") + `<c s="1"><v>44714.5</v></c>`,
	}}}, map[string]string{"xl/workbook.xml": "<workbook " + sheetML + ` xmlns:r="` + office + `">` +
		`<workbookPr date1904="1"/><sheets><sheet name="S" sheetId="1" r:id="rId1"/></sheets></workbook>`})
	if got, err := readPayments(file); err != nil || got != "2 txn_1 1 2026-06-03T12:00:00Z" {
		t.Errorf("%s %v", got, err)
	}
}

// TestStrayBlankFarBelow reads a sheet with a stray cell in its last row.
func TestStrayBlankFarBelow(t *testing.T) {
	t.Parallel()
	file := newWorkbook(t, []sheet{{name: "S", rows: []string{
		textCells("id", "gross", "at"), textCells("txn_1", "1", "2026-06-03"), `</row><row r="1048576">` + textCells(" "),
	}}}, nil)
	if got, err := readPayments(file); err != nil || got != "2 txn_1 1 2026-06-03T00:00:00Z" {
		t.Errorf("%s %v", got, err)
	}
}

func TestInvalidWorkbooksAreRejected(t *testing.T) {
	t.Parallel()
	header := textCells("id", "gross", "at")
	row := textCells("txn_1", "1", "2026-06-03")
	for name, c := range map[string]struct {
		file table.Source
		want string
	}{
		"two tables": {
			newWorkbook(t, []sheet{{name: "May", rows: []string{header, row}}, {name: "June", rows: []string{header, row}}},
				nil),
			`the sheets "May" and "June" both have such a table`,
		},
		"one cell": {
			newWorkbook(t, []sheet{{name: "S", rows: []string{textCells("id,gross,at"), textCells("txn_1,1,2026-06-03")}}}, nil),
			`line 1: no header with the columns id, gross, at was found; the closest row has "id,gross,at"; ` +
				`all columns are in one cell: divide it with Data, Text to Columns`,
		},
		"an error": {
			newWorkbook(t, []sheet{{name: "S", rows: []string{header, `<c t="e"><v>#REF!</v></c>` +
				textCells("1", "2026-06-03")}}}, nil),
			`line 2, column id: "#REF!" is a spreadsheet error value: correct the cell`,
		},
		"a date": {
			newWorkbook(t, []sheet{{name: "S", rows: []string{header, `<c s="3"><v>46176</v></c>` +
				textCells("1", "2026-06-03")}}}, nil),
			`line 2, column id: "2026-06-03 00:00:00" is a date, which a spreadsheet`,
		},
		"an archive": {newWorkbook(t, nil, map[string]string{"xl/workbook.xml": ""}), "the workbook is damaged"},
		"pictures": {
			newWorkbook(t, nil, map[string]string{"xl/media/a.png": strings.Repeat("\x00", 17<<20)}),
			"the workbook is too large when it is unpacked",
		},
		"ODS": {
			ods(t),
			"the file is not an Excel workbook (.xlsx): open it in a spreadsheet and save it as CSV UTF-8",
		},
		"many texts": {
			newWorkbook(t, nil, map[string]string{"xl/sharedStrings.xml": strings.Repeat(" ", 9<<20)}),
			"the workbook has too many different texts: save it as CSV UTF-8",
		},
		"a bomb": {zipBomb(t), "the workbook is too large when it is unpacked"},
		"cut XML": {
			newWorkbook(t, []sheet{{name: "S", rows: []string{header, row, "<c><v>", row}}}, nil),
			"the workbook is damaged: open it in a spreadsheet and save it again: xl/worksheets/sheet1.xml",
		},
		"cut off": {strings.NewReader("PK\x03\x04 and no more"), "the workbook is damaged: save it again"},
		"an old file": {
			strings.NewReader("\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1"),
			"the file is an old or password-protected Excel workbook: open it",
		},
	} {
		_, err := readPayments(c.file)
		var e *table.Error
		if !errors.As(err, &e) || !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%s: %.300v, want %s", name, err, c.want)
		}
	}
}

func TestWorkbookCellTypes(t *testing.T) {
	t.Parallel()
	const shared = `<sst><si><t>plain</t></si><si><r><t>ri</t></r><r><rPr><b/></rPr><t>ch</t></r>` +
		`<rPh><t>hint</t></rPh></si><si><t>a_x000A_b_x005F_x0041_</t></si></sst>`
	layouts := []table.Layout{{Columns: []table.Column{{Name: "value"}}}}
	for cell, want := range map[string]string{
		`<c t="s"><v>0</v></c>`:                        "plain",
		`<c t="s"><v>1</v></c>`:                        "rich",
		`<c t="s"><v>2</v></c>`:                        "a\nb_x0041_",
		`<c t="b"><v>1</v></c>`:                        "TRUE",
		`<c t="str"><f>A1</f><v>007</v></c>`:           "007",
		`<c t="str"><f>A1</f><v>a_x000A_b</v></c>`:     "a\nb",
		`<c t="str"><f>A1</f><v/></c>`:                 "",
		`<c><f>A1</f><v/></c>`:                         "is a formula without a stored result",
		`<c t="str"><v>_xD83D__xDE00_</v></c>`:         "😀",
		`<c><v> 53.200000000000003 </v></c>`:           "53.2",
		`<x:c xmlns:x="x"><x:v>1.50</x:v></x:c>`:       "1.5",
		`<c><v>1234567890123450000</v></c>`:            "1234567890123450000",
		`<c><v>1234567890123456789</v></c>`:            "was shortened by a spreadsheet",
		`<c t="d"><v>2026-06-03T10:00:00.5</v></c>`:    `"2026-06-03 10:00:00.5" is a date`,
		`<c t="s"><v>3</v></c>`:                        `invalid shared string "3"`,
		`<c><v>1</v></c><c r="A2"><v>2</v></c>`:        `invalid repetition of the cell "A2"`,
		`<c r="XFE2"><v>1</v></c>`:                     "has a cell outside the 16384 columns",
		`<c><v>1</v></c></row><row r="2">`:             `invalid row number "2"`,
		`<c><v>1</v></c></row><row r="2000000000000">`: `invalid row number "2000000000000"`,
	} {
		file := newWorkbook(t, []sheet{{name: "S", rows: []string{textCells("value"), cell}}},
			map[string]string{"xl/sharedStrings.xml": shared})
		var got string
		_, err := table.Read(file, layouts, func(r *table.Row) { got = r.Text("value") })
		if err == nil && got != want || err != nil && (want == "" || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %q, %v, want %q", cell, got, err, want)
		}
	}
}

func TestWorkbookParts(t *testing.T) {
	t.Parallel()
	list := func(id string) string {
		return `<workbook><sheets><sheet name="New" r:id="` + id + `"/><sheet name="S" r:id="rId1"/></sheets></workbook>`
	}
	for _, c := range []struct{ name, part, content, want string }{
		{"malformed properties", "docProps/core.xml", "<creator>A & B</creator>", ""},
		{"malformed hyperlink", "xl/worksheets/_rels/sheet1.xml.rels", `<Relationship Target="/?a=1&b=2"/>`, ""},
		{"macOS metadata", "__MACOSX/_rels/._.rels", "\x00\x05\x16\x07", ""},
		{"macro module", "xl/workbook.xml", list(""), ""},
		{"missing sheet", "xl/workbook.xml", list("rId7"), `the sheet "New" is missing`},
		{"malformed sheet list", "xl/_rels/workbook.xml.rels", "<a>&</a>", "the workbook is damaged"},
		{"deep properties", "docProps/core.xml", strings.Repeat("<a>", 100), "nested deeper than 64"},
	} {
		_, err := readPayments(newWorkbook(t,
			[]sheet{{name: "S", rows: []string{textCells("id", "gross", "at"), textCells("a", "1", "2026-06-03")}}},
			map[string]string{c.part: c.content}))
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.name, err, c.want)
		}
	}
}
