package pdf

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/go-text/typesetting/font"
)

// The Japanese font has cubic outlines, which must be converted for TrueType.
func TestQuadraticApproximatesCubic(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(1, 2))
	randomPoint := func() font.SegmentPoint {
		return font.SegmentPoint{X: rng.Float32() * 1000, Y: rng.Float32() * 1000}
	}
	for range 1000 {
		start, to := randomPoint(), [3]font.SegmentPoint{randomPoint(), randomPoint(), randomPoint()}
		parts := quadratic(start, to)
		from := start
		for i, part := range parts {
			for step := range 11 {
				s := float64(step) / 10
				u := (float64(i) + s) / float64(len(parts)) // the corresponding parameter of the cubic curve
				x := bezier(s, from.X, part[0].X, part[1].X) - bezier(u, start.X, to[0].X, to[1].X, to[2].X)
				y := bezier(s, from.Y, part[0].Y, part[1].Y) - bezier(u, start.Y, to[0].Y, to[1].Y, to[2].Y)
				if off := math.Hypot(x, y); off > 1.01 {
					t.Fatalf("%v %v: part %d of %d is %.2f units off", start, to, i, len(parts), off)
				}
			}
			from = part[1]
		}
		if math.Hypot(float64(from.X-to[2].X), float64(from.Y-to[2].Y)) > 0.01 {
			t.Fatalf("%v is not the end of %v", from, to)
		}
	}
}

// bezier evaluates one coordinate of a Bézier curve at t in [0, 1].
func bezier(t float64, points ...float32) float64 {
	if len(points) == 1 {
		return float64(points[0])
	}
	return (1-t)*bezier(t, points[:len(points)-1]...) + t*bezier(t, points[1:]...)
}
