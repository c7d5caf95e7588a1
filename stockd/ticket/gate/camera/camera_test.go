package camera_test

import (
	"bytes"
	"errors"
	"image"
	"image/color"
	"image/draw"
	"image/jpeg"
	"image/png"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"ticketrush/stockd/ticket/gate/camera"
	"ticketrush/stockd/ticket/paper"
)

// code has the length of a real ticket code.
var code = strings.Repeat("AQHyz9-_", 21)

const (
	width, height = 800, 450 // the frame size that the gate's page sends
	patch         = 25       // side length of the background's squares
)

// scene describes a simulated camera view of a code.
type scene struct {
	module      float64 // pixels
	turn        float64 // degrees
	tilt        float64 // perspective: relative change of scale at the frame's edge
	dark, light float64 // 0 to 255
	x, y        float64 // offset of the code from the frame's centre, in pixels
	blur        float64 // pixels
}

// frame renders the code on a background of random grey squares and adds noise.
func (s scene) frame(t testing.TB, kind paper.Symbology, code string) *image.Gray {
	t.Helper()
	drawn, err := paper.PNG(kind, code)
	if err != nil {
		t.Fatal(err)
	}
	ticket, err := png.Decode(bytes.NewReader(drawn))
	if err != nil {
		t.Fatal(err)
	}
	const pixels = 8 // module size in the ticket image
	g := image.NewGray(image.Rect(0, 0, width, height))
	random := rand.New(rand.NewPCG(1, 2))
	var ground [height/patch + 1][width/patch + 1]float64
	for i := range ground {
		for j := range ground[i] {
			ground[i][j] = random.Float64()
		}
	}
	sin, cos := math.Sincos(s.turn * math.Pi / 180)
	half := float64(ticket.Bounds().Dx()) / 2
	look := func(x, y float64) (float64, bool) {
		dx, dy := x-width/2-s.x, y-height/2-s.y
		scale := pixels / s.module / (1 + s.tilt*dx/(width/2))
		u, v := (dx*cos+dy*sin)*scale+half, (dy*cos-dx*sin)*scale+half
		if u < 0 || v < 0 || u >= 2*half || v >= 2*half {
			return 0, false
		}
		r, _, _, _ := ticket.At(int(u), int(v)).RGBA()
		return float64(r) / 0xffff, true
	}
	for y := range height {
		for x := range width {
			sum := 0.0
			for _, i := range []float64{-0.5, -0.25, 0, 0.25, 0.5} {
				for _, j := range []float64{-0.5, -0.25, 0, 0.25, 0.5} {
					v, inside := look(float64(x)+i*(1+s.blur), float64(y)+j*(1+s.blur))
					if !inside {
						v = ground[y/patch][x/patch]
					}
					sum += v / 25
				}
			}
			v := s.dark + sum*(s.light-s.dark) + random.NormFloat64()*3
			g.SetGray(x, y, color.Gray{Y: uint8(min(max(v, 0), 255))})
		}
	}
	return g
}

func jpegOf(t testing.TB, img image.Image) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := jpeg.Encode(&b, img, &jpeg.Options{Quality: 80}); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func pngOf(t testing.TB, img image.Image) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := png.Encode(&b, img); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestRead(t *testing.T) {
	t.Parallel()
	for name, s := range map[string]scene{
		"straight":           {module: 5, dark: 20, light: 230},
		"turned":             {module: 5, dark: 20, light: 230, turn: 12},
		"on its side":        {module: 4, dark: 20, light: 230, turn: 97},
		"upside down":        {module: 4, dark: 20, light: 230, turn: 184},
		"small":              {module: 3, dark: 20, light: 230, turn: 5},
		"dim":                {module: 5, dark: 10, light: 50, turn: -8},
		"aside":              {module: 4, dark: 20, light: 230, x: 170, y: 40, turn: 4},
		"tilted":             {module: 5, dark: 20, light: 230, tilt: 0.1},
		"at a slant":         {module: 4.5, dark: 20, light: 230, tilt: 0.22, turn: -10},
		"at a slant, turned": {module: 4.5, dark: 20, light: 230, tilt: 0.26, turn: 170},
		"blurred":            {module: 5, dark: 40, light: 200, blur: 2, turn: 3},
	} {
		for _, kind := range []paper.Symbology{paper.QR, paper.Aztec} {
			frame := s.frame(t, kind, code)
			if got, err := camera.Read(jpegOf(t, frame)); err != nil || got != code {
				t.Errorf("%s, %s: %q, %v", kind, name, got, err)
			}
		}
	}
}

func TestReadShortCodes(t *testing.T) {
	t.Parallel()
	for _, kind := range []paper.Symbology{paper.QR, paper.Aztec} {
		frame := scene{module: 6, dark: 20, light: 230, turn: 7}.frame(t, kind, "hello")
		if got, err := camera.Read(pngOf(t, frame)); err != nil || got != "hello" {
			t.Errorf("%s: %q, %v", kind, got, err)
		}
	}
}

// An image tiled with QR finder patterns yields no code, and the search stops early.
func TestReadGivesUpOnManyFinderPatterns(t *testing.T) {
	t.Parallel()
	g := image.NewGray(image.Rect(0, 0, width, height))
	for y := range height {
		for x := range width {
			if d := max(x%18/2-4, 4-x%18/2, y%18/2-4, 4-y%18/2); d == 2 || d == 4 {
				g.SetGray(x, y, color.Gray{Y: 255})
			}
		}
	}
	if got, err := camera.Read(pngOf(t, g)); err != nil || got != "" {
		t.Errorf("%q, %v", got, err)
	}
}

func TestReadRejectsInvalidImages(t *testing.T) {
	t.Parallel()
	whole := jpegOf(t, image.NewGray(image.Rect(0, 0, 100, 100)))
	for name, c := range map[string]struct {
		picture []byte
		want    string
	}{
		"nothing":   {nil, "send a JPEG or PNG"},
		"text":      {[]byte("hello"), "send a JPEG or PNG"},
		"cut short": {whole[:len(whole)-60], "damaged"},
		"huge":      {pngOf(t, image.NewGray(image.Rect(0, 0, 3000, 10))), "3000 × 10 pixels"},
	} {
		got, err := camera.Read(c.picture)
		if !errors.Is(err, camera.ErrFrame) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}

// FuzzRead passes the input to Read both as an image file and as raw greyscale pixels.
func FuzzRead(f *testing.F) {
	for _, kind := range []paper.Symbology{paper.QR, paper.Aztec} {
		frame := scene{module: 3, light: 255}.frame(f, kind, "hello")
		small := image.NewGray(image.Rect(0, 0, 100, 100))
		draw.Draw(small, small.Rect, frame, image.Pt(width/2-50, height/2-50), draw.Src)
		f.Add(small.Pix, uint8(100))
		f.Add(pngOf(f, small), uint8(1))
	}
	f.Fuzz(func(t *testing.T, data []byte, columns uint8) {
		if text, err := camera.Read(data); err != nil && (text != "" || !errors.Is(err, camera.ErrFrame)) {
			t.Errorf("%q, %v", text, err)
		}
		if columns == 0 || len(data) < int(columns) {
			return
		}
		rows := min(len(data)/int(columns), 255)
		picture := &image.Gray{Pix: data, Stride: int(columns), Rect: image.Rect(0, 0, int(columns), rows)}
		if _, err := camera.Read(pngOf(t, picture)); err != nil {
			t.Error(err)
		}
	})
}
