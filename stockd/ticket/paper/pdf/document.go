package pdf

import (
	"bytes"
	"fmt"
	"strconv"
	"time"

	"github.com/go-text/typesetting/font"
)

// The size of an A4 page, and the length of a point.
const (
	PageWidth  = 210.0
	PageHeight = 297.0
	point      = 25.4 / 72
)

// Document builds a PDF. It is not safe for concurrent use.
type Document struct {
	// Language is a language tag, for screen readers; "en" at first. RightToLeft is the direction of sentences.
	Language    string
	RightToLeft bool

	title   string
	made    time.Time
	setter  *typesetter
	pages   []*page
	subsets []*subset
	root    *element
	inside  *element // parent of what is drawn next
	marked  bool     // inside of a marked part of the page
}

type page struct {
	content bytes.Buffer
	marks   []*element // the element of each marked part
}

// element is a node of the document's structure, which screen readers follow.
type element struct {
	tag, alt string
	parent   *element
	kids     []kid
	object   int
}

// kid is another element, or a marked part of a page.
type kid struct {
	element    *element
	page, mark int
}

// New returns a document without pages. made is its date.
func New(title string, made time.Time) *Document {
	root := &element{tag: "Document"}
	return &Document{Language: "en", title: title, made: made.UTC(), setter: typesetters.Get().(*typesetter),
		root: root, inside: root}
}

func (d *Document) AddPage() { d.pages = append(d.pages, &page{}) }

func (d *Document) page() *page { return d.pages[len(d.pages)-1] }

// Group puts all that draw draws into an element, for example Table or TR.
func (d *Document) Group(tag string, draw func()) {
	d.within(&element{tag: tag}, draw)
}

func (d *Document) within(e *element, draw func()) {
	e.parent = d.inside
	d.inside.kids = append(d.inside.kids, kid{element: e})
	d.inside = e
	draw()
	d.inside = e.parent
}

// Mark sets the role of what draw draws on the current page: a heading (H1, H2), a paragraph (P), a cell (TH,
// TD), a Figure. alt describes a figure.
func (d *Document) Mark(tag, alt string, draw func()) {
	e := &element{tag: tag, alt: alt}
	d.within(e, func() {
		p := d.page()
		fmt.Fprintf(&p.content, "/%s <</MCID %d>> BDC\n", tag, len(p.marks))
		e.kids = append(e.kids, kid{page: len(d.pages) - 1, mark: len(p.marks)})
		p.marks = append(p.marks, e)
		d.marked = true
		draw()
		d.marked = false
		p.content.WriteString("EMC\n")
	})
}

// ornament draws something that screen readers skip, unless it is part of a figure.
func (d *Document) ornament(operator string, numbers ...float64) {
	content := &d.page().content
	if !d.marked {
		content.WriteString("/Artifact BMC\n")
	}
	var b []byte
	for _, n := range numbers {
		b = append(strconv.AppendFloat(b, n/point, 'f', 2, 64), ' ')
	}
	content.Write(append(append(b, operator...), '\n'))
	if !d.marked {
		content.WriteString("EMC\n")
	}
}

// Fill draws a black rectangle.
func (d *Document) Fill(x, y, width, height float64) {
	d.ornament("re f", x, PageHeight-y, width, -height)
}

// Frame draws the outline of a rectangle in a thin grey line, or a horizontal line if height is 0.
func (d *Document) Frame(x, y, width, height float64) {
	d.ornament("re 0.5 w 0.6 G S", x, PageHeight-y, width, -height)
}

// Draw puts a text on the current page, with its top left corner at x and y. It aligns lines at the right if
// the text or the document runs from right to left.
func (d *Document) Draw(t Text, x, y float64) {
	for i, l := range t.lines {
		left := x
		if t.rightToLeft || d.RightToLeft {
			left += t.Width - l.width
		}
		d.drawLine(t, l, left, y+(float64(i)*leading+baseline)*t.style.Size*point)
	}
}

func (d *Document) drawLine(t Text, l line, x, y float64) {
	content := &d.page().content
	for _, run := range l.runs {
		number, from := d.subsetOf(run.Face, t.style)
		stroke := "0 Tr"
		if t.style.Bold && !from.from.bold {
			stroke = fmt.Sprintf("2 Tr %.2f w 0 G", t.style.Size/40)
		}
		fmt.Fprintf(content, "BT /F%d %g Tf %s 1 0 0 1 %.2f %.2f Tm [", number, t.style.Size*float64(run.Size)/64/em, stroke,
			x/point, (PageHeight-y)/point)
		from.show(content, run, t.source)
		content.WriteString("] TJ ET\n")
		x += float64(run.Advance) / 64 / em * t.style.Size * point
	}
}

// subsetOf returns the document's subset of a font, and its number.
func (d *Document) subsetOf(face *font.Face, style Style) (int, *subset) {
	from := d.setter.fonts(style).typefaceOf(face)
	for i, s := range d.subsets {
		if s.from == from {
			return i, s
		}
	}
	d.subsets = append(d.subsets, newSubset(from, face))
	return len(d.subsets) - 1, d.subsets[len(d.subsets)-1]
}
