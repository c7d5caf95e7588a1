package seller

import (
	"bytes"
	"fmt"
	"image"
	"image/jpeg"
	"image/png"
	"io"
	"net/http"

	"golang.org/x/image/draw"
	"golang.org/x/image/webp"

	"ticketrush/internal/exif"
)

// Limits of an uploaded logo. The pixel limits bound the memory for decoding it.
const (
	LogoBytesMax  = 1 << 20
	logoSideMax   = 4096
	logoPixelsMax = 10_000_000
	// The decoder passes over the whole image for each scan of a progressive JPEG. Encoders write about ten.
	jpegScansMax = 64
)

// The size to which a larger logo is reduced. It gives 300 dpi on a printed ticket.
const (
	logoWidth  = 720
	logoHeight = 240
)

type imageFormat struct {
	decodeConfig func(io.Reader) (image.Config, error)
	decode       func(io.Reader) (image.Image, error)
}

var logoFormats = map[string]imageFormat{
	"image/png":  {png.DecodeConfig, png.Decode},
	"image/jpeg": {jpeg.DecodeConfig, jpeg.Decode},
	"image/webp": {webp.DecodeConfig, webp.Decode},
}

// NewLogo decodes a PNG, JPEG or WebP file, reduces it and encodes it again, so that only its pixels reach pages, mails
// and PDFs. If it rejects the file, it returns the reason as a message for the organiser.
func NewLogo(file []byte) (logo Logo, reason string) {
	source, reason := decodeLogo(file)
	if reason != "" {
		return nil, reason
	}
	size := source.Bounds().Size()
	scale := min(1, logoWidth/float64(size.X), logoHeight/float64(size.Y))
	reduced := image.NewNRGBA(image.Rect(0, 0, max(1, int(float64(size.X)*scale+0.5)),
		max(1, int(float64(size.Y)*scale+0.5))))
	draw.CatmullRom.Scale(reduced, reduced.Bounds(), source, source.Bounds(), draw.Src, nil)

	// The encoders fail only for an empty or huge image, or if the writer fails.
	var out bytes.Buffer
	if Logo(file).MediaType() == "image/jpeg" {
		_ = jpeg.Encode(&out, reduced, &jpeg.Options{Quality: 92})
	} else {
		_ = (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&out, reduced)
	}
	return out.Bytes(), ""
}

func decodeLogo(file []byte) (_ image.Image, reason string) {
	const damaged = "The image is damaged, animated or in a rare variant of its format. Export it again as a PNG."
	mediaType := http.DetectContentType(file)
	format, known := logoFormats[mediaType]
	switch {
	case len(file) > LogoBytesMax:
		return nil, fmt.Sprintf("The logo has %d kB; the limit is %d kB. Export it about %d pixels wide.",
			(len(file)+1023)>>10, LogoBytesMax>>10, logoWidth)
	case !known && bytes.Contains(file, []byte("<svg")):
		return nil, "An SVG file can contain scripts, and mail programs do not show it. Export the logo as a PNG."
	case !known:
		return nil, "The file is not a PNG, JPEG or WebP image. Export the logo in one of these formats."
	case mediaType == "image/jpeg" && bytes.Count(file, []byte{0xff, 0xda}) > jpegScansMax:
		return nil, damaged
	}
	header, err := format.decodeConfig(bytes.NewReader(file))
	if err != nil || min(header.Width, header.Height) < 1 {
		return nil, damaged
	}
	if max(header.Width, header.Height) > logoSideMax || header.Width*header.Height > logoPixelsMax {
		return nil, fmt.Sprintf("The logo has %d × %d pixels; the limits are %d per side and %d million in total. "+
			"Export it about %d pixels wide.", header.Width, header.Height, logoSideMax, logoPixelsMax/1_000_000, logoWidth)
	}
	decoded, err := format.decode(bytes.NewReader(file))
	if err != nil {
		return nil, damaged
	}
	if mediaType == "image/jpeg" {
		decoded = exif.TurnUpright(decoded, file)
	}
	return decoded, ""
}
