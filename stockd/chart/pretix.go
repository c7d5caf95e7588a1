package chart

import (
	"math"
	"slices"
	"strconv"
)

// fromPretix imports a pretix seating plan, converting zones to sections. It infers aisles from gaps between seats, and
// the focal point from a shape labelled as the stage. Unknown fields are ignored.
func fromPretix(body []byte, stage Stage) (*Chart, []Warning, error) {
	r := &reader{lenient: true}
	p := &planReader{reader: r, builder: newBuilder("Imported plan", &r.report)}
	if value := r.decode(body); r.err() == nil {
		p.read(value)
	}
	if err := r.err(); err != nil {
		return nil, nil, err
	}
	if seats, areas := p.chart.Counts(); seats+areas == 0 {
		r.problem(nil, "has neither seats nor areas in the zones of a pretix plan; %s", supportedFormats)
		return nil, nil, r.err()
	}
	p.chart.fillGeometry(stage, p.stage, &r.report)
	p.chart.sortSeats()
	return finish(p.chart, &r.report)
}

// planReader holds the state of a pretix import.
type planReader struct {
	*reader
	*builder
	stage         *Point // centre of the stage, if found
	rank          int    // stageRank of its label
	uncategorized int    // number of seats without a category
}

func (p *planReader) read(value any) {
	var root *location
	plan := p.object(value, root)
	if plan == nil {
		return
	}
	if name, ok := plan["name"].(string); ok && cleanName(name) != "" {
		p.chart.Name = p.name(plan, root, "name")
	}
	if size, ok := asObject(plan["size"]); ok {
		loc := root.member("size")
		p.chart.Width, p.chart.Height = p.number(size, loc, "width"), p.number(size, loc, "height")
	}
	for i, value := range p.list(plan, root, "categories", CategoriesMax) {
		loc := root.member("categories").item(i)
		if category := p.object(value, loc); category != nil {
			text, _ := category["color"].(string)
			p.declare(p.name(category, loc, "name"), text)
		}
	}
	p.listed = len(p.chart.Categories) > 0
	for i, value := range p.list(plan, root, "zones", SectionsMax) {
		if p.full() {
			return
		}
		p.zone(value, i, root.member("zones").item(i))
	}
	if p.uncategorized > 0 {
		p.warn(root, "%d seats have no category; they got one of their own, %q", p.uncategorized, p.ownCategory())
	}
}

func (p *planReader) zone(value any, number int, loc *location) {
	zone := p.object(value, loc)
	if zone == nil {
		return
	}
	name := p.text(zone, loc, "name")
	if name == "" {
		name = "Z" + strconv.Itoa(number+1)
	}
	origin := p.offset(zone, loc)
	var rows []zoneRow
	for i, value := range p.list(zone, loc, "rows", SeatsMax) {
		if p.full() {
			return
		}
		rows = append(rows, p.row(value, i, origin, loc.member("rows").item(i)))
	}
	for i, value := range p.list(zone, loc, "areas", SeatsMax) {
		p.area(value, name, len(rows) == 0, origin, loc.member("areas").item(i))
	}
	blocks := blocksOf(rows)
	for i, block := range blocks {
		id := name
		if len(blocks) > 1 {
			id = numbered(name, i+1)
		}
		section := p.newSection(id, loc)
		if section != id {
			p.warn(loc, "another zone has the name %q; this one is called %q", id, section)
		}
		for _, row := range block {
			for _, seat := range row.seats {
				p.add(section, row.name, row.from, seat)
			}
		}
	}
	if len(blocks) > 1 {
		p.warn(loc, "%q has several rows with the same number and the same seats. It was divided into the sections %q to "+
			"%q; "+
			"if tickets should name them otherwise, make each part a zone of its own in pretix",
			name, numbered(name, 1), numbered(name, len(blocks)))
	}
}

// zoneRow is a row of a pretix zone.
type zoneRow struct {
	name  string
	seats []Seat
	from  *location
}

func (p *planReader) row(value any, number int, origin Point, loc *location) (out zoneRow) {
	row := p.object(value, loc)
	if row == nil {
		return out
	}
	out.from = loc
	if out.name = p.text(row, loc, "row_number"); out.name == "" {
		out.name = strconv.Itoa(number + 1)
	}
	offset := p.offset(row, loc)
	for i, value := range p.list(row, loc, "seats", SeatsMax) {
		seatAt := loc.member("seats").item(i)
		seat := p.object(value, seatAt)
		if seat == nil || p.full() {
			return out
		}
		at, category := p.offset(seat, seatAt), p.text(seat, seatAt, "category")
		if category == "" {
			p.uncategorized++
			category = p.ownCategory()
		}
		out.seats = append(out.seats, Seat{
			Name: p.name(seat, seatAt, "seat_number"), X: origin.X + offset.X + at.X, Y: origin.Y + offset.Y + at.Y,
			Category: p.category(category, seatAt.member("category")), from: seatAt,
		})
	}
	return out
}

// text returns the name in the field key, or "" if it is missing or blank.
func (p *planReader) text(object map[string]any, loc *location, key string) string {
	if text, ok := object[key].(string); object[key] == nil || ok && cleanName(text) == "" {
		return ""
	}
	return p.name(object, loc, key)
}

