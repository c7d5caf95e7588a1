package chart

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
)

const seatList = "section,row,seat,category,x,y,flags\n" +
	"N,1,10,A,100,1,\nN,1,3,A,3,1,\nN,1,1,A,1,1,accessible\nN,1,2,A,2,1,companion\nN,1,9,B,99,1,\nN,1,11,A,101,1,\n"

func TestCSV(t *testing.T) {
	t.Parallel()
	c, warnings, err := fromList([]byte(seatList), Stage{})
	if err != nil {
		t.Fatal(err)
	}
	if len(warnings) != 3 { // the focal point, the order, an aisle
		t.Errorf("warnings %v", warnings)
	}
	row := c.Sections[0].Rows[0]
	if len(row.Blocks) != 2 || len(row.Blocks[0].Seats) != 3 || row.Blocks[0].Seats[0].Name != "1" ||
		row.Blocks[0].Seats[0].Companions[0] != "N-1-2" {
		t.Errorf("row %+v", row)
	}
}

// seatsOf returns the seats as "label category x,y", and the areas as "name category capacity", sorted.
func seatsOf(c *Chart) string {
	var all []string
	c.eachSeat(func(s *Section, row *Row, seat *Seat) {
		all = append(all, fmt.Sprintf("%s %s %g,%g", Label(s.ID, row.Name, seat.Name),
			categoryOf(s, row, seat), seat.X, seat.Y))
	})
	for _, a := range c.Areas {
		all = append(all, fmt.Sprintf("%s %s %d", a.ID, a.Category, a.Capacity))
	}
	slices.Sort(all)
	return strings.Join(all, "; ")
}

// TestSeatListFileVariants imports the same list as saved by different spreadsheet programs and users.
func TestSeatListFileVariants(t *testing.T) {
	t.Parallel()
	const want = "N-1-1 A 12.5,3; N-1-2 A 22.5,3"
	for name, c := range map[string]struct {
		body, want string
		warnings   int
	}{
		"commas":         {"section,row,seat,category,x,y\nN,1,1,A,12.5,3\nN,1,2,A,22.5,3\n", want, 1},
		"decimal commas": {"section;row;seat;category;x;y\r\nN;1;1;A;12,5;3,0\r\nN;1;2;A;22,5;3,0\r\n", want, 1},
		"German header":  {"Block;Reihe;Platz;Kategorie;x;y\nN;1;1;A;12,5;3\nN;1;2;A;22,5;3\n", want, 1},
		"French header": {"Secteur\tRangée\tSiège\tCatégorie\tx\ty\nN\t1\t1\tA\t12,5\t3\nN\t1\t2\tA\t22,5\t3\n", want,
			1},
		"title, empty rows": {"Saalplan;;;;;\n;;;;;\nsection;row;seat;category;x;y\nN;1;1;A;12,5;3\nN;1;2;A;22,5;3\n" +
			";;;;;\n;;;;;\n", want, 2},
		"sep, short rows": {"sep=;\nsection;row;seat;category;x;y;flags\nN;1;1;A;12,5;3\nN;1;2;A;22,5;3\n", want, 1},
		"numbers as 1.0":  {"section,row,seat,category,x,y\nN,1.0,1.0,A,12.5,3.0\nN,1.0,2.0,A,22.5,3.0\n", want, 1},
		"similar categories": {"section,row,seat,category,x,y\nN,1,1,Parkett  rot,1,0\nN,1,2,parkett " +
			"rot,2,0\nN,1,3,Parkett\u00a0rot ,3,0\n", "N-1-1 Parkett rot 1,0; N-1-2 Parkett rot 2,0; N-1-3 Parkett rot 3,0", 2},
		"combining accents": {"section,row,seat,category,x,y\nsu\u0308d,1,1,Cafe\u0301,1,0\nsüd,1,2,Café,2,0\n",
			"süd-1-1 Café 1,0; süd-1-2 Café 2,0", 1},
		"Windows-1252": {"section;row;seat;category;x;y\nS\xfcd;1;1;A;1;2\n", "Süd-1-1 A 1,2", 1},
		"no x and y":   {"section,row,seat,category\nN,1,1,A\nN,1,2,A\n", "N-1-1 A 10,12.5; N-1-2 A 30,12.5", 1},
		"x and y all zero": {"section,row,seat,category,x,y\nN,1,1,A,0,0\nN,1,2,A,0,0\n",
			"N-1-1 A 10,12.5; N-1-2 A 30,12.5", 1},
		"x and y empty": {"section,row,seat,category,x,y\nN,1,1,A,,\nN,1,2,A,,\n",
			"N-1-1 A 10,12.5; N-1-2 A 30,12.5", 1},
		"rows and seats only": {"Reihe;Platz\n1;1\n1;2\n", "Hall-1-1 Seats 10,12.5; Hall-1-2 Seats 30,12.5", 2},
		"standing": {"section,category,capacity\nFloor,Standing,300\nGallery,Standing,50\n",
			"Floor Standing 300; Gallery Standing 50", 1},
		"unknown column":    {"row,seat,blocked\n1,1,\n1,2,yes\n", "Hall-1-1 Seats 10,12.5; Hall-1-2 Seats 30,12.5", 3},
		"standing, a total": {"Bereich;Plätze\nParkett;300\nRang;50\nSumme;350\n", "Parkett Seats 300; Rang Seats 50", 3},
		"seats count as one": {"section,row,seat,category,capacity\nN,1,1,A,1\nN,1,2,A,0\n",
			"N-1-1 A 10,12.5; N-1-2 A 30,12.5", 1},
		"standing and seats": {"Block;Reihe;Platz;Kategorie;Kapazität;x;y\nN;1;1;A;;12,5;3\nN;1;2;A;;22,5;3\n" +
			"Stehplatz;;;B;200;;\n", want + "; Stehplatz B 200", 1},
		"no section": {"row,seat,category,capacity\n1,1,A,\n1,2,A,\n,,B,50\n",
			"B B 50; Hall-1-1 A 87.5,137.5; Hall-1-2 A 107.5,137.5", 1},
		"flags in words": {"section,row,seat,category,flags\nN,1,1,A,Rollstuhlplatz\nN,1,2,A,\"companion, restricted " +
			"view\"\n", "N-1-1 A 10,12.5; N-1-2 A 30,12.5", 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, warnings, err := Import([]byte(c.body), Options{})
			if err != nil {
				t.Fatal(err)
			}
			if all := seatsOf(got); all != c.want || len(warnings) != c.warnings {
				t.Errorf("%s, warnings %v", all, warnings)
			}
		})
	}
}

