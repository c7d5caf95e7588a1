package site

import (
	"regexp"
	"strings"
	"testing"

	"ticketrush/stockd/locale"
)

var pagePaths = []string{"/", "/buy/", "/tickets", "/o/", "/t/"}

const (
	weightMax = 60_000 // bytes, compressed
	filesMax  = 6      // browsers open so many connections for HTTP/1.1
)

// TestWeight bounds the scripts and styles of all pages together, and each page with its HTML and texts in each
// language. A page loads them in one round, from its own origin, and browsers may keep them.
func TestWeight(t *testing.T) {
	t.Parallel()
	h := Handler(Config{Event: "aurora"})
	weight := func(path string) int { return len(text(t, get(t, h, path, "Accept-Encoding", "gzip").Body)) }
	reference := regexp.MustCompile(`(?:<script[^>]* src|rel="(?:stylesheet|modulepreload)" href)="([^"]+)"`)
	loadsMore := regexp.MustCompile(`\bimport\b|https?://[\w.]+`)
	whole, counted := 0, map[string]bool{}
	for _, path := range pagePaths {
		page := 0
		for _, l := range locale.All {
			page = max(page, weight(path+"?lang="+string(l)))
		}
		files := reference.FindAllStringSubmatch(text(t, get(t, h, path).Body), -1)
		for _, m := range files {
			res := get(t, h, m[1])
			if !strings.HasPrefix(m[1], "/assets/") || !strings.Contains(res.Header.Get("Cache-Control"), "immutable") {
				t.Errorf("%s loads %s, which is no versioned file of the shop", path, m[1])
			}
			body := strings.ReplaceAll(text(t, res.Body), "http://www.w3.org/2000/svg", "")
			if more := loadsMore.FindString(body); more != "" {
				t.Errorf("%s loads more: %s", m[1], more)
			}
			page += weight(m[1])
			if !counted[m[1]] {
				whole, counted[m[1]] = whole+weight(m[1]), true
			}
		}
		t.Logf("%s: %d bytes with its HTML and %d files", path, page, len(files))
		if page > weightMax || len(files) < 2 || len(files) > filesMax {
			t.Errorf("%s may have %d bytes and %d files", path, weightMax, filesMax)
		}
	}
	t.Logf("all scripts and styles: %d bytes", whole)
	if whole > weightMax {
		t.Errorf("they may have %d", weightMax)
	}
}

// During an upgrade a page may ask a program of another version for its files.
func TestAnotherVersionIsNotKept(t *testing.T) {
	t.Parallel()
	if h := get(t, Handler(Config{}), "/assets/min/shop.js?v=other").Header; h.Get("Cache-Control") != "no-cache" {
		t.Error(h)
	}
}
