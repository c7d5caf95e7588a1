package caddymodule

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/caddyserver/caddy/v2"

	"ticketrush/internal/testkit"
)

// cacheConfig configures nginx as a shared cache that follows Cache-Control, including stale-while-revalidate and
// stale-if-error, and coalesces concurrent fetches. It has no freshness rules of its own.
const cacheConfig = `
daemon off;
master_process off;
pid DIR/pid;
error_log DIR/error.log;
events { worker_connections 1024; }
http {
	access_log off;
	client_body_temp_path DIR/body;
	proxy_temp_path DIR/proxy;
	fastcgi_temp_path DIR/fastcgi;
	uwsgi_temp_path DIR/uwsgi;
	scgi_temp_path DIR/scgi;
	keepalive_requests 1000000;
	proxy_cache_path DIR/cache keys_zone=room:1m;
	upstream edge { server EDGE; keepalive 8; }
	server {
		listen CACHE;
		location / {
			proxy_pass http://edge;
			proxy_http_version 1.1;
			proxy_set_header Connection "";
			proxy_set_header Host $http_host;
			proxy_cache room;
			proxy_cache_lock on;
			proxy_cache_revalidate on;
			proxy_cache_background_update on;
			add_header Cache-State $upstream_cache_status always;
		}
	}
}
`

// nginx returns the path of the nginx binary, which scripts/need-nginx.sh installs.
func nginx(t *testing.T) string {
	t.Helper()
	testkit.SkipIfShort(t, "needs nginx")
	for _, name := range []string{"nginx", "/usr/sbin/nginx", "../bin/nginx"} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	t.Fatal("nginx not found in PATH, /usr/sbin or bin: run scripts/need-nginx.sh")
	return ""
}

// startCache starts nginx in front of the edge, and returns an edge whose requests go through it.
func (e *edge) startCache(t *testing.T) *edge {
	t.Helper()
	dir := t.TempDir()
	front := &edge{t: t, dir: dir, http: fmt.Sprintf("http://127.0.0.1:%d", freePort(t))}
	at := func(url string) string { return strings.TrimPrefix(url, "http://") }
	path := front.write("nginx.conf", strings.NewReplacer("DIR", dir, "EDGE", at(e.http), "CACHE",
		at(front.http)).Replace(cacheConfig))
	ctx, stop := context.WithCancel(context.Background())
	server := exec.CommandContext(ctx, nginx(t), "-p", dir, "-e", filepath.Join(dir, "error.log"), "-c", path)
	server.Cancel = func() error { return server.Process.Signal(os.Interrupt) }
	server.WaitDelay = 5 * time.Second
	server.Stderr = os.Stderr
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		stop()
		_ = server.Wait()
	})
	front.until("the cache is there", func() bool {
		resp, err := http.Get(front.http + "/")
		if err == nil {
			resp.Body.Close()
		}
		return err == nil
	})
	return front
}

// frontierRequests returns the number of frontier requests that reached the edge.
func (e *edge) frontierRequests(t *testing.T) int {
	return strings.Count(read(t, filepath.Join(e.dir, "access.log")), `/.wr/v1/demo/frontier"`)
}

// polls is the total number of frontier requests sent through the cache, over pollers connections.
const (
	polls   = 100_000
	pollers = 64
)

// Behind nginx, the edge's load does not depend on the number of pollers: the cache fetches the frontier once per
// second and encoding. If the edge goes down, the cache serves the stale document (stale-if-error).
func TestSharedCacheAbsorbsPolls(t *testing.T) {
	e := newEdge(t)
	site := "log {\noutput file DIR/access.log\n}\n" + shop
	e.mustLoad("", site)
	front := e.startCache(t)
	front.waitForRoom()
	before, began := e.frontierRequests(t), time.Now()
	var succeeded atomic.Int64
	var people sync.WaitGroup
	for i := range pollers {
		// Like the page, accept the shared cache's copy but not the browser's.
		r := &benchCase{head: "GET /.wr/v1/demo/frontier HTTP/1.1\r\nCache-Control: max-age=5\r\n", status: 200}
		if i%2 == 0 {
			r.head += "Accept-Encoding: gzip\r\n"
		}
		c := dial(t, front.http, r)
		people.Go(func() {
			for range polls/pollers + 1 {
				if status, size := c.roundTrip(); status != 200 || size == 0 {
					return
				}
				succeeded.Add(1)
			}
		})
	}
	people.Wait()
	took := time.Since(began).Seconds()
	requests := e.frontierRequests(t) - before
	t.Logf("%d polls in %.1f s: the edge received %d requests, %.2f a second", succeeded.Load(), took,
		requests, float64(requests)/took)
	if succeeded.Load() < polls || float64(requests) > 5*took {
		t.Errorf("%d of %d polls succeeded; the edge received %d requests in %.1f s, want at most 5 a second",
			succeeded.Load(), polls, requests, took)
	}
	checkPrivateResponsesUncached(t, front)

	if err := caddy.Stop(); err != nil {
		t.Fatal(err)
	}
	states := map[string]bool{}
	gone := time.Now()
	// Wait until s-maxage and stale-while-revalidate have passed.
	front.until("only stale-if-error applies", func() bool {
		a := front.fan().get("/.wr/v1/demo/frontier")
		states[a.Header.Get("Cache-State")] = true
		if a.StatusCode != http.StatusOK || !strings.Contains(a.text, `"frontier`) {
			t.Fatalf("with the edge down for %v: %d %s", time.Since(gone), a.StatusCode, a.text)
		}
		return time.Since(gone) > 8*time.Second
	})
	if !states["STALE"] {
		t.Errorf("with the edge down the cache reported %v, want STALE", states)
	}
	e.mustLoad("", site)
	front.until("the cache is fresh again", func() bool {
		a := front.fan().get("/.wr/v1/demo/frontier")
		return a.Header.Get("Cache-State") == "HIT"
	})
}

// checkPrivateResponsesUncached checks that the cache never serves a visitor-specific response.
func checkPrivateResponsesUncached(t *testing.T, front *edge) {
	t.Helper()
	seen := map[string]bool{}
	for range 2 {
		f := front.fan()
		place := f.join()
		seen[fmt.Sprint(place.json(t)["tid"])] = true
		for _, a := range []response{place, f.navigate("/buy/"), f.get("/buy/"), f.get("/.wr/v1/demo/place"),
			f.navigate("/.wr/v1/demo/page")} {
			if state := a.Header.Get("Cache-State"); state == "HIT" || state == "STALE" || state == "UPDATING" {
				t.Errorf("%s was served from the cache: %s", a.Request.URL, state)
			}
		}
	}
	if len(seen) != 2 {
		t.Error("two visitors behind the cache got one place")
	}
}
