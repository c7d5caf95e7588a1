package events

import (
	"bytes"
	"encoding/base64"
	"image"
	"image/jpeg"
	"strings"
	"testing"

	"ticketrush/stockd/internal/rest/problem"
)

func TestPictureDimensionsAreLimited(t *testing.T) {
	var wide bytes.Buffer
	if err := jpeg.Encode(&wide, image.NewGray(image.Rect(0, 0, 20_000, 1)), nil); err != nil {
		t.Fatal(err)
	}
	const png, riff = "\x89PNG\r\n\x1a\n\x00\x00\x00\x0dIHDR", "RIFF\x20\x00\x00\x00WEBP"
	for _, c := range []struct{ file, want string }{
		{png + "\x00\x00\x17\x70\x00\x00\x0f\xa0", ""}, // 6000 × 4000
		{png + "\x00\x00\x27\x10\x00\x00\x27\x10", "10000 × 10000"},
		{png + "\xff\xff\xff\xff\xff\xff\xff\xff", "4294967295 × 4294967295"},
		{riff + "VP8X\x0a\x00\x00\x00\x00\x00\x00\x00\xff\xff\xff\x01\x00\x00", "16777216 × 2"},
		{riff + "VP8L\x05\x00\x00\x00\x2f\xff\xff\xff\x0f\x00", "16384 × 16384"},
		{wide.String(), "20000 × 1"},
	} {
		var f problem.FieldErrors
		readPicture("data:image/png;base64,"+base64.StdEncoding.EncodeToString([]byte(c.file)), &f)
		if (len(f) == 0) != (c.want == "") || len(f) > 0 && !strings.Contains(f[0].Detail, c.want) {
			t.Errorf("%.30q: %v, want %q", c.file, f, c.want)
		}
	}
}
