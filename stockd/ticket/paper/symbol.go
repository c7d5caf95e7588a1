package paper

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"strconv"

	"github.com/boombuler/barcode/aztec"
	"github.com/makiuchi-d/gozxing"
	"github.com/makiuchi-d/gozxing/qrcode/decoder"
	"github.com/makiuchi-d/gozxing/qrcode/encoder"
)

// Symbology is a two-dimensional barcode format.
type Symbology string

// The supported symbologies. Every scanner reads QR. Aztec is smaller, needs no quiet zone, and is common on rail and
// airline tickets.
const (
	QR    Symbology = "qr"
	Aztec Symbology = "aztec"
)

// ErrSymbol reports a code that is empty or too long for the symbology, or an unknown symbology.
var ErrSymbol = errors.New("the code cannot be drawn")

const (
	// quietModules is the width of the quiet zone in modules. QR requires four (ISO/IEC 18004). Aztec requires none but
	// gets the same, so that it works on any background.
	quietModules = 4
	// aztecCorrectionPercent is the minimum error correction of an Aztec code, as recommended by ISO/IEC 24778.
	aztecCorrectionPercent = 23
	// modulePixels is the size of a module in a PNG, large enough for phone screens and print.
	modulePixels = 8
)

// symbol is a barcode of side × side modules, excluding the quiet zone.
type symbol struct {
	side int
	dark func(x, y int) bool
}

func encode(kind Symbology, code string) (s symbol, err error) {
	switch {
	case code == "":
		err = errors.New("it is empty")
	case kind == QR:
		s, err = encodeQR(code)
	case kind == Aztec:
		s, err = encodeAztec(code)
	default:
		err = fmt.Errorf("unknown symbology %q; use qr or aztec", kind)
	}
	if err != nil {
		return symbol{}, fmt.Errorf("%w: %w", ErrSymbol, err)
	}
	return s, nil
}

// qrMask selects one of the eight masks that every scanner reads. Trying them all takes three quarters of the encoding
// time, and gains nothing for a signed code, whose modules are random under any mask.
var qrMask = map[gozxing.EncodeHintType]any{gozxing.EncodeHintType_QR_MASK_PATTERN: 2}

// encodeQR encodes a ticket code as a QR symbol. It uses gozxing, which is three times as fast as the library that
// encodeAztec uses. Speed matters because each buyer's page loads one code per ticket while the sale is still running.
func encodeQR(code string) (symbol, error) {
	drawn, err := encoder.Encoder_encode(code, decoder.ErrorCorrectionLevel_M, qrMask)
	if err != nil {
		return symbol{}, err
	}
	matrix := drawn.GetMatrix()
	return symbol{matrix.GetWidth(), func(x, y int) bool { return matrix.Get(x, y) == 1 }}, nil
}

func encodeAztec(code string) (symbol, error) {
	drawn, err := aztec.Encode([]byte(code), aztecCorrectionPercent, 0)
	if err != nil {
		return symbol{}, err
	}
	return symbol{drawn.Bounds().Dx(), func(x, y int) bool {
		r, _, _, _ := drawn.At(x, y).RGBA()
		return r == 0
	}}, nil
}

// runs calls draw for each horizontal run of dark modules. The coordinates exclude the quiet zone.
func (s symbol) runs(draw func(x, y, length int)) {
	for y := range s.side {
		for x := 0; x < s.side; x++ {
			length := 0
			for x+length < s.side && s.dark(x+length, y) {
				length++
			}
			if length > 0 {
				draw(x, y, length)
				x += length
			}
		}
	}
}

// SVG renders a code as an SVG image with one unit per module. It returns ErrSymbol if the code cannot be encoded.
func SVG(kind Symbology, code string) ([]byte, error) {
	s, err := encode(kind, code)
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	size := s.side + 2*quietModules
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" shape-rendering="crispEdges" `+
		`role="img" aria-label="Ticket code">`, size, size)
	fmt.Fprintf(&b, `<path fill="#fff" d="M0 0h%dv%dH0z"/><path fill="#000" d="`, size, size)
	b.Grow(4 * s.side * s.side)
	svg := b.Bytes()
	add := func(text string, n int) { svg = strconv.AppendInt(append(svg, text...), int64(n), 10) }
	s.runs(func(x, y, length int) {
		add("M", x+quietModules)
		add(" ", y+quietModules)
		add("h", length)
		add("v1h-", length)
		svg = append(svg, 'z')
	})
	return append(svg, `"/></svg>`...), nil
}

// PNG renders a code as a black-on-white PNG image. It returns ErrSymbol if the code cannot be encoded.
func PNG(kind Symbology, code string) ([]byte, error) {
	s, err := encode(kind, code)
	if err != nil {
		return nil, err
	}
	size := (s.side + 2*quietModules) * modulePixels
	img := image.NewPaletted(image.Rect(0, 0, size, size), color.Palette{color.White, color.Black})
	s.runs(func(x, y, length int) {
		left, top := (x+quietModules)*modulePixels, (y+quietModules)*modulePixels
		for row := top; row < top+modulePixels; row++ {
			for column := left; column < left+length*modulePixels; column++ {
				img.SetColorIndex(column, row, 1)
			}
		}
	})
	var b bytes.Buffer
	if err := png.Encode(&b, img); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}
