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

// Vars returns the variables of a request. Caddy's servers make them; elsewhere nobody reads them.
func Vars(r *http.Request) map[string]any {
	if vars, ok := r.Context().Value(caddyhttp.VarsCtxKey).(map[string]any); ok {
		return vars
	}
	return map[string]any{}
}

// MaxCookies bounds the cookies of one name that are tried: a sibling host may have planted some.
const MaxCookies = 2

// AppendCookies appends the values of the first cookies of a name. It is net/http's CookiesNamed for values that need
// no decoding, without the cost of the others.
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

// HeaderToken returns the token that a request brings in its Authorization header.
func HeaderToken(r *http.Request) (text string, ok bool) {
	if all := r.Header["Authorization"]; len(all) > 0 {
		return strings.CutPrefix(all[0], "WaitingRoom ")
	}
	return "", false
}

func HasAPIKey(r *http.Request) bool {
	return strings.HasPrefix(r.Header.Get("Authorization"), "Bearer ")
}

// AcceptsGzip reports whether the client takes gzip. Browsers name it first, so their header needs no parsing.
func AcceptsGzip(r *http.Request) bool {
	return strings.HasPrefix(r.Header.Get("Accept-Encoding"), "gzip,") ||
		slices.Contains(encode.AcceptedEncodings(r, nil), "gzip")
}

// IsForm reports whether a content type is that of a form; most are application/json, which needs no parsing.
func IsForm(contentType string) bool {
	if contentType == "application/json" {
		return false
	}
	kind, _, _ := mime.ParseMediaType(contentType)
	return kind == "application/x-www-form-urlencoded"
}

// LocalPath returns text back when it is a path of this very site, and "/" else: nobody may make the room a springboard
// to another host.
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
