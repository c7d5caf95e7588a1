//go:build browser

package browser

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/fstest"

	"github.com/chromedp/chromedp"

	"ticketrush/internal/testkit"
)

// bundle is the file with the waiting page's scripts and English messages.
const bundle = "bundle.en.js"

// importModule returns a JavaScript expression that imports a separate copy of one of the bundle's modules.
func importModule(name string) string {
	return `import(new URL('` + name + `', document.querySelector('#wr-bundle').src))`
}

// balancer is a proxy in front of edges that serves HTTP/2 over TLS. It records all requests, including those that a
// tab does not report, such as the favicon's.
type balancer struct {
	url string

	mu       sync.Mutex
	requests []string // method and last path segment
}

// startBalancer sends each request to the edge that choose returns. It adds policy, unless that is empty, to the
// responses as a second Content-Security-Policy.
func startBalancer(t *testing.T, policy string, choose func(*http.Request) *edge) *balancer {
	t.Helper()
	b := &balancer{}
	server := httptest.NewUnstartedServer(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			b.mu.Lock()
			b.requests = append(b.requests, r.In.Method+" "+path.Base(r.In.URL.Path))
			b.mu.Unlock()
			target, _ := url.Parse(choose(r.In).url)
			r.SetURL(target)
			r.Out.Host = r.In.Host
		},
		ModifyResponse: func(r *http.Response) error {
			if policy != "" {
				r.Header.Add("Content-Security-Policy", policy)
			}
			return nil
		},
	})
	server.EnableHTTP2 = true
	server.StartTLS()
	t.Cleanup(func() { _ = server.Config.Close() })
	b.url = server.URL
	return b
}

// beforePolling returns the requests that precede the first poll of the frontier.
func (b *balancer) beforePolling(t *testing.T) (requests []string) {
	t.Helper()
	pollUntil(t, "the page polls", func() bool {
		b.mu.Lock()
		defer b.mu.Unlock()
		first := slices.Index(b.requests, "GET frontier")
		requests = slices.Clone(b.requests[:max(first, 0)])
		return first >= 0
	})
	return requests
}

func startChromiumForBalancer(t *testing.T) context.Context {
	t.Helper()
	return startChromium(t, chromedp.IgnoreCertErrors)
}

// showsStyleAndLogo is true if page.css applies and the logo is decoded.
const showsStyleAndLogo = `getComputedStyle(document.body).display === 'flex' && ` +
	`document.querySelector('.logo').naturalWidth > 0`

// recordFirstPoll stores the state that the scripts have shown when they first request the frontier, if any.
const recordFirstPoll = `{ const real = fetch;
	window.fetch = (url, options) => {
		const shown = document.querySelector('#code').textContent && document.body.dataset.state;
		if (url.endsWith('/frontier')) window.shownBeforePoll ??= shown;
		return real(url, options);
	}; }`

// TestFirstVisitMakesThreeRequests defines the requests of an arrival. BenchmarkArrivals in caddymodule sends the same.
func TestFirstVisitMakesThreeRequests(t *testing.T) {
	brand := themeDir(t, fstest.MapFS{
		"static/brand.css": {Data: []byte("/* für alle */\r\n:root {\r\n  --radius: 7px;\r\n}\r\n")},
		"static/logo.svg": {Data: []byte(`<?xml version="1.0"?>` + "\n" + `<svg xmlns="http://www.w3.org/2000/svg" ` +
			`width="77" height="77"><style>rect { fill: #0a7d4f }</style><rect width="100%" height="100%"/></svg>`)},
		"locales/en.json": {Data: []byte(`{"h_next": "Nearly </script> there"}`)},
	}, "*/*")
	chromium := startChromiumForBalancer(t)
	for _, c := range []struct{ name, settings, heading, look string }{
		{"built-in page", "", "You’re next", "true"},
		{"brand", "page " + brand, "Nearly </script> there", `document.querySelector('.logo').naturalWidth === 77 && ` +
			`getComputedStyle(document.documentElement).getPropertyValue('--radius') === '7px'`},
	} {
		t.Run(c.name, func(t *testing.T) {
			e := startEdge(t, c.settings, fewLeft)
			e.visitor().enter()
			front := startBalancer(t, "", func(*http.Request) *edge { return e })
			ada := newFan(t, chromium, "Ada", 0)
			ada.do("arrive", injectScript(recordFirstPoll), chromedp.Navigate(front.url+"/buy/"), visible("#reference"))
			want := []string{"GET buy", "GET " + bundle, "POST join"}
			if got := front.beforePolling(t); !slices.Equal(got, want) {
				t.Errorf("Chromium sent %q, want %q", got, want)
			}
			if shown := eval[string](ada, `shownBeforePoll`); shown != "next" {
				t.Errorf("before its first poll, the page showed %q, want the state next", shown)
			}
			ada.expectText("#heading", c.heading)
			ada.until("see the styles and the logo", showsStyleAndLogo+" && "+c.look)
			ada.do("get a handover code", clickOption("#other"), visible(".hand-code"))
			ada.checkConsole("a first visit") // includes violations of the Content-Security-Policy
		})
	}
}

