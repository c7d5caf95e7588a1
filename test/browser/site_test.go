//go:build browser

package browser

import (
	"encoding/json"
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/fetch"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
)

const inShop = `document.title === 'Shop'`

// newSite returns a site with the given unprotected pages. Its shop, under /buy/, displays X-Wr-Referrer.
func newSite(pages map[string]string) *http.ServeMux {
	site := http.NewServeMux()
	site.HandleFunc("/buy/", func(w http.ResponseWriter, r *http.Request) {
		from := html.EscapeString(r.Header.Get("X-Wr-Referrer"))
		fmt.Fprintf(w, "<!doctype html><title>Shop</title><p id=from>%s</p>", from)
	})
	for path, body := range pages {
		site.HandleFunc(path, func(w http.ResponseWriter, _ *http.Request) {
			if strings.HasSuffix(path, ".js") {
				w.Header().Set("Content-Type", "text/javascript")
			} else {
				fmt.Fprint(w, "<!doctype html><title>Home</title>")
			}
			fmt.Fprint(w, body)
		})
	}
	return site
}

func serveSite(t *testing.T, site http.Handler) string {
	t.Helper()
	server := httptest.NewServer(site)
	t.Cleanup(server.Close)
	return server.URL
}

// startSiteEdge runs a room of ten slots in front of site.
func startSiteEdge(t *testing.T, settings string, site http.Handler) *edge {
	t.Helper()
	e := startEdge(t, settings, fewLeft)
	config, err := os.ReadFile(e.file)
	if err != nil {
		t.Fatal(err)
	}
	text := regexp.MustCompile(`header Content-Type "text/html.*\n.*`).
		ReplaceAllString(string(config), "reverse_proxy "+serveSite(t, site))
	e.post("/load", "text/caddyfile", strings.Replace(text, "max_active 1", "max_active 10", 1))
	return e
}

func TestSiteWithServiceWorkerShowsTheWaitingPage(t *testing.T) {
	chromium := startChromium(t)
	for name, request := range map[string]string{
		"unchanged":    `fetch(e.request)`,
		"with options": `fetch(e.request, {cache: 'no-cache'})`,
		"rebuilt": `e.request.method === 'GET' ? fetch(e.request.url, {headers: e.request.headers}) : ` +
			`fetch(e.request)`,
	} {
		t.Run(name, func(t *testing.T) {
			e := startSiteEdge(t, "", newSite(map[string]string{
				"/worker.js": `addEventListener('activate', (e) => e.waitUntil(clients.claim()));
					addEventListener('fetch', (e) => e.respondWith(` + request + `));`,
				"/": `<script>navigator.serviceWorker.register('/worker.js')</script><a href="/buy/">Buy</a>`,
			}))
			f := newFan(t, chromium, "Worker "+name, 0)
			f.do("open the site", chromedp.Navigate(e.url+"/"))
			f.until("be controlled by the worker", `navigator.serviceWorker.controller !== null`)
			if status := eval[int](f, `fetch('/buy/').then((r) => r.status)`); status != http.StatusTooManyRequests {
				t.Errorf("a request for data: status %d", status)
			}
			f.do("follow the link", click("a"))
			f.until("enter the shop", inShop)
		})
	}
}

func TestSiteWithHTMXOpensTheWaitingPage(t *testing.T) {
	scripts, _ := filepath.Glob(filepath.Join(os.Getenv("HTMX"), "*.js"))
	if len(scripts) == 0 {
		t.Fatal("HTMX names no directory with htmx: run `make browser`")
	}
	chromium := startChromium(t)
	for _, path := range scripts {
		t.Run(filepath.Base(path), func(t *testing.T) {
			script, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			e := startSiteEdge(t, "", newSite(map[string]string{
				"/htmx.js": string(script),
				"/": `<script src="/htmx.js"></script><a hx-boost="true" href="/buy/?a=1">Buy</a>
					<button hx-post="/buy/cart" hx-target="#cart">Add</button><div id="cart"></div>`,
			}))
			link := newFan(t, chromium, "Boosted link", 0)
			link.do("follow the link", chromedp.Navigate(e.url+"/"), click("a"))
			link.until("enter the shop", inShop+` && location.search === '?a=1' && !window.htmx`)

			button := newFan(t, chromium, "Partial request", 0)
			button.do("press the button", chromedp.Navigate(e.url+"/#top"), click("button"))
			button.until("return from the waiting page", `document.referrer.includes('/.wr/') && `+
				`location.href === '`+e.url+`/#top' && document.readyState === 'complete'`)
			button.do("press it again", click("button"))
			button.until("see the response", `document.querySelector('#cart #from') !== null`)
		})
	}
}

func TestSiteReceivesFragmentAndReferrer(t *testing.T) {
	e := startSiteEdge(t, "", newSite(nil))
	chromium := startChromium(t)
	for _, target := range []string{"/buy/?a=1#/event/42", "/buy/#zoom=3&place=dome", "/buy/"} {
		news := serveSite(t, newSite(map[string]string{"/": `<a href="` + html.EscapeString(e.url+target) + `">Buy</a>`}))
		f := newFan(t, chromium, "Reader", 0)
		f.do("follow a link from another site", chromedp.Navigate(news), click("a"))
		f.until("enter the shop", inShop)
		if got := eval[string](f, `location.href`); got != e.url+target {
			t.Errorf("arrived at %s, want %s", got, target)
		}
		f.expectText("#from", news+"/")
		eval[bool](f, `(history.back(), true)`)
		f.until("go back to the other site", `location.origin === '`+news+`'`)
	}
}

