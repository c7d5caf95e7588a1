package paper_test

import (
	"bytes"
	"compress/zlib"
	"errors"
	"image"
	"image/color"
	"image/png"
	"io"
	"math"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/makiuchi-d/gozxing"
	"github.com/makiuchi-d/gozxing/aztec"
	"github.com/makiuchi-d/gozxing/qrcode"

	"ticketrush/stockd/ticket/paper"
)

// code has the length of a real ticket code.
var code = strings.Repeat("AQHyz9-_", 21)

var kinds = []paper.Symbology{paper.QR, paper.Aztec}

// scan decodes the barcode in an image.
func scan(t *testing.T, kind paper.Symbology, picture image.Image) string {
	t.Helper()
	reader := qrcode.NewQRCodeReader()
	if kind == paper.Aztec {
		reader = aztec.NewAztecReader()
	}
	bitmap, err := gozxing.NewBinaryBitmapFromImage(picture)
	if err != nil {
		t.Fatal(err)
	}
	found, err := reader.Decode(bitmap, nil)
	if err != nil {
		t.Fatalf("the %s code cannot be read: %v", kind, err)
	}
	return found.GetText()
}

// canvas is a white image on which black rectangles are drawn.
type canvas struct {
	*image.Gray
	scale float64
}

func newCanvas(width, height, scale float64) canvas {
	c := canvas{image.NewGray(image.Rect(0, 0, int(width*scale), int(height*scale))), scale}
	for i := range c.Pix {
		c.Pix[i] = 255
	}
	return c
}

func (c canvas) fill(x, y, width, height float64) {
	at := func(v float64) int { return int(math.Round(v * c.scale)) }
	for row := at(y); row < at(y+height); row++ {
		for column := at(x); column < at(x+width); column++ {
			c.SetGray(column, row, color.Gray{})
		}
	}
}

