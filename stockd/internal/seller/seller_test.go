package seller

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"
	"image"
	"image/color"
	"image/jpeg"
	"image/png"
	"strings"
	"testing"

	"ticketrush/stockd/ticket/paper"
)

func TestValidateRejectsWithReason(t *testing.T) {
	t.Parallel()
	link := func(url string) Details { return Details{Pages: Pages{Terms: Page{URL: url}}} }
	for _, c := range []struct {
		in            Details
		field, reason string
	}{
		{Details{Name: " \u200b "}, "name", "legal name"},
		{Details{Name: strings.Repeat("é", nameMax+1)}, "name", "201 characters"},
		{Details{Name: "pay@bank.example"}, "sender_name", "Enter a sender name"},
		{Details{Address: strings.Repeat("line\r\n", 9)}, "address", "9 lines"},
		{Details{Email: "Ada <ada@example.org>"}, "email", "one e-mail address"},
		{Details{Email: "ada@example"}, "email", "one e-mail address"},
		{Details{SenderName: "Club\r\nBcc: all"}, "sender_name", "line break"},
		{Details{SenderName: "Club\u2028Night"}, "sender_name", "line break"},
		{Details{SenderName: "Bank <pay>"}, "sender_name", "another address"},
		{Details{SenderName: "pay\uff20bank.example"}, "sender_name", "another address"},
		{Details{SenderName: "=?utf-8?q?=40?="}, "sender_name", "another address"},
		{Details{Colour: "red"}, "colour", "hex colour"},
		{Details{Colour: "#fff;top:0"}, "colour", "hex colour"},
		{Details{Colour: "#11223344"}, "colour", "hex colour"},
		{Details{ConsentRequired: true}, "consent_required", "no terms"},
		{link("javascript:alert(1)"), "terms/url", "https://"},
		{link("data:text/html,x"), "terms/url", "https://"},
		{link("http://example.org"), "terms/url", "https://"},
		{link("https:///terms"), "terms/url", "not a valid"},
		{link("https://example.org/a\nb"), "terms/url", "not a valid"},
		{link("https://bank.example@example.org"), "terms/url", "user name"},
		{Details{Pages: Pages{Privacy: Page{Text: "a", URL: "https://example.org"}}}, "privacy", "not both"},
		{Details{Pages: Pages{Imprint: Page{Text: "http://example.org"}}}, "imprint/text", "as a link"},
		{Details{Pages: Pages{Imprint: Page{Text: strings.Repeat("a", pageMax+1)}}}, "imprint/text", "limit is 100000"},
	} {
		if c.in.Name == "" {
			c.in.Name = "Club"
		}
		if _, errs := Validate(c.in); len(errs) != 1 || errs[0].Field != c.field ||
			!strings.Contains(errs[0].Reason, c.reason) {
			t.Errorf("want %s: %s, got %v", c.field, c.reason, errs)
		}
	}
}

func TestValidateNormalizesPastedText(t *testing.T) {
	t.Parallel()
	got, errs := Validate(Details{Name: "\ufeff Cafe\u0301\u00a0 Ltd\u202e\r\n", Address: "1 Road \r\n\r\nTown",
		Colour: " #A1c ", Pages: Pages{Privacy: Page{URL: " HTTPS://example.org/P "},
			Terms: Page{Text: "One \r\n\uf0b7\tTi\u00adckets\vTwo\r\n\r\n\u00a0\r\n\r\n<b>Three</b>\x07\f"}}})
	want := Details{Name: "Café Ltd", Address: "1 Road\nTown", Colour: "#aa11cc", Pages: Pages{
		Privacy: Page{URL: "https://example.org/P"}, Terms: Page{Text: "One\n• Tickets\nTwo\n\n<b>Three</b>"}}}
	if got != want || errs != nil {
		t.Errorf("got %#v, %v", got, errs)
	}
}

