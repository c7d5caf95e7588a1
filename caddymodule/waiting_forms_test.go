package caddymodule

import (
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// A browser that submits a form without a valid pass gets a page that links back. Other clients get a problem document.
func TestFormWithoutPassGetsExplanation(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", shop)
	const form, html = "application/x-www-form-urlencoded", "text/html,*/*;q=0.8"
	from := e.http + "/buy/seats?row=7"
	for name, headers := range map[string][]string{
		"browser":     {"Accept", html, "Sec-Fetch-Mode", "navigate", "Referer", from},
		"old browser": {"Accept", html, "Referer", from},
	} {
		a := e.fan().do("POST", "/buy/pay", "seat=7", append(headers, "Content-Type", form)...)
		if !strings.Contains(a.text, "Send it again") ||
			!strings.Contains(a.text, `"return":"/buy/seats?row=7"`) || a.StatusCode >= 400 {
			t.Errorf("%s: %d %s", name, a.StatusCode, a.text)
		}
	}
	for name, headers := range map[string][]string{
		"script":  {"Accept", "*/*", "Sec-Fetch-Mode", "cors"},
		"webhook": {"Accept", "*/*"},
	} {
		if a := e.fan().do("POST", "/buy/pay", "seat=7", append(headers, "Content-Type", form)...); a.StatusCode != 403 ||
			a.json(t)["type"] != "/problems/admission-required" {
			t.Errorf("%s: %d %s", name, a.StatusCode, a.text)
		}
	}
}

// A frame gets a page that other sites may embed, with a link that opens the waiting page in a new tab.
func TestFrameGetsLinkToWaitingPage(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", strings.Replace(shop, "rate 200", `title "Spring & tour"`, 1))
	a := e.fan().do("GET", "/buy/?a=1&b=2", "", "Sec-Fetch-Dest", "iframe", "Accept-Language", "de")
	if !strings.Contains(a.text, `href="/buy/?a=1&amp;b=2" target="_blank"`) ||
		!strings.Contains(a.text, "In neuem Tab öffnen") ||
		!strings.Contains(a.text, "<h1>Spring &amp; tour</h1>") {
		t.Errorf("%d %s", a.StatusCode, a.text)
	}
	if policy := a.Header.Get("Content-Security-Policy"); policy == "" || strings.Contains(policy, "frame-ancestors") {
		t.Errorf("policy %q", policy)
	}
}

// Browsers drop Secure cookies over plain HTTP, so the attribute must follow the scheme.
func TestCookieAttributesMatchScheme(t *testing.T) {
	t.Parallel()
	h := &Handler{names: newCookieNames("demo", "")}
	for name, c := range map[string]struct {
		host, header, value, pass, place string
	}{
		"a phone in the same network": {"192.168.1.7:8088", "Accept", "*/*",
			"wr_demo_pass=x; Path=/; Max-Age=60; HttpOnly; SameSite=Lax", "wr_demo_place"},
		"a demo": {"localhost:8080", "Sec-Fetch-Site", "none",
			"wr_demo_pass=x; Path=/; Max-Age=60; HttpOnly; SameSite=Lax", "wr_demo_place"},
		"TLS terminated by a proxy": {"tickets.example", "Sec-Fetch-Site", "none",
			"__Host-wr_demo_pass=x; Path=/; Max-Age=60; HttpOnly; Secure; SameSite=None", "__Host-wr_demo_place"},
		"the same, with an older browser": {"tickets.example", "X-Forwarded-Proto", "https",
			"__Host-wr_demo_pass=x; Path=/; Max-Age=60; HttpOnly; Secure; SameSite=None", "__Host-wr_demo_place"},
	} {
		r, w := httptest.NewRequest("GET", "http://"+c.host+"/", nil), httptest.NewRecorder()
		r.Header.Set(c.header, c.value)
		h.setCookie(w, r, h.names.securePass, h.names.plainPass, "x", time.Minute, false)
		h.setCookie(w, r, h.names.securePlace, h.names.plainPlace, "x", time.Minute, false)
		set := w.Header()["Set-Cookie"]
		if set[0] != c.pass || !strings.HasPrefix(set[1], c.place+"=") || !strings.HasSuffix(set[1], "SameSite=Lax") {
			t.Errorf("%s: %q", name, set)
		}
	}
}
