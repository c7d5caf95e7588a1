// Package camera decodes the QR or Aztec code in a camera frame, for browsers that have no barcode detector.
package camera

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	"image/draw"
	_ "image/jpeg" // frames are JPEG or PNG
	_ "image/png"

	"github.com/makiuchi-d/gozxing"
)

// sideMax is the maximum width and height of a frame in pixels. The gate's page sends frames of 800.
const sideMax = 2048

// ErrFrame reports a frame that is not an acceptable image.
var ErrFrame = errors.New("the frame cannot be read")

// Read returns the text of the QR or Aztec code in a JPEG or PNG image, or "" if it finds none. The error wraps
// ErrFrame if the image is corrupt, too large or in another format.
func Read(data []byte) (text string, err error) {
	defer func() {
		if r := recover(); r != nil {
			text, err = "", fmt.Errorf("%w: %v", ErrFrame, r)
		}
	}()
	config, _, err := image.DecodeConfig(bytes.NewReader(data))
	if err != nil {
		return "", fmt.Errorf("%w: send a JPEG or PNG: %w", ErrFrame, err)
	}
	if config.Width > sideMax || config.Height > sideMax {
		return "", fmt.Errorf("%w: it has %d × %d pixels; send %d a side at most",
			ErrFrame, config.Width, config.Height, sideMax)
	}
	img, _, err := image.Decode(bytes.NewReader(data))
	if err != nil {
		return "", fmt.Errorf("%w: it is damaged: %w", ErrFrame, err)
	}
	g := toGray(img)
	width, height := g.Rect.Dx(), g.Rect.Dy()
	light, err := gozxing.NewPlanarYUVLuminanceSource(g.Pix, g.Stride, height, 0, 0, width, height, false)
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrFrame, err)
	}
	bitmap, err := gozxing.NewBinaryBitmap(gozxing.NewHybridBinarizer(light))
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrFrame, err)
	}
	if text = recoverRead(func() string { return readQR(g, bitmap) }); text != "" {
		return text, nil
	}
	return recoverRead(func() string { return readAztec(g, bitmap) }), nil
}

// toGray converts an image to greyscale. It reuses the image's luminance plane if there is one.
func toGray(img image.Image) *image.Gray {
	switch p := img.(type) {
	case *image.Gray:
		return p
	case *image.YCbCr:
		return &image.Gray{Pix: p.Y, Stride: p.YStride, Rect: p.Rect}
	}
	g := image.NewGray(img.Bounds())
	draw.Draw(g, g.Rect, img, img.Bounds().Min, draw.Src)
	return g
}

// recoverRead calls a barcode decoder and returns "" if it panics, as gozxing does on some images without a code.
func recoverRead(read func() string) (text string) {
	defer func() {
		if recover() != nil {
			text = ""
		}
	}()
	return read()
}
