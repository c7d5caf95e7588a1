package chart

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

// importRows imports rows of seat names. It returns them from left to right, with | for an aisle and / between rows.
func importRows(t *testing.T, rows string) (order, warnings string) {
	t.Helper()
	file := "section,row,seat,category\n"
	for i, row := range strings.Split(rows, " / ") {
		for seat := range strings.FieldsSeq(row) {
			file += fmt.Sprintf("N,%d,%s,A\n", i+1, seat)
		}
	}
	c, list, err := Import([]byte(file), Options{})
	mustCompile(t, c, err)
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range c.Sections[0].Rows {
		x := -1.0
		for _, block := range row.Blocks {
			for _, seat := range block.Seats {
				if seat.X <= x {
					t.Errorf("%s: seat %s is left of its predecessor", rows, seat.Name)
				}
				order, x = order+seat.Name+" ", seat.X
			}
			order += "| "
		}
		order = strings.TrimSuffix(order, "| ") + "/ "
	}
	return strings.TrimSuffix(order, " / "), fmt.Sprint(list[1:])
}

func TestKnownSeatNumberingKeepsItsOrder(t *testing.T) {
	t.Parallel()
	for _, rows := range []string{
		"1 2 3 9 10", "10 9 3 2 1", "7 5 3 1 2 4 6 8", "12 10 8 6 4 2 1 3 5", "1 3 5 7 8 6 4 2", "2 4 6 5 3 1", "2 1 3 5",
		"1 3 5 7 9 11", "12 10 8 6", "15 11 9 10 12 14", "A5 A3 A1 A2 A4", "5 3 1a 1 2 4", "A B C AA", "D C B A",
		"I II III IV V", "5 3 1 101 102 103 2 4 6", "３ １ ２ ４", "９ １０ １１",
	} {
		if got, warnings := importRows(t, rows); got != rows || warnings != "[]" {
			t.Errorf("%s became %s, warnings %s", rows, got, warnings)
		}
	}
}

func TestUnknownSeatOrderIsReported(t *testing.T) {
	t.Parallel()
	const sorted = `line 2: the order of the seats in row "N-1" was changed`
	for rows, want := range map[string][2]string{
		"1 10 11 2 3":         {"1 2 3 10 11", sorted},
		"1 10 2":              {"1 2 10", sorted},
		"4 1 6 3 2 5":         {"1 2 3 4 5 6", sorted},
		"4 5 6 1 2 3":         {"1 2 3 4 5 6", sorted},
		"5 1 7 3":             {"1 3 5 7", sorted},
		"C A B":               {"A B C", sorted},
		"3 1 2 / 2 1 4 3":     {"1 2 3 / 1 2 3 4", `in 2 rows ("N-1", "N-2") was changed`},
		"1 3 5 2 4 6":         {"1 3 5 | 2 4 6", "with an aisle between them"},
		"2 1 4 3 / 5 3 1 2 4": {"1 2 3 4 / 5 3 1 2 4", sorted},
	} {
		if got, warnings := importRows(t, rows); got != want[0] || !strings.Contains(warnings, want[1]) {
			t.Errorf("%s became %s, warnings %s; want %q", rows, got, warnings, want)
		}
	}
}

func TestSeatListVariantsGiveTheSameChart(t *testing.T) {
	t.Parallel()
	const header = "section,row,seat,category\n"
	const plain = "Stalls,1,1,Gold\nStalls,1,2,Gold\n"
	const wide = "section,row,seat,category,x,y\nStalls,１,１,Gold,１０,１２．５\nStalls,１,２,Gold,３０,１２．５"
	want, _, err := Import([]byte(header+plain), Options{})
	if err != nil {
		t.Fatal(err)
	}
	for file, warning := range map[string]string{
		header + "Stalls,1,1,Gold\nStalls.,1,2,Gold\n":              `line 3: "Stalls." was interpreted as "Stalls"`,
		header + "Stalls.,1,1,Gold.\nStalls,1,2,Gold\n":             `line 2: "Gold." was interpreted as "Gold"`,
		header + "Stalls,1,1,Gold\nＳｔａｌｌｓ,1,2,Ｇｏｌｄ\n":               `"Ｓｔａｌｌｓ" was interpreted as "Stalls"`,
		header + "Stalls,1,1,Gold\nStalls,１,２,Gold\n":               `line 3: "２" was interpreted as "2"`,
		"Sector,Row,Number,Category\n" + plain:                      "",
		"Number," + header + "8,Stalls,1,1,Gold\n9,Stalls,1,2,Gold": "not read: Number",
		"seat_zone,seat_row,seat_number,category\n" + plain:         "",
		wide: "digits",
	} {
		got, warnings, err := Import([]byte(file), Options{})
		if err != nil || seatsOf(got) != seatsOf(want) || !strings.Contains(fmt.Sprint(warnings), warning) {
			t.Errorf("%s: %+v, %v, %v", file, got, warnings, err)
		}
	}
}

func TestSimilarNamesAreReported(t *testing.T) {
	t.Parallel()
	_, warnings, err := Import([]byte("section,row,seat\nBox A,1,1\nBox-A,1,1\nBox A,01,2\n"), Options{})
	got := fmt.Sprint(warnings)
	if err != nil || !strings.Contains(got, `line 3: the section "Box-A" was not merged with "Box A"`) ||
		!strings.Contains(got, `line 4: the row "01" was not merged with "1"`) {
		t.Errorf("%s, %v", got, err)
	}
}

func TestTotalLineIsNotImportedAsArea(t *testing.T) {
	t.Parallel()
	c, warnings, err := Import([]byte("capacity,section\n200,Floor\n200,Total\n"), Options{})
	if err != nil || len(c.Areas) != 1 || !strings.Contains(fmt.Sprint(warnings), "line 3: was left out") {
		t.Errorf("%+v, %v, %v", c, warnings, err)
	}
}

func TestOneMistakeGivesOneError(t *testing.T) {
	t.Parallel()
	const header, good = "section,row,seat,x,y\n", "N,1,2,2,1\nN,1,3,3,1\n"
	for file, want := range map[string]string{
		header + "N,1,1,#DIV/0!,1\n" + good: `line 2: column x: "#DIV/0!" is a spreadsheet error value`,
		header + "#REF!,1,1,1,1\n" + good:   `line 2: column section: "#REF!" is a spreadsheet error value`,
		header + "N,1,#N/A,1,1\n" + good:    `line 2: column seat: "#N/A" is a spreadsheet error value`,
		header + "N,NaN,1,1,1\n" + good:     `line 2: column row: "NaN" is a placeholder`,
		header + ",1,1,1,1\n" + good:        "is filled in, and line 2 is not",
		"No,Row,Seats,Flags\n1,A,20,\n":     `column Seats: "20" is a seat count for a row`,
		`{"N-1-1":[{"label":"N-1-1"}]}`:     supportedFormats,
		"Line,Chair\nA,1\n":                 "no header with the columns row, seat",
		`[{"label":"N-1-1"}]`:               supportedFormats,
		`{"zones":[{"key":"north"}]}`:       supportedFormats,
	} {
		_, _, err := Import([]byte(file), Options{})
		if e, ok := errors.AsType[*Error](err); !ok || len(e.Problems) != 1 || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", file, err, want)
		}
	}
}
