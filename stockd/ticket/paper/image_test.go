package paper_test

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	"image/color"
	"image/jpeg"
	"image/png"
	"math/rand/v2"
	"strings"
	"testing"

	"ticketrush/stockd/ticket/paper"
)

// noisyPNG returns an image that compresses badly. Its upper left quarter is transparent.
func noisyPNG(t testing.TB, width, height int) []byte {
	t.Helper()
	img, random := image.NewNRGBA(image.Rect(0, 0, width, height)), rand.New(rand.NewPCG(1, 2))
	for y := range height {
		for x := range width {
			if x >= width/2 || y >= height/2 {
				img.SetNRGBA(x, y, color.NRGBA{uint8(random.Uint32()), uint8(x), uint8(y), 255})
			}
		}
	}
	var out bytes.Buffer
	if err := (&png.Encoder{CompressionLevel: png.NoCompression}).Encode(&out, img); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func isWhiteAt(t *testing.T, img *paper.Image, x, y int) bool {
	t.Helper()
	decoded, err := jpeg.Decode(bytes.NewReader(img.JPEG))
	if err != nil {
		t.Fatal(err)
	}
	return color.GrayModel.Convert(decoded.At(x, y)).(color.Gray).Y > 240
}

func TestPictureIsReducedOntoWhite(t *testing.T) {
	t.Parallel()
	img, err := paper.NewPicture(noisyPNG(t, 900, 450))
	if err != nil {
		t.Fatal(err)
	}
	if img.Width != 720 || img.Height != 360 || len(img.JPEG) > 40<<10 || !isWhiteAt(t, img, 20, 20) {
		t.Errorf("%d × %d pixels in %d bytes", img.Width, img.Height, len(img.JPEG))
	}
}

func TestPhotoIsTurnedUpright(t *testing.T) {
	t.Parallel()
	photo, err := paper.NewPicture(noisyPNG(t, 128, 64))
	if err != nil {
		t.Fatal(err)
	}
	const turnRight = "\xff\xd8\xff\xe1\x00\x22Exif\x00\x00MM\x00\x2a\x00\x00\x00\x08\x00\x01" +
		"\x01\x12\x00\x03\x00\x00\x00\x01\x00\x06\x00\x00\x00\x00\x00\x00"
	img, err := paper.NewPicture(append([]byte(turnRight), photo.JPEG[2:]...))
	if err != nil {
		t.Fatal(err)
	}
	if img.Width != 64 || img.Height != 128 || !isWhiteAt(t, img, 56, 8) || isWhiteAt(t, img, 8, 8) {
		t.Errorf("the photo has %d × %d pixels, or its white quarter is not at the upper right", img.Width, img.Height)
	}
}

func TestBadImagesAreRejected(t *testing.T) {
	t.Parallel()
	var huge bytes.Buffer
	if err := png.Encode(&huge, image.NewPaletted(image.Rect(0, 0, 4096, 3073), color.Palette{color.Black})); err != nil {
		t.Fatal(err)
	}
	for name, file := range map[string][]byte{"empty": nil, "truncated": noisyPNG(t, 9, 9)[:60], "huge": huge.Bytes()} {
		if _, err := paper.NewPicture(file); !errors.Is(err, paper.ErrImage) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// brandedTickets returns n tickets with a seller, a logo and a picture.
func brandedTickets(t testing.TB, n int) paper.Tickets {
	t.Helper()
	picture, err := paper.NewPicture(noisyPNG(t, 720, 480))
	logo, logoErr := paper.NewLogo(noisyPNG(t, 300, 100))
	if err := errors.Join(err, logoErr); err != nil {
		t.Fatal(err)
	}
	doc := twentyTickets()
	first := doc.Tickets[0]
	doc.Tickets, doc.Picture = nil, picture
	doc.Seller = paper.Seller{Name: "Club <GmbH>", Address: "Quay 1\nHamburg", Colour: "#123456", Logo: logo}
	for i := range n {
		first.Seat, first.Price = fmt.Sprintf("Row 12, seat %d", i), "€32.10"
		doc.Tickets = append(doc.Tickets, first)
	}
	return doc
}

func TestImagesAreEmbeddedOnce(t *testing.T) {
	t.Parallel()
	doc := brandedTickets(t, 3)
	document, err := doc.PDF(made)
	page, pageErr := doc.HTML()
	if err := errors.Join(err, pageErr); err != nil {
		t.Fatal(err)
	}
	if n := bytes.Count(document, []byte("/DCTDecode")); n != 2 || bytes.Count(page, []byte("data:image/jpeg")) != 2 {
		t.Errorf("the PDF has %d images, or the page does not have two", n)
	}
	if !strings.Contains(string(page), "Club &lt;GmbH&gt;") {
		t.Error("the page lacks the seller's escaped name")
	}
	if got := scan(t, paper.QR, rasterizePDF(t, document)[2]); got != code {
		t.Errorf("the code decodes to %q", got)
	}
}
