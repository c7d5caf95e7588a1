package table_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"ticketrush/stockd/table"
)

var seats = []table.Layout{{Name: "seats", Columns: []table.Column{
	{
		Name: "section",
		Also: []string{"Block"}}, {Name: "row",
		Also: []string{"Reihe"}}, {Name: "seat",
		Also: []string{"Platz"},
	},
	{
		Name: "category",
		Also: []string{"Kategorie"}}, {Name: "x",
		Optional: true}, {Name: "y",
		Optional: true}, {Name: "flags",
		Optional: true,
	},
}}}

// readSeats reads a seat list and returns one line for each seat.
func readSeats(t *testing.T, file string) (string, []table.Fault, error) {
	t.Helper()
	var out []string
	notes, err := table.Read(strings.NewReader(file), seats, func(r *table.Row) {
		place := r.Text("section") + "/" + r.Label("row") + "/" + r.Label("seat")
		line := fmt.Sprintf("%d %s %s", r.Line(), place, r.Text("category"))
		if r.Has("x") {
			x, _ := r.Float("x")
			y, _ := r.Float("y")
			line += fmt.Sprintf(" %g,%g", x, y)
		}
		out = append(out, line)
	})
	return strings.Join(out, "\n"), notes, err
}

func TestSeatLists(t *testing.T) {
	t.Parallel()
	const two = "2 Süd/1/1 A 12.5,3\n3 Süd/1/2 A 22.5,3"
	for name, c := range map[string]struct{ file, want string }{
		"commas": {"section,row,seat,category,x,y\nSüd,1,1,A,12.5,3\nSüd,1,2,A,22.5,3\n", two},
		"tabs": {
			"section\trow\tseat\tcategory\tx\ty\tflags\r\nSüd\t1\t1\tA\t12.5\t3\t\r\nSüd\t1\t2\tA\t22.5\t3\t\r\n",
			two,
		},
		"decimal commas":     {"section;row;seat;category;x;y\r\nSüd;1;1;A;12,5;3,0\r\nSüd;1;2;A;22,5;3,0\r\n", two},
		"windows-1252":       {"section;row;seat;category;x;y\r\nS\xfcd;1;1;A;12,5;3\r\nS\xfcd;1;2;A;22,5;3\r\n", two},
		"mark":               {"\xef\xbb\xbfsection;row;seat;category;x;y\nSüd;1;1;A;12,5;3\nSüd;1;2;A;22,5;3\n", two},
		"old Mac":            {"section;row;seat;category;x;y\rSüd;1;1;A;12,5;3\rSüd;1;2;A;22,5;3", two},
		"decomposed Unicode": {"section,row,seat,category\nSu\u0308d,1,1,A\n", "2 Süd/1/1 A"},
		"short rows":         {"section,row,seat,category,x,y,flags\nSüd,1,1,A,12.5,3\nSüd,1,2,A,22.5,3\n", two},
		"quoted header":      {"\"section\";\"row\";\"seat\";\"category\"\r\n\"N;1\";\"1\";\"1\";\"A\"\r\n", "2 N;1/1/1 A"},
		"separator named":    {"sep=;\r\nsection;row;seat;category\r\nN;1;1;A\r\n", "3 N/1/1 A"},
		"title and empty": {
			"Saalplan, Gemeindehaus, Süd;;;\r\n;;;\r\n\r\nBlock;Reihe;Platz;Kategorie\r\nN;1;1;A\r\n;;;\r\n;;;\r\n",
			"5 N/1/1 A",
		},
		"headings as typed": {"SECTION, Row ,Seat,  Category \nN,1,1,A\n", "2 N/1/1 A"},
		"floats":            {"section,row,seat,category\nN,1.0,1.0,A\nN,1.0,2.0,A\n", "2 N/1/1 A\n3 N/1/2 A"},
		"names with points": {"section,row,seat,category\nN,1.0,1,A\nN,1.5,2,A\n", "2 N/1.0/1 A\n3 N/1.5/2 A"},
		"minus":             {"section,row,seat,category,x,y\nN,1,1,A,−12,3\n", "2 N/1/1 A -12,3"},
		"no-break spaces": {
			"section,row,seat,category\nN,1,1,Parkett\u00a0\nN,1,2,Rang\u00a01\n",
			"2 N/1/1 Parkett\n3 N/1/2 Rang 1",
		},
		"three decimals":          {"section,row,seat,category,x,y\nN,1,1,A,12.345,3\n", "2 N/1/1 A 12.345,3"},
		"empty trailing headings": {"section,row,seat,category,,\nN,1,1,A,,\n", "2 N/1/1 A"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, _, err := readSeats(t, c.file)
			if err != nil || got != c.want {
				t.Errorf("read\n%s\n%v\nwant\n%s", got, err, c.want)
			}
		})
	}
}

