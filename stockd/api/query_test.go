package api

import (
	"strings"
	"testing"

	"ticketrush/stockd/internal/rest"
)

func TestUnknownQueryParameterIsAWarning(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const ignored = "Unknown query parameters are ignored: "
	long := strings.Repeat("x", warnedNameBytesMax)
	for query, want := range map[string]string{
		"":                       "",
		"?seats=1":               "",
		"?seat=1&seat=0&from":    ignored + `"from", "seat". This operation has: seats, allocation, segment.`,
		"?%0D%0A%22%C3%A9%00=1":  ignored + `"%0D%0A%22%C3%A9%00".`,
		"?a&b&c&d&e&f&g":         ignored + `"a", "b", "c", "d", "e", and 2 more.`,
		"?" + long + long + "=1": ignored + `"` + long + `".`,
		"?seats=1;segment=1":     "A malformed part of the query is ignored.",
	} {
		got := w.do("GET", "/v1/events/demo/availability"+query, "").want(t, 200, "").header.Get(rest.WarningHeader)
		if !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("%q: the warning is %q, want %q", query, got, want)
		}
	}
	plain, warned := w.do("GET", "/v1/events/demo", ""), w.do("GET", "/v1/events/demo?x=1", "")
	if string(plain.text) != string(warned.text) || plain.header.Get("ETag") != warned.header.Get("ETag") ||
		plain.header.Get("Cache-Control") != warned.header.Get("Cache-Control") ||
		!strings.HasSuffix(warned.header.Get(rest.WarningHeader), "This operation has: preview.") {
		t.Errorf("without a query: %v\nwith one: %v", plain.header, warned.header)
	}
	if r := w.do("GET", "/v1/till?from=2026-06-01", "").want(t, 401, "unauthorized"); !strings.Contains(
		r.header.Get(rest.WarningHeader), "format, locale") {
		t.Errorf("an error lacks the warning, or the warning lacks the shared parameters: %v", r.header)
	}
}

func TestEveryRouteHasKnownQueryParameters(t *testing.T) {
	t.Parallel()
	for _, rt := range newServer(Config{}).routes() {
		if _, ok := queryParameters()[rt.method+" "+rt.path]; !ok {
			t.Errorf("%s %s would give no warning", rt.method, rt.path)
		}
	}
}

func TestCookieListWarnsAboutAPIKey(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	r := w.do("GET", "/v1/orders", "", bearerKey(opsKey)).want(t, 200, "")
	if string(r.text) != `{"orders":[],"tickets":[]}` ||
		!strings.Contains(r.header.Get(rest.WarningHeader), "GET /v1/events/{ev}/orders") {
		t.Errorf("%v %s", r.header, r.text)
	}
	if r := w.do("GET", "/v1/orders", "", without("Authorization")); r.header.Get(rest.WarningHeader) != "" {
		t.Errorf("a browser gets a warning: %v", r.header)
	}
}
