package camera

import (
	"cmp"
	"image"
	"math"
	"slices"

	"github.com/makiuchi-d/gozxing"
	"github.com/makiuchi-d/gozxing/aztec/decoder"
	"github.com/makiuchi-d/gozxing/aztec/detector"
	"github.com/makiuchi-d/gozxing/common/reedsolomon"
)

const (
	// bullseyesMax is the maximum number of candidate Aztec centres per frame.
	bullseyesMax = 200
	// gridsMax is the maximum number of candidates that are decoded, best score first.
	gridsMax = 3
)

// readAztec returns the text of the Aztec code in a frame, or "". It locates the modules itself and uses gozxing only
// to decode them, because gozxing finds only large, straight, centred codes.
func readAztec(frame *image.Gray, bitmap *gozxing.BinaryBitmap) string {
	black, err := bitmap.GetBlackMatrix()
	if err != nil {
		return ""
	}
	var grids []*grid
	for _, e := range findBullseyes(black) {
		grids = append(grids, e.fitGrid(frame, black))
	}
	slices.SortFunc(grids, func(a, b *grid) int { return cmp.Compare(b.score, a.score) })
	for _, g := range grids[:min(len(grids), gridsMax)] {
		if text := g.decodeAztec(); text != "" {
			return text
		}
	}
	return ""
}

// bullseye is a candidate for the finder pattern of an Aztec code: its centre and its module width and height, in
// pixels.
type bullseye struct{ x, y, width, height float64 }

// findBullseyes returns the positions at which both the row and the column cross the rings of a bullseye.
func findBullseyes(black *gozxing.BitMatrix) []bullseye {
	var found []bullseye
	for y := 0; y < black.GetHeight(); y++ {
		row := func(i int) bool { return black.Get(i, y) }
		for start := 0; start < black.GetWidth(); {
			end := start
			for end < black.GetWidth() && row(end) == row(start) {
				end++
			}
			x, width := measureRings(row, (start+end)/2, black.GetWidth())
			start = end
			if width == 0 {
				continue
			}
			cy, height := measureRings(func(i int) bool { return black.Get(int(x), i) }, y, black.GetHeight())
			if height == 0 || math.Abs(cy-float64(y)) > height/2 {
				continue
			}
			e := bullseye{x, cy, width, height}
			if !slices.ContainsFunc(found, func(f bullseye) bool { return math.Hypot(f.x-e.x, f.y-e.y) < width }) {
				found = append(found, e)
			}
			if len(found) == bullseyesMax {
				return found
			}
		}
	}
	return found
}

// measureRings measures the seven stripes around a pixel in a row or column. It returns their centre and the stripe
// width, or zeros if the widths are uneven. It also accepts a light centre three stripes wide, because blur can erase
// the dark central module.
func measureRings(dark func(int) bool, at, size int) (middle, width float64) {
	inner, count := 1.0, 4
	if !dark(at) {
		inner, count = 3, 3
	}
	var edges [2][4]int
	for side, step := range []int{-1, 1} {
		i := at
		for ring := range count {
			for i >= 0 && i < size && dark(i) == (dark(at) == (ring%2 == 0)) {
				i += step
			}
			edges[side][ring] = i
		}
	}
	width = float64(edges[1][count-1]-edges[0][count-1]-1) / 7
	even := func(n int, want float64) bool { return math.Abs(float64(n)-want) <= 0.5*width+1 }
	if width < 1.5 || !even(edges[1][0]-edges[0][0]-1, inner*width) {
		return 0, 0
	}
	for ring := 1; ring < count; ring++ {
		if !even(edges[0][ring-1]-edges[0][ring], width) || !even(edges[1][ring]-edges[1][ring-1], width) {
			return 0, 0
		}
	}
	return float64(edges[0][0]+edges[1][0]) / 2, width
}

// fitGrid returns a grid centred on the bullseye, with the rotation that best matches its rings.
func (e bullseye) fitGrid(frame *image.Gray, black *gozxing.BitMatrix) *grid {
	g := &grid{frame: frame, black: black, radius: 4}
	g.score = math.Inf(-1)
	var corners [8]float64
	marks := g.fixedMarks()
	for degrees := 0; degrees < 90; degrees += 5 {
		sin, cos := math.Sincos(float64(degrees) * math.Pi / 180)
		// A row crosses the rings of a rotated code at an angle, so they appear wider.
		side := 4 * (e.width + e.height) / 2 * max(sin, cos)
		a, b := side*(cos-sin), side*(cos+sin)
		g.corners = [8]float64{e.x - a, e.y - b, e.x + b, e.y - a, e.x + a, e.y + b, e.x - b, e.y + a}
		if f := g.contrast(marks); f > g.score {
			g.score, corners = f, g.corners
		}
	}
	g.corners = corners
	return g
}