func TestTotalsAreSkippedWithNote(t *testing.T) {
	t.Parallel()
	const header = "section;row;seat;category\n"
	got, notes, err := readSeats(t, header+"Total;1;1;A\n"+header+"N;1;2;A\n;;;\nSumme;;2;\n")
	const wantNotes = "[line 3: was left out: it is the header again line 6: was left out: it is a total]"
	if err != nil || got != "2 Total/1/1 A\n4 N/1/2 A" || fmt.Sprint(notes) != wantNotes {
		t.Errorf("%s\n%v %v", got, notes, err)
	}
}

func TestInvalidTablesAreRejected(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ file, want string }{
		"a seat as a date": {
			"section,row,seat,category\nN,1,2-Jan,A\nN,1,1/2/2026,A\n",
			`line 2, column seat: "2-Jan" is a date, which a spreadsheet may have made of something ` +
				`else: format the column as text and write it again; line 3, column seat: "1/2/2026" is a ` +
				`date, which a spreadsheet may have made of something else: format the column as text and ` +
				`write it again`,
		},
		"an error": {
			"section,row,seat,category\nN,#REF!,1,A\n",
			`line 2, column row: "#REF!" is a spreadsheet error value: correct the cell`,
		},
		"empty": {"", "the table is empty"},
		"a column is missing": {
			"section,row,place\nN,1,1\n",
			`line 1: the header has no column seat, category; it has "section", "row", "place"`,
		},
		"no header": {
			"N,1,1,A\n",
			`line 1: no header with the columns section, row, seat, category was found; the closest row ` +
				`has "N", "1", "1", "A"`,
		},
		"duplicate column": {
			"section,row,seat,category,Row\nN,1,1,A,2\n",
			`line 1: the header has two columns "row": rename or delete one`,
		},
		"numbers and commas": {
			"section,row,seat,category,x,y\nN,1,1,A,12,5,3,0\n",
			`line 2: has 8 cells, the header has 6: a text or number with ',' in it needs quotation marks around it`,
		},
		"no number": {
			"section,row,seat,category,x,y\nN,1,1,A,left,3\n",
			`line 2, column x: "left" is not a number: write it as 1234.50`,
		},
		"thousands?": {
			"section\trow\tseat\tcategory\tx\ty\nN\t1\t1\tA\t1.234\t3\n",
			`line 2, column x: "1.234" can be read with thousands or with decimals: write 1234 or 1.2340`,
		},
		"open quote": {
			"section,row,seat,category\nN,1,\"1,A\nN,1,2,A\n",
			`line 2: a quotation mark is inside a cell or is not closed: put quotation marks around ` +
				`the whole text and double those in it`,
		},
		"cyrillic": {
			"section,row,seat,category\n\xcf\xe0\xf0\xf2\xe5\xf0,1,1,A\n",
			`line 2: has letters in an unknown encoding: save it as CSV UTF-8, or as a workbook (.xlsx)`,
		},
		"Mac Roman": {
			"section;row;seat;category\rS\x9fd;1;1;A\r",
			`line 2: has letters in an unknown encoding: save it as CSV UTF-8, or as a workbook (.xlsx)`,
		},
		"DOS": {
			"section;row;seat;category\nW\x84hrung;1;1;A\n",
			`line 2: has letters in an unknown encoding: save it as CSV UTF-8, or as a workbook (.xlsx)`,
		},
		"mixed encodings": {
			"section;row;seat;category\nSüd;1;1;A\nS\xfcd;1;1;A\n",
			`line 3: has letters in an unknown encoding: save it as CSV UTF-8, or as a workbook (.xlsx)`,
		},
		"PDF": {
			"%PDF-1.4",
			"the file is a PDF: open it in a spreadsheet and save it as CSV UTF-8, or as a workbook (.xlsx)",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, _, err := readSeats(t, c.file)
			var e *table.Error
			if !errors.As(err, &e) || err.Error() != c.want {
				t.Errorf("%v\nwant\n%s", err, c.want)
			}
		})
	}
}

