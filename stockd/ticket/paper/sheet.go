package paper

import (
	"strings"
	"time"

	"ticketrush/stockd/locale"
	"ticketrush/stockd/ticket/paper/pdf"
)

// Measures of a sheet, in millimetres.
const (
	margin    = 18.0
	bottom    = pdf.PageHeight - margin
	fullWidth = pdf.PageWidth - 2*margin
)

// sheet is a document in one language that grows from top to bottom; y is the next free position. Horizontal
// positions count from the side at which the language begins its lines.
type sheet struct {
	*pdf.Document
	lang locale.Language
	y    float64
}

func newSheet(l locale.Language, title string, made time.Time) *sheet {
	s := &sheet{Document: pdf.New(title, made), lang: l, y: bottom}
	s.Language, s.RightToLeft = string(l.OrEnglish()), l.Dir() == "rtl"
	return s
}

func (s *sheet) word(key string, pairs ...any) string { return Texts.Text(s.lang, key, pairs...) }

// left returns the left edge of something that begins at x.
func (s *sheet) left(x, width float64) float64 {
	if s.RightToLeft {
		return pdf.PageWidth - x - width
	}
	return x
}

// paragraph is a text, its tag in the document's structure, and the space above it.
type paragraph struct {
	tag, text string
	style     pdf.Style
	above     float64
}

// lines is a paragraph that is set in lines.
type lines struct {
	paragraph
	pdf.Text
}

func (s *sheet) set(p paragraph, width, scale float64) lines {
	p.style.Size *= scale
	p.above *= scale
	text := s.Set(p.text, p.style, width)
	if text.Height == 0 && strings.TrimSpace(p.text) != "" {
		text = s.Set(s.word("unprintable"), p.style, width)
	}
	return lines{p, text}
}

func (s *sheet) draw(l lines, x, y float64) {
	s.Mark(l.tag, "", func() { s.Draw(l.Text, s.left(x, l.Width), y) })
}

// room begins a new page if height does not fit on this one.
func (s *sheet) room(height float64) {
	if s.y+height > bottom {
		s.AddPage()
		s.y = margin
	}
}

// text adds a paragraph for each line of text.
func (s *sheet) text(tag, text string, style pdf.Style, above float64) {
	for line := range strings.Lines(text) {
		l := s.set(paragraph{tag: tag, text: line, style: style}, fullWidth, 1)
		s.y, above = s.y+above, 0
		s.room(l.Height)
		s.draw(l, margin, s.y)
		s.y += l.Height
	}
}

// rule draws a thin line over the whole width.
func (s *sheet) rule() {
	s.Frame(margin, s.y+1, fullWidth, 0)
	s.y += 2.5
}
