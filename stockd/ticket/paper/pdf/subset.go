package pdf

import (
	"encoding/binary"
	"math"

	"github.com/go-text/typesetting/font"
	"github.com/go-text/typesetting/font/opentype"
)

// glyph is a font's glyph together with the text that it represents. x and y are an offset in font units that positions
// a combining mark.
type glyph struct {
	id   font.GID
	x, y int
	text string
}

// invisibleGlyph is the ID of an empty, zero-width glyph. It is a placeholder for a character that is drawn as part of
// a ligature, so that text extraction still finds that character.
const invisibleGlyph = math.MaxUint32

// subset collects and renumbers the glyphs of a font that a document uses.
type subset struct {
	typeface *typeface
	face     *font.Face
	glyphs   []glyph
	numbers  map[glyph]int
}

func newSubset(from *typeface, face *font.Face) *subset {
	s := &subset{typeface: from, face: face, numbers: map[glyph]int{}}
	s.number(glyph{}) // glyph 0 must be .notdef
	return s
}

func (s *subset) number(g glyph) int {
	n, ok := s.numbers[g]
	if !ok {
		n = len(s.glyphs)
		s.numbers[g], s.glyphs = n, append(s.glyphs, g)
	}
	return n
}

// width returns a glyph's advance in thousandths of an em.
func (s *subset) width(id font.GID) int {
	if id == invisibleGlyph {
		return 0
	}
	return int(math.Round(float64(s.face.HorizontalAdvance(id)) * em / float64(s.face.Upem())))
}

// outlinePoint is a point of a glyph outline. The curve field is true for an off-curve control point.
type outlinePoint struct {
	x, y  int16
	curve bool
}

// trueType encodes the subset as a TrueType file with only the tables that PDF requires. Cubic outlines are converted
// to quadratic ones.
func (s *subset) trueType() []byte {
	var glyf, hmtx []byte
	var pointsMax, contoursMax uint16
	loca := make([]byte, 4)
	var box bounds
	for _, g := range s.glyphs {
		contours, advance := s.outline(g)
		points := uint16(0)
		for _, c := range contours {
			points += uint16(len(c))
		}
		pointsMax, contoursMax = max(pointsMax, points), max(contoursMax, uint16(len(contours)))
		drawn, inside := encodeGlyph(contours)
		glyf = append(glyf, drawn...)
		loca = binary.BigEndian.AppendUint32(loca, uint32(len(glyf)))
		hmtx = binary.BigEndian.AppendUint16(hmtx, advance)
		hmtx = binary.BigEndian.AppendUint16(hmtx, uint16(inside.left))
		box = box.with(inside)
	}
	count := uint16(len(s.glyphs))
	extents, _ := s.face.FontHExtents()
	head := pack(uint32(0x10000), uint32(0x10000), uint32(0), uint32(0x5f0f3cf5), uint16(3),
		s.face.Upem(), uint64(0), uint64(0),
		box.left, box.bottom, box.right, box.top, uint16(0), uint16(8), uint16(2), uint16(1), uint16(0))
	hhea := pack(uint32(0x10000), int16(extents.Ascender), int16(extents.Descender), uint16(0), s.face.Upem(),
		box.left, uint16(0), box.right,
		uint16(1), [7]uint16{}, count)
	maxp := pack(uint32(0x10000), count, pointsMax, contoursMax, uint16(0), uint16(0), uint16(1), [8]uint16{})
	return opentype.WriteTTF([]opentype.Table{
		{Tag: opentype.MustNewTag("glyf"), Content: glyf}, {Tag: opentype.MustNewTag("head"), Content: head},
		{Tag: opentype.MustNewTag("hhea"), Content: hhea},
		{Tag: opentype.MustNewTag("hmtx"), Content: hmtx}, {Tag: opentype.MustNewTag("loca"), Content: loca},
		{Tag: opentype.MustNewTag("maxp"), Content: maxp},
	})
}

// outline returns a glyph's contours and advance in font units.
func (s *subset) outline(g glyph) ([][]outlinePoint, uint16) {
	if g.id == invisibleGlyph {
		return nil, 0
	}
	outline, _ := s.face.GlyphDataOutline(g.id)
	contours := contoursOf(outline)
	for _, contour := range contours {
		for i := range contour {
			contour[i].x += int16(g.x)
			contour[i].y += int16(g.y)
		}
	}
	return contours, uint16(s.face.HorizontalAdvance(g.id))
}

// pack encodes fixed-size values in big-endian order, as font tables require.
func pack(numbers ...any) []byte {
	var out []byte
	for _, n := range numbers {
		out, _ = binary.Append(out, binary.BigEndian, n) // fails only for types without a fixed size
	}
	return out
}

type bounds struct{ left, bottom, right, top int16 }

func (b bounds) with(o bounds) bounds {
	return bounds{min(b.left, o.left), min(b.bottom, o.bottom), max(b.right, o.right), max(b.top, o.top)}
}

