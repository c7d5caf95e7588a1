package pdf_test

import (
	"slices"
	"strings"
	"testing"
	"unicode"

	"ticketrush/stockd/ticket/paper/pdf"
)

// FuzzSet checks that wrapping any text into narrow lines loses no printable character.
func FuzzSet(f *testing.F) {
	for _, text := range samples {
		f.Add(text, uint8(20), true)
	}
	f.Add("مُحَمَّد (Jazz) 20:00, 12%", uint8(5), false)
	f.Fuzz(func(t *testing.T, text string, width uint8, bold bool) {
		if len(text) > 400 {
			return
		}
		letters := func(text string) string {
			found := []rune(strings.Map(func(r rune) rune {
				if unicode.IsSpace(r) {
					return -1
				}
				return r
			}, text))
			slices.Sort(found)
			return string(found)
		}
		got, want := letters(renderText(t, text, pdf.Style{Size: 11, Bold: bold}, float64(width)+10)),
			letters(pdf.Printable(text))
		if got != want {
			t.Errorf("%+q is rendered as %+q", want, got)
		}
	})
}
