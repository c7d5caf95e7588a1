package chart

import (
	"math"
	"regexp"
	"slices"

	"ticketrush/stockd/stock"
)

// aisleGap is the seat spacing, as a multiple of the row's median, above which a gap counts as an aisle.
const aisleGap = 1.6

var color = regexp.MustCompile(`^#[0-9a-fA-F]{6}$`)

// labelEntry records a seat's section, flags and source location, for detecting duplicate seat labels and validating
// companion seats.
type labelEntry struct {
	section string
	flags   Flags
	from    *location
}

// finish splits rows into blocks, validates the chart, and returns it with its warnings.
func finish(c *Chart, r *report) (*Chart, []Warning, error) {
	check(c, r)
	if err := r.err(); err != nil {
		return nil, nil, err
	}
	for i := range c.Sections { // let the source locations be garbage collected
		s := &c.Sections[i]
		s.from = nil
		for j := range s.Rows {
			s.Rows[j].from = nil
		}
	}
	for i := range c.Areas {
		c.Areas[i].from = nil
	}
	c.eachSeat(func(_ *Section, _ *Row, seat *Seat) { seat.from = nil })
	return c, r.warnings, nil
}

func check(c *Chart, r *report) {
	var root *location
	seats, capacity := c.Counts()
	switch {
	case seats+capacity == 0:
		r.problem(root, "has neither seats nor areas")
		return
	case seats > SeatsMax:
		r.problem(root, "has %d seats, at most %d", seats, SeatsMax)
	case len(c.Sections) > SectionsMax:
		r.problem(root, "has %d sections, at most %d", len(c.Sections), SectionsMax)
	case c.Width <= 0 || c.Height <= 0:
		r.problem(root.member("width"), "and height must be above 0")
	}
	if low, high := c.bounds(); low == high && seats > 1 {
		r.warn(root, "all seats are at %g,%g: they overlap on the map, and none is nearer to the stage", low.X,
			low.Y)
	}
	categories := checkCategories(c, r)
	ids := map[string]bool{}
	labels := map[string]labelEntry{}
	var aisles inferredAisles
	for i := range c.Sections {
		if r.full() {
			return
		}
		s := &c.Sections[i]
		if ids[s.ID] {
			r.problem(s.from.member("id"), "%q is used by another section or area", s.ID)
		}
		ids[s.ID] = true
		if len(s.Rows) == 0 {
			r.problem(s.from.member("rows"), "is empty")
		}
		makeBlocks(s, &aisles, r)
		checkSection(s, categories, labels, r)
	}
	if aisles.rows > 0 {
		r.warn(aisles.from, "aisles were found by the gaps between seats in %d rows, the first before seat %q", aisles.rows,
			aisles.first)
	}
	for i := range c.Areas {
		a := &c.Areas[i]
		if ids[a.ID] {
			r.problem(a.from.member("id"), "%q is used by another section or area", a.ID)
		}
		ids[a.ID] = true
		if !categories[a.Category] {
			r.problem(a.from.member("category"), "%q is not one of the chart's categories", a.Category)
		}
		if len(a.Polygon) < 3 {
			r.problem(a.from.member("polygon"), "needs at least 3 points")
		}
	}
	checkCompanions(c, labels, r)
}

func checkCategories(c *Chart, r *report) map[string]bool {
	var root *location
	names := map[string]bool{}
	if len(c.Categories) == 0 {
		r.problem(root.member("categories"), "is empty")
	}
	if len(c.Categories) > CategoriesMax {
		r.problem(root.member("categories"), "has %d items, at most %d", len(c.Categories), CategoriesMax)
	}
	for i, category := range c.Categories {
		loc := root.member("categories").item(i)
		if names[category.Name] {
			r.problem(loc.member("name"), "%q occurs twice", category.Name)
		}
		names[category.Name] = true
		if !color.MatchString(category.Color) {
			r.problem(loc.member("color"), "must be a color as #1a2b3c")
		}
	}
	return names
}

// checkSection verifies that a section has unique seat labels, known categories and flags, and valid block sizes.
func checkSection(s *Section, categories map[string]bool, labels map[string]labelEntry, r *report) {
	for i := range s.Rows {
		row := &s.Rows[i]
		if len(row.Blocks) == 0 {
			r.problem(row.from, "has no seats")
		}
		for j := range row.Blocks {
			block, blockAt := &row.Blocks[j], row.from.member("blocks").item(j)
			switch n := len(block.Seats); {
			case n == 0:
				r.problem(blockAt.member("seats"), "is empty")
			case n > stock.BlockSeatsMax:
				r.problem(blockAt.member("seats"), "has %d seats from aisle to aisle, at most %d", n, stock.BlockSeatsMax)
			}
			for k := range block.Seats {
				if r.full() {
					return
				}
				seat := &block.Seats[k]
				label := Label(s.ID, row.Name, seat.Name)
				if other, twice := labels[label]; twice {
					r.problem(seat.from, "the seat %q is a duplicate, first at %s: give one of them another number", label,
						describePointer(other.from.String()))
				}
				labels[label] = labelEntry{s.ID, flagsOf(seat), seat.from}
				if category := categoryOf(s, row, seat); !categories[category] {
					r.problem(seat.from.member("category"), "%q is not one of the chart's categories", category)
				}
				for n, flag := range seat.Flags {
					if flagNames[flag] == 0 {
						r.problem(seat.from.member("flags").item(n),
							"%q is not known; valid flags are accessible, companion, restricted_view", flag)
					}
				}
			}
		}
	}
}

