package chart

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"ticketrush/stockd/stock"
)

func TestPretix(t *testing.T) {
	t.Parallel()
	body, err := os.ReadFile(filepath.Join("testdata", "pretix.json"))
	if err != nil {
		t.Fatal(err)
	}
	c, warnings, err := Import(body, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if len(warnings) != 1 || len(c.Sections) != 2 || c.Focal != (Point{200, 35}) {
		t.Errorf("warnings %v, focal %v, sections %d", warnings, c.Focal, len(c.Sections))
	}
	row := c.Sections[0].Rows[0]
	if seat := row.Blocks[0].Seats[0]; row.Name != "1" || len(row.Blocks) != 2 || seat.X != 110 || seat.Y != 105 ||
		seat.Category != "Stalls" {
		t.Errorf("row %+v", row)
	}
	if c.Categories[1].Color != "#ff0000" {
		t.Errorf("categories %v", c.Categories)
	}
}

// pretixHall returns a pretix plan with 5 rows of 10 seats in a zone at 100,50. Row 1 is at the top, at y=60, and the
// seats span x=120 to x=300.
func pretixHall(areas string) string {
	var rows []string
	for row := range 5 {
		var seats []string
		for seat := range 10 {
			seats = append(seats, fmt.Sprintf(
				`{"seat_guid": "%d-%d", "seat_number": "%d", "category": "A", "position": {"x": %d, "y": 0}}`, row, seat, seat+1,
				20*(seat+1)))
		}
		rows = append(rows, fmt.Sprintf(`{"row_number": "%d", "position": {"x": 0, "y": %d}, "seats": [%s]}`, row+1,
			10+30*row, strings.Join(seats, ",")))
	}
	return fmt.Sprintf(`{"name": "Hall", "categories": [{"name": "A", "color": "#112233"}], "size": {"width": 400, "height": 300},
		"zones": [{"name": "Hall", "position": {"x": 100, "y": 50}, "rows": [%s], "areas": [%s]}]}`, strings.Join(rows,
		","), areas)
}

// bestSeats returns the first two seats that a best-available search selects.
func bestSeats(t *testing.T, c *Chart) []string {
	t.Helper()
	compiled, err := c.Compile()
	if err != nil {
		t.Fatal(err)
	}
	at := slices.MaxFunc(compiled.Segments, func(a, b CompiledSegment) int { return compare(a.Score, b.Score, 0, 0) })
	effect := stock.NewSegment(at.Layout, 1, at.No).Apply(stock.Command{
		Kind: stock.KindHold, Event: 1, Segment: at.No, Hold: [16]byte{1}, TTL: 1000, MaxTTL: 1000,
		Ask: stock.Ask{Quantity: 2},
	}, 1)
	if effect.Op == nil || effect.Op.Kind != stock.KindHold {
		t.Fatalf("no seats: %+v", effect)
	}
	var labels []string
	for _, move := range effect.Op.Moves {
		labels = append(labels, at.Seats[move.Seat.Index()].Label)
	}
	slices.Sort(labels)
	return labels
}

func TestPretixBestSeatsAreNextToTheStage(t *testing.T) {
	t.Parallel()
	const middle, front, back, corner = "Hall-1-5 Hall-1-6", "Hall-1-5 Hall-1-6", "Hall-5-5 Hall-5-6", "Hall-5-10 Hall-5-9"
	text := func(text string) string {
		return fmt.Sprintf(`"text": {"text": %q, "position": {"x": 0, "y": 0}}`, text)
	}
	for name, c := range map[string]struct {
		area  string
		focal Point
		best  string
	}{
		"rectangle, wider than the rows": {`{"shape": "rectangle", "position": {"x": -90, "y": -40}, "rectangle": ` +
			`{"width": 400, "height": 20}, ` + text("STAGE") + `}`, Point{210, 20}, front},
		"spaced letters, at the bottom": {`{"shape": "rectangle", "position": {"x": 60, "y": 160}, "rectangle": ` +
			`{"width": 100, "height": 20}, ` + text("S T A G E") + `}`, Point{210, 220}, back},
		"rotated by 90 degrees": {`{"shape": "rectangle", "rotation": 90, "position": {"x": 120, "y": 160}, ` +
			`"rectangle": {"width": 20, "height": 20}, ` + text("Bühne") + `}`, Point{210, 220}, back},
		"circle": {`{"shape": "circle", "position": {"x": 110, "y": 180}, "circle": {"radius": ` +
			`30}, ` + text("Hauptbühne") + `}`, Point{210, 230}, back},
		"ellipse": {`{"shape": "ellipse", "position": {"x": 110, "y": 180}, "ellipse": {"radius": ` +
			`{"x": 30, "y": 9}}, ` + text("Escenario") + `}`, Point{210, 230}, back},
		"polygon": {`{"shape": "polygon", "position": {"x": 10, "y": 160}, "polygon": {"points": ` +
			`[{"x": 0, "y": 0}, {"x": 200, "y": 0}, {"x": 100, "y": 20}]}, ` + text("SCÈNE") + `}`, Point{210, 220}, back},
		"text alone": {`{"shape": "text", "position": {"x": 100, "y": 160}, "text": {"text": ` +
			`"Palco", "position": {"x": 10, "y": 5}}}`, Point{210, 215}, back},
		"first schema": {`{"position": {"x": 60, "y": 160}, "width": 100, "height": 20, "text": "Stage"}`,
			Point{210, 220}, back},
		"text in a rectangle": {`{"shape": "rectangle", "position": {"x": 60, "y": 160}, "rectangle": {"width": 100, ` +
			`"height": 20}, "text": "Main stage"}`, Point{210, 220}, back},
		"in a corner": {`{"shape": "circle", "position": {"x": 220, "y": 150}, "circle": {"radius": 3}, ` +
			text("舞台") + `}`, Point{320, 200}, corner},
		"Russian label": {`{"shape": "circle", "position": {"x": 0, "y": 0}, "circle": {"radius": 3}, ` +
			text("Backstage") + `}, {"shape": "circle", "position": {"x": 110, "y": 180}, "circle": {"radius": 3}, ` +
			text("Сцена") + `}`, Point{210, 230}, back},
		"exact label preferred": {`{"shape": "circle", "position": {"x": 0, "y": 0}, "circle": {"radius": 3}, ` +
			text("Stage 2 (closed)") + `}, {"shape": "circle", "position": {"x": 110, "y": 180}, "circle": {"radius": 3}, ` +
			text("Stage") + `}`, Point{210, 230}, back},
		"at the origin of the map": {`{"shape": "circle", "position": {"x": -100, "y": -50}, "circle": {"radius": 3}, ` +
			text("Stage") + `}`, Point{0, 0}, "Hall-1-1 Hall-1-2"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c1, warnings, err := Import([]byte(pretixHall(c.area)), Options{})
			if err != nil || len(warnings) > 0 || c1.Focal != c.focal {
				t.Fatalf("%v, warnings %v, focal %+v", err, warnings, c1.Focal)
			}
			if got := strings.Join(bestSeats(t, c1), " "); got != c.best {
				t.Errorf("the best seats are %s, want %s", got, c.best)
			}
		})
	}
}

