package caddymodule

import (
	"net/http"
	"strings"
	"testing"
	"time"
)

// check calls the forward-auth endpoint as a proxy does for a page load.
func (f *fan) check(method, endpoint, uri string, header ...string) response {
	f.t.Helper()
	return f.do(method, "/.wr/v1/demo/"+endpoint, "",
		append([]string{"X-Forwarded-Uri", uri, "X-Forwarded-Method", "GET", "Accept", "text/html"}, header...)...)
}

func TestCheckDecidesForTheForwardedRequest(t *testing.T) {
	t.Parallel()
	s := newAnySite(t, "max_active 1;release /buy/thanks;bypass {\nmethod POST\npath /buy/hook\n}")
	f := s.fan()
	wantStatus(t, f.check("GET", "check", "/about"), http.StatusNoContent)
	wantStatus(t, f.check("GET", "check", "/buy/hook", "X-Forwarded-Method", "POST"), http.StatusNoContent)
	for _, uri := range []string{"/buy/hook", "/about/../buy/", "//buy/", "/BUY/", "/%62uy/"} {
		if a := wantStatus(t, f.check("HEAD", "check", uri), http.StatusUnauthorized); a.Header.Get("Set-Cookie") != "" {
			t.Errorf("HEAD for %s issued a place", uri)
		}
	}
	wantStatus(t, f.check("GET", "check", "/buy/", "Accept", "application/json"), http.StatusUnauthorized)
	wantStatus(t, f.check("GET", "check?relay", "/buy/", "Accept", "application/json"), http.StatusTooManyRequests)
	wantStatus(t, s.fan().check("GET", "check", "/buy/", "X-Forwarded-Method", "HEAD"), http.StatusUnauthorized)

	page := wantStatus(t, f.check("GET", "check", "/buy/deep?id=7"), http.StatusUnauthorized)
	if !strings.Contains(page.text, `"return":"/buy/deep?id=7"`) {
		t.Errorf("the page does not lead to the original URL: %s", page.text)
	}
	var allowed response
	s.until("the visitor is allowed", func() bool {
		s.advance(2 * time.Second) // the slot may be reserved for one of the visitors above
		allowed = f.check("GET", "check", "/buy/deep?id=7", "X-Wr-Tid", "forged")
		return allowed.StatusCode == http.StatusNoContent
	})
	if h := allowed.Header; h.Get("X-Wr-Pass") != f.cookie("wr_demo_pass") || len(h.Get("X-Wr-Tid")) != 32 ||
		h.Get("Wr-Set-Cookie-1") != h.Get("Set-Cookie") || h.Get("Wr-Cache-Control") == "" {
		t.Errorf("the admission: %v", h)
	}
	wantStatus(t, f.check("GET", "check", "/buy/thanks"), http.StatusNoContent)
	s.advance(time.Minute) // the 204 above is not the site's response, so it released nothing
	if a := wantStatus(t, f.check("GET", "check", "/buy/"), http.StatusNoContent); a.Header.Get("Wr-Cache-Control") != "" {
		t.Errorf("an admission without cookies: %v", a.Header)
	}
	wantStatus(t, f.check("GET", "wait", "/buy/"), http.StatusTemporaryRedirect)
	wantStatus(t, s.fan().check("GET", "wait", "/buy/"), http.StatusUnauthorized)
}

func TestCheckRejectsAMisconfiguredProxy(t *testing.T) {
	t.Parallel()
	p := newProcess(t)
	s := anySiteBehind(p.edge)
	p.start("", s.config("queue when_full"))
	p.ready()
	for range 2 {
		wantStatus(t, p.fan().check("GET", "check", "/about"), http.StatusForbidden)
		for _, name := range []string{"X-Forwarded-Uri", "X-Original-URI"} {
			wantStatus(t, p.fan().do("GET", "/buy/", "", "Accept", "text/html", name, "/buy/deep"), http.StatusUnauthorized)
		}
	}
	if trust, endpoint := p.logged("to trusted_proxies"), p.logged("as its auth endpoint"); trust != 1 || endpoint != 1 {
		t.Errorf("the fixes are logged %d and %d times, want once each", trust, endpoint)
	}
	wantSite(t, s.browser().do("GET", "/buy/?a=1", "", "X-Forwarded-Uri", "/buy/?a=1", "X-Forwarded-Method", "GET"))
}

func TestCheckRejectsAmbiguousHeaders(t *testing.T) {
	t.Parallel()
	s := newAnySite(t, "")
	for _, header := range [][]string{
		{"X-Forwarded-Uri", ""},
		{"X-Forwarded-Uri", "https://example.org/about"},
		{"X-Forwarded-Uri", "/%zz"},
		{"X-Original-URI", "/buy/"},
		{"X-Original-Method", "OPTIONS"},
	} {
		wantStatus(t, s.fan().check("GET", "check", "/about", header...), http.StatusForbidden)
	}
}

func TestVerifyChangesNothing(t *testing.T) {
	t.Parallel()
	s := newAnySite(t, "queue when_full;renew auto")
	f := s.browser()
	tid := wantSite(t, f.get("/buy/")).Header.Get("Site-Tid")
	pass := f.cookie("wr_demo_pass")
	const verify = "/.wr/v1/demo/verify"
	for _, a := range []response{
		f.do("POST", verify, ""),
		s.fan().do("POST", verify, `{"pass":"`+pass+`"}`),
		s.fan().do("POST", verify, "", bearer(pass)...),
		s.fan().do("POST", verify, "pass="+pass, "Content-Type", "application/x-www-form-urlencoded"),
		s.fan().do("POST", verify, `{"pass":"`+pass+`"}`, "Content-Type", "application/x-www-form-urlencoded"),
	} {
		got := wantStatus(t, a, http.StatusOK).json(t)
		if got["valid"] != true || got["tid"] != tid || got["provisional"] != true || a.Header.Get("Set-Cookie") != "" {
			t.Errorf("verify: %v %v", got, a.Header)
		}
	}
	for _, text := range []string{"", "x", pass[:50] + strings.Repeat("A", 54), f.cookie("wr_demo_place")} {
		wantStatus(t, s.fan().do("POST", verify, `{"pass":"`+text+`"}`), http.StatusUnauthorized)
	}
	s.advance(30 * time.Second)
	wantStatus(t, f.do("POST", verify, ""), http.StatusUnauthorized)
}
