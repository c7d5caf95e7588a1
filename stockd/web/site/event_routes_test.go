package site

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// fakeCatalog is a transport that serves documents by request URI, and counts the requests.
type fakeCatalog struct {
	mu       sync.Mutex
	docs     map[string]string
	requests int
}

func (c *fakeCatalog) RoundTrip(r *http.Request) (*http.Response, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.requests++
	w := httptest.NewRecorder()
	doc, ok := c.docs[r.URL.RequestURI()]
	if !ok {
		w.WriteHeader(http.StatusNotFound)
	}
	_, _ = io.WriteString(w, doc)
	return w.Result(), nil
}

func eventJSON(slug, more string) string {
	return `{"id":"evt_` + slug + `","slug":"` + slug + `","name":"<` + slug + `>","state":"on_sale","currency":"EUR",
		"starts_at":"2027-02-18T19:00:00Z","prices":[{"face":900,"fee":50},{"face":2000}]` + more + `}`
}

func newAllEventsShop(home string) (http.Handler, *fakeCatalog) {
	c := &fakeCatalog{docs: map[string]string{
		"/v1/events/rock":              eventJSON("rock", `,"room":"main","picture":"/v1/p?v=1"`),
		"/v1/events/jazz":              eventJSON("jazz", `,"general_admission":true`),
		"/v1/events/full":              eventJSON("full", ""),
		"/v1/events/full/availability": `{"totals":{"sold":9}}`,
		"/v1/events/jazz/availability": `{"totals":{},"with_code":9}`,
		"/v1/events/off":               eventJSON("off", `,"cancelled_at":"2027-01-01T00:00:00Z"`),
		"/v1/events/shoes":             eventJSON("shoes", `,"goods":true`),
		"/v1/events/draft?preview=a.b": eventJSON("draft", `,"picture":"/v1/p?v=1"`),
		"/v1/events/rock/holds":        `{"id":"hold_` + someID + `"}`,
		"/v1/events/evt_" + someID:     eventJSON("rock", `,"room":"main"`),
		"/v1/orders/ord_" + someID:     `{"id":"ord_` + someID + `","state":"paid","event":"evt_` + someID + `"}`,
	}}
	var listed []string
	for _, slug := range []string{"rock", "jazz", "full", "shoes"} {
		listed = append(listed, c.docs["/v1/events/"+slug])
	}
	c.docs["/v1/events"] = `{"events":[` + strings.Join(listed, ",") + `]}`
	s := newShop(Config{AllEvents: true, API: "http://api", Event: home})
	s.api.client.Transport = c
	return s.routes(), c
}

// expectPage checks a page's status and content. A text that starts with "!" must be absent.
func expectPage(t *testing.T, h http.Handler, path string, status int, texts ...string) http.Header {
	t.Helper()
	res := get(t, h, path)
	page := text(t, res.Body)
	if res.StatusCode != status {
		t.Errorf("%s: status %d, want %d", path, res.StatusCode, status)
	}
	for _, want := range texts {
		if part, absent := strings.CutPrefix(want, "!"); strings.Contains(page, part) == absent {
			t.Errorf("%s: want %s", path, want)
		}
	}
	return res.Header
}

func TestAllEventsPages(t *testing.T) {
	t.Parallel()
	h, _ := newAllEventsShop("")
	expectPage(t, h, "/", 200, `href="/events/rock"`, "&lt;rock&gt;", "from €9.50", "<mark>Sold out", "!shoes")
	expectPage(t, h, "/events/rock", 200, `href="/buy/main/rock/"`, `content="http://example.com/events/rock"`,
		`content="http://example.com/v1/p?v=1"`, "<h3>Pick your seats")
	expectPage(t, h, "/events/jazz", 200, `href="/events/jazz/buy/"`, "<h3>Pick your tickets", "!>Sold out<")
	expectPage(t, h, "/events/full", 200, ">Sold out</h2>", ">Wait for returns<")
	expectPage(t, h, "/events/off", 200, ">Cancelled</h2>", `/buy/" hidden`)
	expectPage(t, h, "/events/off/buy/", 200, "!<form method=\"post\"")
	expectPage(t, h, "/buy/main/rock/", 200, `data-event="rock" data-room="main"`, `action="/buy/main/rock/seats"`)
	expectPage(t, h, "/tickets?event=rock", 200, `href="/events/rock"`)
	expectPage(t, h, "/tickets?event=nope", 200, `data-event=""`)
	for _, path := range []string{"/events/shoes", "/events/nope", "/events/a%3Fb", "/events?page=0", "/events?page=41"} {
		expectPage(t, h, path, 404, `href="/events"`)
	}
	for from, to := range map[string]string{"/buy/other/rock/?lang=de": "/buy/main/rock/?lang=de",
		"/events/rock/buy/": "/buy/main/rock/", "/buy/main/jazz/": "/events/jazz/buy/", "/events/rock/": "/events/rock",
	} {
		if got := expectPage(t, h, from, 307).Get("Location"); got != to {
			t.Errorf("%s redirects to %q, want %q", from, got, to)
		}
	}
	if page := text(t, get(t, h, "https://other.example/events/rock").Body); strings.Contains(page, "example.com") {
		t.Error("a page has the host of an earlier request")
	}
}