func TestSeatListReportsErrorLocation(t *testing.T) {
	t.Parallel()
	const header = "section,row,seat,category,x,y,flags\n"
	for name, c := range map[string]struct{ body, pointer, detail string }{
		"no header": {"", "", "empty"},
		"column":    {"section,row,x,y\nN,1,1,1\n", "/line/1", "no column seat"},
		"number":    {header + "N,1,1,A,1,1,\nN,1,2,A,one,1,\n", "/line/3", `column x: "one"`},
		"name":      {header + "N,,1,A,1,1,\n", "/line/2", `column row: "" is empty`},
		"section missing": {header + "N,1,1,A,1,1,\n,1,2,A,2,1,\n", "/line/3",
			`column section: "" is empty: fill it in, as in line 2`},
		"category added": {header + "N,1,1,,1,1,\nN,1,2,A,2,1,\n", "/line/3",
			`column category: "A" is filled in, and line 2 is not`},
		"no position": {header + "N,1,1,A,1,1,\nN,1,2,A,,,\n", "/line/3", `column x: "" is empty`},
		"y missing":   {header + "N,1,1,A,1,,\n", "/line/2", `column y: "" is empty`},
		"seat twice": {header + "N,1,1,A,1,1,\nN,1,1,A,2,1,\n", "/line/3",
			`the seat "N-1-1" is a duplicate, first at line 2`},
		"flag": {header + "N,1,1,A,1,1,golden\n", "/line/2",
			`column flags: "golden" has "golden", which is not known`},
		"no seats":     {header, "", "neither seats nor areas"},
		"not a number": {header + "N,1,1,A,NaN,1,\n", "/line/2", `column x: "NaN"`},
		"x too large":  {header + "N,1,1,A,2000000,1,\n", "/line/2", "within 1000000"},
		"long name":    {header + strings.Repeat("N", 65) + ",1,1,A,1,1,\n", "/line/2", "65 characters"},
		"capacity":     {"section,capacity\nFloor,0\n", "/line/2", `column capacity: "0" must be from 1`},
		"seat count, German": {"Block;Reihe;Plätze\nA;1;20\nB;1;22\n", "/line/2",
			`column Plätze: "20" is a seat count for a row: write a line for each seat`},
		"seat count": {"section,row,seats\nA,1,20\n", "/line/2", `column seats: "20" is a seat count for a row`},
		"row capacity": {"section,row,seat,capacity\nA,1,1,\nA,2,,20\n", "/line/3",
			`column capacity: "20" is a seat count for a row`},
		"seat capacity": {"section,row,seat,capacity\nA,1,1,8\n", "/line/2",
			`column capacity: "8" is a seat count for a row`},
		"x without y": {"row,seat,x\n1,1,1\n1,2,2\n", "/line/2", `column x: "1" needs the column y beside it`},
		"area twice":  {"section,capacity\nFloor,3\nFloor,4\n", "/line/3", `"Floor" is used by another section or area`},
		"not UTF-8":   {"section,row,seat\nN\xff,1,1\n", "/line/2", "UTF-8"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, _, err := fromList([]byte(c.body), Stage{})
			var chartErr *Error
			if !errors.As(err, &chartErr) || chartErr.Problems[0].Pointer != c.pointer ||
				!strings.Contains(chartErr.Problems[0].Detail, c.detail) {
				t.Errorf("%v", err)
			}
		})
	}
}

