package gate

import (
	"regexp"
	"strings"

	"golang.org/x/text/unicode/norm"
)

var (
	shortCodeForm       = regexp.MustCompile(`^[0-9a-f]{12}$`)
	shortCodeSeparators = regexp.MustCompile(`[\s#\p{Pd}]`)
)

// ParseShortCode reports whether text is the order number that is printed on a ticket, and returns it in lower case. It
// ignores spaces, dashes and the width of characters.
func ParseShortCode(text string) (code string, ok bool) {
	code = shortCodeSeparators.ReplaceAllString(strings.ToLower(norm.NFKC.String(text)), "")
	return code, shortCodeForm.MatchString(code)
}
