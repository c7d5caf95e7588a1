// Package locale localises the waiting room, the shop, printed tickets and mail. It negotiates a visitor's language,
// formats dates and prices according to CLDR, and looks up translations.
//
// English uses British dates, and Portuguese is European Portuguese. A Language that is not in All behaves as English.
package locale

import (
	"slices"
	"strings"

	"golang.org/x/text/language"
)

// Language is an ISO 639-1 language code, such as "de".
type Language string

// English is the fallback language.
const English Language = "en"

// All lists the supported languages, English first.
var All = []Language{English, "de", "fr", "es", "it", "pt", "nl", "pl", "ja", "ar"}

var matcher = func() language.Matcher {
	tags := make([]language.Tag, len(All))
	for i, l := range All {
		tags[i] = language.MustParse(string(l))
	}
	return language.NewMatcher(tags)
}()

// WishMax is the maximum length in bytes of an argument to Match; longer ones are ignored. Browsers' Accept-Language
// headers are far shorter.
const WishMax = 200

// Match returns the supported language for the first preference that matches one, or English if none does. A preference
// is a language tag ("de", "pt_BR") or an Accept-Language value. Empty and malformed ones are ignored.
func Match(preferences ...string) Language {
	for _, preference := range preferences {
		if slices.Contains(All, Language(preference)) {
			return Language(preference)
		}
		if len(preference) > WishMax {
			continue
		}
		tags, _, err := language.ParseAcceptLanguage(strings.TrimSpace(preference))
		if err != nil {
			continue
		}
		if _, i, confidence := matcher.Match(tags...); confidence != language.No {
			return All[i]
		}
	}
	return English
}

// Dir returns the value for the HTML dir attribute: "ltr" or "rtl".
func (l Language) Dir() string {
	if l == "ar" {
		return "rtl"
	}
	return "ltr"
}

// OrEnglish returns l if it is a supported language, and English otherwise.
func (l Language) OrEnglish() Language {
	if slices.Contains(All, l) {
		return l
	}
	return English
}

// tag returns the CLDR locale used for numbers and plurals.
func (l Language) tag() string {
	if l == "pt" {
		return "pt-PT"
	}
	return string(l.OrEnglish())
}
