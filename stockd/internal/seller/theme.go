package seller

import (
	"encoding/hex"
	"math"
	"strings"
)

// contrastMin is the contrast ratio that WCAG 2 level AA requires for text, plus a margin for a button's hover state.
const contrastMin = 4.5 + 0.3

// Theme holds the tones of a brand colour for light and dark pages.
type Theme struct {
	Light Tones `json:"light"`
	Dark  Tones `json:"dark"`
}

// Tones holds colours as #rrggbb. Accent is readable as text on the page's backgrounds, and OnAccent on Accent.
type Tones struct {
	Accent   string `json:"accent"`
	OnAccent string `json:"on_accent"`
	// Fill is the unchanged brand colour, unless it would vanish on the page. Only OnFill is readable on it.
	Fill   string `json:"fill"`
	OnFill string `json:"on_fill"`
}

type rgb [3]byte

var (
	black = rgb{0, 0, 0}
	white = rgb{255, 255, 255}
	// The shop's backgrounds with the least contrast to text, in light and dark mode.
	lightSurface = rgb{0xec, 0xe7, 0xdf}
	darkSurface  = rgb{0x2a, 0x28, 0x34}
)

// fillContrastMin keeps a button's outline visible. Its label, not its outline, must meet contrastMin.
const fillContrastMin = 1.1

// NewTheme derives readable tones from a colour, and reports whether the colour is valid.
func NewTheme(colour string) (Theme, bool) {
	c, ok := parseColour(colour)
	if !ok {
		return Theme{}, false
	}
	return Theme{Light: newTones(c, lightSurface, black), Dark: newTones(c, darkSurface, white)}, true
}

// newTones mixes c with ink, the colour of the page's text, as far as its contrast to the surface requires.
func newTones(c, surface, ink rgb) Tones {
	accent := c.mixUntil(ink, func(m rgb) bool { return contrast(m, surface) >= contrastMin })
	fill := c
	if contrast(surface, ink)/contrast(c, ink) < fillContrastMin { // c is near the surface, or beyond it
		fill = accent
	}
	fill = fill.mixUntil(ink, func(m rgb) bool { return contrast(m, m.textColour()) >= contrastMin })
	return Tones{Accent: accent.String(), OnAccent: accent.textColour().String(), Fill: fill.String(),
		OnFill: fill.textColour().String()}
}

// parseColour parses #rrggbb or #rgb.
func parseColour(text string) (rgb, bool) {
	digits, ok := strings.CutPrefix(text, "#")
	if len(digits) == 3 {
		digits = string([]byte{digits[0], digits[0], digits[1], digits[1], digits[2], digits[2]})
	}
	channels, err := hex.DecodeString(digits)
	if !ok || err != nil || len(channels) != 3 {
		return rgb{}, false
	}
	return rgb(channels), true
}

func (c rgb) String() string { return "#" + hex.EncodeToString(c[:]) }

// mixUntil returns the mixture of c with the least share of other that accept allows.
func (c rgb) mixUntil(other rgb, accept func(rgb) bool) rgb {
	for percent := range 100 {
		var mixed rgb
		for i := range mixed {
			mixed[i] = byte((int(c[i])*(100-percent) + int(other[i])*percent) / 100)
		}
		if accept(mixed) {
			return mixed
		}
	}
	return other
}

// textColour returns black or white, whichever has more contrast to c.
func (c rgb) textColour() rgb {
	if contrast(c, black) > contrast(c, white) {
		return black
	}
	return white
}

// luminance returns the relative luminance, as WCAG 2 defines it.
func (c rgb) luminance() (sum float64) {
	for i, weight := range [3]float64{0.2126, 0.7152, 0.0722} {
		if v := float64(c[i]) / 255; v <= 0.04045 {
			sum += weight * v / 12.92
		} else {
			sum += weight * math.Pow((v+0.055)/1.055, 2.4)
		}
	}
	return sum
}

func contrast(a, b rgb) float64 {
	x, y := a.luminance()+0.05, b.luminance()+0.05
	return max(x, y) / min(x, y)
}
