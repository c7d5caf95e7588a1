package request

import (
	"mime"
	"net/http"
	"net/textproto"
	"net/url"
	"slices"
	"strings"

	"github.com/caddyserver/caddy/v2/modules/caddyhttp"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp/encode"
)

// Vars returns Caddy's variables for the request, or an empty map outside a Caddy server.
func Vars(r *http.Request) map[string]any {
	if vars, ok := r.Context().Value(caddyhttp.VarsCtxKey).(map[string]any); ok {
		return vars
	}
	return map[string]any{}
}

// MaxCookies limits how many cookies of one name are read. A sibling host may have set additional ones.
const MaxCookies = 2

// AppendCookies appends the values of up to MaxCookies cookies with the given name to list. Unlike
// http.Request.CookiesNamed, it does not decode values or allocate.
func AppendCookies(list []string, r *http.Request, name string) []string {
	n := 0
	for _, line := range r.Header["Cookie"] {
		for part := range strings.SplitSeq(line, ";") {
			value, ok := strings.CutPrefix(textproto.TrimString(part), name)
			if !ok || !strings.HasPrefix(value, "=") {
				continue
			}
			list = append(list, value[1:])
			if n++; n == MaxCookies {
				return list
			}
		}
	}
	return list
}

// HeaderToken returns the token of an "Authorization: WaitingRoom" header.
func HeaderToken(r *http.Request) (text string, ok bool) {
	if all := r.Header["Authorization"]; len(all) > 0 {
		return strings.CutPrefix(all[0], "WaitingRoom ")
	}
	return "", false
}

// HasAPIKey reports whether r has a bearer token. It does not verify the token.
func HasAPIKey(r *http.Request) bool {
	return strings.HasPrefix(r.Header.Get("Authorization"), "Bearer ")
}

// AcceptsGzip reports whether the client accepts gzip. Browsers list it first, which avoids parsing the header.
func AcceptsGzip(r *http.Request) bool {
	return strings.HasPrefix(r.Header.Get("Accept-Encoding"), "gzip,") ||
		slices.Contains(encode.AcceptedEncodings(r, nil), "gzip")
}

// IsForm reports whether contentType denotes a URL-encoded form. It skips parsing for the common application/json.
func IsForm(contentType string) bool {
	if contentType == "application/json" {
		return false
	}
	kind, _, _ := mime.ParseMediaType(contentType)
	return kind == "application/x-www-form-urlencoded"
}

// LocalPath returns text if it is a path on the same host, and "/" otherwise. This prevents open redirects.
func LocalPath(text string) string {
	if !strings.HasPrefix(text, "/") || strings.HasPrefix(text, "//") || strings.ContainsAny(text, "\\") {
		return "/"
	}
	if strings.ContainsFunc(text, func(c rune) bool { return c < ' ' || c == 0x7f }) {
		return "/"
	}
	return text
}

// ParseReferrer returns nil unless text is an absolute URL in printable ASCII, which is safe as a header value.
func ParseReferrer(text string) *url.URL {
	if text == "" || strings.ContainsFunc(text, func(c rune) bool { return c <= ' ' || c > '~' }) {
		return nil
	}
	u, err := url.Parse(text)
	if err != nil || u.Scheme == "" || u.Host == "" {
		return nil
	}
	return u
}
