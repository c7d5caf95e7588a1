package rest

import (
	"testing"
	"unicode/utf8"
)

func TestDocumentLookalikesAreNormalized(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"PA0189", "\u0420\u04100189", "\u0440\u04300189", "\u03a1\u03910189", "PA٠١٨٩",
		"PA۰۱۸۹", "PA०१८९", "PA\U00011066\U00011067\U0001106e\U0001106f"} {
		if got := normalizedDocument(text); got != "PA0189" {
			t.Errorf("%q is normalized to %q", text, got)
		}
	}
	if got := normalizedDocument("Жб-0189"); got != "ЖБ0189" {
		t.Errorf("letters without a look-alike are normalized to %q", got)
	}
}

// FuzzDocument checks that normalizedDocument is idempotent and returns valid UTF-8.
func FuzzDocument(f *testing.F) {
	for _, seed := range []string{"X-123 4567", "p987", "Ｘ１２３", "ß", "ŉabc", "١٢٣٤", "\xff", "",
		"\u0345", "ﬁnal", "K1234"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		plain := normalizedDocument(text)
		if again := normalizedDocument(plain); again != plain || !utf8.ValidString(plain) {
			t.Fatalf("%q is normalized to %q, and then to %q", text, plain, again)
		}
	})
}
