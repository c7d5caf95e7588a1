package caddymodule

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
)

// An edge does not serve the scripts of another page version, and does not let its own files be cached under that
// version. Unversioned URLs still work, and so do those of the release without a bundle.
func TestAssetsOfAnotherVersion(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	named := regexp.MustCompile(`/assets/([^"/]*)/page\.css"`)
	e.mustLoad("", shop)
	old := named.FindStringSubmatch(e.fan().navigate("/buy/").text)
	e.write("own/line.js", "export const mine = 1;\n")
	e.mustLoad("", strings.Replace(shop, "rate 200", "rate 200\n\t\tpage DIR/own", 1))
	fresh := named.FindStringSubmatch(e.fan().navigate("/buy/").text)
	if old == nil || fresh == nil || old[1] == fresh[1] {
		t.Fatalf("the versions are %q and %q", old, fresh)
	}
	own := strings.TrimPrefix(e.fan().get("/.wr/v1/demo/assets/line.js").Header.Get("Etag"), `W/"`)[:8]
	const year = "public, max-age=31536000, immutable"
	for path, want := range map[string]struct {
		status int
		cache  string
	}{
		fresh[1] + "/line.js":  {200, year},
		fresh[1] + "/page.css": {200, year},
		fresh[1] + "/none.js":  {404, "no-store, private"},
		old[1] + "/line.js":    {404, "no-store, private"},
		old[1] + "/page.css":   {200, "no-store"},
		"Released/line.js":     {200, "no-store"},
		"line.js":              {200, "public, max-age=300"},
		"line.js?v=" + own:     {200, year},
		"line.js?v=AAAAAAAA":   {200, "no-store"},
		"/line.js":             {404, "no-store, private"},
	} {
		a := e.fan().get("/.wr/v1/demo/assets/" + path)
		if a.StatusCode != want.status || a.Header.Get("Cache-Control") != want.cache {
			t.Errorf("%s: %d, %q", path, a.StatusCode, a.Header.Get("Cache-Control"))
		}
	}
}

// Two handlers can share a room and have different pages, each with its own assets.
func TestTwoPagesOfOneRoom(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.write("own/line.js", "export const mine = 1;\n")
	e.mustLoad("", shop+"\twaiting_room demo {\n\t\tprotect /other/*\n\t\tpage DIR/own\n\t}\n")
	script := regexp.MustCompile(`/[^"]*/`)
	for path, mine := range map[string]bool{"/buy/": false, "/other/": true} {
		page := e.fan().navigate(path).text
		base := script.FindString(page[strings.Index(page, `<script type="module"`):])
		if a := e.fan().get(base + "line.js"); a.StatusCode != 200 || strings.Contains(a.text, "mine") != mine {
			t.Errorf("%s: %sline.js: %d %.80s", path, base, a.StatusCode, a.text)
		}
	}
}

// Crawlers get a temporary error and no place, and are never told to drop a page of the site from their index.
func TestCrawlersGet503AndNoPlace(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", shop)
	const html = "text/html,application/xhtml+xml,*/*;q=0.8"
	for agent, status := range map[string]int{
		"Mozilla/5.0 (compatible; Somebot/2.1; +http://search.example/bot.html) Chrome/140.0.0.0 Safari/537.36": 503,
		"preview/1.1 (+https://chat.example/preview)":                                                           503,
		"Uptime/2.0 (https://uptime.example)":                                                                   202,
		"Mozilla/5.0 (Linux; Android 9; CUBOT X19) AppleWebKit/537.36 Chrome/96.0.4664.45 Mobile Safari/537.36": 202,
		"": 202,
	} {
		f := e.fan()
		a := f.do("GET", "/buy/", "", "Accept", html, "User-Agent", agent)
		forgets := a.Header.Get("X-Robots-Tag") != "" || strings.Contains(a.text, "noindex")
		if a.StatusCode != status || forgets || a.Header.Get("Retry-After") == "" {
			t.Errorf("%s: %d %v", agent, a.StatusCode, a.Header)
		}
		if place := a.Header.Get("Set-Cookie"); (place == "") != (status == 503) {
			t.Errorf("%s: the place is %q", agent, place)
		}
	}
	person := []string{"Accept", html, "User-Agent", "Own/1.0 (https://browser.example)", "Sec-Fetch-User", "?1"}
	if a := e.fan().do("GET", "/buy/", "", person...); a.StatusCode != 202 {
		t.Errorf("a user-initiated navigation: %d", a.StatusCode)
	}
	if a := e.fan().navigate("/.wr/v1/demo/page"); a.Header.Get("X-Robots-Tag") != "noindex" {
		t.Error("the waiting page's own URL can be indexed")
	}
}

// A response that sets one of the room's cookies is uncacheable, whatever headers the site sends.
func TestResponseWithPassIsUncacheable(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	var command atomic.Value
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Cache-Control", "public, max-age=600")
		w.Header().Set("Wr-Command", command.Load().(string))
	}))
	defer site.Close()
	to := strings.TrimPrefix(site.URL, "http://")
	e.mustLoad("", "waiting_room demo {\n protect /buy/*\n rate 200\n}\nreverse_proxy "+to)
	for _, c := range []string{"", "extend=60", "release", "revoke"} {
		f := e.fan()
		f.enter()
		command.Store(c)
		a := f.get("/buy/")
		cache := strings.Join(a.Header.Values("Cache-Control"), ", ")
		if own := a.Header.Get("Set-Cookie") != ""; own != (c != "") || own != (cache == "no-store, private") {
			t.Errorf("%q: %v", c, a.Header)
		}
	}
	a := e.fan().get("/.wr/v1/demo/place")
	if a.StatusCode != 401 || a.Header.Get("WWW-Authenticate") != "WaitingRoom" {
		t.Errorf("%d %v", a.StatusCode, a.Header)
	}
}

// A missing page directory is only a warning, because the room works with the default page.
func TestMissingPageDirectoryLogsWarning(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	log := filepath.Join(e.dir, "caddy.log")
	for dir, warns := range map[string]bool{"nowhere": true, "own": false} {
		e.write("own/brand.css", ":root{}")
		text := strings.Replace(shop, "rate 200", "rate 200\n\t\tpage DIR/"+dir, 1)
		e.mustLoad("log warnings {\n output file DIR/caddy.log\n level WARN\n}", text)
		if got := strings.Contains(read(t, log), "the page directory is not used"); got != warns {
			t.Errorf("%s: warned %v: %s", dir, got, read(t, log))
		}
		if err := os.Truncate(log, 0); err != nil {
			t.Fatal(err)
		}
	}
}

// JSON parsers reject duplicate keys, or pick either value.
func TestLogEntriesHaveOneRoomKey(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("log all {\n output file DIR/all.log\n}", shop)
	e.fan().enter()
	log := read(t, filepath.Join(e.dir, "all.log"))
	if !strings.Contains(log, "took ownership of the room") {
		t.Errorf("the log does not mention the room: %s", log)
	}
	if twice := regexp.MustCompile(`.*"room":.*"room":.*`).FindString(log); twice != "" {
		t.Error(twice)
	}
}
