package caddymodule

import (
	"strings"
	"testing"
)

func TestPageHonorsAcceptEncoding(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", shop)
	f := e.fan()
	f.navigate("/.wr/v1/demo/page")
	for accepted, want := range map[string]string{
		"gzip, deflate, br": "gzip", "br, gzip;q=0.5": "gzip", "gzip;q=0, br": "", "identity": "",
	} {
		a := f.do("GET", "/.wr/v1/demo/page", "", "Accept", "text/html", "Accept-Encoding", accepted)
		if a.Header.Get("Content-Encoding") != want || strings.HasPrefix(a.text, "\x1f\x8b") != (want == "gzip") ||
			!strings.Contains(a.Header.Get("Vary"), "Accept-Encoding") {
			t.Errorf("%s: %v, %.10q", accepted, a.Header, a.text)
		}
	}
}
