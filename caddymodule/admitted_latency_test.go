package caddymodule

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// With `rate auto` and `latency`, the rate follows the measured response time of a real site.
func TestRateFallsWhenSiteIsSlow(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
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
		max_active 1
	}
	reverse_proxy `+strings.TrimPrefix(site.URL, "http://"))
	in := e.fan()
	in.enter()
	rate := func() float64 { return e.demoRoom()["rate"].(float64) }
	e.fan().join() // waits for the only slot, so the demand lasts
	e.until("the rate rises while people wait", func() bool {
		in.get("/x")
		e.advance(time.Second)
		return rate() > 5
	})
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
