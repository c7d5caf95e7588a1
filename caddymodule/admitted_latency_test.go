package caddymodule

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// With `rate auto` and `latency`, the rate follows the measured response time of a real site.
func TestRateFallsWhenSiteIsSlow(t *testing.T) {
	e := newEdge(t)
	var slow atomic.Bool
	gate := make(chan struct{})
	site := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if slow.Load() {
			select {
			case <-gate:
			case <-r.Context().Done():
			}
		}
	}))
	defer site.Close()
	e.mustLoad("", `
	waiting_room demo {
		rate auto 5 60
		latency 300ms
		max_active 1000
	}
	reverse_proxy `+strings.TrimPrefix(site.URL, "http://"))
	in := e.fan()
	in.enter()
	rate := func() float64 { return e.callAdmin("GET", "/waiting_room/rooms/demo", "").json(t)["rate"].(float64) }
	for range 150 {
		e.fan().join()
	}
	e.until("the rate rises while people wait", func() bool { in.get("/x"); return rate() > 5 })
	before := rate()
	slow.Store(true)
	var g sync.WaitGroup
	for range 20 {
		g.Go(func() { in.get("/x") })
	}
	e.until("the rate falls while the site hangs", func() bool { return rate() < before })
	if text := e.callAdmin("GET", "/metrics", "").text; !strings.Contains(text,
		`ticketrush_room_site_p99_seconds{room="demo"}`) {
		t.Error("metrics lack the site's latency")
	}
	close(gate)
	g.Wait()
}
