package contact

import (
	"net/mail"
	"strings"
	"unicode"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

const (
	addressMax = 254
	wordsMax   = 12 // of a name that are indexed
)

// Clean returns a pasted text without invisible marks, full-width forms and repeated blanks.
func Clean(typed string) string {
	return strings.Join(strings.Fields(strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) || unicode.IsSpace(r) {
			return r
		}
		return -1
	}, norm.NFKC.String(typed))), " ")
}

// Address returns the one e-mail address in a text such as "Ada <ada@example.org>" or "mailto:ada@example.org".
func Address(typed string) (string, bool) {
	typed = Clean(typed)
	if strings.Count(typed, "<") == 1 {
		_, typed, _ = strings.Cut(typed, "<")
	}
	typed = strings.TrimPrefix(strings.Trim(typed, ` >",;.`), "mailto:")
	a, err := mail.ParseAddress(typed)
	return typed, err == nil && a.Address == typed && len(typed) <= addressMax
}

var (
	// plainLetters are for letters that Unicode does not split into a base and a mark.
	plainLetters = strings.NewReplacer("ø", "o", "ł", "l", "đ", "d", "ð", "d", "þ", "th", "æ", "a", "œ", "o", "ı", "i",
		"ħ", "h", "ʼ", " ", "ى", "ي", "ة", "ه", "ـ", "")
	// spelledOut makes Mueller the same as Müller.
	spelledOut = strings.NewReplacer("ae", "a", "oe", "o", "ue", "u", "aa", "a")
)

// Words splits a text into words without case and accents. In scripts without blanks each character is a word.
func Words(text string) []string {
	var b strings.Builder
	for _, r := range plainLetters.Replace(cases.Fold().String(norm.NFKD.String(text))) {
		switch {
		case unicode.In(r, unicode.Mn, unicode.Cf):
		case unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana):
			b.WriteString(" " + string(r) + " ")
		case unicode.In(r, unicode.L, unicode.N, unicode.Mc):
			b.WriteRune(r)
		default:
			b.WriteByte(' ')
		}
	}
	return strings.Fields(b.String())
}

// nameWords are the last words of a name, in one spelling.
func nameWords(name string) []string {
	words := Words(name)
	for i := range words {
		words[i] = spelledOut.Replace(words[i])
	}
	return words[max(0, len(words)-wordsMax):]
}

// indexed are the words that find a name: its own, and its endings without blanks, so that "obrien" finds O'Brien.
func indexed(name string) []string {
	words := nameWords(name)
	n := len(words)
	for i := range n - 1 {
		words = append(words, strings.Join(words[i:n], ""))
	}
	return words
}
