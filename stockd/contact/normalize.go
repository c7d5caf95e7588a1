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
	wordsMax   = 12 // maximum number of indexed words per name
)

// Clean normalises user input: it removes invisible characters, applies NFKC and collapses white space.
func Clean(input string) string {
	return strings.Join(strings.Fields(strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) || unicode.IsSpace(r) {
			return r
		}
		return -1
	}, norm.NFKC.String(input))), " ")
}

// Address extracts the e-mail address from input such as "Ada <ada@example.org>" or "mailto:ada@example.org". It
// reports whether input contains exactly one valid address.
func Address(input string) (string, bool) {
	input = Clean(input)
	if strings.Count(input, "<") == 1 {
		_, input, _ = strings.Cut(input, "<")
	}
	input = strings.TrimPrefix(strings.Trim(input, ` >",;.`), "mailto:")
	a, err := mail.ParseAddress(input)
	return input, err == nil && a.Address == input && len(input) <= addressMax
}

var (
	// plainLetters folds the letters that Unicode does not decompose into a base letter and a mark.
	plainLetters = strings.NewReplacer("ø", "o", "ł", "l", "đ", "d", "ð", "d", "þ", "th", "æ", "a", "œ", "o", "ı", "i",
		"ħ", "h", "ʼ", " ", "ى", "ي", "ة", "ه", "ـ", "")
	// digraphs folds transliterated vowels, so that Mueller matches Müller.
	digraphs = strings.NewReplacer("ae", "a", "oe", "o", "ue", "u", "aa", "a")
)

// Words splits text into case-folded words without accents. Each Han or kana character is a separate word.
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

// nameWords returns the last wordsMax words of a name in normalised spelling.
func nameWords(name string) []string {
	words := Words(name)
	for i := range words {
		words[i] = digraphs.Replace(words[i])
	}
	return words[max(0, len(words)-wordsMax):]
}

// indexTerms returns the terms under which a name is indexed for search. They are the name's words, plus the last two,
// three or more words joined without spaces, so that "obrien" matches O'Brien.
func indexTerms(name string) []string {
	words := nameWords(name)
	n := len(words)
	for i := range n - 1 {
		words = append(words, strings.Join(words[i:n], ""))
	}
	return words
}