// decodeAztec returns the text of the Aztec code under the grid, or "" if decoding fails.
func (g *grid) decodeAztec() string {
	g.refine(g.fixedMarks())
	same := 0
	for _, d := range []int{5, 6} {
		for _, m := range ring(d) {
			if g.dark(m) == (d == 6) {
				same++
			}
		}
	}
	if g.full = same > 75; g.full { // of the 88 modules in rings 5 and 6
		g.extendAndRefine(6)
	}
	layers, words, turn := g.readModeMessage()
	if layers == 0 {
		return ""
	}
	half := 5 + 2*layers
	if g.full {
		half = 7 + 2*layers + (2*layers+6)/15
		g.extendAndRefine(min(half, 10))
		for radius := 16; radius <= half; radius += 16 {
			g.extend(radius)
			g.snapCorners()
			g.refine(g.fixedMarks())
		}
	}
	bits := g.sample(half, turn)
	found, err := decoder.NewDecoder().Decode(detector.NewAztecDetectorResult(bits, nil, !g.full, words, layers))
	if err != nil {
		return ""
	}
	return found.GetText()
}

// readModeMessage decodes the mode message around the bullseye. It returns the number of layers, or 0 on failure, the
// number of data words, and the code's rotation in quarter turns.
func (g *grid) readModeMessage() (layers, words, turn int) {
	r, count, data := 5, 7, 2
	if g.full {
		r, count, data = 7, 10, 4
	}
	corrector := reedsolomon.NewReedSolomonDecoder(reedsolomon.GenericGF_AZTEC_PARAM)
	around := ring(r)
	for turn := range 4 {
		wrong := 0
		value := make([]int, count)
		n := 0
		for i, m := range around {
			dark := g.dark(m.rotated(turn))
			along := i % (2 * r) // offset from the last corner, clockwise
			switch side := i / (2 * r); {
			case along == 0 || along == 1 || along == 2*r-1: // orientation marks
				want := i <= 1 || i == len(around)-1 || side == 1 && along <= 1 || side == 1 && along == 2*r-1
				if dark != want {
					wrong++
				}
			case g.full && along == r: // reference grid line
			default:
				value[n/4] <<= 1
				if dark {
					value[n/4]++
				}
				n++
			}
		}
		if wrong > 2 || corrector.Decode(value, count-data) != nil {
			continue
		}
		all := 0
		for _, v := range value[:data] {
			all = all<<4 + v
		}
		if g.full {
			return all>>11 + 1, all&0x7ff + 1, turn
		}
		return all>>6 + 1, all&0x3f + 1, turn
	}
	return 0, 0, 0
}

// ring returns the modules of the square ring at distance d from the centre, clockwise from the top left.
func ring(d int) []module {
	var all []module
	for quarter := range 4 {
		for x := -d; x < d; x++ {
			all = append(all, module{x, -d}.rotated(quarter))
		}
	}
	return all
}

// fixedMarks returns the modules (barcode cells) within the grid's radius that have the same colour in every Aztec
// code: the bullseye and, in full-range codes, the reference grid.
func (g *grid) fixedMarks() []mark {
	var all []mark
	radius, rings := int(g.radius), 4
	if g.full {
		rings = 6
	}
	for y := -radius; y <= radius; y++ {
		for x := -radius; x <= radius; x++ {
			d := max(x, -x, y, -y)
			switch {
			case d <= rings:
				all = append(all, mark{module{x, y}, d%2 == 0})
			case g.full && (x%16 == 0 || y%16 == 0):
				all = append(all, mark{module{x, y}, (x+y)%2 == 0})
			}
		}
	}
	return all
}

// extendAndRefine grows the grid to the given radius and realigns it with the code's fixed patterns.
func (g *grid) extendAndRefine(radius int) {
	g.extend(radius)
	g.refine(g.fixedMarks())
}

// snapCorners moves each corner by less than a module to the nearest intersection of reference grid lines.
func (g *grid) snapCorners() {
	marks := g.fixedMarks()
	for i, c := range []module{{-1, -1}, {1, -1}, {1, 1}, {-1, 1}} {
		var near []mark
		for _, m := range marks {
			if int(g.radius)-m.x*c.x < 6 && int(g.radius)-m.y*c.y < 6 {
				near = append(near, m)
			}
		}
		g.searchCorner(i, near, 0.9, 0.15)
	}
}
