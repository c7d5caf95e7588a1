package caddymodule

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"ticketrush/internal/testkit"
)

// cacheConfig configures nginx as a shared cache that follows Cache-Control, including stale-while-revalidate and
// stale-if-error, and coalesces concurrent fetches. It has no freshness rules of its own. It does not update in the
// background, so the state STALE means that the edge was unreachable.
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
	server.WaitDelay = testkit.Timeout
	server.Stderr = os.Stderr
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		stop()
		_ = server.Wait()
	})
	front.until("the cache is there", func() bool {
		resp, err := front.fan().client.Get(front.http + "/")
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

// Behind nginx, the edge's load does not depend on the number of pollers: the cache fetches the frontier once per
// encoding, and then only when its copy has expired. If the edge goes down, the cache serves the stale document
// (stale-if-error).
func TestSharedCacheAbsorbsPolls(t *testing.T) {
	t.Parallel()
	const pollers, hitsEach = 16, 25
	e := newChildEdge(t)
	site := "log {\noutput file DIR/access.log\n}\n" + shop
	e.mustLoad("", site)
	before, front := e.frontierRequests(t), e.startCache(t)
	encodings := []string{"gzip", "identity"}
	poll := func(encoding string) (state string) {
		// Like the page, accept the shared cache's copy but not the browser's.
		a := front.fan().do("GET", "/.wr/v1/demo/frontier", "", "Cache-Control", "max-age=5", "Accept-Encoding", encoding)
		if a.StatusCode != http.StatusOK || a.text == "" {
			t.Errorf("a poll through the cache: %d %q", a.StatusCode, a.text)
		}
		return a.Header.Get("Cache-State")
	}
	for _, encoding := range encodings {
		poll(encoding)
	}
	var expired atomic.Int64
	concurrently(pollers, func(i int) {
		for hits := 0; hits < hitsEach && !t.Failed(); {
			switch state := poll(encodings[i%2]); state {
			case "HIT":
				hits++
			case "UPDATING":
			case "EXPIRED", "REVALIDATED":
				if expired.Add(1) > pollers*hitsEach {
					t.Error("the cached document has expired for most polls")
				}
			default:
				t.Errorf("the cache reports %q for a document that it has fetched", state)
			}
		}
	})
	// The extra request is that of mustLoad, which Caddy may log after its response.
	if got, want := e.frontierRequests(t)-before, len(encodings)+int(expired.Load())+1; got > want {
		t.Errorf("the edge received %d requests, want at most %d", got, want)
	}
	checkPrivateResponsesUncached(t, front)

	e.stop()
	front.until("the cache serves the expired document", func() bool { return poll("gzip") == "STALE" || t.Failed() })
	e.mustLoad("", site)
	front.until("the cache is fresh again", func() bool { return poll("gzip") == "HIT" })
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
