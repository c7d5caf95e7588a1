package paper

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	"image/jpeg"
	_ "image/png" // registers the format

	"golang.org/x/image/draw"
	_ "golang.org/x/image/webp" // registers the format

	"ticketrush/internal/exif"
	"ticketrush/stockd/ticket/paper/pdf"
)

// An Image is a picture or logo that NewPicture or NewLogo has prepared for documents and mails.
type Image = pdf.Image

// Limits that bound the memory and time for decoding an image.
const (
	pixelsMax    = 4096 * 3072
	jpegScansMax = 64 // the decoder passes over the whole image for each scan; encoders write about ten
)

// ErrImage reports an image that is damaged or too large to decode.
var ErrImage = errors.New("the image cannot be printed")

// NewPicture reduces a JPEG, PNG or WebP file to about 300 dpi on a ticket. It is slow, so cache the result.
func NewPicture(file []byte) (*Image, error) { return reduceImage(file, 720, 540, 40<<10) }

// NewLogo is like NewPicture, but for the smaller size of a logo.
func NewLogo(file []byte) (*Image, error) { return reduceImage(file, 540, 160, 14<<10) }

// reduceImage fits an image into width × height pixels on white, and lowers the quality until it has at most bytesMax.
func reduceImage(file []byte, width, height float64, bytesMax int) (*Image, error) {
	source, err := decodeImage(file)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrImage, err)
	}
	size := source.Bounds().Size()
	scale := min(1, width/float64(size.X), height/float64(size.Y))
	img := &Image{Width: max(1, int(float64(size.X)*scale+0.5)), Height: max(1, int(float64(size.Y)*scale+0.5))}
	canvas := image.NewRGBA(image.Rect(0, 0, img.Width, img.Height))
	draw.Draw(canvas, canvas.Rect, image.White, image.Point{}, draw.Src)
	draw.BiLinear.Scale(canvas, canvas.Rect, source, source.Bounds(), draw.Over, nil)
	for quality := 90; quality > 0; quality -= 12 {
		var out bytes.Buffer
		if err := jpeg.Encode(&out, canvas, &jpeg.Options{Quality: quality}); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrImage, err)
		}
		if img.JPEG = out.Bytes(); out.Len() <= bytesMax {
			break
		}
	}
	return img, nil
}

func decodeImage(file []byte) (image.Image, error) {
	header, format, err := image.DecodeConfig(bytes.NewReader(file))
	switch pixels := int64(header.Width) * int64(header.Height); {
	case err != nil:
		return nil, err
	case pixels < 1 || pixels > pixelsMax:
		return nil, fmt.Errorf("it has %d × %d pixels; save it about 1600 pixels wide", header.Width, header.Height)
	case format == "jpeg" && bytes.Count(file, []byte{0xff, 0xda}) > jpegScansMax:
		return nil, errors.New("it has too many scans; save it again")
	}
	decoded, _, err := image.Decode(bytes.NewReader(file))
	if err == nil && format == "jpeg" {
		decoded = exif.TurnUpright(decoded, file)
	}
	return decoded, err
}

// fitImage returns the largest size with the image's proportions that fits into width × height; zeros for nil.
func fitImage(img *Image, width, height float64) (float64, float64) {
	if img == nil {
		return 0, 0
	}
	scale := min(width/float64(img.Width), height/float64(img.Height))
	return float64(img.Width) * scale, float64(img.Height) * scale
}
