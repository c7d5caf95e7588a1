package caddymodule

import (
	"net/http"
	"strings"
	"testing"
)

const chromiumAccept = "text/html,application/xhtml+xml,application/xml;q=0.9,image/avif,image/webp,*/*;q=0.8"

func TestServiceWorkerNavigationGetsThePage(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", shop)
	for name, c := range map[string]struct {
		dest, mode, accept string
		page               bool
	}{
		"relayed unchanged":     {"empty", "navigate", chromiumAccept, true},
		"relayed with options":  {"empty", "same-origin", chromiumAccept, true},
		"rebuilt with headers":  {"empty", "cors", chromiumAccept, true},
		"script fetching data":  {"empty", "cors", "*/*", false},
		"script fetching HTML":  {"empty", "cors", "text/html, application/xhtml+xml", false},
		"same-origin for HTML":  {"empty", "same-origin", "text/html", false},
		"image with HTML first": {"image", "no-cors", chromiumAccept, false},
	} {
		for method, rejected := range map[string]int{"GET": 429, "POST": 403} {
			if c.dest == "image" && method == "POST" {
				continue
			}
			want := rejected
			if c.page {
				want = http.StatusAccepted
			}
			a := e.fan().do(method, "/buy/", "", "Sec-Fetch-Dest", c.dest, "Sec-Fetch-Mode", c.mode, "Accept", c.accept)
			if a.StatusCode != want || strings.HasPrefix(a.text, "<!doctype") != c.page {
				t.Errorf("%s, %s: status %d, want %d: %.40s", name, method, a.StatusCode, want, a.text)
			}
		}
	}
}
