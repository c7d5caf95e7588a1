package pdf

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"unicode"

	"eliasnaur.com/font/noto/sans/arabic/bold"
	"eliasnaur.com/font/noto/sans/arabic/regular"
	japanese "eliasnaur.com/font/noto/sans/jp/regular"
	"github.com/go-fonts/dejavu/dejavusans"
	"github.com/go-fonts/dejavu/dejavusansbold"
	"github.com/go-text/typesetting/font"
	"github.com/go-text/typesetting/segmenter"
	"github.com/go-text/typesetting/shaping"
	"golang.org/x/text/unicode/norm"
)

// typeface is a font that is parsed on first use.
type typeface struct {
	name  string
	file  []byte
	bold  bool
	parse func() *font.Font
}

func newTypeface(name string, bold bool, file []byte) *typeface {
	return &typeface{name, file, bold, sync.OnceValue(func() *font.Font {
		face, err := font.ParseTTF(bytes.NewReader(file))
		if err != nil {
			panic(fmt.Sprintf("parse the embedded font %s: %v", name, err))
		}
		return face.Font
	})}
}

// The embedded fonts, in order of preference. Where a font has no bold variant, bold is simulated by stroking the
// outlines.
var (
	sans       = newTypeface("DejaVuSans", false, dejavusans.TTF)
	sansBold   = newTypeface("DejaVuSans-Bold", true, dejavusansbold.TTF)
	arabic     = newTypeface("NotoSansArabic", false, regular.TTF)
	arabicBold = newTypeface("NotoSansArabic-Bold", true, bold.TTF)
	eastAsian  = newTypeface("NotoSansJP", false, japanese.TTF)

	regularFaces = []*typeface{sans, arabic, eastAsian}
	boldFaces    = []*typeface{sansBold, arabicBold, sans, eastAsian}
)

// arabicLetters covers the Arabic blocks, including marks, digits and punctuation. They must all use one font, because
// letters from different fonts do not join.
var arabicLetters = &unicode.RangeTable{R16: []unicode.Range16{
	{Lo: 0x600, Hi: 0x6ff, Stride: 1}, {Lo: 0x750, Hi: 0x77f, Stride: 1}, {Lo: 0x8a0, Hi: 0x8ff, Stride: 1},
	{Lo: 0xfb50, Hi: 0xfdff, Stride: 1}, {Lo: 0xfe70, Hi: 0xfefe, Stride: 1},
}}

// fontSet is the font fallback list for one weight. It is not safe for concurrent use.
type fontSet struct {
	typefaces []*typeface
	faces     []*font.Face
}

func newFontSet(typefaces []*typeface) *fontSet {
	return &fontSet{typefaces, make([]*font.Face, len(typefaces))}
}

func (c *fontSet) face(i int) *font.Face {
	if c.faces[i] == nil {
		c.faces[i] = font.NewFace(c.typefaces[i].parse())
	}
	return c.faces[i]
}

// find returns the index of the preferred face that has a glyph for r, or -1 if there is none.
func (c *fontSet) find(r rune) int {
	fallback := -1
	for i, t := range c.typefaces {
		if _, ok := c.face(i).NominalGlyph(r); !ok {
			continue
		}
		if !unicode.Is(arabicLetters, r) || t == arabic || t == arabicBold {
			return i
		}
		if fallback < 0 {
			fallback = i
		}
	}
	return fallback
}

// ResolveFace implements shaping.Fontmap. It returns the first face if none has a glyph for r.
func (c *fontSet) ResolveFace(r rune) *font.Face { return c.face(max(c.find(r), 0)) }

// typefaceOf returns the typeface from which face was created.
func (c *fontSet) typefaceOf(face *font.Face) *typeface {
	for i := range c.faces {
		if c.faces[i] == face {
			return c.typefaces[i]
		}
	}
	return c.typefaces[0]
}

// typesetter holds the fonts and buffers for shaping and wrapping text. Typesetters are pooled, because preparing fonts
// is slow.
type typesetter struct {
	regular, bold *fontSet
	shaper        shaping.HarfbuzzShaper
	runs          shaping.Segmenter
	wrapper       shaping.LineWrapper
}

var typesetters = newTypesetters()

func newTypesetters() *sync.Pool {
	return &sync.Pool{New: func() any {
		return &typesetter{regular: newFontSet(regularFaces), bold: newFontSet(boldFaces)}
	}}
}

// fonts returns the faces for a style.
func (d *typesetter) fonts(style Style) *fontSet {
	if style.Bold {
		return d.bold
	}
	return d.regular
}

// Printable normalises text to NFC, collapses whitespace and removes the characters that the fonts lack. A grapheme
// cluster, such as an emoji with a skin tone, is kept or removed as a whole.
func Printable(text string) string {
	d := typesetters.Get().(*typesetter)
	defer typesetters.Put(d)
	return d.printable(text)
}

func (d *typesetter) printable(text string) string {
	letters := []rune(norm.NFC.String(text))
	var parts segmenter.Segmenter
	parts.Init(letters)
	var out strings.Builder
	for symbols := parts.GraphemeIterator(); symbols.Next(); {
		out.WriteString(d.printableGrapheme(symbols.Grapheme().Text))
	}
	// removals may have made letters and marks adjacent
	return norm.NFC.String(strings.Join(strings.Fields(out.String()), " "))
}

// nonJoiner is the zero-width non-joiner, which keeps Persian and Urdu letters from joining.
const nonJoiner = '\u200c'

// printableGrapheme returns a grapheme cluster without the combining marks that the fonts lack, or "" if they lack any
// other character in it.
func (d *typesetter) printableGrapheme(letters []rune) string {
	var out strings.Builder
	for i, r := range letters {
		switch {
		case unicode.IsSpace(r):
			out.WriteByte(' ')
		case r == nonJoiner && i > 0 && unicode.Is(arabicLetters, letters[i-1]):
			out.WriteRune(r)
		case unicode.Is(unicode.Variation_Selector, r) || !unicode.IsGraphic(r):
			// Controls, joiners and selectors have no glyph.
		case d.regular.find(r) >= 0:
			out.WriteRune(r)
		case !unicode.IsMark(r):
			return ""
		}
	}
	return out.String()
}
