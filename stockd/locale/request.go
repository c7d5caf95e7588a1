package locale

import "net/http"

// Cookie is the name of the cookie that stores a visitor's chosen language.
const Cookie = "lang"

// Of returns the language for a request. It tries the lang query parameter, then the language cookie, then the
// Accept-Language header.
func Of(r *http.Request) Language {
	saved := ""
	if cookie, err := r.Cookie(Cookie); err == nil {
		saved = cookie.Value
	}
	return Match(r.URL.Query().Get("lang"), saved, r.Header.Get("Accept-Language"))
}
