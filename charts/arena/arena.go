package main

import (
	"fmt"
	"math"
	"strconv"

	"ticketrush/stockd/chart"
)

// Scale and spacing of the arena's seating chart. Lengths are in metres. The origin is the centre of the floor, and y
// increases away from the stage.
const (
	unitsPerMetre = 10
	margin        = 4.0  // around the venue
	pitch         = 0.52 // between the centres of adjacent seats
	aisle         = 1.1  // between two sections
	stair         = 1.0  // inside a section
)

// ring describes one tier of the seating that surrounds the arena's floor (the bowl).
type ring struct {
	prefix   string
	name     string
	sections int
	rows     int
	offset   float64 // distance from the floor's edge to the first row
	depth    float64 // of a row
	behind   float64 // gap on each side of the stage's centre, along the floor's edge
	stairAt  int     // rows with more seats than this are split by a stair
	category func(section, row int) string
}

var rings = []ring{
	{"1", "Lower bowl", 18, 19, 2.5, 0.9, 22, 30, lowerCategory},
	{"C", "Club", 14, 6, 22.2, 0.95, 22, 24, func(int, int) string { return "B" }},
	{"2", "Upper bowl", 20, 19, 30.5, 0.85, 24, 20, upperCategory},
}

// lowerCategory returns category A for the lower bowl's sides near the stage, and B for the far end.
func lowerCategory(section, _ int) string {
	if section < 6 || section >= 12 {
		return "A"
	}
	return "B"
}

// upperCategory returns category C for the upper bowl's front rows, and D for the rear ones.
func upperCategory(_, row int) string {
	if row < 9 {
		return "C"
	}
	return "D"
}

// generate builds and validates the chart, and returns it as compact JSON.
func generate() ([]byte, error) {
	edge := floorEdge
	outer := rings[2].offset + float64(rings[2].rows)*rings[2].depth + margin
	v := venue{dx: edge.halfX + edge.corner + outer, dy: margin - topEdge()}
	c := &chart.Chart{
		Name:   "Demo Arena",
		Width:  2 * v.dx * unitsPerMetre,
		Height: (v.dy + edge.halfY + edge.corner + outer) * unitsPerMetre,
		Categories: []chart.Category{
			{Name: "A", Color: "#e8590c"}, {Name: "B", Color: "#1c7ed6"}, {Name: "C", Color: "#2b8a3e"},
			{Name: "D", Color: "#862e9c"},
		},
	}
	c.Width, c.Height = math.Ceil(c.Width), math.Ceil(c.Height)
	c.Focal.X, c.Focal.Y = v.toMap(0, stageFront)
	c.Sections = append(c.Sections, v.floor()...)
	for i := range rings {
		for section := range rings[i].sections {
			c.Sections = append(c.Sections, v.bowl(&rings[i], section))
		}
	}
	c.Areas = []chart.Area{v.pit()}
	body, err := c.Encode()
	if err != nil {
		return nil, err
	}
	if _, warnings, err := chart.Parse(body); err != nil || len(warnings) > 0 {
		return nil, fmt.Errorf("generated chart is invalid: %v, %w", warnings, err)
	}
	return append(body, '\n'), nil
}

// topEdge returns the smallest y coordinate of the rings' ends behind the stage.
func topEdge() float64 {
	least := 0.0
	for i := range rings {
		from, to := rings[i].span(0)
		_, y := floorEdge.pointAt(from, to, rings[i].offset+float64(rings[i].rows)*rings[i].depth, 0)
		least = min(least, y)
	}
	return least
}

// venue builds the parts of the chart. dx and dy translate floor coordinates to the map's origin.
type venue struct{ dx, dy float64 }

func (h venue) toMap(x, y float64) (float64, float64) {
	round := func(v float64) float64 { return math.Round(v*unitsPerMetre*10) / 10 }
	return round(x + h.dx), round(y + h.dy)
}