// contoursOf converts an outline to closed contours of quadratic curves.
func contoursOf(outline font.GlyphOutline) [][]outlinePoint {
	var contours [][]outlinePoint
	var at font.SegmentPoint
	add := func(p font.SegmentPoint, curve bool) {
		last := len(contours) - 1
		contours[last] = append(contours[last], outlinePoint{int16(math.Round(float64(p.X))), int16(math.Round(float64(p.Y))),
			curve})
	}
	for _, s := range outline.Segments {
		switch s.Op {
		case opentype.SegmentOpMoveTo:
			contours = append(contours, nil)
			add(s.Args[0], false)
		case opentype.SegmentOpLineTo:
			add(s.Args[0], false)
		case opentype.SegmentOpQuadTo:
			add(s.Args[0], true)
			add(s.Args[1], false)
		case opentype.SegmentOpCubeTo:
			for _, p := range quadratic(at, s.Args) {
				add(p[0], true)
				add(p[1], false)
			}
		}
		end := s.ArgsSlice()
		at = end[len(end)-1]
	}
	for i, c := range contours {
		if last := len(c) - 1; last > 0 && !c[last].curve && c[last] == c[0] {
			contours[i] = c[:last] // contours close implicitly
		}
	}
	return contours
}

// quadratic approximates a cubic Bézier curve to within one font unit. It returns quadratic segments, each as a control
// point and an end point.
func quadratic(start font.SegmentPoint, to [3]font.SegmentPoint) [][2]font.SegmentPoint {
	mix := func(a, b font.SegmentPoint, t float32) font.SegmentPoint {
		return font.SegmentPoint{X: a.X + (b.X-a.X)*t, Y: a.Y + (b.Y-a.Y)*t}
	}
	bend := math.Hypot(float64(to[2].X-3*to[1].X+3*to[0].X-start.X),
		float64(to[2].Y-3*to[1].Y+3*to[0].Y-start.Y)) * math.Sqrt(3) / 36
	parts := max(1, int(math.Ceil(math.Cbrt(bend))))
	var out [][2]font.SegmentPoint
	for ; parts > 0; parts-- {
		// Split the curve at t, approximate the first part and continue with the rest.
		t := 1 / float32(parts)
		a, b, c := mix(start, to[0], t), mix(to[0], to[1], t), mix(to[1], to[2], t)
		ab, bc := mix(a, b, t), mix(b, c, t)
		end := mix(ab, bc, t)
		control := font.SegmentPoint{X: (3*(a.X+ab.X) - start.X - end.X) / 4, Y: (3*(a.Y+ab.Y) - start.Y - end.Y) / 4}
		out = append(out, [2]font.SegmentPoint{control, end})
		start, to = end, [3]font.SegmentPoint{bc, c, to[2]}
	}
	return out
}

// Point flags in the glyf table.
const (
	onCurve = 1 << iota
	shortX
	shortY
	_
	plusX
	plusY
)

// encodeGlyph returns a glyph's entry in the glyf table and its bounding box. The entry is empty for a glyph without
// contours, such as a space.
func encodeGlyph(contours [][]outlinePoint) ([]byte, bounds) {
	if len(contours) == 0 {
		return nil, bounds{}
	}
	box := bounds{math.MaxInt16, math.MaxInt16, math.MinInt16, math.MinInt16}
	var ends, flags, xs, ys []byte
	var last outlinePoint
	count := 0
	for _, contour := range contours {
		count += len(contour)
		ends = binary.BigEndian.AppendUint16(ends, uint16(count-1))
		for _, c := range contour {
			box = box.with(bounds{c.x, c.y, c.x, c.y})
			flag := byte(0)
			if !c.curve {
				flag = onCurve
			}
			xs = appendDelta(xs, int(c.x)-int(last.x), &flag, shortX, plusX)
			ys = appendDelta(ys, int(c.y)-int(last.y), &flag, shortY, plusY)
			flags, last = append(flags, flag), c
		}
	}
	out := pack(int16(len(contours)), box.left, box.bottom, box.right, box.top)
	out = append(append(out, ends...), 0, 0) // no hinting instructions
	out = append(append(append(out, flags...), xs...), ys...)
	for len(out)%4 != 0 {
		out = append(out, 0)
	}
	return out, box
}

// appendDelta appends a coordinate delta and sets its bits in flag. A delta of 0 takes no bytes, one up to ±255 takes
// one byte, and any other takes two.
func appendDelta(out []byte, step int, flag *byte, short, plus byte) []byte {
	switch {
	case step == 0:
		*flag |= plus
		return out
	case step > -256 && step < 256:
		*flag |= short
		if step > 0 {
			*flag |= plus
		}
		return append(out, byte(max(step, -step)))
	}
	return binary.BigEndian.AppendUint16(out, uint16(int16(step)))
}
