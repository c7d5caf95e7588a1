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
	const crowd = 30
	var started atomic.Int64
	var say string
	var came sync.WaitGroup
	stockd := caddyhttp.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) error {
		started.Add(1)
		came.Wait() // until all requests have arrived
		switch say {
		case "404":
			w.WriteHeader(http.StatusNotFound)
		case "503":
			w.WriteHeader(http.StatusServiceUnavailable)
		case "cut": // as Caddy's proxy does for a truncated response
			panic(http.ErrAbortHandler)
		default:
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprintf(w, `{"totals":{"free":%s}}`, say)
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
	ask := func(event string) (string, http.Header) {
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
	for _, is := range []struct{ event, say, want string }{
		{"arena", "7", `200  {"totals":{"free":7}}`}, {"none", "404", "404  "},
		{"arena", "503", `200 1 {"totals":{"free":7}}`},
		{"hall", "503", "503  "}, {"arena", "cut", `200 1 {"totals":{"free":7}}`}, {"hall", "cut", "502  "},
	} {
		say = is.say
		started.Store(0)
		came.Add(1)
		var g sync.WaitGroup
		for range crowd {
			g.Go(func() {
				got, header := ask(is.event)
				if got != is.want {
					t.Errorf("stockd says %s of %s: somebody is told %s, want %s", is.say, is.event, got, is.want)
				}
				if header.Get("Strict-Transport-Security") == "" {
					t.Error("the site's own header is lost")
				}
			})
		}
		for aboard := 0; aboard < crowd; runtime.Gosched() {
			cache.flights.mu.Lock()
			if call := cache.flights.all["/v1/events/"+is.event+"/availability?"]; call != nil {
				aboard = call.waiters
			}
			cache.flights.mu.Unlock()
		}
		came.Done()
		g.Wait()
		if n := started.Load(); n != 1 {
			t.Errorf("stockd says %s of %s: a crowd costs %d requests", is.say, is.event, n)
		}
	}
}
