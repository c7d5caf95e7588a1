package chart

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"ticketrush/stockd/table"
)

// Dimensions for generated layouts, in chart units.
const (
	seatPitch   = 20
	rowPitch    = 25
	sectionGap  = 60
	standingFor = 250 // floor space per person in a standing area
)

// layOut generates coordinates for a chart that has none. The stage is at the top, followed by standing areas, seated
// sections and then balconies. Rows are in natural order.
func (c *Chart) layOut(r *report) {
	pieces := c.areaPieces()
	var order ordering
	for i := range c.Sections {
		s := &c.Sections[i]
		pieces = append(pieces, sectionPiece(s, order.section(s)))
	}
	order.report(r)
	width, height := packShelves(pieces)
	c.Focal = Point{width / 2, -sectionGap}
	c.Width, c.Height = width, height
}

// layOutAreas positions standing areas between the stage and the seats, in a chart whose seats have coordinates.
func (c *Chart) layOutAreas(stage Stage) {
	pieces := c.areaPieces()
	if len(pieces) == 0 {
		return
	}
	low, high := c.bounds()
	width, height := packShelves(pieces)
	by := Point{(low.X + high.X - width) / 2, low.Y - height - sectionGap}
	if stage.side == "bottom" {
		by.Y = high.Y + sectionGap
	}
	for i := range c.Areas {
		for j := range c.Areas[i].Polygon {
			corner := &c.Areas[i].Polygon[j]
			corner[0], corner[1] = corner[0]+by.X, corner[1]+by.Y
		}
	}
}

// piece is the bounding rectangle of a section or area in a generated seat map layout. Calling its put function places
// the section or area with its upper left corner at the given point.
type piece struct {
	width, height float64
	depth         int // from front to back: standing, seats, balconies
	side          int // from left to right
	put           func(corner Point)
}

func (c *Chart) areaPieces() []piece {
	var pieces []piece
	for i := range c.Areas {
		a := &c.Areas[i]
		height := max(math.Round(math.Sqrt(float64(a.Capacity)*standingFor/3)), 2*rowPitch)
		p := piece{width: 3 * height, height: height, depth: depthOf(a.Name, 0), side: sideOf(a.Name)}
		p.put = func(at Point) {
			right, lower := at.X+p.width, at.Y+p.height
			a.Polygon = [][2]float64{{at.X, at.Y}, {right, at.Y}, {right, lower}, {at.X, lower}}
		}
		pieces = append(pieces, p)
	}
	return pieces
}

// sectionPiece returns the piece for a section. aisles contains, for each row, the index of the seat after its aisle,
// or 0 for none.
func sectionPiece(s *Section, aisles []int) piece {
	widest := 0
	for i := range s.Rows {
		widest = max(widest, len(s.Rows[i].Seats)+min(aisles[i], 1))
	}
	p := piece{width: seatPitch * float64(widest), height: rowPitch * float64(len(s.Rows))}
	p.depth, p.side = depthOf(s.Name, 1), sideOf(s.Name)
	p.put = func(corner Point) {
		for i := range s.Rows {
			seats := s.Rows[i].Seats
			left := corner.X + seatPitch*float64(widest-len(seats)-min(aisles[i], 1)+1)/2 // rows are centred
			for j := range seats {
				if j > 0 && j == aisles[i] {
					left += seatPitch
				}
				seats[j].X, seats[j].Y = left+seatPitch*float64(j), corner.Y+rowPitch*(float64(i)+0.5)
			}
		}
	}
	return p
}

// packShelves positions the pieces in centred rows from the stage backwards, aiming for a venue that is somewhat wider
// than deep. It returns the venue's size.
func packShelves(pieces []piece) (width, height float64) {
	totalArea := 0.0
	for _, p := range pieces {
		totalArea += (p.width + sectionGap) * (p.height + sectionGap)
		width = max(width, p.width)
	}
	maxWidth := max(width, math.Sqrt(1.5*totalArea))
	slices.SortStableFunc(pieces, func(a, b piece) int { return a.depth - b.depth })
	type line struct {
		pieces        []piece
		width, height float64
	}
	var lines []line
	for i, p := range pieces {
		if i == 0 || p.depth != pieces[i-1].depth || lines[len(lines)-1].width+sectionGap+p.width > maxWidth {
			lines = append(lines, line{width: -sectionGap})
		}
		l := &lines[len(lines)-1]
		l.pieces, l.width, l.height = append(l.pieces, p), l.width+sectionGap+p.width, max(l.height, p.height)
		width = max(width, l.width)
	}
	for _, l := range lines {
		slices.SortStableFunc(l.pieces, func(a, b piece) int { return a.side - b.side })
		at := Point{(width - l.width) / 2, height}
		for _, p := range l.pieces {
			p.put(at)
			at.X += p.width + sectionGap
		}
		height += l.height + sectionGap
	}
	return width, height - sectionGap
}

var (
	balcony = regexp.MustCompile(`(?i)balkon|balc[oó]n|empore|galerie|gallery|galería|galleria|` +
		`\brang\b|circle|\btier\b|loge|loggia|mezzanine`)
	left  = regexp.MustCompile(`(?i)\b(left|links|linke|linker|gauche|izquierda|sinistra|esquerda|lewa|lewo|vlevo)\b`)
	right = regexp.MustCompile(`(?i)\b(right|rechts|rechte|rechter|droite|derecha|destra|direita|prawa|prawo|vpravo)\b`)
)

// depthOf returns a section's front-to-back rank in a generated layout: 2 (the rearmost) if its name suggests a
// balcony, and otherwise the value of the ordinary parameter.
func depthOf(name string, ordinary int) int {
	if balcony.MatchString(name) {
		return 2
	}
	return ordinary
}

// sideOf returns -1 if a section's name contains a word for left, 1 for right, and otherwise 0.
func sideOf(name string) int {
	switch {
	case left.MatchString(name):
		return -1
	case right.MatchString(name):
		return 1
	default:
		return 0
	}
}

// compareNatural compares names in natural order: 2 before 10, 12 before 12a, B before AA.
func compareNatural(a, b string) int {
	a, b = folded(table.Digits(a)), folded(table.Digits(b))
	for a != "" && b != "" {
		wordA, wordB := leadingToken(a), leadingToken(b)
		n, errN := strconv.Atoi(wordA)
		m, errM := strconv.Atoi(wordB)
		short := len(wordA) <= 3 && len(wordB) <= 3
		var order int
		switch {
		case errN == nil && errM == nil:
			order = cmp.Compare(n, m)
		case errN == nil:
			order = -1
		case errM == nil:
			order = 1
		case short && len(wordA) != len(wordB):
			order = len(wordA) - len(wordB)
		default:
			order = strings.Compare(wordA, wordB)
		}
		if order != 0 {
			return order
		}
		a, b = a[len(wordA):], b[len(wordB):]
	}
	return len(a) - len(b)
}

// leadingToken returns the leading run of digits or of non-digits in text.
func leadingToken(text string) string {
	digit := func(r rune) bool { return r >= '0' && r <= '9' }
	first := digit(rune(text[0]))
	if end := strings.IndexFunc(text, func(r rune) bool { return digit(r) != first }); end >= 0 {
		return text[:end]
	}
	return text
}
