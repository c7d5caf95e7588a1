package pdf

import (
	"bytes"
	"fmt"
	"strconv"
	"time"

	"github.com/go-text/typesetting/font"
)

// The size of an A4 page and of a typographic point, in millimetres.
const (
	PageWidth  = 210.0
	PageHeight = 297.0
	point      = 25.4 / 72
)

// Document builds a PDF. It is not safe for concurrent use.
type Document struct {
	// Language is the language tag for screen readers; the default is "en". RightToLeft sets the document's base
	// direction.
	Language    string
	RightToLeft bool

	title   string
	created time.Time
	setter  *typesetter
	pages   []*page
	subsets []*subset
	images  []*Image
	root    *element
	current *element // parent of the next element
	marked  bool     // inside a marked-content sequence
}

type page struct {
	content bytes.Buffer
	marks   []*element // structure elements by marked-content ID
}

// element is a node of the structure tree, which screen readers follow.
type element struct {
	tag, alt string
	parent   *element
	kids     []kid
	object   int
}

// kid is a child in the structure tree: either an element or a reference to marked content on a page.
type kid struct {
	element    *element
	page, mark int
}

// New returns an empty document with the given title and creation date.
func New(title string, made time.Time) *Document {
	root := &element{tag: "Document"}
	return &Document{Language: "en", title: title, created: made.UTC(), setter: typesetters.Get().(*typesetter),
		root: root, current: root}
}

// AddPage appends a page and makes it the current one.
func (d *Document) AddPage() { d.pages = append(d.pages, &page{}) }

func (d *Document) page() *page { return d.pages[len(d.pages)-1] }

// Group calls the draw callback and nests its output in a PDF structure element such as Table or TR.
func (d *Document) Group(tag string, draw func()) {
	d.within(&element{tag: tag}, draw)
}

func (d *Document) within(e *element, draw func()) {
	e.parent = d.current
	d.current.kids = append(d.current.kids, kid{element: e})
	d.current = e
	draw()
	d.current = e.parent
}

// Mark calls the draw callback and tags its output on the current page for screen readers, as a heading (H1, H2),
// paragraph (P), table cell (TH, TD) or Figure. The alt parameter is a figure's alternative text.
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

// drawShape writes a graphics operator with operands in millimetres. Outside a call of [Document.Mark], the shape is
// tagged as an artifact, which screen readers skip.
func (d *Document) drawShape(operator string, numbers ...float64) {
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
	d.drawShape("re f", x, PageHeight-y, width, -height)
}

// Frame draws the outline of a rectangle in a thin grey line, or a horizontal line if height is 0.
func (d *Document) Frame(x, y, width, height float64) {
	d.drawShape("re 0.5 w 0.6 G S", x, PageHeight-y, width, -height)
}

// Draw draws t on the current page with its top left corner at (x, y). Lines are right-aligned if the text or the
// document is right-to-left.
func (d *Document) Draw(t Text, x, y float64) {
	content := &d.page().content
	content.WriteString("q " + t.style.Colour.operators() + "\n")
	defer content.WriteString("Q\n")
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
		if t.style.Bold && !from.typeface.bold {
			stroke = fmt.Sprintf("2 Tr %.2f w", t.style.Size/40)
		}
		fmt.Fprintf(content, "BT /F%d %g Tf %s 1 0 0 1 %.2f %.2f Tm [", number, t.style.Size*float64(run.Size)/64/em, stroke,
			x/point, (PageHeight-y)/point)
		from.writeRun(content, run, t.source)
		content.WriteString("] TJ ET\n")
		x += float64(run.Advance) / 64 / em * t.style.Size * point
	}
}

// subsetOf returns the index and the subset of a font in this document, creating the subset on first use.
func (d *Document) subsetOf(face *font.Face, style Style) (int, *subset) {
	from := d.setter.fonts(style).typefaceOf(face)
	for i, s := range d.subsets {
		if s.typeface == from {
			return i, s
		}
	}
	d.subsets = append(d.subsets, newSubset(from, face))
	return len(d.subsets) - 1, d.subsets[len(d.subsets)-1]
}
