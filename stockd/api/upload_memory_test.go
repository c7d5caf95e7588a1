//go:build linux && !race

package api

import (
	"archive/zip"
	"bytes"
	"compress/flate"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"ticketrush/internal/testkit"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/table"
)

const (
	memoryCap = 320 << 20
	sheetPart = "xl/worksheets/sheet1.xml"
)

// workbookOf returns a workbook with one sheet of rows. more adds or replaces parts. A size above 0 is declared as the
// sheet's unpacked size.
func workbookOf(t *testing.T, rows string, more map[string]string, size uint64) string {
	t.Helper()
	parts := map[string]string{
		"xl/workbook.xml": `<workbook><sheets><sheet name="S" r:id="a"/></sheets></workbook>`,
		"xl/_rels/workbook.xml.rels": `<Relationships><Relationship Id="a" Target="worksheets/sheet1.xml"/>` +
			`</Relationships>`,
		sheetPart: "<worksheet><sheetData>" + rows + "</sheetData></worksheet>",
	}
	maps.Copy(parts, more)
	check := func(_ int, err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	var file, packed bytes.Buffer
	archive := zip.NewWriter(&file)
	deflate, err := flate.NewWriter(nil, flate.BestSpeed)
	check(0, err)
	for name, text := range parts {
		h := &zip.FileHeader{Name: name}
		if packed.Reset(); text != "" {
			deflate.Reset(&packed)
			check(io.WriteString(deflate, text))
			check(0, deflate.Close())
			h.Method, h.CRC32 = zip.Deflate, crc32.ChecksumIEEE([]byte(text))
			h.CompressedSize64, h.UncompressedSize64 = uint64(packed.Len()), uint64(len(text))
		}
		if name == sheetPart && size > 0 {
			h.UncompressedSize64 = size
		}
		w, err := archive.CreateRaw(h)
		check(0, err)
		check(w.Write(packed.Bytes()))
	}
	check(0, archive.Close())
	return file.String()
}

func inlineRow(cells ...string) string {
	const start, end = `<c t="inlineStr"><is><t>`, `</t></is></c>`
	return "<row>" + start + strings.Join(cells, end+start) + end + "</row>"
}

func joinEach(n int, item func(int) string) string {
	var all strings.Builder
	for i := range n {
		all.WriteString(item(i))
	}
	return all.String()
}

// uploadCase is a file, the kind of upload that reads it, and a part of the expected result.
type uploadCase struct {
	name, kind, want string
	file             func(*testing.T) string
}

func uploadCases() []uploadCase {
	repeat, head := strings.Repeat, inlineRow("name", "note")
	sheet := func(start, item string, n int, end string) func(*testing.T) string {
		return func(t *testing.T) string { return workbookOf(t, head+start+repeat(item, n)+end, nil, 0) }
	}
	part := func(name, start, item string, n int, end string) func(*testing.T) string {
		return func(t *testing.T) string {
			return workbookOf(t, head, map[string]string{name: start + repeat(item, n) + end}, 0)
		}
	}
	plain := func(start, item string, n int, end string) func(*testing.T) string {
		return func(*testing.T) string { return start + repeat(item, n) + end }
	}
	declared := func(size uint64) func(*testing.T) string {
		return func(t *testing.T) string { return workbookOf(t, head+repeat("<a/>", 1<<20), nil, size) }
	}
	list := func(n int, format string) string {
		return "[" + joinEach(n, func(i int) string { return "," + fmt.Sprintf(format, i+1) })[1:] + "]"
	}
	const own = `{"format":"ticketrush-chart/1","name":"x","sections":[`
	const cell, deep = `<row><c t="inlineStr"><is>`, "nested deeper than 64"
	return []uploadCase{
		{"deep sheet", "guests", deep, sheet("", "<a>", 8_000_000, "")},
		{"deep seat list", "chart", deep, sheet("", "<a>", 8_000_000, "")},
		{"deep shared strings", "guests", deep, part("xl/sharedStrings.xml", "", "<a>", 2_000_000, "")},
		{"deep styles", "guests", deep, part("xl/styles.xml", "", "<a>", 4_000_000, "")},
		{"deep relationships", "guests", deep, part("_rels/.rels", "", "<a>", 4_000_000, "")},
		{"long cell", "chart", "of more than 1 MB", sheet(cell+"<t>", "x", 100_000_000, "</t></is></c></row>")},
		{"cell of many runs", "guests", "a cell has more than 128 kB",
			sheet(cell, "<r><t>xxxxxxxxxx</t></r>", 20_000, "</is></c></row>")},
		{"long attribute", "guests", "of more than 1 MB", sheet(`<a b="`, "x", 20<<20, `"/>`)},
		{"many attributes", "guests", "more than 256 attributes", sheet("<a", ` xmlns:b=""`, 90_000, "/>")},
		{"many cells", "guests", "outside the 16384 columns", sheet("<row>", "<c/>", 20_000, "</row>")},
		{"many relationships", "guests", "more than 5000 relationships",
			part("_rels/.rels", "<a>", "<Relationship/>", 6000, "</a>")},
		{"distant column", "guests", "hold more than 4 MB",
			sheet("", `<row><c r="XFD1" t="str"><v> </v></c></row>`, 1000, "")},
		{"beyond the caller's size", "guests", "unpacked (at most 32 MB", declared(33 << 20)},
		{"overflowing size", "chart", "unpacked (at most 256 MB", declared(1<<64 - 1)},
		{"understated size", "guests", "the workbook is damaged", declared(1000)},
		{"reused shared string", "guests", "hold more than 4 MB", func(t *testing.T) string {
			return workbookOf(t, head+repeat(`<row><c t="s"><v>0</v></c></row>`, 2000),
				map[string]string{"xl/sharedStrings.xml": "<sst><si><t>" + repeat("e\u0301", 30_000) + "</t></si></sst>"}, 0)
		}},
		{"many wide sheets", "chart", "hold more than 8 MB", func(t *testing.T) string {
			const n = 600
			each := func(format string) string {
				return "<a>" + joinEach(n, func(i int) string { return fmt.Sprintf(format, i) }) + "</a>"
			}
			parts := map[string]string{
				"xl/workbook.xml":            each(`<sheet name="S%[1]d" r:id="%[1]d"/>`),
				"xl/_rels/workbook.xml.rels": each(`<Relationship Id="%[1]d" Target="worksheets/sheet%[1]d.xml"/>`),
			}
			for i := range n {
				parts[fmt.Sprintf("xl/worksheets/sheet%d.xml", i)] = `<sheetData><row><c r="XFD1"><v>1</v></c></row></sheetData>`
			}
			return workbookOf(t, "", parts, 0)
		}},
		{"many parts", "chart", "too many parts", func(t *testing.T) string {
			parts := map[string]string{}
			for i := range 100_000 {
				parts[strconv.Itoa(i)] = ""
			}
			return workbookOf(t, head, parts, 0)
		}},
		{"wide CSV", "guests", "more than 16384 cells", plain("name", ",x", 100_000, "\nAda\n")},
		{"deep chart", "chart", "at most 32 levels", plain(own, "[", 8<<20, "")},
		{"many chart objects", "chart", "objects and arrays", plain(own, `{"":0},`, 4_000_000, "0]}")},
		{"long chart list", "chart", "at most 5000", plain(own, `{"":0},`, 1_400_000, "0]}")},
		{"many pretix fields", "chart", "more than 1000 fields", plain(`{"zones":[],`, `"a":0,`, 1<<20, `"b":0}`)},
		{"many JSON guests", "guests", "more than 200000 values", plain(`{"guests":[`, "0,", 1_000_000, "0]}")},
		{"long JSON name", "guests", "field name", plain(`{"`+repeat("x", 1<<20)+`":[`, "0,", 100_000, "0]}")},

		{"hall of 100,000 seats", "chart", `"seats":100000`, func(t *testing.T) string {
			return workbookOf(t, inlineRow("section", "row", "seat")+joinEach(100_000, func(i int) string {
				return fmt.Sprintf("<row><c><v>%d</v></c><c><v>%d</v></c><c><v>%d</v></c></row>", i/500+1, i/25%20+1, i%25+1)
			}), nil, 0)
		}},
		{"hall of 100,000 seats as JSON", "chart", `"seats":100000`, func(*testing.T) string {
			seats := list(25, `{"name":"%[1]d","x":%[1]d.5,"y":7.25}`)
			return `{"format":"ticketrush-chart/1","name":"x","width":100,"height":100,"focal":{"x":0,"y":0},` +
				`"categories":[{"name":"A","color":"#112233"}],"sections":` +
				list(200, `{"id":"S%[1]d","name":"S%[1]d","category":"A","rows":`+list(20, `{"name":"%d","seats":`+seats+`}`)+`}`) +
				`}`
		}},
		{"hall of 100,000 seats from pretix", "chart", `"seats":100000`, func(*testing.T) string {
			seats := list(25, `{"seat_number":"%[1]d","seat_guid":"s%[1]d","position":{"x":%[1]d,"y":0},"category":"A"}`)
			rows := list(20, `{"row_number":"%[1]d","position":{"x":0,"y":%[1]d},"seats":`+seats+`}`)
			return `{"name":"x","categories":[{"name":"A"}],"zones":` +
				list(200, `{"name":"Z%[1]d","position":{"x":%[1]d00,"y":0},"rows":`+rows+`}`) + `}`
		}},
		{"settlement of 45,000 payments", "table", "45000 rows", func(t *testing.T) string {
			rows := joinEach(45_000, func(i int) string { return fmt.Sprintf(`<row><c t="s"><v>%d</v></c></row>`, 3*i) })
			ids := joinEach(135_000, func(i int) string { return fmt.Sprintf("<si><t>txn_1MqLiJLkdIwHu7ixU%d</t></si>", i) })
			return workbookOf(t, inlineRow("id")+rows, map[string]string{"xl/sharedStrings.xml": "<sst>" + ids + "</sst>"}, 0)
		}},
	}
}

// upload reads a file as one kind of upload, and returns the response or the errors.
func (w *world) upload(kind string, file []byte) string {
	r := httptest.NewRequestWithContext(w.t.Context(), "POST", "/v1/charts?dry_run=true", bytes.NewReader(file))
	r.Header.Set("Content-Type", rest.WorkbookType)
	if file[0] == '{' {
		r.Header.Set("Content-Type", "application/json")
	}
	bearerKey(opsKey)(r)
	response := httptest.NewRecorder()
	switch kind {
	case "chart":
		w.server.mux.ServeHTTP(response, r)
		return response.Body.String()
	case "guests":
		list, err := w.server.boxoffice.ReadGuests(response, r)
		if err != nil {
			return fmt.Sprintf("%+v", *problem.From(err))
		}
		return fmt.Sprint(list.Errors)
	}
	rows := 0
	_, err := table.Read(bytes.NewReader(file), []table.Layout{{Columns: []table.Column{{Name: "id"}}}},
		func(*table.Row) { rows++ })
	return fmt.Sprint(rows, " rows ", err)
}

// TestUploadsUnderMemoryCap writes the files, and runs itself in a child process that reads them under RLIMIT_DATA.
func TestUploadsUnderMemoryCap(t *testing.T) {
	testkit.SkipIfShort(t, "is slow")
	t.Parallel()
	const variable, done = "UPLOADS_DIRECTORY", "all uploads were read"
	if directory := os.Getenv(variable); directory != "" {
		if err := syscall.Setrlimit(syscall.RLIMIT_DATA, &syscall.Rlimit{Cur: memoryCap, Max: memoryCap}); err != nil {
			t.Fatal(err)
		}
		w := newUncheckedWorld(t)
		for _, c := range uploadCases() {
			fmt.Println(c.name)
			file, err := os.ReadFile(filepath.Join(directory, c.name))
			if err != nil {
				t.Fatal(err)
			}
			if got := w.upload(c.kind, file); !strings.Contains(got, c.want) {
				t.Errorf("%s: %.400s, want %q", c.name, got, c.want)
			}
			runtime.GC()
		}
		if _, err := syscall.Mmap(-1, 0, memoryCap, syscall.PROT_WRITE, syscall.MAP_PRIVATE|syscall.MAP_ANON); err == nil {
			t.Error("the memory cap is not enforced")
		}
		fmt.Println(done)
		return
	}
	directory := t.TempDir()
	for _, c := range uploadCases() {
		if err := os.WriteFile(filepath.Join(directory, c.name), []byte(c.file(t)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), variable+"="+directory, "GOGC=100", "GOMAXPROCS=2") // each stack counts
	out, err := child.CombinedOutput()
	if err != nil || !bytes.Contains(out, []byte(done)) {
		t.Fatalf("%v\n%.6000s", err, out)
	}
	t.Logf("the child used %v of CPU", child.ProcessState.UserTime())
}
