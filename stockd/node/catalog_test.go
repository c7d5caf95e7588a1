package node

import (
	"reflect"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/chart"
)

// TestAChangedEventIsTheOneThatIsReadAnew: a node that knows an event reads its row only.
func TestAChangedEventIsTheOneThatIsReadAnew(t *testing.T) {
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
	row, _, err := in.row(c)
	if err != nil {
		t.Fatal(err)
	}
	row.ID = 1
	for i := range row.Segments {
		row.Segments[i].Part = row.PartOf(row.ID, row.Segments[i].Segment)
	}
	was, err := c.event(&row)
	if err != nil {
		t.Fatal(err)
	}
	later := row
	fields, n := reflect.ValueOf(&later).Elem(), 0
	for i := range fields.NumField() {
		switch field := fields.Field(i); fields.Type().Field(i).Name {
		case "ID", "UID", "Chart", "Tiers", "Former", "Segments", "SectionName", "PartOf",
			"Allocations": // these stay while the version does
		default:
			if at, ok := field.Addr().Interface().(*time.Time); ok {
				*at = time.Unix(int64(i), 0)
				continue
			}
			fill(field, &n)
		}
	}
	anew, err := c.event(&later)
	if err != nil {
		t.Fatal(err)
	}
	got := was.changed(&later)
	if !reflect.DeepEqual(got, anew) {
		t.Errorf("%+v\nis not\n%+v", got, anew)
	}
	before, after := reflect.ValueOf(*was), reflect.ValueOf(*got)
	for i := range before.NumField() {
		switch name := before.Type().Field(i).Name; name {
		case "Number", "ID", "ChartID", "Categories", "Types", "Tiers", "Former",
			"Allocations", "Segments", "Chart", "Compiled", "labels", "ranked", "shelf", "stamp":
		default:
			if reflect.DeepEqual(before.Field(i).Interface(), after.Field(i).Interface()) {
				t.Errorf("%s is not taken from the row", name)
			}
		}
	}
}

// With a thousand events on sale, each new one would else cost the reading of all.
func TestOnlyChangedEventsAreReadAgain(t *testing.T) {
	t.Parallel()
	g := newCalmGang(t, database(t), 1)
	first, second, n := g.putOnSale("first", 1, 1, 5), g.putOnSale("second", 1, 1, 5), g.alive()[0]
	if _, err := n.db.SQL().ExecContext(t.Context(), // as recognising revenue does, without a new version
		`UPDATE ledger.events SET recognised_at = now() WHERE slug = 'first'`); err != nil {
		t.Fatal(err)
	}
	g.putOnSale("third", 1, 1, 5)
	events := n.Catalog().Events()
	if len(events) != 3 || events[0].ID != first.ID || events[0].RecognisedAt.IsZero() || events[1] != second {
		t.Errorf("want the first one changed, and the second one as it was read: %+v", events)
	}
}
