package pdf

import (
	"slices"

	"github.com/go-text/typesetting/di"
	"github.com/go-text/typesetting/shaping"
	"golang.org/x/image/math/fixed"
)

// Style holds the font size, in points, and the other formatting options of a text.
type Style struct {
	Size float64
	Bold bool
	// Sentence makes the text use the document's base direction. Otherwise the direction is inferred from the first
	// letter, which may belong to a name in another script.
	Sentence bool
	Colour   Colour
}

// em is the font size used for shaping. It is 1000 because PDF measures advances in thousandths of an em.
const em = 1000

// arabicEm is the shaping size for Arabic, which is enlarged because it looks smaller than Latin text.
const arabicEm = 1150

// leading is the line height and baseline is the baseline's offset from the top of the line, both as multiples of the
// font size.
const (
	leading  = 1.3
	baseline = 0.98
)

// Text is shaped text that has been wrapped into lines.
type Text struct {
	// Width is the width of the widest line, and Height is the total height.
	Width, Height float64
	style         Style
	source        []rune
	lines         []line
	rightToLeft   bool
}

// line holds the runs of one line in visual order.
type line struct {
	runs  []shaping.Output
	width float64
}

// Set shapes text and wraps it into lines no wider than width. Like Printable, it omits characters that the fonts lack.
func (d *Document) Set(text string, style Style, width float64) Text {
	t := Text{style: style, source: []rune(d.setter.printable(text))}
	if len(t.source) == 0 {
		return t
	}
	if t.rightToLeft = d.RightToLeft; !style.Sentence {
		t.rightToLeft = startsRightToLeft(t.source)
	}
	spans := bidiSpans(t.source, t.rightToLeft)
	var shaped []shaping.Output
	for _, s := range spans {
		part := shaping.Input{Text: t.source, RunStart: s.start, RunEnd: s.end,
			Direction: direction(s.level%2 == 1), Size: fixed.I(em)}
		for _, input := range d.setter.runs.Split(part, d.setter.fonts(style)) {
			if t := d.setter.fonts(style).typefaceOf(input.Face); t == arabic || t == arabicBold {
				input.Size = fixed.I(arabicEm)
			}
			shaped = append(shaped, d.setter.shaper.Shape(input))
		}
	}
	scale := style.Size / em * point
	lines, _ := d.setter.wrapper.WrapParagraphF(shaping.WrapConfig{Direction: direction(t.rightToLeft)},
		fixed.Int26_6(width/scale*64), t.source, shaping.NewSliceIterator(shaped))
	for _, runs := range lines {
		one := line{runs: slices.Clone(runs)}
		for _, run := range runs {
			one.width += float64(run.Advance) / 64 * scale
		}
		reorder(one.runs, spans)
		t.lines = append(t.lines, one)
		t.Width = max(t.Width, one.width)
	}
	t.Height = float64(len(t.lines)) * leading * style.Size * point
	return t
}

func direction(rightToLeft bool) di.Direction {
	if rightToLeft {
		return di.DirectionRTL
	}
	return di.DirectionLTR
}
