package page

import (
	"bytes"
	"compress/gzip"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

func newPage(t testing.TB) *Page {
	t.Helper()
	p, err := New("", []byte("export const verify = 1;\n"))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func render(t testing.TB, p *Page, d Data) string {
	t.Helper()
	var b bytes.Buffer
	if err := p.Render(&b, d); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func queued() Data {
	left := int64(300)
	return Data{Room: "demo", RoomTitle: "Demo & Friends", Base: "/.wr/v1/demo", Return: "/buy/?a=1",
		State: "queued", Position: 12346,
		WaitSeconds: 700, Lang: "en", NoJSRefreshSeconds: 30, StockLeft: &left, PlaceSeconds: 5400}
}

func TestRenderShowsTheVisitorsPlace(t *testing.T) {
	t.Parallel()
	p := newPage(t)
	html := render(t, p, queued())
	for _, want := range []string{
		`<html lang="en" dir="ltr">`, "12,300 ahead · Demo &amp; Friends", `id="ahead">12,300<`,
		`id="wait">10–15 min<`, `id="stock">300<`,
		`content="30;url=/buy/?a=1"`, `href="/buy/?a=1&amp;refresh=0"`, `<p class="note honest" id="honest">`,
		`src="/.wr/v1/demo/assets/` + p.Version() + `/page.js"`,
		`"return":"/buy/?a=1"`, "at least 90 min",
	} {
		if !strings.Contains(html, want) {
			t.Errorf("no %q in the page", want)
		}
	}
}

func TestRenderEveryStateInEveryLanguage(t *testing.T) {
	t.Parallel()
	p := newPage(t)
	leftover := regexp.MustCompile(`\{\{|\[\[|no value|\{[a-z]\}`)
	for _, lang := range Locales {
		for _, state := range []string{"", "announced", "lobby-new", "lobby", "drawing", "queued", "next", "eligible",
			"admitted", "soldout", "paused", "ended", "moved", "code", "signin", "nonsense"} {
			d := queued()
			d.Lang, d.State = lang, state
			html := render(t, p, d)
			visible := regexp.MustCompile(`(?s)<script type="application/json".*?</script>`).ReplaceAllString(html, "")
			if found := leftover.FindString(visible); found != "" {
				t.Errorf("%s, state %q: the page has the unexpanded placeholder %q", lang, state, found)
			}
			if !strings.Contains(html, `lang="`+lang+`" dir="`+p.locales[lang]["dir"]+`"`) {
				t.Errorf("%s, state %q: wrong lang or dir", lang, state)
			}
		}
	}
}

func TestRefreshCanBeSwitchedOff(t *testing.T) {
	t.Parallel()
	d := queued()
	d.Return = "/buy/?refresh=0&b=2"
	html := render(t, newPage(t), d)
	if strings.Contains(html, "http-equiv") {
		t.Error("the page refreshes although the visitor switched that off")
	}
	if !strings.Contains(html, `<a href="/buy/?b=2">`) {
		t.Error("no link to switch the refresh on again")
	}
}

func TestReturnIsALocalPath(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"https://evil.example/", "//evil.example", `/\evil.example`, "javascript:alert(1)",
		"/a\nb", "", "/%zz", `\\evil.example`} {
		d := queued()
		d.Return = text
		if html := render(t, newPage(t), d); strings.Contains(html, "evil") || !strings.Contains(html, `"return":"/"`) {
			t.Errorf("%q was accepted as the return path", text)
		}
	}
}

func TestVisitorInputIsEscaped(t *testing.T) {
	t.Parallel()
	d := queued()
	d.RoomTitle, d.Return = `</title><script>alert(1)</script>`, `/"><script>alert(2)</script>`
	if html := render(t, newPage(t), d); strings.Contains(html, "<script>alert") {
		t.Error("markup was not escaped")
	}
}

// TestWorksUnderCSP fails on anything that the policy would block: inline handlers, styles and scripts, and other
// origins.
func TestWorksUnderCSP(t *testing.T) {
	t.Parallel()
	p := newPage(t)
	html := render(t, p, queued())
	for _, bad := range []string{`\son[a-z]+=`, `\sstyle=`, `<style`, `javascript:`, `<script(?: type="module")?>`,
		`(?:src|href|action)="(?:https?:)?//`} {
		if found := regexp.MustCompile(bad).FindString(html); found != "" {
			t.Errorf("the page contains %q, which the CSP blocks", found)
		}
	}
	for name := range assetTypes {
		body, _, _, _, _ := p.Asset(name)
		text := strings.ReplaceAll(string(body), "http://www.w3.org/2000/svg", "")
		if strings.Contains(text, "://") || strings.Contains(text, "innerHTML") || strings.Contains(text, "eval(") {
			t.Errorf("%s uses an external URL, innerHTML or eval", name)
		}
	}
}

func TestRenderShowsHeldTickets(t *testing.T) {
	t.Parallel()
	p, d := newPage(t), queued()
	for held, want := range map[int64]string{0: `>300<`, 38: `>300 (38 on hold)<`, 1536: `>300 (1,530 on hold)<`} {
		if d.StockHeld = held; !strings.Contains(render(t, p, d), `id="stock"`+want) {
			t.Errorf("with %d held tickets the page lacks %s", held, want)
		}
	}
}

func TestPageSizeBudget(t *testing.T) {
	t.Parallel()
	p := newPage(t)
	for _, lang := range Locales {
		d := queued()
		d.Lang, d.Event = lang, &Event{Name: "Northern Lights", Venue: "Harbour Arena", Starts: time.Unix(18e8, 0)}
		doc := len(render(t, p, d)) // uncompressed, because the document differs per visitor
		total := doc
		for _, name := range append(slices.Collect(maps.Keys(assetTypes)), textName(lang), handoverTextName(lang)) {
			_, gz, _, _, _ := p.Asset(name)
			total += len(gz)
		}
		t.Logf("%s: document %d, all together %d bytes", lang, doc, total)
		if total > 30_000 {
			t.Errorf("%s: %d bytes over the wire, more than 30,000", lang, total)
		}
	}
}

// Built-in scripts are served without comments, and custom scripts unchanged.
func TestOnlyBuiltInScriptsAreMinified(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	const own = "// mine\nexport const line = 1;\n"
	if err := os.WriteFile(filepath.Join(dir, "line.js"), []byte(own), 0o600); err != nil {
		t.Fatal(err)
	}
	p, err := New(dir, []byte("// checked by others\n"))
	if err != nil {
		t.Fatal(err)
	}
	for name := range assetTypes {
		body, _, _, _, _ := p.Asset(name)
		switch name {
		case "line.js":
			if string(body) != own {
				t.Errorf("an operator's script is %q", body)
			}
			if !bytes.Contains(p.assets[textName("en")].body, []byte(`"how_p"`)) {
				t.Error("an operator's script does not get all texts")
			}
		case verifyName:
			if string(body) != "// checked by others\n" {
				t.Errorf("the draw verification script was changed to %q", body)
			}
		default:
			if filepath.Ext(name) == ".js" && (regexp.MustCompile(`(?m)^\s*/\*|\s//\s`).Match(body) ||
				!regexp.MustCompile(`import |export |function`).Match(body)) {
				t.Errorf("%s has comments, or no code: %.200s", name, body)
			}
		}
	}
}

func TestScriptsGetTheirTexts(t *testing.T) {
	t.Parallel()
	p := newPage(t)
	texts := string(p.assets[textName("en")].body) + string(p.assets[handoverTextName("en")].body)
	for name := range assetTypes {
		for _, m := range regexp.MustCompile(`\bt\.(\w+)`).FindAllStringSubmatch(string(p.assets[name].body), -1) {
			if !strings.Contains(texts, `"`+m[1]+`":`) {
				t.Errorf("%s does not get the text %s", name, m[1])
			}
		}
	}
}

func TestAssets(t *testing.T) {
	t.Parallel()
	p := newPage(t)
	for name := range assetTypes {
		body, gz, contentType, etag, ok := p.Asset(name)
		if !ok || len(body) == 0 || contentType == "" {
			t.Fatalf("asset %s is missing", name)
		}
		if !strings.HasPrefix(etag, `W/"`) || !strings.HasSuffix(etag, `"`) || strings.HasSuffix(etag, `-gzip"`) ||
			strings.HasSuffix(etag, `-zstd"`) {
			t.Errorf("%s has the ETag %s", name, etag)
		}
		r, err := gzip.NewReader(bytes.NewReader(gz))
		if err != nil {
			t.Fatal(err)
		}
		if back, err := io.ReadAll(r); err != nil || !bytes.Equal(back, body) {
			t.Errorf("%s: the gzip variant differs from the body: %v", name, err)
		}
	}
	for _, name := range []string{"", "page.html", "../page.go", "locales/en.json", "/etc/passwd"} {
		if _, _, _, _, ok := p.Asset(name); ok {
			t.Errorf("%q is served", name)
		}
	}
}

func TestOverrideDirectory(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write := func(name, text string) {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	write("brand.css", ":root{--accent:green}")
	write("locales/en.json", "\xef\xbb\xbf"+`{"h_queued":"Nearly there"}`)
	write("logo.svg", "<!-- f\xfcr alle --><svg/>")
	p, err := New(dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	if body, _, _, _, _ := p.Asset("brand.css"); string(body) != ":root{--accent:green}" {
		t.Errorf("brand.css is %q", body)
	}
	// Texts that the operator's file lacks fall back to the built-in ones.
	if html := render(t, p, queued()); !strings.Contains(html, "Nearly there") {
		t.Error("the operator's text is not shown")
	}
	if body, _, _, _, _ := p.Asset("text.en.js"); !bytes.Contains(body, []byte(`"h_queued":"Nearly there"`)) ||
		!bytes.Contains(body, []byte(`"h_next":"You’re next"`)) {
		t.Errorf("the texts of the scripts are %.200s", body)
	}
	write("locales/de.json", "{\"h_queued\":\"Gleich gl\xfccklich\"}")
	if _, err := New(dir, nil); err == nil || !strings.Contains(err.Error(), "save the file as UTF-8") {
		t.Errorf("a language in another encoding: %v", err)
	}
	write("locales/de.json", "{}")
	write("page.html", "{{.Nope")
	if _, err := New(dir, nil); err == nil {
		t.Error("a broken template was accepted")
	}
}

// An unknown wait must not be displayed as a short one.
func TestUnknownWaitIsShownWhenRoomIsFull(t *testing.T) {
	t.Parallel()
	p := newPage(t)
	html := render(t, p, Data{Room: "demo", State: "next", Position: 1, Lang: "en"})
	for _, want := range []string{`id="heading">You’re next<`, `id="lead">We’ll let you in as soon as someone leaves.<`,
		`id="wait">not known yet`} {
		if !strings.Contains(html, want) {
			t.Errorf("no %q", want)
		}
	}
	html = render(t, p, Data{Room: "demo", State: "queued", Position: 1, WaitSeconds: 1, Lang: "en"})
	if strings.Contains(html, `id="heading">You’re next`) || !strings.Contains(html, `id="wait">under a minute`) {
		t.Error("a known wait is not shown")
	}
}

func TestCountdownAndDrawStatusWithoutScripts(t *testing.T) {
	t.Parallel()
	p := newPage(t)
	for _, c := range []struct {
		name   string
		data   Data
		want   []string
		absent []string
	}{
		{"announced", Data{State: "announced", BeginsS: 700}, []string{"The lobby opens in", "10–15 min"},
			[]string{`action="/r/leave"`, "The draw</dt>"}},
		{"not joined", Data{State: "lobby-new", BeginsS: 90},
			[]string{"Opens in", "1–2 min", `action="/r/join"`, "Coming early is no advantage"}, []string{`action="/r/leave"`}},
		{"confirmed", Data{State: "lobby", BeginsS: 90, InDraw: true}, []string{"Opens in", "You’re in</dd>"},
			[]string{"Confirming</dd>"}},
		{"unconfirmed", Data{State: "lobby", BeginsS: 90}, []string{"Confirming</dd>"}, []string{"You’re in</dd>"}},
		{"drawing", Data{State: "drawing", BeginsS: 3, InDraw: true},
			[]string{"Places are being drawn", "You’re in</dd>"}, nil},
		{"drawn", Data{State: "queued", Position: 5, Drawn: true}, []string{`href="/r/receipt"`}, nil},
		{"bound", Data{State: "eligible", Bound: true}, []string{"Turn on JavaScript"}, []string{`action="/r/claim"`}},
		{"a code", Data{State: "code", Position: 5, Code: "ABCDE-FGHJK"}, []string{"Your code", `id="ahead">ABCDE-FGHJK<`},
			[]string{`action="/r/offer"`, `action="/r/handover"`}},
		{"moved", Data{State: "moved", Position: 5}, []string{"on another device now", `action="/r/handover"`},
			[]string{`action="/r/offer"`, `action="/r/leave"`, "People ahead"}},
		{"trouble", Data{State: "queued", Position: 5, Trouble: "hand_wrong"},
			[]string{`id="trouble">That code doesn’t work`, `action="/r/offer"`}, nil},
		{"unbound", Data{State: "eligible"}, []string{`action="/r/claim"`}, []string{"Turn on JavaScript"}},
	} {
		c.data.Room, c.data.Base, c.data.Lang = "demo", "/r", "en"
		html := render(t, p, c.data)
		html = regexp.MustCompile(`(?s)<script type="application/json".*?</script>`).ReplaceAllString(html, "")
		for _, want := range c.want {
			if !strings.Contains(html, want) {
				t.Errorf("%s: the page lacks %q", c.name, want)
			}
		}
		for _, absent := range c.absent {
			if strings.Contains(html, absent) {
				t.Errorf("%s: the page contains %q", c.name, absent)
			}
		}
	}
}
