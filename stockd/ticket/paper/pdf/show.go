package pdf

import (
	"bytes"
	"fmt"
	"math"
	"slices"

	"github.com/go-text/typesetting/di"
	"github.com/go-text/typesetting/shaping"
	"golang.org/x/image/math/fixed"
)

// writeRun writes a run's glyphs and the spacing between them as operands of the TJ operator.
func (s *subset) writeRun(content *bytes.Buffer, run shaping.Output, source []rune) {
	inFont := func(length fixed.Int26_6) int {
		return int(math.Round(float64(length) / float64(run.Size) * float64(s.face.Upem())))
	}
	gap := 0.0 // spacing before the next glyph, in thousandths of an em
	put := func(g glyph, advance fixed.Int26_6) {
		if whole := math.Round(gap); whole != 0 {
			fmt.Fprintf(content, "%g", -whole)
			gap -= whole
		}
		fmt.Fprintf(content, "<%04x>", s.number(g))
		gap += float64(advance)/float64(run.Size)*em - float64(s.width(g.id))
	}
	for i, g := range run.Glyphs {
		letters := glyphText(run, i, source)
		if len(letters) > 1 && run.Direction == di.DirectionRTL {
			// PDF readers reverse right-to-left text glyph by glyph, so each letter of a ligature needs its own glyph.
			for _, later := range slices.Backward(letters[1:]) {
				put(glyph{id: invisibleGlyph, text: string(later)}, 0)
			}
			letters = letters[:1]
		}
		put(glyph{g.GlyphID, inFont(g.XOffset), inFont(g.YOffset), string(letters)}, g.Advance)
	}
}

// glyphText returns the characters that glyph i represents. If its cluster has as many glyphs as characters, they map
// one to one. Otherwise the first glyph in logical order represents them all.
func glyphText(run shaping.Output, i int, source []rune) []rune {
	g := run.Glyphs[i]
	letters := source[g.TextIndex() : g.TextIndex()+g.RunesCount()]
	at := 0 // index of the glyph within its cluster
	for at < i && run.Glyphs[i-at-1].TextIndex() == g.TextIndex() {
		at++
	}
	if run.Direction == di.DirectionRTL {
		at = g.GlyphsCount() - 1 - at
	}
	switch {
	case g.GlyphsCount() == len(letters):
		return letters[at : at+1]
	case at == 0:
		return letters
	}
	return nil
}