func number(t *testing.T, text string) float64 {
	t.Helper()
	n, err := strconv.ParseFloat(text, 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

var (
	svgBox = regexp.MustCompile(`viewBox="0 0 (\d+) (\d+)"`)
	svgRun = regexp.MustCompile(`M(\d+) (\d+)h(\d+)v1h-\d+z`)
)

// rasterizeSVG draws the barcode SVG in text as an image.
func rasterizeSVG(t *testing.T, text string) image.Image {
	t.Helper()
	box := svgBox.FindStringSubmatch(text)
	if box == nil {
		t.Fatalf("no SVG in %.200s", text)
	}
	c := newCanvas(number(t, box[1]), number(t, box[2]), 5)
	for _, run := range svgRun.FindAllStringSubmatch(text, -1) {
		c.fill(number(t, run[1]), number(t, run[2]), number(t, run[3]), 1)
	}
	return c
}

func TestImagesAreScannable(t *testing.T) {
	t.Parallel()
	for _, kind := range kinds {
		svg, err := paper.SVG(kind, code)
		if err != nil {
			t.Fatal(err)
		}
		if got := scan(t, kind, rasterizeSVG(t, string(svg))); got != code {
			t.Errorf("the SVG of %s decodes to %q", kind, got)
		}
		drawn, err := paper.PNG(kind, code)
		if err != nil {
			t.Fatal(err)
		}
		picture, err := png.Decode(bytes.NewReader(drawn))
		if err != nil {
			t.Fatal(err)
		}
		if got := scan(t, kind, picture); got != code {
			t.Errorf("the PNG of %s decodes to %q", kind, got)
		}
	}
}

func TestUnencodableCodesReturnErrSymbol(t *testing.T) {
	t.Parallel()
	for name, try := range map[string]func() error{
		"too long": func() error { _, err := paper.SVG(paper.QR, strings.Repeat("x", 5000)); return err },
		"empty":    func() error { _, err := paper.PNG(paper.Aztec, ""); return err },
		"no kind":  func() error { _, err := paper.SVG("morse", code); return err },
		"PDF": func() error {
			_, err := paper.Tickets{Kind: paper.QR, Tickets: []paper.Ticket{{Code: strings.Repeat("x", 5000)}}}.PDF(made)
			return err
		},
		"page": func() error {
			_, err := paper.Tickets{Kind: "morse", Tickets: []paper.Ticket{{Code: code}}}.HTML()
			return err
		},
	} {
		if err := try(); !errors.Is(err, paper.ErrSymbol) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

var made = time.Date(2026, 11, 29, 12, 0, 0, 0, time.UTC)

func twoTickets(kind paper.Symbology) paper.Tickets {
	return paper.Tickets{Title: "Žižkov & Ἀθῆναι", Kind: kind,
		PDFAt: "/v1/orders/ord_1/tickets.pdf", Tickets: []paper.Ticket{
			{ID: "tkt_1", Event: "Žižkov & Ἀθῆναι <live>", Venue: "Grand Hall", When: "Saturday, 12 December 2026, 19:30 CET",
				Seat: "Row 12, seat 7", Section: "North", Type: "adult", Holder: "Łukasz Đorđević", Code: code},
			{ID: "tkt_2", Event: "Žižkov & Ἀθῆναι <live>", Seat: "Row 12, seat 8", Holder: "山田太郎",
				Note: "Give a name first.", Code: code[8:]},
		}}
}

func TestHTMLHasScannableCodes(t *testing.T) {
	t.Parallel()
	for _, kind := range kinds {
		page, err := twoTickets(kind).HTML()
		if err != nil {
			t.Fatal(err)
		}
		text := string(page)
		for _, want := range []string{`<html lang="en"`, "Žižkov &amp; Ἀθῆναι &lt;live&gt;", "Łukasz Đorđević", "山田太郎",
			"@media print", "Give a name first.", `href="/v1/orders/ord_1/tickets.pdf"`,
			`aria-label="North · Row 12, seat 7"`} {
			if !strings.Contains(text, want) {
				t.Errorf("the page lacks %q", want)
			}
		}
		if strings.Contains(text, "<script") || strings.Contains(text, "ZgotmplZ") {
			t.Error("the page has a script, or a value that the template rejected")
		}
		codes := strings.Split(text, "<svg ")[1:]
		if len(codes) != 2 {
			t.Fatalf("%d codes", len(codes))
		}
		for i, want := range []string{code, code[8:]} {
			if got := scan(t, kind, rasterizeSVG(t, codes[i])); got != want {
				t.Errorf("code %d of the page decodes to %q", i+1, got)
			}
		}
	}
	page, err := paper.Tickets{Title: "none", Kind: paper.QR}.HTML()
	if err != nil || !strings.Contains(string(page), "has no tickets to print.") {
		t.Errorf("%v %s", err, page)
	}
}

var (
	pdfStream = regexp.MustCompile(`(?s)stream\r?\n(.*?)\r?\nendstream`)
	pdfRect   = regexp.MustCompile(`(?m)^(\d+) (\d+) (\d+) 1 re$`)
	pdfGrid   = regexp.MustCompile(`(?m)^q ([\d.]+) 0 0 -[\d.]+ ([\d.]+) ([\d.]+) cm$`)
)

// cropped returns the drawn area with a margin, because the Aztec reader expects a centred code.
func (c canvas) cropped() image.Image {
	box := image.Rectangle{}
	for y := range c.Rect.Dy() {
		for x := range c.Rect.Dx() {
			if c.GrayAt(x, y).Y == 0 {
				box = box.Union(image.Rect(x, y, x+1, y+1))
			}
		}
	}
	return c.SubImage(box.Inset(-30))
}

// rasterizePDF draws the code of each page as an image, at 4 pixels per point.
func rasterizePDF(t *testing.T, document []byte) (pages []image.Image) {
	t.Helper()
	for _, stream := range pdfStream.FindAllSubmatch(document, -1) {
		r, err := zlib.NewReader(bytes.NewReader(stream[1]))
		if err != nil {
			continue // page content is always compressed
		}
		text, err := io.ReadAll(r)
		if err != nil {
			continue
		}
		found := pdfRect.FindAllSubmatch(text, -1)
		if len(found) == 0 {
			continue
		}
		c := newCanvas(596, 842, 4)
		grid := pdfGrid.FindStringSubmatch(string(text))
		cell, left, top := number(t, grid[1]), number(t, grid[2]), 842-number(t, grid[3])
		for _, m := range found {
			c.fill(left+cell*number(t, string(m[1])), top+cell*number(t, string(m[2])), cell*number(t, string(m[3])), cell)
		}
		pages = append(pages, c.cropped())
	}
	return pages
}

func TestPDFHasScannableCodes(t *testing.T) {
	t.Parallel()
	for _, kind := range kinds {
		document, err := twoTickets(kind).PDF(made)
		if err != nil {
			t.Fatal(err)
		}
		pages := rasterizePDF(t, document)
		if len(pages) != 2 {
			t.Fatalf("%d pages with a code", len(pages))
		}
		for i, want := range []string{code, code[8:]} {
			if got := scan(t, kind, pages[i]); got != want {
				t.Errorf("page %d decodes to %q", i+1, got)
			}
		}
		if again, err := twoTickets(kind).PDF(made); err != nil || !bytes.Equal(document, again) {
			t.Errorf("the PDF is not deterministic: %v", err)
		}
		if !bytes.Contains(document, []byte("DejaVuSans")) && !bytes.Contains(document, []byte("utf8dejavu")) {
			t.Error("the PDF does not embed its font")
		}
	}
}