func TestErrorsAreCollectedUpToLimit(t *testing.T) {
	t.Parallel()
	_, _, err := readSeats(t, "section,row,seat,category,x,y\n"+strings.Repeat("N,1,1,A,a,b\n", 100))
	var e *table.Error
	if !errors.As(err, &e) || len(e.Faults) != 20 || e.Faults[2].Line != 3 || e.Faults[2].Column != "x" {
		t.Errorf("%v", err)
	}
}

// readColumn applies read to each row of a file with the columns id and v, and joins the results.
func readColumn(t *testing.T, file string, read func(*table.Row) string) (string, error) {
	t.Helper()
	var out []string
	layouts := []table.Layout{{Columns: []table.Column{{Name: "id"}, {Name: "v"}}}}
	_, err := table.Read(strings.NewReader(file), layouts, func(r *table.Row) {
		out = append(out, read(r))
	})
	return strings.Join(out, " "), err
}

func TestNumbers(t *testing.T) {
	t.Parallel()
	decimal := func(r *table.Row) string { n, _ := r.Decimal("v"); return n }
	for cells, want := range map[string]string{
		"53,20 1.234":               "53.20 1234",
		"53.20 1.234":               "53.20 1.234",
		"53.20 1,234":               "53.20 1234",
		"1.234,50 -0,5 1.234":       "1234.50 -0.5 1234",
		"1,234.50 +5 -1,234":        "1234.50 5 -1234",
		"1.234.567 1.234":           "1234567 1234",
		"1'234.50 12345,6":          "1234.50 12345.6",
		"0,123 ,5 5, −3":            "0.123 0.5 5 -3",
		"1e-7 0012":                 "0.0000001 0012",
		"53.20 53,20":               "53.20 53.20",
		"53.20 53,20 1,234":         "rejected",
		"1.234 5.678":               "rejected",
		"1,23E+15":                  "rejected",
		"1.23.4":                    "rejected",
		"1,2,3":                     "rejected",
		"12,34,567.8":               "rejected",
		"- --5 5- 1.2.3,4 .. , 1/2": "rejected",
	} {
		got, err := readColumn(t, "id\tv\nx\t"+strings.Join(strings.Fields(cells), "\nx\t")+"\n", decimal)
		if err != nil {
			got = "rejected"
		}
		if got != want {
			t.Errorf("%s: %s %v, want %s", cells, got, err, want)
		}
	}
	got, err := readColumn(t, "id;v\nx;1 234,50\nx;12\u202f345\nx;1,234\n", decimal)
	if err != nil || got != "1234.50 12345 1.234" {
		t.Errorf("%s %v", got, err)
	}
}