func TestSiteReceivesFragmentWhenModulesFail(t *testing.T) {
	e := startSiteEdge(t, "", newSite(nil))
	f := newFan(t, startChromium(t), "Old browser", 0)
	f.do("lose the scripts", command(fetch.Enable, fetch.EnableParams{
		Patterns: []*fetch.RequestPattern{{URLPattern: "*/" + bundle}, {URLPattern: "*/page.js"}},
	}))
	eval[bool](f, `(location.href = '`+e.url+`/buy/#/event/42', true)`)
	for range 2 {
		f.do("fail the request", command(fetch.FailRequest, fetch.FailRequestParams{
			RequestID: (<-f.paused).RequestID, ErrorReason: network.ErrorReasonFailed,
		}))
	}
	f.until("enter the shop with the fragment", inShop+` && location.hash === '#/event/42'`)
}

func TestSiteReportsBlockedCookies(t *testing.T) {
	e := startEdge(t, "", fewLeft)
	profile := t.TempDir()
	if err := os.Mkdir(filepath.Join(profile, "Default"), 0o700); err != nil {
		t.Fatal(err)
	}
	blockAll := []byte(`{"profile":{"default_content_setting_values":{"cookies":2}}}`)
	if err := os.WriteFile(filepath.Join(profile, "Default", "Preferences"), blockAll, 0o600); err != nil {
		t.Fatal(err)
	}
	f := newFan(t, startChromium(t, chromedp.UserDataDir(profile)), "No cookies", 320)
	const requests = `performance.getEntriesByType('resource').filter((r) => /\/(join|claim)$/.test(r.name)).length`
	f.do("open the shop", acceptLanguage("en"), chromedp.Navigate(e.url+"/buy/"))
	f.expectText("#trouble", "We need a cookie")
	f.do("see no promise to keep the place", hidden("#keep"), visible("#rejoin"))
	f.auditRoomPage("blocked cookies")
	if n := eval[int](f, requests); n != 1 {
		t.Errorf("%d joins and claims, want one join", n)
	}
	f.do("retry", click("#rejoin"))
	f.until("join once more", requests+` === 2`)
	f.expectText("#trouble", "We need a cookie")
}

func TestSiteHidesHandoverOfUnsettledPlace(t *testing.T) {
	e := startBusyEdge(t, "places 0 {\n private\n }")
	chromium := startChromium(t)
	f := newFan(t, chromium, "Unsettled", 0)
	f.do("open the shop", acceptLanguage("en"), injectScript(`delete window.Worker`), chromedp.Navigate(e.url+"/buy/"))
	f.do("wait for the join", visible("#reference"))
	const offered = `!document.querySelector('#other').hidden`
	if eval[bool](f, offered) {
		t.Error("the page offers to move an unsettled place")
	}
	plain := newFan(t, chromium, "Unsettled without scripts", 0)
	plain.do("open the shop", withoutJavaScript(), acceptLanguage("en"), chromedp.Navigate(e.url+"/buy/"))
	plain.expectText("#lead", "Your place will be ready")
	if eval[bool](plain, `document.querySelector('form[action$="/offer"]') !== null`) {
		t.Error("without scripts, the page offers to move an unsettled place")
	}
	e.runActionWith("filter", `{"mode":"off","reason":"a test"}`)
	f.do("reload", chromedp.Reload())
	f.until("be offered the move", offered)
}

// joinFromAnotherOrigin is a script that joins and claims as docs/waiting-room/browsers.md describes. It returns the
// status of the rejection, whether its Retry-After is readable, and the status of the retry.
const joinFromAnotherOrigin = `(async (api) => {
	const call = (path, init) => fetch(api + path, {credentials: 'include', ...init});
	const post = (path) => call(path, {method: 'POST', headers: {'Content-Type': 'application/json'}, body: '{}'});
	const rejected = await call('/buy/seats');
	const {join} = await rejected.json();
	await post(join);
	for (let claim; (claim = await post(join.replace(/join$/, 'claim'))).status !== 201;) {
		await new Promise((next) => setTimeout(next, 1000 * claim.headers.get('Retry-After')));
	}
	return [rejected.status, rejected.headers.has('Retry-After'), (await call('/buy/seats')).status];
})(%q).catch((e) => e.name).then(JSON.stringify)`

func TestSiteOnAnotherOriginJoinsTheRoom(t *testing.T) {
	front := newSite(map[string]string{"/": ""})
	allowed, other := serveSite(t, front), serveSite(t, front)
	e := startSiteEdge(t, "origins "+allowed, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Access-Control-Allow-Origin", allowed)
		w.Header().Set("Access-Control-Allow-Credentials", "true")
		_ = json.NewEncoder(w).Encode("seats")
	}))
	chromium := startChromium(t)
	for origin, want := range map[string]string{allowed: `[429,true,200]`, other: `"TypeError"`} {
		f := newFan(t, chromium, "Front end", 0)
		f.do("open the front end", chromedp.Navigate(origin))
		if got := eval[string](f, fmt.Sprintf(joinFromAnotherOrigin, e.url)); got != want {
			t.Errorf("from %s: %s, want %s", origin, got, want)
		}
	}
}
