package paper

import (
	"strings"
	"time"

	"ticketrush/stockd/locale"
	"ticketrush/stockd/ticket/paper/pdf"
)

// Page layout in millimetres.
const (
	margin    = 18.0
	bottom    = pdf.PageHeight - margin
	fullWidth = pdf.PageWidth - 2*margin
)

// sheet lays out a document in one language from top to bottom; y is the next free vertical position. Horizontal
// positions are mirrored for right-to-left languages.
type sheet struct {
	*pdf.Document
	lang locale.Language
	y    float64
	// shaped caches texts, because the pages of an order repeat most of them.
	shaped map[textKey]pdf.Text
}

type textKey struct {
	text  string
	style pdf.Style
	width float64
}

func newSheet(l locale.Language, title string, made time.Time) *sheet {
	s := &sheet{Document: pdf.New(title, made), lang: l, y: bottom, shaped: map[textKey]pdf.Text{}}
	s.Language, s.RightToLeft = string(l.OrEnglish()), l.Dir() == "rtl"
	return s
}

func (s *sheet) translate(key string, pairs ...any) string { return Texts.Text(s.lang, key, pairs...) }

// left returns the left edge on the page of a box at x, mirroring it for right-to-left languages.
func (s *sheet) left(x, width float64) float64 {
	if s.RightToLeft {
		return pdf.PageWidth - x - width
	}
	return x
}

// paragraph is a text with its structure tag, style and top margin.
type paragraph struct {
	tag, text string
	style     pdf.Style
	above     float64
}

// textBlock is a paragraph that has been wrapped into lines.
type textBlock struct {
	paragraph
	pdf.Text
}

func (s *sheet) layout(p paragraph, width, scale float64) textBlock {
	p.style.Size *= scale
	p.above *= scale
	key := textKey{p.text, p.style, width}
	if text, ok := s.shaped[key]; ok {
		return textBlock{p, text}
	}
	text := s.Set(p.text, p.style, width)
	if text.Height == 0 && strings.TrimSpace(p.text) != "" {
		text = s.Set(s.translate("unprintable"), p.style, width)
	}
	s.shaped[key] = text
	return textBlock{p, text}
}

// column is a stack of paragraphs.
type column struct {
	blocks []textBlock
	height float64
}

// layoutColumn stacks the paragraphs that are not empty.
func (s *sheet) layoutColumn(width, scale float64, text ...paragraph) (c column) {
	for _, p := range text {
		if p.text != "" {
			l := s.layout(p, width, scale)
			c.blocks, c.height = append(c.blocks, l), c.height+l.above+l.Height
		}
	}
	return c
}

func (s *sheet) drawColumn(c column, x, y float64) {
	for _, l := range c.blocks {
		s.draw(l, x, y+l.above)
		y += l.above + l.Height
	}
}

func (s *sheet) draw(l textBlock, x, y float64) {
	s.Mark(l.tag, "", func() { s.Draw(l.Text, s.left(x, l.Width), y) })
}

// ensureSpace starts a new page if less than height remains on the current one.
func (s *sheet) ensureSpace(height float64) {
	if s.y+height > bottom {
		s.AddPage()
		s.y = margin
	}
}

// addText adds a paragraph for each line of text.
func (s *sheet) addText(tag, text string, style pdf.Style, above float64) {
	for line := range strings.Lines(text) {
		l := s.layout(paragraph{tag: tag, text: line, style: style}, fullWidth, 1)
		s.y, above = s.y+above, 0
		s.ensureSpace(l.Height)
		s.draw(l, margin, s.y)
		s.y += l.Height
	}
}

// drawRule draws a thin horizontal line across the page.
func (s *sheet) drawRule() {
	s.Frame(margin, s.y+1, fullWidth, 0)
	s.y += 2.5
}
