// Package locale has the languages of the waiting room, the shop, paper and mail: it picks one for a visitor, formats
// dates and prices as CLDR does, and fills translated texts.
//
// English dates are British, and Portuguese is European. A Language that is not in All behaves as English.
package locale

import (
	"slices"
	"strings"

	"golang.org/x/text/language"
)

// Language is a language's code of ISO 639-1, such as "de".
type Language string

// English is for people who accept no other language.
const English Language = "en"

// All lists the languages, English first.
var All = []Language{English, "de", "fr", "es", "it", "pt", "nl", "pl", "ja", "ar"}

var matcher = func() language.Matcher {
	tags := make([]language.Tag, len(All))
	for i, l := range All {
		tags[i] = language.MustParse(string(l))
	}
	return language.NewMatcher(tags)
}()

// WishMax is the length in bytes above which Match skips a wish. Browsers send far less.
const WishMax = 200

// Match returns the language for the first wish that one fits, or else English. A wish is a tag ("de", "pt_BR") or
// the value of an Accept-Language header. Match skips empty and malformed wishes.
func Match(wishes ...string) Language {
	for _, wish := range wishes {
		if slices.Contains(All, Language(wish)) {
			return Language(wish)
		}
		if len(wish) > WishMax {
			continue
		}
		tags, _, err := language.ParseAcceptLanguage(strings.TrimSpace(wish))
		if err != nil {
			continue
		}
		if _, i, confidence := matcher.Match(tags...); confidence != language.No {
			return All[i]
		}
	}
	return English
}

// Dir returns the value of HTML's attribute dir: "ltr" or "rtl".
func (l Language) Dir() string {
	if l == "ar" {
		return "rtl"
	}
	return "ltr"
}

// OrEnglish returns l if it is in All, or else English.
func (l Language) OrEnglish() Language {
	if slices.Contains(All, l) {
		return l
	}
	return English
}

// tag names the CLDR locale for numbers and plurals.
func (l Language) tag() string {
	if l == "pt" {
		return "pt-PT"
	}
	return string(l.OrEnglish())
}
