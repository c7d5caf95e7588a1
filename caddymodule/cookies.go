package caddymodule

import (
	"fmt"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/publicsuffix"

	"ticketrush/caddymodule/internal/request"
	"ticketrush/caddymodule/internal/respond"
	"ticketrush/room"
)

// cookieNames holds the names of a room's cookies. The plain names are used over unencrypted HTTP.
type cookieNames struct {
	securePlace, plainPlace, securePass, plainPass, public string
	mark                                                   string // substring common to all the names
	referrer, secureReleased, plainReleased                string
}

// newCookieNames returns the cookie names of a room. With a domain it uses the prefix "__Secure-", because "__Host-"
// forbids the Domain attribute.
func newCookieNames(name, domain string) cookieNames {
	prefix := "__Host-wr_"
	if domain != "" {
		prefix = "__Secure-wr_"
	}
	secure, plain := prefix+name+"_", "wr_"+name+"_"
	return cookieNames{
		securePlace: secure + "place", plainPlace: plain + "place", securePass: secure + "pass", plainPass: plain + "pass",
		secureReleased: secure + "released", plainReleased: plain + "released",
		public: plain + "pub", referrer: plain + "referrer", mark: plain,
	}
}

// cookie describes a cookie to be set by writeCookie.
type cookie struct {
	secureName, plainName, value string
	ttl                          time.Duration // 0 or less deletes the cookie
	readable                     bool          // scripts may read it (no HttpOnly)
	crossSite                    bool          // SameSite=None, so cross-site form posts include it
}

// setCookie sets one of the room's cookies, or deletes it if ttl is 0 or less.
func (h *Handler) setCookie(w http.ResponseWriter, r *http.Request, secureName, plainName, value string,
	ttl time.Duration, readable bool) {
	// The pass is SameSite=None, because banks return buyers by cross-site POST. CSRF protection is up to the site.
	h.writeCookie(w, r, cookie{secureName, plainName, value, ttl, readable, secureName == h.names.securePass})
}

// writeCookie sets a cookie and makes the response uncacheable, overriding the site's cache headers.
func (h *Handler) writeCookie(w http.ResponseWriter, r *http.Request, set cookie) {
	secure := request.IsSecure(r) || !request.IsLoopback(r.Host) && !request.IsPlainHTTP(r)
	c := http.Cookie{Name: set.secureName, Value: set.value, Path: "/", Domain: h.CookieDomain,
		MaxAge: int(set.ttl / time.Second), Secure: secure, HttpOnly: !set.readable, SameSite: http.SameSiteLaxMode}
	if !secure {
		c.Name = set.plainName
	} else if set.crossSite {
		c.SameSite = http.SameSiteNoneMode
	}
	if set.ttl <= 0 {
		c.MaxAge = -1 // deletes the cookie
	}
	http.SetCookie(w, &c)
	header := w.Header()
	header.Set("Cache-Control", "no-store, private")
	for name := range header { // CDNs and nginx prefer these to Cache-Control
		if name == "Surrogate-Control" || name == "X-Accel-Expires" || strings.HasSuffix(name, "Cdn-Cache-Control") {
			delete(header, name)
		}
	}
	if !slices.Contains(header.Values("Vary"), "Cookie") {
		header.Add("Vary", "Cookie")
	}
}

// clearCookie deletes a cookie only if the request sent it, so that a late response cannot delete a newer cookie.
func (h *Handler) clearCookie(w http.ResponseWriter, r *http.Request, secureName, plainName string) {
	if len(r.CookiesNamed(secureName)) > 0 || len(r.CookiesNamed(plainName)) > 0 {
		h.setCookie(w, r, secureName, plainName, "", 0, secureName == h.names.public)
	}
}

// hideCookies removes the room's token cookies from the request, and returns the original Cookie headers.
func (h *Handler) hideCookies(r *http.Request) []string {
	before := r.Header["Cookie"]
	if !slices.ContainsFunc(before, func(s string) bool { return strings.Contains(s, h.names.mark) }) {
		return before
	}
	kept := make([]byte, 0, 1024) // does not escape to the heap
	for _, line := range before {
		for part := range strings.SplitSeq(line, ";") {
			part = strings.TrimSpace(part)
			name, _, _ := strings.Cut(part, "=")
			switch name {
			case "", h.names.securePlace, h.names.plainPlace, h.names.securePass, h.names.plainPass,
				h.names.secureReleased, h.names.plainReleased:
				continue
			}
			if len(kept) > 0 {
				kept = append(kept, "; "...)
			}
			kept = append(kept, part...)
		}
	}
	if len(kept) == 0 {
		delete(r.Header, "Cookie")
	} else {
		r.Header["Cookie"] = []string{string(kept)}
	}
	return before
}

