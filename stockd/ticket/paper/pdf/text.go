package pdf

import (
	"slices"

	"github.com/go-text/typesetting/di"
	"github.com/go-text/typesetting/shaping"
	"golang.org/x/image/math/fixed"
)

// Style is the look of a text. Size is in points.
type Style struct {
	Size float64
	Bold bool
	// Sentence sets text in the document's direction, even if it begins with a name in another one.
	Sentence bool
}

// em is the size at which text is set; PDF counts advances in thousandths of it.
const em = 1000

// arabicEm is the size of Arabic letters, which look smaller than Latin ones.
const arabicEm = 1150

// leading is the height of a line, and baseline the position of letters in it, both in font sizes.
const (
	leading  = 1.3
	baseline = 0.98
)

// Text is text set in lines.
type Text struct {
	// Width of the widest line, and Height of all lines.
	Width, Height float64
	style         Style
	source        []rune
	lines         []line
	rightToLeft   bool
}

// line has its runs from left to right.
type line struct {
	runs  []shaping.Output
	width float64
}

// Set breaks a text into lines of at most width. It omits what the fonts lack, as Printable does.
func (d *Document) Set(text string, style Style, width float64) Text {
	t := Text{style: style, source: []rune(d.setter.printable(text))}
	if len(t.source) == 0 {
		return t
	}
	if t.rightToLeft = d.RightToLeft; !style.Sentence {
		t.rightToLeft = startsRightToLeft(t.source)
	}
	spans := directions(t.source, t.rightToLeft)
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
