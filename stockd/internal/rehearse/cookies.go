package rehearse

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
	"unique"
)

// Limits of one visitor's cookies. Further cookies are ignored.
const (
	cookiesMax     = 50
	cookieBytesMax = 16 << 10
)

// cookieScope identifies a cookie. It is interned, because all visitors have the same few.
type cookieScope struct {
	name, domain, path string
	subdomains, secure bool
}

type cookie struct {
	scope   unique.Handle[cookieScope]
	value   string
	expires int64 // Unix milliseconds; 0 for a session cookie
}

// cookies holds one visitor's cookies, in a fraction of the memory of a cookiejar.Jar.
type cookies []cookie

// store applies the Set-Cookie headers of a response from u.
func (cs *cookies) store(u *url.URL, set []*http.Cookie, now time.Time) {
	for _, c := range set {
		scope, ok := scopeOf(u, c)
		if !ok {
			continue
		}
		*cs = slices.DeleteFunc(*cs, func(old cookie) bool {
			s := old.scope.Value()
			return old.expired(now) || s.name == scope.name && s.domain == scope.domain && s.path == scope.path
		})
		next := cookie{scope: unique.Make(scope), value: strings.Clone(c.Value)}
		if c.Quoted {
			next.value = `"` + c.Value + `"`
		}
		switch {
		case c.MaxAge != 0:
			next.expires = now.UnixMilli() + 1000*int64(min(c.MaxAge, 1<<30))
		case !c.Expires.IsZero():
			next.expires = max(c.Expires.UnixMilli(), 1)
		}
		if !next.expired(now) && len(*cs) < cookiesMax && cs.size()+len(c.Name)+len(c.Value) <= cookieBytesMax {
			*cs = append(*cs, next)
		}
	}
}

// scopeOf returns the scope of a cookie that u has set, and false if a browser would reject it.
func scopeOf(u *url.URL, c *http.Cookie) (cookieScope, bool) {
	host := strings.ToLower(u.Hostname())
	s := cookieScope{name: c.Name, domain: host, path: c.Path, secure: c.Secure}
	if c.Domain != "" {
		s.domain, s.subdomains = strings.ToLower(strings.TrimPrefix(c.Domain, ".")), true
	}
	if !strings.HasPrefix(s.path, "/") {
		s.path = "/"
		if i := strings.LastIndex(u.Path, "/"); i > 0 {
			s.path = u.Path[:i]
		}
	}
	return s, s.coversHost(host)
}

func (s cookieScope) coversHost(host string) bool {
	return host == s.domain || s.subdomains && strings.HasSuffix(host, "."+s.domain)
}

func (s cookieScope) covers(u *url.URL) bool {
	rest, below := strings.CutPrefix(u.Path, strings.TrimSuffix(s.path, "/"))
	return below && (rest == "" || rest[0] == '/') && (!s.secure || u.Scheme == "https") &&
		s.coversHost(strings.ToLower(u.Hostname()))
}

func (c cookie) expired(now time.Time) bool { return c.expires != 0 && c.expires <= now.UnixMilli() }

func (cs *cookies) size() (bytes int) {
	for _, c := range *cs {
		bytes += len(c.scope.Value().name) + len(c.value)
	}
	return bytes
}

// header returns the Cookie header of a request for u.
func (cs *cookies) header(u *url.URL, now time.Time) string {
	var pairs []string
	for _, c := range *cs {
		if s := c.scope.Value(); s.covers(u) && !c.expired(now) {
			pairs = append(pairs, s.name+"="+c.value)
		}
	}
	return strings.Join(pairs, "; ")
}

// passRoom returns the name of the room whose pass cookie the visitor has, or "".
func (cs *cookies) passRoom() string {
	for _, c := range *cs {
		name := strings.TrimPrefix(strings.TrimPrefix(c.scope.Value().name, "__Host-"), "__Secure-")
		name, ours := strings.CutPrefix(name, "wr_")
		if room, pass := strings.CutSuffix(name, "_pass"); ours && pass && roomName.MatchString(room) {
			return room
		}
	}
	return ""
}
