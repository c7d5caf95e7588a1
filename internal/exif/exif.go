// Package exif applies the orientation tag of a JPEG file. Phones store photos sideways, and browsers turn them by
// this tag.
package exif

import (
	"bytes"
	"encoding/binary"
	"image"
	"image/color"
)

// readOrientation returns the Exif orientation of a JPEG file, 1 to 8, or 1 if it has none.
func readOrientation(file []byte) int {
	const orientationTag, entrySize = 0x0112, 12
	_, tiff, _ := bytes.Cut(file, []byte("Exif\x00\x00"))
	if len(tiff) < 8 {
		return 1
	}
	var order binary.ByteOrder = binary.BigEndian
	if tiff[0] == 'I' {
		order = binary.LittleEndian
	}
	directory := tiff[min(uint64(order.Uint32(tiff[4:])), uint64(len(tiff)-2)):]
	entries := directory[2:]
	for n := order.Uint16(directory); n > 0 && len(entries) >= entrySize; n, entries = n-1, entries[entrySize:] {
		if value := order.Uint16(entries[8:]); order.Uint16(entries) == orientationTag && value >= 1 && value <= 8 {
			return int(value)
		}
	}
	return 1
}

// TurnUpright applies the orientation of a JPEG file to the image that was decoded from it.
func TurnUpright(img image.Image, file []byte) image.Image {
	orientation := readOrientation(file)
	if orientation == 1 {
		return img
	}
	return turnedImage{Image: img, transpose: orientation >= 5,
		flipX: orientation == 2 || orientation == 3 || orientation == 7 || orientation == 8,
		flipY: orientation == 3 || orientation == 4 || orientation == 6 || orientation == 7}
}

// turnedImage is a view of an image that is first mirrored, and then transposed.
type turnedImage struct {
	image.Image
	flipX, flipY, transpose bool
}

func (t turnedImage) Bounds() image.Rectangle {
	b := t.Image.Bounds()
	if t.transpose {
		return image.Rect(0, 0, b.Dy(), b.Dx())
	}
	return b
}

func (t turnedImage) At(x, y int) color.Color {
	if t.transpose {
		x, y = y, x
	}
	size := t.Image.Bounds().Size()
	if t.flipX {
		x = size.X - 1 - x
	}
	if t.flipY {
		y = size.Y - 1 - y
	}
	return t.Image.At(x, y)
}
