package pdf

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Colour holds the red, green and blue channels of a colour. The zero value is black.
type Colour [3]uint8

// operators returns the operators that select c for both filling and stroking.
func (c Colour) operators() string {
	return fmt.Sprintf("%.3f %.3f %.3f rg %.3[1]f %.3[2]f %.3[3]f RG", float64(c[0])/255, float64(c[1])/255,
		float64(c[2])/255)
}

// A Box is a rectangle whose corners are rounded if Radius is positive.
type Box struct{ X, Y, Width, Height, Radius float64 }

// path returns the operators that construct the outline of b.
func (b Box) path() string {
	const handle = 0.4477 // from a corner to the Bézier control points of a quarter circle, in radii
	left, right := b.X/point, (b.X+b.Width)/point
	top, bottom := (PageHeight-b.Y)/point, (PageHeight-b.Y-b.Height)/point
	r := min(b.Radius, b.Width/2, b.Height/2) / point
	h := r * handle
	var out strings.Builder
	fmt.Fprintf(&out, "%.2f %.2f m", left+r, top)
	for _, p := range [][8]float64{
		{right - r, top, right - h, top, right, top - h, right, top - r},
		{right, bottom + r, right, bottom + h, right - h, bottom, right - r, bottom},
		{left + r, bottom, left + h, bottom, left, bottom + h, left, bottom + r},
		{left, top - r, left, top - h, left + h, top, left + r, top},
	} {
		fmt.Fprintf(&out, " %.2f %.2f l %.2f %.2f %.2f %.2f %.2f %.2f c", p[0], p[1], p[2], p[3], p[4], p[5], p[6], p[7])
	}
	return out.String() + " h"
}

// FillBox fills b with a colour.
func (d *Document) FillBox(b Box, c Colour) {
	d.drawShape("q " + c.operators() + " " + b.path() + " f Q")
}

// StrokeBox draws the outline of b as a thin line.
func (d *Document) StrokeBox(b Box, c Colour) {
	d.drawShape("q 0.75 w " + c.operators() + " " + b.path() + " S Q")
}

// DashedLine draws a thin, dashed, horizontal line.
func (d *Document) DashedLine(x, y, width float64, c Colour) {
	d.drawShape(fmt.Sprintf("q 0.75 w [3 3] 0 d %s %.2f %.2f m %.2f %.2[3]f l S Q", c.operators(), x/point,
		(PageHeight-y)/point, (x+width)/point))
}

// Clip calls the draw callback and hides the part of its output that is outside b.
func (d *Document) Clip(b Box, draw func()) {
	content := &d.page().content
	content.WriteString("q " + b.path() + " W n\n")
	draw()
	content.WriteString("Q\n")
}

// FillGrid fills cells of a grid in black, as one shape without gaps between its rows. The grid's top left corner is
// at (left, top). The runs callback calls fill for each horizontal run of cells.
func (d *Document) FillGrid(left, top, cellSize float64, runs func(fill func(x, y, length int))) {
	path := fmt.Appendf(nil, "q %.4f 0 0 -%.4[1]f %.2f %.2f cm\n", cellSize/point, left/point, (PageHeight-top)/point)
	runs(func(x, y, length int) {
		for _, n := range [...]int{x, y, length} {
			path = append(strconv.AppendInt(path, int64(n), 10), ' ')
		}
		path = append(path, "1 re\n"...)
	})
	d.drawShape(string(path) + "f Q")
}

// An Image is a JPEG file with three colour channels, and its size in pixels.
type Image struct {
	JPEG          []byte
	Width, Height int
}

// DrawImage draws an image, scaled to b. A document embeds each *Image once, however often it is drawn.
func (d *Document) DrawImage(img *Image, b Box) {
	number := slices.Index(d.images, img)
	if number < 0 {
		number, d.images = len(d.images), append(d.images, img)
	}
	d.drawShape(fmt.Sprintf("q %s W n %.2f 0 0 %.2f %.2f %.2f cm /I%d Do Q", b.path(), b.Width/point, b.Height/point,
		b.X/point, (PageHeight-b.Y-b.Height)/point, number))
}

// image adds an image object and returns its number.
func (w *writer) image(img *Image) int {
	return w.add(fmt.Sprintf("<</Type /XObject /Subtype /Image /Width %d /Height %d /ColorSpace /DeviceRGB "+
		"/BitsPerComponent 8 /Filter /DCTDecode /Length %d>>\nstream\n%s\nendstream",
		img.Width, img.Height, len(img.JPEG), img.JPEG))
}