func (h *Handler) setPlace(w http.ResponseWriter, r *http.Request, v visit) {
	ttl := h.placeTTL(h.keeper.Now())
	h.setCookie(w, r, h.names.securePlace, h.names.plainPlace, v.place, ttl, false)
	public := strconv.Itoa(int(room.RankClass(v.rank))) + "." + strconv.FormatUint(v.rank, 10) + "." + v.tid.String()
	h.setCookie(w, r, h.names.public, h.names.public, public, ttl, true)
}

// setPass signs a pass and sets its cookie. It reports whether signing succeeded.
func (h *Handler) setPass(w http.ResponseWriter, r *http.Request, v visit, s room.Session) bool {
	text, err := h.signPass(v, s)
	if err != nil {
		return false
	}
	h.setPassCookie(w, r, text, s.Expires)
	return true
}

// setPassCookie sets the pass cookie. If the pass is still useful after it expires, the cookie gets the TTL of a place:
// `renew auto` can replace an expired pass, and `queue when_full` uses it to identify a returning visitor.
func (h *Handler) setPassCookie(w http.ResponseWriter, r *http.Request, text string, expires int64) {
	ttl := h.keeper.Until(expires)
	if h.RenewAuto || h.Queue == queueWhenFull {
		ttl = max(ttl, h.placeTTL(h.keeper.Now()))
	}
	h.setCookie(w, r, h.names.securePass, h.names.plainPass, text, ttl, false)
}

var domainName = regexp.MustCompile(`^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z]([a-z0-9-]{0,61}[a-z0-9])?$`)

// checkCookieDomain returns an error if browsers would reject cookies for domain.
func checkCookieDomain(domain string) error {
	switch {
	case net.ParseIP(domain) != nil:
		return fmt.Errorf("cookie_domain %q: want a domain, such as example.com, not an address", domain)
	case strings.HasPrefix(domain, "."):
		return fmt.Errorf("cookie_domain %q: remove the leading dot; subdomains are always included", domain)
	case len(domain) > 253 || !domainName.MatchString(domain):
		return fmt.Errorf("cookie_domain %q: want a domain in lower case, such as example.com", domain)
	}
	if suffix, _ := publicsuffix.PublicSuffix(domain); suffix == domain {
		return fmt.Errorf("cookie_domain %q: browsers reject cookies for a public suffix; want your own "+
			"domain, such as example.%s", domain, domain)
	}
	return nil
}

// A visitor reaches the site from the waiting page, so Referer names that page. The original referrer is kept in a
// cookie, not at the edge, and is passed to the site as X-Wr-Referrer.

// referrerMax limits the length of the Referer that is saved in a cookie while the visitor waits, because the browser
// sends that cookie with each request. A longer URL is reduced to its origin.
const referrerMax = 512

// saveReferrer stores the Referer of a navigation by a visitor who has no place yet.
func (h *Handler) saveReferrer(w http.ResponseWriter, r *http.Request, v *visit) {
	if v.place != "" {
		return
	}
	from := request.ParseReferrer(r.Referer())
	if from == nil {
		h.clearCookie(w, r, h.names.referrer, h.names.referrer) // it belongs to an earlier place
		return
	}
	if from.Host == r.Host && (from.Path == r.URL.Path || strings.HasPrefix(from.Path, h.base+"/")) {
		return // the waiting page has refreshed itself
	}
	value := url.PathEscape(r.Referer())
	if len(value) > referrerMax {
		value = url.PathEscape(from.Scheme + "://" + from.Host + "/")
	}
	if len(value) <= referrerMax {
		h.setCookie(w, r, h.names.referrer, h.names.referrer, value, h.placeTTL(h.keeper.Now()), true)
	}
}

// forwardReferrer sets X-Wr-Referrer from the cookie. Like Referer, the value is untrusted.
func (h *Handler) forwardReferrer(r *http.Request) {
	var found [request.MaxCookies]string
	values := request.AppendCookies(found[:0], r, h.names.referrer)
	if len(values) == 0 || len(values[0]) > referrerMax {
		return
	}
	if text, err := url.PathUnescape(values[0]); err == nil && request.ParseReferrer(text) != nil {
		respond.SetHeaders(r.Header, "X-Wr-Referrer", text)
	}
}
