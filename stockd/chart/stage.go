package chart

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// Stage is the stage position given for an import: a side of the venue or a point. The zero value means unspecified.
type Stage struct {
	side string
	at   Point
}

var stagePoint = regexp.MustCompile(`^\s*(-?\d+(?:\.\d+)?)\s*[,;]\s*(-?\d+(?:\.\d+)?)\s*$`)

// ParseStage parses "top", "bottom", "left", "right" or a point such as "350,20", and reports whether text is valid. An
// empty string yields the zero Stage.
func ParseStage(text string) (Stage, bool) {
	switch side := strings.ToLower(strings.TrimSpace(text)); side {
	case "", "top", "bottom", "left", "right":
		return Stage{side: side}, true
	}
	m := stagePoint.FindStringSubmatch(text)
	if m == nil {
		return Stage{}, false
	}
	x, errX := strconv.ParseFloat(m[1], 64)
	y, errY := strconv.ParseFloat(m[2], 64)
	near := math.Abs(x) <= coordinateMax && math.Abs(y) <= coordinateMax
	return Stage{side: "point", at: Point{x, y}}, errX == nil && errY == nil && near
}

// focalPoint returns the stage's position for a venue with the given bounds. A stage on a side lies just outside them.
func (s Stage) focalPoint(low, high Point) Point {
	gap := max(high.X-low.X, high.Y-low.Y) / 16
	switch s.side {
	case "point":
		return s.at
	case "bottom":
		return Point{round((low.X + high.X) / 2), round(high.Y + gap)}
	case "left":
		return Point{round(low.X - gap), round((low.Y + high.Y) / 2)}
	case "right":
		return Point{round(high.X + gap), round((low.Y + high.Y) / 2)}
	default:
		return Point{round((low.X + high.X) / 2), round(low.Y - gap)}
	}
}

// stageWords lists words for a stage or screen, in lower case and without accents. notStage lists words that rule a
// label out, such as "backstage".
var (
	stageWords = []string{
		"stage", "buhne", "buehne", "escenario", "escena", "scene", "palco", "palcoscenico", "scena", "podium", "podio",
		"toneel", "scen", "estrade", "estrada", "jeviste", "podiste", "szinpad", "nayttamo", "sahne", "panggung", "pentas",
		"san khau", "сцена", "σκηνη", "舞台", "舞臺", "ステージ", "무대", "스테이지", "เวที", "मंच", "مسرح", "المسرح", "במה", "הבמה",
		"screen", "leinwand", "ecran", "pantalla", "schermo", "spielfeld", "playing field", "pitch",
	}
	notStage = []string{"backstage", "door", "eingang", "ausgang", "entrance", "hinterbuhne", "seitenbuhne", "unterbuhne"}
)

// stageRank scores how likely a label is to denote the stage, from 0 (no match) to 3 (exact match). Spaced letters such
// as "S T A G E" match too.
func stageRank(text string) int {
	between := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsMark(r) }
	words := strings.FieldsFunc(strings.ToLower(norm.NFD.String(text)), between)
	for i, word := range words {
		words[i] = canonical(strings.Map(func(r rune) rune {
			if r >= 0x300 && r < 0x370 { // combining diacritical marks
				return -1
			}
			return r
		}, word))
	}
	whole, joined := strings.Join(words, " "), strings.Join(words, "")
	is := func(text string) bool { return slices.Contains(stageWords, text) }
	has := func(part string) bool { return strings.Contains(joined, part) }
	switch {
	case is(whole) || is(joined):
		return 3
	case slices.ContainsFunc(notStage, has):
		return 0
	case slices.ContainsFunc(words, is):
		return 2
	// compounds such as Hauptbühne
	case slices.ContainsFunc([]string{"stage", "buhne", "buehne", "escenario", "palcoscenico"}, has):
		return 1
	default:
		return 0
	}
}