func TestStageOption(t *testing.T) {
	t.Parallel()
	elsewhere := `{"shape": "circle", "position": {"x": 110, "y": -40}, "circle": {"radius": 3}, "text": "Stage"}`
	for text, want := range map[string]string{
		"top": "Hall-1-5 Hall-1-6", "bottom": "Hall-5-5 Hall-5-6", "Left": "Hall-3-1 Hall-3-2", "right": "Hall-3-10 Hall-3-9",
		"300, 60.5": "Hall-1-10 Hall-1-9", "": "Hall-1-5 Hall-1-6",
	} {
		stage, ok := ParseStage(text)
		if !ok {
			t.Fatalf("ParseStage rejected %q", text)
		}
		c, warnings, err := fromPretix([]byte(pretixHall(elsewhere)), stage)
		if err != nil || len(warnings) > 0 {
			t.Fatal(err, warnings)
		}
		if got := strings.Join(bestSeats(t, c), " "); got != want {
			t.Errorf("%q: the best seats are %s, want %s", text, got, want)
		}
	}
	for _, text := range []string{"north", "3", "3,", "1,2,3", "1e9,3", "2000000,1"} {
		if _, ok := ParseStage(text); ok {
			t.Errorf("ParseStage accepted %q", text)
		}
	}
	c, warnings, err := Import([]byte(pretixHall("")), Options{})
	if err != nil || len(warnings) != 1 || !strings.Contains(warnings[0].Detail, "the best seats are those next to it") ||
		c.Focal != (Point{210, 48.75}) {
		t.Errorf("without a stage: %v %v", err, warnings)
	}
}