func (h venue) seat(number int, x, y float64) chart.Seat {
	s := chart.Seat{Name: strconv.Itoa(number)}
	s.X, s.Y = h.toMap(x, y)
	return s
}

// bowl builds one section of a ring. Its rows follow the ring's curve, so they widen outwards in the corners.
func (h venue) bowl(r *ring, number int) chart.Section {
	s := chart.Section{ID: fmt.Sprintf("%s%02d", r.prefix, number+1), Name: fmt.Sprintf("%s %d", r.name, number+1)}
	s.Category = r.category(number, 0)
	from, to := r.span(number)
	for i := range r.rows {
		row := chart.Row{Name: strconv.Itoa(i + 1)}
		if category := r.category(number, i); category != s.Category {
			row.Category = category
		}
		offset := r.offset + float64(i)*r.depth
		length := floorEdge.length(from, to, offset) - aisle
		seats := int(length / pitch)
		cut, gap := 0, 0.0
		if seats > r.stairAt {
			seats -= int(math.Ceil(stair / pitch))
			cut, gap = seats/2, stair
		}
		lead := (length-float64(seats-1)*pitch-gap)/2 + aisle/2
		var block chart.Block
		for j := range seats {
			tunnel := r.tunnel(number, i, j, seats)
			stairs := j == cut && cut > 0
			if (tunnel || stairs) && len(block.Seats) > 0 {
				row.Blocks = append(row.Blocks, block)
				block = chart.Block{}
			}
			if stairs {
				lead += gap
			}
			if tunnel {
				continue
			}
			x, y := floorEdge.pointAt(from, to, offset, lead+float64(j)*pitch)
			block.Seats = append(block.Seats, h.seat(j+1, x, y))
		}
		row.Blocks = append(row.Blocks, block)
		if r.accessible(number, i) {
			addWheelchairSpaces(&s, &row)
		}
		if r.prefix == "2" && (number == 0 || number == r.sections-1) {
			markRestrictedView(&row)
		}
		s.Rows = append(s.Rows, row)
	}
	return s
}

// span returns the start and end positions of a section along the floor's edge. All sections of a ring have the same
// width in their middle row, and the ring is open behind the stage.
func (r *ring) span(number int) (from, to float64) {
	middle := r.offset + float64(r.rows)/2*r.depth
	share := floorEdge.length(r.behind, floorEdge.perimeter()-r.behind, middle) / float64(r.sections)
	return floorEdge.advance(r.behind, middle, float64(number)*share),
		floorEdge.advance(r.behind, middle, float64(number+1)*share)
}

// tunnel reports whether a seat is omitted for an entrance. Entrances are next to the stair in the middle rows of every
// third lower bowl section.
func (r *ring) tunnel(section, row, seat, seats int) bool {
	return r.prefix == "1" && section%3 == 1 && row >= 7 && row < 10 && seat >= seats/2-3 && seat < seats/2+3
}

// accessible reports whether a row has wheelchair spaces. They are in the lower bowl's last row, next to the concourse,
// and in the first row of every second club section.
func (r *ring) accessible(section, row int) bool {
	return r.prefix == "1" && row == r.rows-1 || r.prefix == "C" && row == 0 && section%2 == 0
}

// addWheelchairSpaces converts the first four seats of a row to two wheelchair spaces, each with a companion seat.
func addWheelchairSpaces(s *chart.Section, row *chart.Row) {
	seats := row.Blocks[0].Seats
	for _, i := range []int{0, 2} {
		seats[i].Flags = []string{"accessible"}
		seats[i+1].Flags = []string{"companion"}
		seats[i].Companions = []string{chart.Label(s.ID, row.Name, seats[i+1].Name)}
	}
}

// markRestrictedView flags every seat in row as having a restricted view.
func markRestrictedView(row *chart.Row) {
	for i := range row.Blocks {
		for j := range row.Blocks[i].Seats {
			row.Blocks[i].Seats[j].Flags = append(row.Blocks[i].Seats[j].Flags, "restricted_view")
		}
	}
}
