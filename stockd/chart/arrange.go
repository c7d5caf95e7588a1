package chart

import (
	"math"
	"slices"
)

// emptyBounds returns an inverted bounding box, ready to be extended with min and max.
func emptyBounds() (low, high Point) {
	return Point{math.Inf(1), math.Inf(1)}, Point{math.Inf(-1), math.Inf(-1)}
}

// bounds returns the bounding box of all seats and areas.
func (c *Chart) bounds() (low, high Point) {
	low, high = emptyBounds()
	c.eachSeat(func(_ *Section, _ *Row, seat *Seat) {
		at := Point{seat.X, seat.Y}
		low, high = low.min(at), high.max(at)
	})
	for i := range c.Areas {
		for _, corner := range c.Areas[i].Polygon {
			at := Point{corner[0], corner[1]}
			low, high = low.min(at), high.max(at)
		}
	}
	return low, high
}

// fillGeometry supplies what an imported file may lack: coordinates, the chart size and the focal point, from which
// seat distances are measured. The focal point is the stage parameter if set, otherwise the stage found in the file
// (the found parameter), otherwise the middle of the upper edge.
func (c *Chart) fillGeometry(stage Stage, found *Point, r *report) {
	low, high := c.bounds()
	if seats, areas := c.Counts(); low.X > high.X && areas > 0 || low == high && seats > 1 {
		r.note(nil, "the file has no coordinates. The seats and areas were laid out, facing a stage at the top")
		c.layOut(r)
		if stage != (Stage{}) {
			r.warn(nil, "the stage that you named was not used: it is at the top")
		}
		return
	}
	c.layOutAreas(stage)
	if low, high = c.bounds(); low.X > high.X {
		return // no seats; finish reports the error
	}
	if c.Width <= 0 || c.Height <= 0 {
		c.Width, c.Height = max(high.X-min(low.X, 0), 1), max(high.Y-min(low.Y, 0), 1)
	}
	switch {
	case stage != Stage{}:
		c.Focal = stage.focalPoint(low, high)
	case found != nil:
		c.Focal = *found
	default:
		c.Focal = stage.focalPoint(low, high)
		r.warn(nil, "the file does not show where the stage is. The upper edge was taken for it, "+
			"at %g,%g: the best seats are those next to it. If the stage is elsewhere, import the file again and say so: "+
			`stage "bottom", "left", "right" or "x,y"`, c.Focal.X, c.Focal.Y)
	}
}

// sortSeats sorts the seats of each row by position and links companion seats. It returns the rows whose order changed.
func (c *Chart) sortSeats() (reordered rowList) {
	for i := range c.Sections {
		s := &c.Sections[i]
		for j := range s.Rows {
			row := &s.Rows[j]
			sorted := slices.Clone(row.Seats)
			slices.SortStableFunc(sorted, compareAlongRow(row.Seats))
			// Keep the file's order unless sorting shortens the path; it may not in a strongly curved row.
			if pathLength(sorted) < pathLength(row.Seats) {
				row.Seats = sorted
				reordered.add(s, row)
			}
			linkRowCompanions(s, row)
		}
	}
	return reordered
}

// compareAlongRow returns a function that compares seats by their position on the row's longer axis.
func compareAlongRow(seats []Seat) func(a, b Seat) int {
	byX := func(a, b Seat) int { return compare(a.X, b.X, a.Y, b.Y) }
	byY := func(a, b Seat) int { return compare(a.Y, b.Y, a.X, b.X) }
	if len(seats) == 0 {
		return byX
	}
	width := slices.MaxFunc(seats, byX).X - slices.MinFunc(seats, byX).X
	height := slices.MaxFunc(seats, byY).Y - slices.MinFunc(seats, byY).Y
	if width >= height {
		return byX
	}
	return byY
}

func compare(a, b, tieA, tieB float64) int {
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	case tieA < tieB:
		return -1
	case tieA > tieB:
		return 1
	default:
		return 0
	}
}

// pathLength returns the length of the path through all seats in order.
func pathLength(seats []Seat) float64 {
	sum := 0.0
	for i := 1; i < len(seats); i++ {
		sum += math.Hypot(seats[i].X-seats[i-1].X, seats[i].Y-seats[i-1].Y)
	}
	return sum
}

// linkRowCompanions links each companion seat to an accessible seat at most two positions away in its row.
func linkRowCompanions(s *Section, row *Row) {
	for i := range row.Seats {
		if flagsOf(&row.Seats[i])&FlagCompanion == 0 {
			continue
		}
		for _, j := range []int{i - 1, i + 1, i - 2, i + 2} {
			if j >= 0 && j < len(row.Seats) && flagsOf(&row.Seats[j])&FlagAccessible != 0 {
				row.Seats[j].Companions = append(row.Seats[j].Companions, Label(s.ID, row.Name, row.Seats[i].Name))
				break
			}
		}
	}
}
