package caddymodule

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"
)

// anySite is an edge in front of a site that has no integration with the room.
type anySite struct {
	*edge
	site *httptest.Server
}

// plainSite echoes requests in cacheable responses. Paths with "fail" fail, and those with "stream" are streams.
func plainSite(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	h := w.Header()
	h.Set("Cache-Control", "public, max-age=60")
	h.Set("Cdn-Cache-Control", "max-age=60")
	h.Set("Site-Tid", r.Header.Get("X-Wr-Tid"))
	h.Set("Site-Pass", r.Header.Get("X-Wr-Pass"))
	h.Set("Site-Cookie", r.Header.Get("Cookie"))
	switch {
	case r.URL.Query().Has("fail"):
		w.WriteHeader(http.StatusPaymentRequired)
	case r.URL.Query().Has("extend"):
		h.Set("Wr-Command", "extend=600")
	case r.Header.Get("Upgrade") != "":
		conn, _, _ := http.NewResponseController(w).Hijack()
		defer conn.Close()
		io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
		io.Copy(conn, conn)
		return
	case r.URL.Query().Has("stream"):
		h.Set("Content-Type", "text/event-stream")
		http.NewResponseController(w).Flush()
		<-r.Context().Done()
	}
	fmt.Fprintf(w, "site: %s %s %s", r.Method, r.URL.RequestURI(), body)
}

func prepareAnySite(t testing.TB) *anySite {
	t.Helper()
	return anySiteBehind(newChildEdge(t))
}

// anySiteBehind starts the site for an edge that is not running yet.
func anySiteBehind(e *edge) *anySite {
	s := &anySite{edge: e, site: httptest.NewServer(http.HandlerFunc(plainSite))}
	e.t.Cleanup(s.site.Close)
	return s
}

// config returns the site block for a room with these options, separated by ";".
func (s *anySite) config(options string) string {
	return "waiting_room /buy/* demo {\n" + strings.ReplaceAll(options, ";", "\n") + "\n}\nreverse_proxy " + s.site.URL
}

const trustLoopback = "servers {\ntrusted_proxies static 127.0.0.1/32\n}\n"

// newAnySite starts a standalone edge whose clock the test can advance.
func newAnySite(t testing.TB, options string) *anySite {
	t.Helper()
	s := prepareAnySite(t)
	// The clock starts in the past, because a claim's deadline comes from the real one.
	s.setClock(testClock{Offset: -24 * time.Hour})
	s.mustLoad(trustLoopback, s.config(options))
	s.advance(time.Second) // fills the token buckets
	return s
}

// browser returns a client that keeps cookies and follows redirects.
func (s *anySite) browser() *fan {
	f := s.fan()
	f.client.CheckRedirect = nil
	return f
}

// cookieless returns a client that follows redirects and keeps no cookies.
func (s *anySite) cookieless() *fan {
	f := s.browser()
	f.client.Jar = nil
	return f
}

// inside returns a browser with a confirmed pass.
func (s *anySite) inside() *fan {
	s.t.Helper()
	f := s.browser()
	wantSite(s.t, f.navigate("/buy/"))
	wantSite(s.t, f.get("/buy/style.css"))
	return f
}

// waiter returns a browser with a settled place.
func (s *anySite) waiter() *fan {
	s.t.Helper()
	f := s.browser()
	f.join()
	f.join()
	return f
}

// waitFor waits until the admin API reports want for a field of the room.
func (s *anySite) waitFor(field string, want int) {
	s.t.Helper()
	s.until(fmt.Sprintf("%s is %d", field, want), func() bool { return s.room(field) == float64(want) })
}

func (a response) fromSite() bool { return strings.HasPrefix(a.text, "site: ") }

func wantSite(t testing.TB, a response) response {
	t.Helper()
	if !a.fromSite() {
		t.Fatalf("%s %s did not reach the site: %d %.300s", a.Request.Method, a.Request.URL, a.StatusCode, a.text)
	}
	return a
}

func wantStatus(t testing.TB, a response, status int) response {
	t.Helper()
	if a.StatusCode != status || a.fromSite() {
		t.Fatalf("%s %s: %d, want %d from the room: %.300s", a.Request.Method, a.Request.URL, a.StatusCode, status, a.text)
	}
	return a
}

// concurrently calls f(0) to f(n-1) in parallel and waits for them.
func concurrently(n int, f func(i int)) {
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() { f(i) })
	}
	all.Wait()
}

// The options queue, renew and release work in a room that stockd owns, and across a crash of the owner.
func TestAnySiteWithStockdOwner(t *testing.T) {
	t.Parallel()
	c, s := newNodes(t, 2), prepareAnySite(t)
	c.start(0)
	c.start(1)
	s.mustLoad(c.global(s.edge, "edge"),
		s.config("max_active 1;pass 30s;grace 1s;queue when_full;renew auto;release /buy/thanks"))
	f := s.browser()
	var first response
	s.until("the edge has settled on an owner", func() bool {
		first = f.do("POST", "/buy/cart", "item=7")
		return first.fromSite()
	})
	if first.text != "site: POST /buy/cart item=7" {
		t.Errorf("the first request arrived as %q", first.text)
	}
	wantStatus(t, s.browser().get("/buy/"), http.StatusTooManyRequests)

	pass := f.cookie("wr_demo_pass")
	c.crash(c.ownerOf(s.edge, "demo"))
	s.until("the next owner has renewed the pass", func() bool {
		wantSite(t, f.get("/buy/"))
		return f.cookie("wr_demo_pass") != pass
	})
	wantSite(t, s.fan().do("GET", "/buy/", "", bearer(pass)...))

	wantSite(t, f.get("/buy/thanks"))
	s.waitFor("inside", 0)
	wantSite(t, f.get("/buy/thanks"))
	wantSite(t, s.browser().get("/buy/"))
}
