package camera

import (
	"image"
	"math"

	"github.com/makiuchi-d/gozxing"
	"github.com/makiuchi-d/gozxing/common"
)

// module is the position of one cell of a barcode, relative to its centre.
type module struct{ x, y int }

func (m module) rotated(quarters int) module {
	for range quarters {
		m = module{-m.y, m.x}
	}
	return m
}

// mark is a reference point for aligning the sampling grid with a barcode: a module (cell) whose colour is the same in
// every code, such as part of a finder pattern.
type mark struct {
	module

	dark bool
}

// grid maps a code's modules to pixels of a frame. Module (0, 0) is the centre.
type grid struct {
	frame *image.Gray
	black *gozxing.BitMatrix
	// corners holds the pixel coordinates (x, y) of the modules (-radius, -radius), (radius, -radius), (radius, radius)
	// and (-radius, radius).
	corners [8]float64
	radius  float64

	score float64 // contrast of the initial fit, for ranking candidates
	full  bool    // a full-range Aztec code, which has a reference grid
}

// transform returns the perspective transform from module to pixel coordinates.
func (g *grid) transform() *common.PerspectiveTransform {
	r, c := g.radius, g.corners
	return common.PerspectiveTransform_QuadrilateralToQuadrilateral(-r, -r, r, -r, r, r, -r, r,
		c[0], c[1], c[2], c[3], c[4], c[5], c[6], c[7])
}

func (g *grid) dark(m module) bool {
	p := []float64{float64(m.x), float64(m.y)}
	g.transform().TransformPoints(p)
	return g.black.Get(int(math.Round(p[0])), int(math.Round(p[1])))
}

// contrast scores the grid's alignment: it returns the mean luminance of the modules that should be light minus that of
// the modules that should be dark. It samples four off-centre points per module, so the score peaks when the grid is
// exactly aligned.
func (g *grid) contrast(marks []mark) float64 {
	t := g.transform()
	var sum, count [2]float64 // index 0 for light marks, 1 for dark marks
	for _, m := range marks {
		x, y := float64(m.x), float64(m.y)
		p := [8]float64{x - 0.25, y - 0.25, x + 0.25, y - 0.25, x - 0.25, y + 0.25, x + 0.25, y + 0.25}
		t.TransformPoints(p[:])
		for i := 0; i < 8; i += 2 {
			kind := 0
			if m.dark {
				kind = 1
			}
			sum[kind] += g.luminance(p[i], p[i+1])
			count[kind]++
		}
	}
	return sum[0]/count[0] - sum[1]/count[1]
}

// luminance returns the bilinearly interpolated luminance at a point, or 128 outside the frame.
func (g *grid) luminance(x, y float64) float64 {
	left, top := math.Floor(x), math.Floor(y)
	if !(left >= 0 && top >= 0 && left < float64(g.frame.Rect.Dx()-1) && top < float64(g.frame.Rect.Dy()-1)) {
		return 128
	}
	i := int(top)*g.frame.Stride + int(left)
	pix, right, down := g.frame.Pix, x-left, y-top
	upper := float64(pix[i])*(1-right) + float64(pix[i+1])*right
	i += g.frame.Stride
	return upper*(1-down) + (float64(pix[i])*(1-right)+float64(pix[i+1])*right)*down
}

// extend sets a new radius and moves the corners to match, without changing the transform.
func (g *grid) extend(radius int) {
	r := float64(radius)
	c := [8]float64{-r, -r, r, -r, r, r, -r, r}
	g.transform().TransformPoints(c[:])
	g.corners, g.radius = c, r
}

// refine maximises the contrast by hill climbing: it moves the corners in ever smaller fractions of a module.
func (g *grid) refine(marks []mark) {
	size := g.moduleSize()
	best := g.contrast(marks)
	for step := size / 2; step > size/20; step /= 2 {
		for better, rounds := true, 0; better && rounds < 8; rounds++ {
			better = false
			for _, weights := range refineSteps {
				for axis := range 2 {
					for _, by := range []float64{step, -step} {
						before := g.corners
						for i, w := range weights {
							g.corners[2*i+axis] += w * by
						}
						if f := g.contrast(marks); f > best {
							best, better = f, true
							break
						}
						g.corners = before
					}
				}
			}
		}
	}
}

// refineSteps holds the corner weights of each move that refine tries: translating, stretching or shearing the grid,
// then moving single corners.
var refineSteps = [][4]float64{{1, 1, 1, 1}, {1, 0, -1, 0}, {0, 1, 0, -1}, {1}, {0, 1}, {0, 0, 1}, {0, 0, 0, 1}}

// searchCorner moves a corner of the grid to the position that maximises the contrast of the given nearby marks. The
// far parameter is the search distance in each direction, and step is the increment, both in modules.
func (g *grid) searchCorner(corner int, near []mark, far, step float64) {
	size := g.moduleSize()
	x, y := g.corners[2*corner], g.corners[2*corner+1]
	best, bestX, bestY := math.Inf(-1), x, y
	for dy := -far; dy <= far; dy += step {
		for dx := -far; dx <= far; dx += step {
			g.corners[2*corner], g.corners[2*corner+1] = x+dx*size, y+dy*size
			if f := g.contrast(near); f > best {
				best, bestX, bestY = f, g.corners[2*corner], g.corners[2*corner+1]
			}
		}
	}
	g.corners[2*corner], g.corners[2*corner+1] = bestX, bestY
}

// moduleSize returns the side length of a module in pixels.
func (g *grid) moduleSize() float64 {
	return math.Hypot(g.corners[2]-g.corners[0], g.corners[3]-g.corners[1]) / (2 * g.radius)
}

// sample reads the code's modules into a bit matrix. The half parameter is the number of modules on each side of the
// centre, and turn is the code's rotation in quarter turns, which sample undoes.
func (g *grid) sample(half, turn int) *gozxing.BitMatrix {
	bits, err := gozxing.NewSquareBitMatrix(2*half + 1)
	if err != nil {
		panic(err) // unreachable: half is not negative
	}
	for y := -half; y <= half; y++ {
		for x := -half; x <= half; x++ {
			if g.dark(module{x, y}.rotated(turn)) {
				bits.Set(x+half, y+half)
			}
		}
	}
	return bits
}
