package pass

import (
	"crypto/rand"
	"strings"
	"unicode"
)

// NewSaleCode generates a random sale code for a buyer to enter: 80 bits as 16 letters and digits, in groups of four.
func NewSaleCode() string {
	var random [codeBytes]byte
	_, _ = rand.Read(random[:]) // it never fails
	text := codeEncoding.EncodeToString(random[:])
	return text[:4] + "-" + text[4:8] + "-" + text[8:12] + "-" + text[12:]
}

// PlainSaleCode normalizes a sale code for comparison. It converts to upper case, removes spaces and dashes, and maps
// O, I and L to digits. It returns "" if any other character than A to Z and digits remains.
func PlainSaleCode(text string) string {
	plain := normalizeCode(strings.Map(func(c rune) rune {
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
