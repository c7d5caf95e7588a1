package chart

import (
	"cmp"
	"strings"

	"golang.org/x/text/unicode/norm"
	"golang.org/x/text/width"
)

// canonical returns text in Unicode NFC, so that composed and decomposed accents compare equal.
func canonical(text string) string { return norm.NFC.String(text) }

// invisibleRemover deletes zero-width characters, byte order marks and soft hyphens.
var invisibleRemover = strings.NewReplacer("\u200b", "", "\u2060", "", "\ufeff", "", "\u00ad", "")

// cleanName normalizes an imported name: it removes invisible characters, collapses white space and converts to NFC.
func cleanName(text string) string {
	return canonical(strings.Join(strings.Fields(invisibleRemover.Replace(text)), " "))
}

// folded returns the key for case-insensitive comparison of name.
func folded(name string) string { return strings.ToLower(name) }

// nameKey returns the key by which spellings of a name are merged. It ignores case, character width and trailing
// punctuation.
func nameKey(name string) string {
	key := folded(canonical(width.Fold.String(name)))
	return cmp.Or(strings.TrimRight(key, ".,;:。、 "), key)
}

var wordSeparators = strings.NewReplacer(" ", "", "-", "", "–", "", "_", "", ".", "", "'", "", "’", "")

// looseKey returns the key for detecting similar names. Beyond nameKey, it ignores word separators and leading zeros.
func looseKey(name string) string {
	return strings.TrimLeft(wordSeparators.Replace(nameKey(name)), "0")
}
