package seller

import (
	"bytes"
	"image"
	"image/jpeg"
	"testing"
)

func TestLogoIsTurnedUpright(t *testing.T) {
	t.Parallel()
	var wide bytes.Buffer
	if err := jpeg.Encode(&wide, image.NewGray(image.Rect(0, 0, 64, 16)), nil); err != nil {
		t.Fatal(err)
	}
	const turnRight = "\xff\xd8\xff\xe1\x00\x22Exif\x00\x00MM\x00\x2a\x00\x00\x00\x08\x00\x01" +
		"\x01\x12\x00\x03\x00\x00\x00\x01\x00\x06\x00\x00\x00\x00\x00\x00"
	logo, reason := NewLogo(append([]byte(turnRight), wide.Bytes()[2:]...))
	got, err := jpeg.DecodeConfig(bytes.NewReader(logo))
	if err != nil || got.Width != 16 || got.Height != 64 {
		t.Errorf("got %d × %d pixels, want 16 × 64: %s %v", got.Width, got.Height, reason, err)
	}
}