// categoryOf returns a seat's category, falling back to that of its row and then its section.
func categoryOf(s *Section, row *Row, seat *Seat) string {
	switch {
	case seat.Category != "":
		return seat.Category
	case row.Category != "":
		return row.Category
	default:
		return s.Category
	}
}

func flagsOf(seat *Seat) Flags {
	var flags Flags
	for _, name := range seat.Flags {
		flags |= flagNames[name]
	}
	return flags
}

// checkCompanions checks that companions exist and are in the section of their accessible seat.
func checkCompanions(c *Chart, labels map[string]labelEntry, r *report) {
	c.eachSeat(func(s *Section, _ *Row, seat *Seat) {
		if len(seat.Companions) > 0 && flagsOf(seat)&FlagAccessible == 0 {
			r.problem(seat.from.member("companions"), "only an accessible seat has companions")
		}
		for i, label := range seat.Companions {
			if other, ok := labels[label]; !ok || other.flags&FlagCompanion == 0 {
				r.problem(seat.from.member("companions").item(i), "%q is not the label of a seat with the flag companion", label)
			} else if other.section != s.ID {
				r.problem(seat.from.member("companions").item(i), "%q is in another section", label)
			}
		}
	})
}

// eachSeat calls visit for every seat, in chart order.
func (c *Chart) eachSeat(visit func(*Section, *Row, *Seat)) {
	for i := range c.Sections {
		s := &c.Sections[i]
		for j := range s.Rows {
			row := &s.Rows[j]
			for k := range row.Seats {
				visit(s, row, &row.Seats[k])
			}
			for k := range row.Blocks {
				for l := range row.Blocks[k].Seats {
					visit(s, row, &row.Blocks[k].Seats[l])
				}
			}
		}
	}
}

// inferredAisles counts the rows in which aisles were inferred, and records the first for the warning.
type inferredAisles struct {
	rows  int
	first string
	from  *location
}

// makeBlocks splits rows that have no blocks at their inferred aisles. For rows that already have blocks, it only warns
// about gaps that look like aisles.
func makeBlocks(s *Section, g *inferredAisles, r *report) {
	for i := range s.Rows {
		row, rowAt := &s.Rows[i], s.Rows[i].from
		if len(row.Seats) == 0 {
			for j := range row.Blocks {
				if cuts := aisles(row.Blocks[j].Seats); len(cuts) > 0 {
					name := row.Blocks[j].Seats[cuts[0]].Name
					r.warn(rowAt.member("blocks").item(j), "has a gap next to seat %q that looks like an aisle", name)
				}
			}
			continue
		}
		if len(row.Blocks) > 0 {
			r.problem(rowAt, "has both blocks and seats")
			continue
		}
		cuts := aisles(row.Seats)
		if len(cuts) > 0 {
			if g.rows++; g.rows == 1 {
				g.first, g.from = Label(s.ID, row.Name, row.Seats[cuts[0]].Name), rowAt
			}
		}
		from := 0
		for _, to := range append(cuts, len(row.Seats)) {
			for ; to-from > stock.BlockSeatsMax; from += stock.BlockSeatsMax {
				next := row.Seats[from+stock.BlockSeatsMax].Name
				r.warn(rowAt, "has more than %d seats without an aisle; it is cut before seat %q", stock.BlockSeatsMax, next)
				row.Blocks = append(row.Blocks, Block{row.Seats[from : from+stock.BlockSeatsMax]})
			}
			row.Blocks = append(row.Blocks, Block{row.Seats[from:to]})
			from = to
		}
		row.Seats = nil
	}
}

// aisles returns the indexes of the seats that follow a gap of more than aisleGap times the median spacing.
func aisles(seats []Seat) []int {
	if len(seats) < 3 {
		return nil
	}
	pitches := make([]float64, 0, len(seats)-1)
	for i := 1; i < len(seats); i++ {
		pitches = append(pitches, math.Hypot(seats[i].X-seats[i-1].X, seats[i].Y-seats[i-1].Y))
	}
	sorted := slices.Sorted(slices.Values(pitches))
	median := sorted[(len(sorted)-1)/2]
	var cuts []int
	for i, pitch := range pitches {
		if pitch > aisleGap*median && median > 0 {
			cuts = append(cuts, i+1)
		}
	}
	return cuts
}