// area checks whether a shape drawn in a pretix zone is the stage. It records the shape's position if its label denotes
// a stage more clearly than any earlier label. If the zone has no seats (alone is true), the zone's name also counts as
// a label.
func (p *planReader) area(value any, zone string, alone bool, origin Point, loc *location) {
	area, ok := asObject(value)
	if !ok {
		return
	}
	words, ok := area["text"].(string) // older pretix schema
	if text, is := asObject(area["text"]); is {
		words, ok = text["text"].(string)
	}
	rank := 0
	if ok {
		rank = stageRank(words)
	}
	if alone {
		rank = max(rank, stageRank(zone))
	}
	if rank <= p.rank {
		return
	}
	at, middle := p.offset(area, loc), p.middle(area, loc)
	turn, _ := area["rotation"].(float64)
	sin, cos := math.Sincos(turn * math.Pi / 180)
	x, y := middle.X*cos-middle.Y*sin, middle.X*sin+middle.Y*cos
	if distance := math.Hypot(x, y); math.IsNaN(distance) || distance > 2*coordinateMax {
		p.problem(loc, "has a size or rotation that is out of range: correct or delete the drawing")
		return
	}
	p.rank, p.stage = rank, &Point{round(origin.X + at.X + x), round(origin.Y + at.Y + y)}
}

// round rounds to two decimal places, to remove floating-point noise such as 149.99999999999997.
func round(x float64) float64 { return math.Round(x*100) / 100 }

// middle returns a shape's centre relative to its position. The position is the corner of a rectangle, the centre of a
// circle or ellipse, or the origin of a polygon's points. The older pretix schema stores width and height directly in
// the area.
func (p *planReader) middle(area map[string]any, loc *location) Point {
	part := func(key string) map[string]any { members, _ := asObject(area[key]); return members }
	size := func(object map[string]any, key string) float64 { n, _ := object[key].(float64); return n / 2 }
	switch area["shape"] {
	case "circle", "ellipse":
		return Point{}
	case "polygon":
		low, high := emptyBounds()
		for i, value := range p.list(part("polygon"), loc.member("polygon"), "points", SeatsMax) {
			corner := p.point(map[string]any{"point": value}, loc.member("polygon").member("points").item(i), "point")
			low, high = low.min(corner), high.max(corner)
		}
		if low.X > high.X {
			return Point{}
		}
		return Point{(low.X + high.X) / 2, (low.Y + high.Y) / 2}
	case "text":
		return p.offset(part("text"), loc.member("text"))
	case "rectangle":
		return Point{size(part("rectangle"), "width"), size(part("rectangle"), "height")}
	default:
		return Point{size(area, "width"), size(area, "height")}
	}
}

// offset returns the object's "position" field, or the zero Point if it is missing.
func (r *reader) offset(object map[string]any, loc *location) Point {
	if object["position"] == nil {
		return Point{}
	}
	return r.point(object, loc, "position")
}

// blocksMax is the maximum number of parts into which a zone is split.
const blocksMax = 32

// blocksOf splits a zone's rows into parts in which each (row, seat) pair is unique. Usually there is one part. If, for
// example, a left and a right block both have row 1, seat 1, each of those rows starts a part, and the other rows join
// the nearest one.
func blocksOf(rows []zoneRow) [][]zoneRow {
	type key struct{ row, seat string }
	taken, twice := map[key]bool{}, map[string]bool{}
	for _, row := range rows {
		for _, seat := range row.seats {
			twice[row.name] = twice[row.name] || taken[key{row.name, seat.Name}]
			taken[key{row.name, seat.Name}] = true
		}
	}
	// Seed the parts with the rows that share the most frequent duplicated name.
	var first string
	count := map[string]int{}
	for _, row := range rows {
		if count[row.name]++; twice[row.name] && count[row.name] > count[first] {
			first = row.name
		}
	}
	parts := count[first]
	if !twice[first] || parts < 2 || parts > blocksMax {
		return [][]zoneRow{rows}
	}
	seeds := slices.DeleteFunc(slices.Clone(rows), func(row zoneRow) bool { return row.name != first })
	slices.SortStableFunc(seeds, func(a, b zoneRow) int {
		left, right := a.middle(), b.middle()
		return compare(left.X, right.X, left.Y, right.Y)
	})
	last := make([]Point, parts) // centre of each part's last row
	for i := range seeds {
		last[i] = seeds[i].middle()
	}
	blocks, has := make([][]zoneRow, parts), make([]map[key]bool, parts)
	for i := range has {
		has[i] = map[key]bool{}
	}
	for _, row := range rows {
		middle, to := row.middle(), -1
		for i := range blocks {
			clash := slices.ContainsFunc(row.seats, func(s Seat) bool { return has[i][key{row.name, s.Name}] })
			if !clash && (to < 0 || middle.distance(last[i]) < middle.distance(last[to])) {
				to = i
			}
		}
		to = max(to, 0) // conflicts with every part; finish reports the duplicate
		for _, seat := range row.seats {
			has[to][key{row.name, seat.Name}] = true
		}
		blocks[to], last[to] = append(blocks[to], row), middle
	}
	return slices.DeleteFunc(blocks, func(b []zoneRow) bool { return len(b) == 0 })
}

// middle returns the mean position of the row's seats.
func (row *zoneRow) middle() (middle Point) {
	for _, seat := range row.seats {
		middle.X += seat.X / float64(len(row.seats))
		middle.Y += seat.Y / float64(len(row.seats))
	}
	return middle
}