// A relative URL in a brand's style sheet refers to the directory of the assets, not to that of the document.
func TestBrandStylesKeepRelativeURLs(t *testing.T) {
	e := startEdge(t, "", fewLeft)
	e.visitor().enter()
	e.overridePageFile("brand.css", "h1 { background: url(logo.svg) }")
	ada := newFan(t, startChromium(t), "Ada", 0)
	ada.do("arrive", chromedp.Navigate(e.url+"/buy/"), visible("#reference"))
	ada.until("load the image", showsStyleAndLogo+` && performance.getEntriesByType('resource').some((r) => `+
		`r.name.endsWith('/logo.svg') && r.responseStatus === 200)`)
	ada.checkConsole("a brand's image")
}

// A proxy may add the site's own policy, which does not have the hashes of the inline elements.
func TestRoomUnderSecondPolicy(t *testing.T) {
	e := startEdge(t, "", fewLeft)
	e.visitor().enter()
	front := startBalancer(t, "default-src 'self'", func(*http.Request) *edge { return e })
	chromium := startChromiumForBalancer(t)
	ada, cleo := newFan(t, chromium, "Ada", 0), newFan(t, chromium, "Cleo", 0)
	ada.do("arrive", chromedp.Navigate(front.url+"/buy/"), visible("#reference"))
	ada.until("see the styles and the logo", showsStyleAndLogo)
	cleo.do("arrive", withoutJavaScript(), chromedp.Navigate(front.url+"/buy/"))
	cleo.until("see the styles", `getComputedStyle(document.body).display === 'flex'`)
}

// TestPageDuringRollingUpgrade loads the document from an edge of one version, and sends the other requests to an edge
// of the other. The scripts must run without a reload.
func TestPageDuringRollingUpgrade(t *testing.T) {
	chromium, released := startChromiumForBalancer(t), testkit.Released(t, testkit.LastRelease, "caddy")
	for name, c := range map[string]struct {
		fromReleased bool   // the released edge serves the document
		sameEdge     string // files that come from the document's edge
	}{
		"released page":                {true, ""},
		"released page, mixed modules": {true, "page.js line.js text.en.js"},
		"current page":                 {false, ""},
		"current page, mixed modules":  {false, "page.js view.js"},
	} {
		t.Run(name, func(t *testing.T) {
			first, second := startEdge(t, "", fewLeft), startEdgeProgram(t, released, "", fewLeft)
			if c.fromReleased {
				first, second = second, first
			}
			inside := second.visitor()
			inside.enter()
			var documents atomic.Int32
			front := startBalancer(t, "", func(r *http.Request) *edge {
				if r.URL.Path == "/buy/" && documents.Add(1) == 1 ||
					slices.Contains(strings.Fields(c.sameEdge), path.Base(r.URL.Path)) {
					return first
				}
				return second
			})
			ada := newFan(t, chromium, "Ada", 0)
			ada.do("arrive", chromedp.Navigate(front.url+"/buy/"), visible("#reference"))
			ada.expectText("#heading", "You’re next")
			ada.until("see the styles and the logo", showsStyleAndLogo)
			ada.until("read whole texts", `!/undefined|[{}]/.test(document.title + document.body.innerText)`)
			if n := documents.Load(); n != 1 {
				t.Errorf("the document was loaded %d times", n)
			}
			inside.leave()
			ada.until("be in the shop", `document.title === 'Shop'`)
			ada.checkConsole("an upgrade")
		})
	}
}
