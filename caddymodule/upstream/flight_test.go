package upstream

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp"
)

// Concurrent requests share one upstream call, whether it succeeds, fails, is truncated or outlasts the TTL.
func TestConcurrentRequestsAreCoalesced(t *testing.T) {
	t.Parallel()
	const clients = 30
	var started atomic.Int64
	var upstream string
	var arrived sync.WaitGroup
	stockd := caddyhttp.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) error {
		started.Add(1)
		arrived.Wait() // until all requests have arrived
		switch upstream {
		case "404":
			w.WriteHeader(http.StatusNotFound)
		case "503":
			w.WriteHeader(http.StatusServiceUnavailable)
		case "cut": // as Caddy's proxy does for a truncated response
			panic(http.ErrAbortHandler)
		default:
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprintf(w, `{"totals":{"free":%s}}`, upstream)
		}
		return nil
	})
	cache, err := newCounts()
	if err != nil {
		t.Fatal(err)
	}
	c := &StockCounts{Paths: caddyhttp.MatchPath{"/v1/events/*/availability"},
		For: caddy.Duration(time.Nanosecond), counts: cache}
	if err := c.Paths.Provision(caddy.Context{}); err != nil {
		t.Fatal(err)
	}
	get := func(event string) (string, http.Header) {
		w := httptest.NewRecorder()
		w.Header().Set("Strict-Transport-Security", "max-age=1")
		ctx := context.WithValue(t.Context(), caddy.ReplacerCtxKey, caddy.NewReplacer())
		err := c.ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodGet, "/v1/events/"+event+"/availability", nil),
			stockd)
		var failed caddyhttp.HandlerError
		if errors.As(err, &failed) {
			w.Code = failed.StatusCode
		}
		return fmt.Sprint(w.Code, " ", w.Header().Get("Wr-Stale"), " ", w.Body), w.Header()
	}
	for _, tc := range []struct{ event, upstream, want string }{
		{"arena", "7", `200  {"totals":{"free":7}}`}, {"none", "404", "404  "},
		{"arena", "503", `200 1 {"totals":{"free":7}}`},
		{"hall", "503", "503  "}, {"arena", "cut", `200 1 {"totals":{"free":7}}`}, {"hall", "cut", "502  "},
	} {
		upstream = tc.upstream
		started.Store(0)
		arrived.Add(1)
		var g sync.WaitGroup
		for range clients {
			g.Go(func() {
				got, header := get(tc.event)
				if got != tc.want {
					t.Errorf("upstream %s for %s: got %s, want %s", tc.upstream, tc.event, got, tc.want)
				}
				if header.Get("Strict-Transport-Security") == "" {
					t.Error("the site's own header is lost")
				}
			})
		}
		for waiters := 0; waiters < clients; runtime.Gosched() {
			cache.flights.mu.Lock()
			if call := cache.flights.all["/v1/events/"+tc.event+"/availability?"]; call != nil {
				waiters = call.waiters
			}
			cache.flights.mu.Unlock()
		}
		arrived.Done()
		g.Wait()
		if n := started.Load(); n != 1 {
			t.Errorf("upstream %s for %s: got %d upstream requests, want 1", tc.upstream, tc.event, n)
		}
	}
}
