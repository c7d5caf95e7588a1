package page

import (
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// newBundledPage loads a bundled page with the given override files.
func newBundledPage(t *testing.T, files map[string]string) *Page {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	p, err := NewBundled(dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// linkedFiles returns the names of the assets that a browser with JavaScript loads for a document.
func linkedFiles(html string) string {
	html = regexp.MustCompile(`(?s)<noscript>.*?</noscript>`).ReplaceAllString(html, "")
	var names []string
	for _, m := range regexp.MustCompile(`/assets/[^/"]+/([^"]+)"`).FindAllStringSubmatch(html, -1) {
		names = append(names, m[1])
	}
	return strings.Join(slices.Compact(names), " ")
}

func TestBundledPageLinksOnlyWhatItCannotInline(t *testing.T) {
	t.Parallel()
	template, err := embedded.ReadFile("static/page.html")
	if err != nil {
		t.Fatal(err)
	}
	const bundle, brand = "bundle.en.js", "brand.css bundle.en.js"
	for name, c := range map[string]struct{ file, text, want string }{
		"no override":        {"unknown", "", bundle},
		"variables":          {"brand.css", ":root {\r\n--accent: green;\r}/* {{.Nope}} [[.Nope]] */", bundle},
		"absolute URLs":      {"brand.css", `a{background:url( "/a.png"),url(data:image/png;base64,AA)}`, bundle},
		"relative URL":       {"brand.css", `a{background:URL(logo.svg)}`, brand},
		"import":             {"brand.css", `@import "page.css";`, brand},
		"end tag":            {"brand.css", `a::after{content:"</STYLE>"}`, brand},
		"not UTF-8":          {"brand.css", "/* f\xfcr */a{}", brand},
		"large brand.css":    {"brand.css", strings.Repeat("a{}", inlineStyleMax), brand},
		"linked page.css":    {"page.css", `a{background:url(logo.svg)}`, "page.css " + brand},
		"logo":               {"logo.svg", `<svg id="{{.Nope}}"/>`, bundle},
		"large logo":         {"logo.svg", strings.Repeat(" ", inlineLogoMax) + "<svg/>", bundle + " logo.svg"},
		"copy of page.html":  {"page.html", string(template), bundle},
		"unbundled template": {"page.html", `<script src="{{.Base}}/assets/[[asset "page.js"]]"></script>`, "page.js"},
		"script": {"line.js", "", "page.css brand.css view.js text.en.js line.js alerts.js proof.js key.js page.js " +
			"watch.js logo.svg"},
	} {
		p, d := newBundledPage(t, map[string]string{c.file: c.text}), queued()
		html := render(t, p, d)
		if got := linkedFiles(html); got != c.want {
			t.Errorf("%s: the page loads %q, want %q", name, got, c.want)
		}
		d.Captcha = &Captcha{Provider: "turnstile", Script: "https://challenges.example/api.js"}
		policy := p.CSP(&d)
		for _, m := range regexp.MustCompile(`(?s)<(style|script)(?: data-file="[^"]*")?>(.*?)</s`).
			FindAllStringSubmatch(html, -1) {
			allowed := regexp.MustCompile(m[1] + `-src 'self' https://challenges\.example[^;]*`).FindString(policy)
			if !strings.Contains(allowed, hashSource(m[2])) || strings.Contains(m[2], "\r") {
				t.Errorf("%s: the policy %q blocks <%s>%.40q", name, policy, m[1], m[2])
			}
		}
		if strings.Contains(policy, "unsafe") || strings.Contains(html, inlinePlaceholder) {
			t.Errorf("%s: the policy is %q, or the page contains the placeholder", name, policy)
		}
	}
}

func TestBundleHasMessagesAndOnlyOnDemandImports(t *testing.T) {
	t.Parallel()
	p := newBundledPage(t, nil)
	for _, lang := range Locales {
		d := queued()
		d.Lang = lang
		body, gz, _, _, _ := p.Asset(linkedFiles(render(t, p, d)))
		if !bytes.Contains(body, []byte(p.locales[lang]["h_queued"])) {
			t.Errorf("%s: the bundle lacks the messages", lang)
		}
		var imports []string
		for _, m := range regexp.MustCompile("[\"`]\\./([^\"`]+)").FindAllSubmatch(body, -1) {
			imports = append(imports, string(m[1]))
		}
		want := []string{"captcha.js", "dialog.js", handoverTextName(lang), "verify.js", "work.js"}
		if slices.Sort(imports); !slices.Equal(imports, want) {
			t.Errorf("%s: the bundle imports %q", lang, imports)
		}
		var document bytes.Buffer
		p.Gzip(&document, d)
		t.Logf("%s: document %d, bundle %d bytes", lang, document.Len(), len(gz))
		if total := document.Len() + len(gz); document.Len() == 0 || total > 24_000 {
			t.Errorf("%s: a first visit takes %d bytes, want at most 24,000", lang, total)
		}
	}
}

func TestRenderGzipMatchesRender(t *testing.T) {
	t.Parallel()
	p := newBundledPage(t, nil)
	for name, change := range map[string]func(*Data){
		"cached":                func(d *Data) { d.NextPollMs = 4321 },
		"slow lane":             func(d *Data) { d.Slow, d.Reference = true, "ABCD-<b>1" },
		"longer than a block":   func(d *Data) { d.Return = "/" + strings.Repeat("a", 20_000) },
		"placeholder in a path": func(d *Data) { d.RoomTitle, d.Return = inlinePlaceholder, "/"+inlinePlaceholder },
	} {
		d := queued()
		change(&d)
		want := renderUncached(t, p, d)
		for visit := range 2 {
			var b bytes.Buffer
			if compressed, err := p.RenderGzip(&b, d); err != nil || !compressed || b.Len() > len(want)-8000 {
				t.Fatalf("%s, visit %d: %d bytes of %d, compressed %v: %v", name, visit, b.Len(), len(want), compressed, err)
			}
			r, err := gzip.NewReader(&b)
			if err != nil {
				t.Fatal(err)
			}
			if got, err := io.ReadAll(r); err != nil || string(got) != want || strings.Count(want, "<style") != 1 {
				t.Errorf("%s, visit %d: %v\n%.2000s", name, visit, err, got)
			}
		}
	}
	var b bytes.Buffer
	unbundled := newPage(t)
	if compressed, err := unbundled.RenderGzip(&b, queued()); err != nil || compressed ||
		b.String() != render(t, unbundled, queued()) {
		t.Errorf("a page without inline elements: compressed %v, %v", compressed, err)
	}
}
