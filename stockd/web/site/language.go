package site

import (
	"bytes"
	"html/template"
	"net/http"
	"slices"
	"sync"

	"ticketrush/stockd/locale"
)

const languageMaxAge = 365 * 24 * 60 * 60 // seconds

// languageNames holds the labels of the language selector.
var languageNames = map[locale.Language]string{
	"en": "English", "de": "Deutsch", "fr": "Français", "es": "Español", "it": "Italiano", "pt": "Português",
	"nl": "Nederlands", "pl": "Polski", "ja": "日本語", "ar": "العربية",
}

// pickLanguage returns the request's language and sets Content-Language and Vary. A lang query parameter is saved in a
// cookie.
func pickLanguage(w http.ResponseWriter, r *http.Request) locale.Language {
	l := locale.Of(r)
	if r.URL.Query().Has("lang") {
		http.SetCookie(w, &http.Cookie{Name: locale.Cookie, Value: string(l), Path: "/", MaxAge: languageMaxAge,
			HttpOnly: true, SameSite: http.SameSiteLaxMode, Secure: r.Header.Get("X-Forwarded-Proto") == "https"})
	}
	w.Header().Set("Content-Language", string(l))
	w.Header().Add("Vary", "Accept-Language, Cookie")
	return l
}

// loadTexts returns a function that lazily loads static/locales/LANG/PART.json for the given parts and "common".
func loadTexts(parts ...string) func() locale.Catalog {
	return sync.OnceValue(func() locale.Catalog {
		var patterns []string
		for _, part := range slices.Concat(parts, []string{"common"}) {
			patterns = append(patterns, "static/locales/LANG/"+part+".json")
		}
		return locale.MustLoad(static, patterns...)
	})
}

// texts returns the complete catalog, which the templates use.
var texts = loadTexts("landing", "code", "buy", "tickets", "plain", "seller", "consent", "events", "list")

var templates = sync.OnceValue(func() map[locale.Language]*template.Template {
	all := map[locale.Language]*template.Template{}
	for _, l := range locale.All {
		all[l] = must(template.New("").Funcs(template.FuncMap{
			"t":         func(key string, pairs ...any) string { return texts().Text(l, key, pairs...) },
			"asset":     assetURL,
			"languages": func() map[locale.Language]string { return languageNames },
		}).ParseFS(static, "static/*.html"))
	}
	return all
})

func render(name string, l locale.Language, data any) ([]byte, error) {
	var b bytes.Buffer
	err := templates()[l].ExecuteTemplate(&b, name, data)
	return b.Bytes(), err
}