// TestGeneratedLayout imports a theatre without coordinates and checks that its parts are in the conventional positions
// and do not overlap.
func TestGeneratedLayout(t *testing.T) {
	t.Parallel()
	var b strings.Builder
	b.WriteString("section,row,seat,category,capacity\n")
	for _, s := range []struct {
		name        string
		rows, seats int
	}{{"Balkon", 3, 24}, {"Parkett rechts", 12, 8}, {"Parkett Mitte", 12, 14}, {"Parkett links", 12, 8}} {
		for row := s.rows; row > 0; row-- {
			for seat := s.seats - row%3; seat > 0; seat-- {
				fmt.Fprintf(&b, "%s,%d,%d,A,\n", s.name, row, seat)
			}
		}
	}
	b.WriteString("Stehplatz,,,B,200\n")
	c, warnings, err := Import([]byte(b.String()), Options{Stage: Stage{side: "top"}})
	if err != nil || len(warnings) != 3 || !strings.Contains(warnings[1].Detail, "the order of the rows in 4 sections") {
		t.Fatal(err, warnings)
	}
	type box struct{ low, high Point }
	boxes := map[string]*box{}
	grow := func(name string, x, y float64) {
		if boxes[name] == nil {
			low, high := emptyBounds()
			boxes[name] = &box{low, high}
		}
		at := Point{x, y}
		boxes[name].low, boxes[name].high = boxes[name].low.min(at), boxes[name].high.max(at)
	}
	positions := map[Point]bool{}
	c.eachSeat(func(s *Section, _ *Row, seat *Seat) {
		grow(s.ID, seat.X, seat.Y)
		positions[Point{seat.X, seat.Y}] = true
	})
	for _, corner := range c.Areas[0].Polygon {
		grow("Stehplatz", corner[0], corner[1])
	}
	if seats, _ := c.Counts(); len(positions) != seats {
		t.Errorf("%d seats have only %d distinct positions", seats, len(positions))
	}
	for a, one := range boxes {
		for b, other := range boxes {
			apart := one.high.X < other.low.X || other.high.X < one.low.X || one.high.Y < other.low.Y || other.high.Y < one.low.Y
			if a != b && !apart {
				t.Errorf("%s %+v overlaps %s %+v", a, *one, b, *other)
			}
		}
	}
	before := func(a, b string, low, high float64) {
		if low >= high {
			t.Errorf("%s is not before %s: %g, %g", a, b, low, high)
		}
	}
	before("the stage", "Stehplatz", c.Focal.Y, boxes["Stehplatz"].low.Y)
	before("Stehplatz", "Parkett", boxes["Stehplatz"].high.Y, boxes["Parkett Mitte"].low.Y)
	before("Parkett", "Balkon", boxes["Parkett Mitte"].high.Y, boxes["Balkon"].low.Y)
	before("links", "Mitte", boxes["Parkett links"].high.X, boxes["Parkett Mitte"].low.X)
	before("Mitte", "rechts", boxes["Parkett Mitte"].high.X, boxes["Parkett rechts"].low.X)
	if got := strings.Join(bestSeats(t, c), " "); got != "Parkett Mitte-1-6 Parkett Mitte-1-7" {
		t.Errorf("the best seats are %s", got)
	}
	if middle := (boxes["Balkon"].low.X + boxes["Balkon"].high.X) / 2; math.Abs(middle-c.Focal.X) > 1 {
		t.Errorf("the balcony's middle is %g, the stage is at %g", middle, c.Focal.X)
	}
}

func TestNaturalOrder(t *testing.T) {
	t.Parallel()
	want := []string{"1", "2", "2a", "2b", "10", "010b", "99999999999999999999", "A", "b", "C", "AA", "AB",
		"Reihe 2", "Reihe 10", "Reihe 10a"}
	got := slices.Clone(want)
	slices.Reverse(got)
	slices.SortFunc(got, compareNatural)
	if !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}
