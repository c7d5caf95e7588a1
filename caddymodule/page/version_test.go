package page

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The HTML refers to each file with the page's version, and modules inherit it through relative imports.
func TestPageAssetsShareOneVersion(t *testing.T) {
	t.Parallel()
	p := newPage(t)
	d := queued()
	var frame bytes.Buffer
	if err := p.RenderFrame(&frame, d); err != nil {
		t.Fatal(err)
	}
	named := regexp.MustCompile(`/assets/([^"]*)`).FindAllStringSubmatch(render(t, p, d)+frame.String(), -1)
	if len(named) < 12 {
		t.Errorf("the pages refer to %d assets, want at least 12", len(named))
	}
	for _, m := range named {
		version, name, _ := strings.Cut(m[1], "/")
		if _, _, _, _, ok := p.Asset(name); !ok || version != p.Version() {
			t.Errorf("%s: want an existing asset of version %s", m[1], p.Version())
		}
	}
	for name := range p.assets {
		body, _, _, _, _ := p.Asset(name)
		for _, m := range regexp.MustCompile(`(?:from |import\()['"`+"`"+`]([^'"`+"`"+`]*)`).FindAllSubmatch(body, -1) {
			if !bytes.HasPrefix(m[1], []byte("./")) || bytes.ContainsRune(m[1], '?') {
				t.Errorf("%s imports %s", name, m[1])
			}
		}
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "line.js"), []byte("export const mine = 1;"), 0o600); err != nil {
		t.Fatal(err)
	}
	own, err := New(dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	if own.Version() == p.Version() || newPage(t).Version() != p.Version() {
		t.Error("Version does not depend on exactly the assets' content")
	}
}

// TestOldBrowsers searches the scripts for features that Safari 15.0, Chrome 96 or Firefox 95 lack.
func TestOldBrowsers(t *testing.T) {
	t.Parallel()
	newer := regexp.MustCompile(`\.at\(|\.findLast|\.toSorted|\.toReversed|\.with\(|hasOwn\(|structuredClone|groupBy|w` +
		`ithResolvers|` +
		`\(\?<[=!]|\bstatic \{|:has\(|@layer|@container|color-mix|\brotate: |\bscale: |\btranslate: |^\s*&`)
	older := regexp.MustCompile("=>|`|\\b(?:const|let|class|async|import)\\b|\\?\\.|\\?\\?")
	p := newPage(t)
	for name := range assetTypes {
		body, _, _, _, _ := p.Asset(name)
		if found := newer.Find(body); found != nil {
			t.Errorf("%s has %q", name, found)
		}
		if found := older.Find(body); name == "watch.js" && found != nil {
			t.Errorf("%s must use ES5 only, but contains %q", name, found)
		}
	}
}

// With a custom script that never shows the actions element, watch.js would reload the page endlessly.
func TestOwnScriptIsNotWatched(t *testing.T) {
	t.Parallel()
	if html := render(t, newPage(t), queued()); !strings.Contains(html, "/watch.js") ||
		!strings.Contains(html, `"again_s":30`) {
		t.Error("the page does not load watch.js")
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "page.js"), []byte("document.title = 'Soon';"), 0o600); err != nil {
		t.Fatal(err)
	}
	p, err := New(dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(render(t, p, queued()), "/watch.js") {
		t.Error("a page with a custom page.js loads watch.js")
	}
	if why := Unused(dir); why != "" {
		t.Errorf("a directory with page.js is not used: %s", why)
	}
	if Unused(filepath.Join(dir, "nowhere")) == "" || Unused(t.TempDir()) == "" {
		t.Error("Unused does not report a missing or empty directory")
	}
}