func TestThemeIsReadableForEveryColour(t *testing.T) {
	t.Parallel()
	if got := contrast(rgb{0x76, 0x76, 0x76}, white); got < 4.54 || got > 4.55 {
		t.Fatalf("#767676 on white has the contrast %f, want 4.54", got)
	}
	for n := range 1 << 12 {
		colour := rgb{byte(n>>8) * 17, byte(n>>4&15) * 17, byte(n&15) * 17}.String()
		theme, _ := NewTheme(colour)
		light, dark := theme.Light, theme.Dark
		for _, pair := range [][2]string{{light.Accent, "#ffffff"}, {light.Accent, "#ece7df"}, {dark.Accent, "#121118"},
			{dark.Accent, "#2a2834"}, {light.Accent, light.OnAccent}, {dark.Accent, dark.OnAccent},
			{light.Fill, light.OnFill}, {dark.Fill, dark.OnFill}} {
			a, _ := parseColour(pair[0])
			if b, _ := parseColour(pair[1]); contrast(a, b) < 4.5 {
				t.Fatalf("%s: %v have the contrast %.2f", colour, pair, contrast(a, b))
			}
		}
	}
	for colour, want := range map[string][2]bool{"#ffd400": {true, true}, "#ffffff": {false, true},
		"#000000": {true, false}} {
		if theme, _ := NewTheme(colour); [2]bool{theme.Light.Fill == colour, theme.Dark.Fill == colour} != want {
			t.Errorf("%s must be a button's colour exactly where it is visible: %+v", colour, theme)
		}
	}
	if theme, _ := NewTheme("#0b3d91"); theme.Light.Accent != "#0b3d91" || theme.Light.Fill != "#0b3d91" {
		t.Errorf("a readable colour was changed: %+v", theme.Light)
	}
}

func pngFile(t *testing.T, m image.Image) []byte {
	t.Helper()
	var file bytes.Buffer
	if err := png.Encode(&file, m); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

func TestNewLogoReencodes(t *testing.T) {
	t.Parallel()
	var photo bytes.Buffer
	if err := jpeg.Encode(&photo, image.NewGray(image.Rect(0, 0, 300, 480)), nil); err != nil {
		t.Fatal(err)
	}
	webp, _ := base64.StdEncoding.DecodeString("UklGRhoAAABXRUJQVlA4TA0AAAAvAAAAEAcQERGIiP4HAA==")
	for name, c := range map[string]struct {
		file []byte
		want image.Config
		kind string
	}{
		"16-bit PNG": {append(pngFile(t, image.NewNRGBA64(image.Rect(0, 0, 1440, 100))), "<script>"...),
			image.Config{ColorModel: color.NRGBAModel, Width: 720, Height: 50}, "png"},
		"grey JPEG": {photo.Bytes(), image.Config{ColorModel: color.YCbCrModel, Width: 150, Height: 240}, "jpeg"},
		"widest PNG": {pngFile(t, image.NewGray(image.Rect(0, 0, logoSideMax, 1))),
			image.Config{ColorModel: color.RGBAModel, Width: 720, Height: 1}, "png"},
		"WebP": {webp, image.Config{ColorModel: color.NRGBAModel, Width: 1, Height: 1}, "png"},
	} {
		logo, reason := NewLogo(c.file)
		got, kind, err := image.DecodeConfig(bytes.NewReader(logo))
		if err != nil || got != c.want || kind != c.kind || bytes.Contains(logo, []byte("<script>")) {
			t.Errorf("%s became %s of %d × %d: %s %v", name, kind, got.Width, got.Height, reason, err)
		}
		if _, err := paper.NewLogo(logo); err != nil {
			t.Errorf("tickets would omit the %s: %v", name, err)
		}
	}
}

func TestNewLogoRejectsWithReason(t *testing.T) {
	t.Parallel()
	small := pngFile(t, image.NewGray(image.Rect(0, 0, 64, 64)))
	declaring := func(width, height uint32) []byte {
		file := bytes.Clone(small)
		binary.BigEndian.PutUint32(file[16:], width)
		binary.BigEndian.PutUint32(file[20:], height)
		binary.BigEndian.PutUint32(file[29:], crc32.ChecksumIEEE(file[12:29]))
		return file
	}
	for want, file := range map[string][]byte{
		"An SVG file":          []byte(`<?xml version="1.0"?><svg onload="alert(1)"/>`),
		"not a PNG, JPEG":      []byte("GIF89a"),
		"damaged":              small[:len(small)-20],
		"limit is 1024 kB":     append(bytes.Clone(small), make([]byte, LogoBytesMax)...),
		"50000 × 50000 pixels": declaring(50_000, 50_000),
		"4000 × 4000 pixels":   declaring(4000, 4000),
	} {
		if logo, reason := NewLogo(file); logo != nil || !strings.Contains(reason, want) {
			t.Errorf("want %q, got %q", want, reason)
		}
	}
}
