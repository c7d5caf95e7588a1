package pdf_test

import (
	"math"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/unicode/norm"

	"ticketrush/stockd/ticket/paper/pdf"
	"ticketrush/stockd/ticket/paper/pdftest"
)

var (
	made   = time.Date(2026, 11, 29, 12, 0, 0, 0, time.UTC)
	styles = []pdf.Style{{Size: 11}, {Size: 20, Bold: true}}
)

// renderText writes text to a PDF and extracts it again, with each line in visual order.
func renderText(t *testing.T, text string, style pdf.Style, width float64) string {
	t.Helper()
	doc := pdf.New("test", made)
	doc.AddPage()
	set := doc.Set(text, style, width)
	doc.Mark("P", "", func() { doc.Draw(set, 18, 18) })
	return pdftest.Pages(t, doc.Bytes())[0]
}

// samples holds a text in each supported language, and in other languages that the fonts cover.
var samples = map[string]string{
	"ar": "مهرجان الموسيقى العربية، قاعة الأوبرا؟ ٢٠٢٧",
	"de": "Große Straßenmusik für Übermütige, ÄÖÜ ẞ „Süd“",
	"en": "Rock & Roll: “the last night” – it’s on!",
	"es": "¿Mañana? ¡Canción de Núñez en León!",
	"fr": "L’Œuvre où naît l’été : Noël à Nîmes, ça ÿ est",
	"it": "Città della Musica, perché così è più bello",
	"ja": "夏祭り「東京ドーム」コンサート、髙橋と﨑山、辻󠄀堂・ﾗｲﾌﾞ！",
	"nl": "Reünie van het coöperatieve IJsclubkoor, één keer",
	"pl": "Zażółć gęślą jaźń, ŁÓDŹ ĄĆĘŃŚŻ",
	"pt": "São João: coração, avô e avó à noite",
	"el": "Ἀθῆναι, Καλημέρα κόσμε", "ru": "Дмитрий Шостакович", "he": "שלום עולם", "hy": "Նարեկ",
	"ka": "ნინო", "vi": "Nguyễn Thị Ánh",
	"fa": "می\u200cخواهم پگاه چای", "zh": "北京音樂會",
}

func TestFontsCoverSampleLanguages(t *testing.T) {
	t.Parallel()
	for language, text := range samples {
		want := strings.ReplaceAll(norm.NFC.String(text), "\U000E0100", "")
		if got := pdf.Printable(text); got != want {
			t.Errorf("%s: %q became %q", language, want, got)
		}
		for _, style := range styles {
			// Visual order may differ from logical order, so compare only the lengths.
			if got := renderText(t, text, style, 500); len([]rune(got)) != len([]rune(want)) {
				t.Errorf("%s, %v: %q became %q", language, style, want, got)
			}
		}
	}
}

func TestPrintableDropsUnsupportedCharacters(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"Rock 🎸 Night 2027":     "Rock Night 2027",
		"Sommerfest 🎉":          "Sommerfest",
		"Queen ❤️ Tribute":      "Queen ❤ Tribute",
		"BTS 방탄소년단 World Tour":  "BTS World Tour",
		"👩‍🎤 Ada 🤷‍♂️👍🏽🇩🇪 Live": "Ada Live", // no gender sign, joiner or skin tone remains
		"Zoe\u00ad\u0308":       "Zoë", "Zoe\u0308": "Zoë",
		"x\u0331 y\u0489":             "x\u0331 y\u0489",
		"a\tb\nc\u00a0d\u0000\u200be": "a b c de",
		"\u202eevil":                  "evil",
		"ณัฐ":                         "", "🎸": "", "": "", " ": "",
	} {
		if got := pdf.Printable(text); got != want {
			t.Errorf("%q became %q, not %q", text, got, want)
		}
	}
}

// The expected strings are in visual order, from left to right.
func TestBidirectionalOrder(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"سلام":                    "مالس", // contains a ligature of two letters
		"Jazz":                    "Jazz",
		"Jazz مهرجان 2027 live":   "Jazz 2027 ناجرهم live",
		"Jazz مهرجان 20:00, live": "Jazz 20:00 ناجرهم, live",
		"مهرجان Jazz 2027":        "Jazz 2027 ناجرهم",
		"מופע 2027 live, חיפה":    "הפיח ,live 2027 עפומ",
		"2027 live":               "2027 live",
		"مُحَمد":                  "دمَحُم",
	} {
		for _, style := range styles {
			if got := renderText(t, text, style, 500); got != want {
				t.Errorf("%q is rendered as %q, want %q", text, got, want)
			}
		}
	}
}

func TestSentenceUsesDocumentDirection(t *testing.T) {
	t.Parallel()
	const text = "الشرفة, row 12"
	if got := renderText(t, text, pdf.Style{Size: 9, Sentence: true}, 500); got != "ةفرشلا, row 12" {
		t.Errorf("a sentence is rendered as %q", got)
	}
	if got := renderText(t, text, styles[0], 500); got != "row 12 ,ةفرشلا" {
		t.Errorf("a name is rendered as %q", got)
	}
}

func TestLongTextWrapsWithinWidth(t *testing.T) {
	t.Parallel()
	doc := pdf.New("test", made)
	for _, text := range []string{strings.Repeat("W", 200), strings.Repeat("夏", 200), strings.Repeat("مهرجان ", 30),
		strings.Repeat("a night ", 25)} {
		set := doc.Set(text, pdf.Style{Size: 20, Bold: true}, 60)
		if set.Width > 60 || set.Width < 40 {
			t.Errorf("%.20s…: %.1f mm wide", text, set.Width)
		}
		first := string([]rune(text)[:1])
		if got := renderText(t, text, pdf.Style{Size: 20}, 60); strings.Count(got, first) != strings.Count(text, first) {
			t.Errorf("%.20s… lost letters: %s", text, got)
		}
	}
	one := doc.Set("a", styles[0], 60)
	if two := doc.Set("a a", styles[0], 1.5*one.Width); math.Abs(two.Height-2*one.Height) > 0.01 {
		t.Errorf("two lines are %.1f mm high, one is %.1f", two.Height, one.Height)
	}
}

func TestFontsStateTheirLicences(t *testing.T) {
	t.Parallel()
	text, err := pdf.Licences()
	if err != nil || !strings.Contains(text, "Bitstream Vera Fonts Copyright") ||
		strings.Count(text, "SIL Open Font License, Version 1.1") != 2 {
		t.Errorf("%v: %s", err, text)
	}
}
