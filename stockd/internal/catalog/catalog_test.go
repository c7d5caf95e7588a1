package catalog

import (
	"fmt"
	"reflect"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/chart"
)

// Updating a cached event from its row must give the same result as building it from scratch.
func TestUpdatedEventEqualsRebuiltEvent(t *testing.T) {
	t.Parallel()
	parsed, _, err := chart.Import(hall(1, 1, 5), chart.Options{Name: "hall"})
	if err != nil {
		t.Fatal(err)
	}
	c, err := compileChart(parsed)
	if err != nil {
		t.Fatal(err)
	}
	in := NewEvent{ID: uuid.New(), Slug: "night", Name: "Night", Types: []string{"adult"}, Tiers: []Tier{{Face: 5}}}
	row, _, err := in.toRow(c)
	if err != nil {
		t.Fatal(err)
	}
	row.ID = 1
	for i := range row.Segments {
		row.Segments[i].Part = row.PartOf(row.ID, row.Segments[i].Segment)
	}
	was, err := c.buildEvent(&row)
	if err != nil {
		t.Fatal(err)
	}
	later := row
	fields, n := reflect.ValueOf(&later).Elem(), 0
	for i := range fields.NumField() {
		switch field := fields.Field(i); fields.Type().Field(i).Name {
		case "ID", "UID", "Chart", "Tiers", "Former", "Segments", "SectionName", "PartOf",
			"Allocations": // immutable within a version
		default:
			if at, ok := field.Addr().Interface().(*time.Time); ok {
				*at = time.Unix(int64(i), 0)
				continue
			}
			fill(field, &n)
		}
	}
	rebuilt, err := c.buildEvent(&later)
	if err != nil {
		t.Fatal(err)
	}
	got := was.withRow(&later)
	if !reflect.DeepEqual(got, rebuilt) {
		t.Errorf("%+v\nis not\n%+v", got, rebuilt)
	}
	before, after := reflect.ValueOf(*was), reflect.ValueOf(*got)
	for i := range before.NumField() {
		switch name := before.Type().Field(i).Name; name {
		case "Number", "ID", "ChartID", "Categories", "Types", "Tiers", "Former",
			"Allocations", "Segments", "Chart", "Compiled", "labels", "ranked", "packed", "stamp":
		default:
			if reflect.DeepEqual(before.Field(i).Interface(), after.Field(i).Interface()) {
				t.Errorf("%s is not taken from the row", name)
			}
		}
	}
}

func TestUnusedChartsAreEvicted(t *testing.T) {
	t.Parallel()
	sold, asked, idle := uuid.New(), uuid.New(), uuid.New()
	c := chartCache{all: map[int32]*storedChart{1: {id: sold}, 2: {id: asked, accessed: true}, 3: {id: idle}}}
	events := []*Event{{ChartID: sold}}
	c.dropUnused(events)
	if len(c.all) != 2 || c.all[3] != nil {
		t.Errorf("%d charts are cached, want the one on sale and the one accessed recently", len(c.all))
	}
	c.dropUnused(events)
	if len(c.all) != 1 || c.all[1] == nil {
		t.Errorf("%d charts are left, want the one that is sold", len(c.all))
	}
}

func TestPackedChartUnpacksToSameEvent(t *testing.T) {
	t.Parallel()
	_, body, err := ReadChart(chart.Options{Name: "hall"}, hall(4, 2, 10))
	if err != nil {
		t.Fatal(err)
	}
	c, err := compile(ledger.Chart{Body: body})
	if err != nil {
		t.Fatal(err)
	}
	in := NewEvent{Slug: "past", Types: []string{"adult"}, Tiers: []Tier{{Face: 5}}}
	e, err := in.Plan(1, c.chart)
	if err != nil {
		t.Fatal(err)
	}
	e.packed = packChart(body)
	if !reflect.DeepEqual(e, e.withChart(&storedChart{}).unpacked()) {
		t.Error("the event differs after packing and unpacking its chart")
	}
}

// hall returns an encoded chart with sections of seats and one area.
func hall(sections, rows, seats int) []byte {
	c := chart.Chart{
		Format: chart.Format, Name: "hall", Width: 1000, Height: 1000, Focal: chart.Point{X: 500, Y: 0},
		Categories: []chart.Category{{Name: "A", Color: "#aa0000"}, {Name: "B", Color: "#00aa00"}},
		Areas: []chart.Area{{ID: "floor", Name: "Floor", Category: "B", Capacity: 50,
			Polygon: [][2]float64{{0, 0}, {100, 0}, {100, 50}}}},
	}
	for s := range sections {
		section := chart.Section{ID: fmt.Sprintf("S%d", s), Name: fmt.Sprintf("Section %d", s), Category: "A"}
		for r := range rows {
			row := chart.Row{Name: fmt.Sprint(r + 1)}
			for i := range seats {
				row.Seats = append(row.Seats, chart.Seat{Name: fmt.Sprint(i + 1), X: float64(s*60 + i), Y: float64(100 + r)})
			}
			section.Rows = append(section.Rows, row)
		}
		c.Sections = append(c.Sections, section)
	}
	text, err := c.Encode()
	if err != nil {
		panic(err)
	}
	return text
}

// fill sets every exported field to a non-zero value.
func fill(v reflect.Value, n *int) {
	*n++
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Field(i).CanSet() {
				fill(v.Field(i), n)
			}
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), n)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0), n)
	case reflect.Array:
		for i := range v.Len() {
			fill(v.Index(i), n)
		}
	case reflect.String:
		v.SetString("s" + string(rune('a'+*n%26)))
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		v.SetUint(uint64(*n%100 + 1))
	case reflect.Float32, reflect.Float64:
		v.SetFloat(float64(*n%100) + 0.5)
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		v.SetInt(int64(*n%100 + 1))
	default:
		panic("a field of kind " + v.Kind().String())
	}
}
