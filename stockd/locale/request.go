package locale

import "net/http"

// Cookie is the name of the cookie in which the shop remembers a visitor's choice of language.
const Cookie = "lang"

// Of returns the language for a request: that of ?lang=, else of Cookie, else of Accept-Language.
func Of(r *http.Request) Language {
	kept := ""
	if cookie, err := r.Cookie(Cookie); err == nil {
		kept = cookie.Value
	}
	return Match(r.URL.Query().Get("lang"), kept, r.Header.Get("Accept-Language"))
}
