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
	filesMax  = 6      // browsers' connection limit per host for HTTP/1.1
)

// TestPageSizeBudget limits the compressed size of each page in every language, and of all scripts and styles together.
// It also checks that a page's assets are same-origin, cacheable and load no further files.
func TestPageSizeBudget(t *testing.T) {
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
				t.Errorf("%s loads %s, which is not a versioned asset of the shop", path, m[1])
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
			t.Errorf("%s exceeds the budget of %d bytes and %d files", path, weightMax, filesMax)
		}
	}
	t.Logf("all scripts and styles: %d bytes", whole)
	if whole > weightMax {
		t.Errorf("the scripts and styles exceed the budget of %d bytes", weightMax)
	}
}

// During a rolling upgrade, a page may request its assets from a server with a different version.
func TestOtherAssetVersionIsNotCached(t *testing.T) {
	t.Parallel()
	if h := get(t, Handler(Config{}), "/assets/min/shop.js?v=other").Header; h.Get("Cache-Control") != "no-cache" {
		t.Error(h)
	}
}
