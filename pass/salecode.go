package pass

import (
	"crypto/rand"
	"strings"
	"unicode"
)

// NewSaleCode returns 80 random bits as 16 letters and digits, in groups of four.
func NewSaleCode() string {
	var random [codeBytes]byte
	_, _ = rand.Read(random[:]) // it never fails
	text := codeText.EncodeToString(random[:])
	return text[:4] + "-" + text[4:8] + "-" + text[8:12] + "-" + text[12:]
}

// PlainSaleCode returns the form in which sale codes are compared: without case, spaces, dashes, and letters that look
// like digits. It is empty for a text with other characters than A to Z and digits.
func PlainSaleCode(text string) string {
	plain := typed(strings.Map(func(c rune) rune {
		if unicode.In(c, unicode.White_Space, unicode.Dash, unicode.Cf) {
			return -1
		}
		return c
	}, text))
	if strings.Trim(plain, crockford+"U") != "" {
		return ""
	}
	return plain
}