// TestPretixNames checks the labels and categories imported from plans with duplicate or inconsistent names.
func TestPretixNames(t *testing.T) {
	t.Parallel()
	row := func(name string, x, y int, seats ...string) string {
		var list []string
		for i, number := range seats {
			number, category, found := strings.Cut(number, "/")
			if !found {
				category = "A"
			}
			list = append(list, fmt.Sprintf(
				`{"seat_guid": "%d-%d-%d", "seat_number": %q, "category": %q, "position": {"x": %d, "y": 0}}`, x, y, i, number,
				category, 20*i))
		}
		return fmt.Sprintf(`{"row_number": %q, "position": {"x": %d, "y": %d}, "seats": [%s]}`, name, x,
			y, strings.Join(list, ","))
	}
	plan := func(zones ...string) []byte {
		for i, rows := range zones {
			zones[i] = fmt.Sprintf(`{"name": "Hall", "position": {"x": 0, "y": 0}, "rows": [%s], "areas": [{"shape": `+
				`"text", "text": "Stage"}]}`, rows)
		}
		return fmt.Appendf(nil, `{"name": "Plan", "categories": [{"name": "A"}, {"name": "Café"}], "zones": [%s]}`,
			strings.Join(zones, ","))
	}
	for name, c := range map[string]struct {
		body     []byte
		labels   string
		warnings int
	}{
		"an aisle between rows with one number": {plan(row("1", 0, 0, "1", "2") + "," + row("1", 100, 0, "3", "4")),
			"Hall-1-1 Hall-1-2 Hall-1-3 Hall-1-4", 1},
		"two blocks, row by row": {
			plan(row("1", 0, 0, "1", "2") + "," + row("1", 100, 0, "1", "2") + "," + row("2", 0, 30, "1") + "," +
				row("2", 100, 30, "1") + "," + row("3", 100, 60, "1")),
			"Hall 1-1-1 Hall 1-1-2 Hall 1-2-1 Hall 2-1-1 Hall 2-1-2 Hall 2-2-1 Hall 2-3-1", 1},
		"two blocks, one after the other": {
			plan(row("1", 100, 0, "1", "2") + "," + row("2", 100, 30, "1") + "," + row("1", 0, 0, "1", "2") + "," +
				row("2", 0, 30, "1", "2")),
			"Hall 1-1-1 Hall 1-1-2 Hall 1-2-1 Hall 1-2-2 Hall 2-1-1 Hall 2-1-2 Hall 2-2-1", 1},
		"two zones with one name": {plan(row("1", 0, 0, "1"), row("1", 0, 50, "1"), row("1", 0, 90, "1")),
			"Hall 2-1-1 Hall 3-1-1 Hall-1-1", 2},
		"undeclared category": {plan(row("1", 0, 0, "1", "2/Seats")), "Hall-1-1 Hall-1-2", 1},
		"without a category":  {plan(row("1", 0, 0, "1/", "2/", "3")), "Hall-1-1 Hall-1-2 Hall-1-3", 1},
		"case, combining accents and spaces": {plan(row("1", 0, 0, "1/CAFÉ", "2/Cafe\u0301", "3/ Café ", " 4 /a")),
			"Hall-1-1 Hall-1-2 Hall-1-3 Hall-1-4", 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			body := []byte(strings.ReplaceAll(string(c.body), `\\u`, `\u`))
			got, warnings, err := Import(body, Options{})
			if err != nil || len(warnings) != c.warnings {
				t.Fatalf("%v, warnings %v", err, warnings)
			}
			var labels []string
			got.eachSeat(func(s *Section, row *Row, seat *Seat) { labels = append(labels, Label(s.ID, row.Name, seat.Name)) })
			slices.Sort(labels)
			if got := strings.Join(labels, " "); got != c.labels {
				t.Errorf("seats %s", got)
			}
			if n := len(got.Categories); n > 3 || n == 3 && got.Categories[2].Name != "Seats" {
				t.Errorf("categories %+v", got.Categories)
			}
		})
	}
	var chartErr *Error
	if _, _, err := Import(plan(row("1", 0, 0, "1")+","+row("2", 0, 30, "7", "8", "7")), Options{}); !errors.As(err,
		&chartErr) ||
		chartErr.Problems[0] != (Problem{"/zones/0/rows/1/seats/2",
			`the seat "Hall-2-7" is a duplicate, first at /zones/0/rows/1/seats/0: give one of them another number`}) {
		t.Errorf("a seat twice: %v", err)
	}
}

// TestDetect includes malformed files, which must reach their own format's parser to get a useful error.
func TestDetect(t *testing.T) {
	t.Parallel()
	for body, want := range map[string]string{
		pretixHall(""): FormatPretix, "\xef\xbb\xbf" + pretixHall(""): FormatPretix,
		"{\"name\": \"Sch\xfctz\", \"zones\": []}": FormatPretix, "// plan\n{\"zones\": []}": FormatPretix,
		smallChart: FormatOwn, "{": FormatOwn, " {}": FormatOwn, "```\n" + smallChart: FormatOwn,
		"row,seat\n1,1\n": FormatList, "PK\x03\x04": FormatList, "": FormatList,
		"{\x00\"\x00z\x00o\x00n\x00e\x00s\x00\"\x00:\x00[\x00]\x00}\x00": FormatPretix,
	} {
		if got := Detect([]byte(body)); got != want {
			t.Errorf("Detect(%.40q) = %s, which is the wrong format", body, got)
		}
	}
}

// TestPretixOfManyBlocks imports a plan with 6,000 rows that share the same row and seat number.
func TestPretixOfManyBlocks(t *testing.T) {
	t.Parallel()
	rows := make([]any, 6000)
	for i := range rows {
		rows[i] = map[string]any{"row_number": "1", "seats": []any{map[string]any{"seat_number": "1", "category": "A"}}}
	}
	body, err := json.Marshal(map[string]any{"name": "Many", "categories": []any{},
		"zones": []any{map[string]any{"name": "Hall", "rows": rows}}})
	if err != nil {
		t.Fatal(err)
	}
	var chartErr *Error
	if _, _, err := Import(body, Options{}); !errors.As(err, &chartErr) || len(chartErr.Problems) != problemsMax ||
		chartErr.Problems[0].Pointer != "/zones/0/rows/1/seats/0" {
		t.Error(err)
	}
}