func TestTimes(t *testing.T) {
	t.Parallel()
	berlin := time.FixedZone("", 7200)
	for cells, want := range map[string]string{
		"2026-06-03 10:00:00":                            "2026-06-03T10:00:00+02:00",
		"2026-06-03T10:00:00.250Z":                       "2026-06-03T10:00:00.25Z",
		"2026-06-03 10:00:05 UTC|2026-06-03 10:00 +0530": "2026-06-03T10:00:05Z 2026-06-03T10:00:00+05:30",
		"2026-06-03|2026/6/3 9:05":                       "2026-06-03T00:00:00+02:00 2026-06-03T09:05:00+02:00",
		"03.06.2026 10:00|3.6.26, 10:00":                 "2026-06-03T10:00:00+02:00 2026-06-03T10:00:00+02:00",
		"6/3/2026 10:00|6/13/2026 1:05 PM":               "2026-06-03T10:00:00+02:00 2026-06-13T13:05:00+02:00",
		"6/3/2026 12:00 AM|13/6/2026":                    "2026-03-06T00:00:00+02:00 2026-06-13T00:00:00+02:00",
		"3-Jun-26|3. Juni 2026 10:00":                    "2026-06-03T00:00:00+02:00 2026-06-03T10:00:00+02:00",
		"Jun 3, 2026, 10:00 PM":                          "2026-06-03T22:00:00+02:00",
		"3/3/26":                                         "2026-03-03T00:00:00+02:00",
		"6/3/2026 10:00":                                 "rejected",
		"6/3/2026|13/6/2026|6/13/2026":                   "rejected",
		"31.02.2026":                                     "rejected",
		"2026-06-03 24:00":                               "rejected",
		"46176.5":                                        "rejected",
		"26-06-03":                                       "rejected",
	} {
		got, err := readColumn(t, "id;v\nx;"+strings.ReplaceAll(cells, "|", "\nx;")+"\n", func(r *table.Row) string {
			at, _ := r.Time("v", berlin)
			return at.Format(time.RFC3339Nano)
		})
		if err != nil {
			got = "rejected"
		}
		if got != want {
			t.Errorf("%s: %s %v, want %s", cells, got, err, want)
		}
	}
}

// If a column has only days up to 12, another column determines whether the day or the month comes first.
func TestDatesOfAFileAreWrittenAlike(t *testing.T) {
	t.Parallel()
	var got string
	file := strings.NewReader("created,available\n6/3/2026,6/13/2026\n")
	layouts := []table.Layout{{Columns: []table.Column{{Name: "created"}, {Name: "available"}}}}
	_, err := table.Read(file, layouts, func(r *table.Row) {
		at, _ := r.Time("created", time.UTC)
		got = at.Format(time.DateOnly)
	})
	if err != nil || got != "2026-06-03" {
		t.Errorf("%s %v", got, err)
	}
}

// A title that matches a smaller layout is not taken for the header.
func TestTheHeaderIsTheRowWithMostColumns(t *testing.T) {
	t.Parallel()
	layouts := []table.Layout{
		{Name: "areas", Columns: []table.Column{{Name: "places"}}},
		{Name: "seats", Columns: []table.Column{{Name: "row"}, {Name: "places"}}},
	}
	rows := 0
	_, err := table.Read(strings.NewReader("Places\nrow,places\n1,20\n"), layouts, func(r *table.Row) {
		if rows++; r.Layout() != "seats" || r.Text("places") != "20" {
			t.Errorf("%s: %s", r.Layout(), r.Text("places"))
		}
	})
	if err != nil || rows != 1 {
		t.Errorf("%d rows, %v", rows, err)
	}
}

func TestUTF16(t *testing.T) {
	t.Parallel()
	file, err := os.ReadFile("testdata/excel-unicode-text.txt")
	if err != nil {
		t.Fatal(err)
	}
	if got, _, err := readSeats(t, string(file)); err != nil || got != "2 Empore süd/1/1 A 12,3\n3 Empore süd/1/2 A 22,3" {
		t.Errorf("%s %v", got, err)
	}
}

// Every spreadsheet turns the seat 1-2 into a date, and each language and program writes it differently.
func TestLabelsThatBecameDates(t *testing.T) {
	t.Parallel()
	layouts := []table.Layout{{Columns: []table.Column{{Name: "seat"}}}}
	for text, dated := range map[string]bool{
		"2-Jan": true, "02. Jan": true, "Jan-02": true, "02.01.2026": true, "2026-01-02": true, "2026-01-02 00:00:00": true,
		"2026/01/02": true, "02-janv": true, "02-févr.": true, "2-ene": true, "02/jan": true, "2-gen": true, "1月2日": true,
		"1-2": false, "12 A": false, "A-2026": false, "2026": false, "3 marsh": false, "1-2-26": false, "März": false,
	} {
		label := ""
		_, err := table.Read(strings.NewReader("seat\n"+text+"\n"), layouts, func(r *table.Row) { label = r.Label("seat") })
		if dated && (err == nil || !strings.Contains(err.Error(), "is a date")) || !dated && (err != nil || label != text) {
			t.Errorf("%q: %q, %v", text, label, err)
		}
	}
}