func TestHomeEventKeepsItsPaths(t *testing.T) {
	t.Parallel()
	h, _ := newAllEventsShop("rock")
	expectPage(t, h, "/", 200, `href="/buy/"`, `href="/events/jazz"`, `!href="/events/rock"`)
	expectPage(t, h, "/buy/", 200, `data-event="rock" data-room="main"`)
	h, _ = newAllEventsShop("missing")
	expectPage(t, h, "/", 200, `href="/events/rock"`)
}

func TestListIsPaged(t *testing.T) {
	t.Parallel()
	h, c := newAllEventsShop("")
	c.docs["/v1/events"] = `{"next":"x","events":[` + strings.Repeat(eventJSON("rock", "")+",", 23) +
		eventJSON("rock", "") + `]}`
	c.docs["/v1/events?after=x"] = `{"events":[` + eventJSON("jazz", "") + `]}`
	expectPage(t, h, "/events", 200, "?page=2", "!jazz")
	expectPage(t, h, "/events?page=2", 200, "jazz", "?page=1", "!?page=3")
	expectPage(t, h, "/events?page=3", 302)
	h, c = newAllEventsShop("")
	clear(c.docs)
	expectPage(t, h, "/events", 503)
}

func TestPreviewIsNotCached(t *testing.T) {
	t.Parallel()
	h, _ := newAllEventsShop("")
	header := expectPage(t, h, "/events/draft?preview=a.b", 200, "This is a preview", `!/buy/"`, "!og:title",
		"v=1&amp;preview=a.b")
	if header.Get("Cache-Control") != "no-store" || header.Get("X-Robots-Tag") != "noindex" {
		t.Error(header)
	}
	for _, query := range []string{"", "?preview=", "?preview=other", "?preview=a%20b"} {
		expectPage(t, h, "/events/draft"+query, 404)
	}
}

func TestUnknownSlugsAreRateLimited(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h, c := newAllEventsShop("")
		expectPage(t, h, "/events/new", 404)
		c.docs["/v1/events/new"] = eventJSON("new", "")
		expectPage(t, h, "/events/new", 200)
		for i := range 5 * lookupsPerSecond {
			get(t, h, fmt.Sprint("/events/guess-", i))
		}
		if c.requests > 2*lookupsPerSecond {
			t.Errorf("the API received %d requests", c.requests)
		}
		expectPage(t, h, "/events/guess", 503)
		expectPage(t, h, "/events/rock", 200)
		delete(c.docs, "/v1/events/new")
		expectPage(t, h, "/events/new", 200)
		<-time.After(eventTTL) // on the bubble's clock
		expectPage(t, h, "/events/new", 404)
	})
}

func TestFormsUseTheirEvent(t *testing.T) {
	t.Parallel()
	h, _ := newAllEventsShop("jazz")
	page := post(t, h, "/buy/main/rock/seats", url.Values{"quantity": {"1"}})
	if !strings.Contains(page, `action="/buy/main/rock/order"`) {
		t.Error(page)
	}
	res := get(t, h, "/paid?order=ord_"+someID, "Cookie", checkoutCookie+"=ord_"+someID)
	if page := text(t, res.Body); res.Header.Get("Wr-Room") != "main" || !strings.Contains(page, `href="/events/rock"`) {
		t.Errorf("%v: %s", res.Header, page)
	}
}

func TestListNoticesThatASaleOpens(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h, c := newAllEventsShop("")
		opens := time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
		c.docs["/v1/events"] = `{"events":[` + eventJSON("rock", `,"opens_at":"`+opens+`"`) + `]}`
		expectPage(t, h, "/events", 200, "<mark>")
		<-time.After(2 * time.Hour) // advances the fake clock
		expectPage(t, h, "/events", 200, "!<mark>")
	})
}
