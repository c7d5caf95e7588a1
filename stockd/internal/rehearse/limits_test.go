package rehearse

import (
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"ticketrush/stockd/command/failure"
)

func unprotectedCrowd(visitors int, urls ...string) Options {
	o := smallCrowd(visitors, urls...)
	o.AllowUnprotected = true
	return o
}

func isProbe(r *http.Request) bool { return r.Header.Get("Sec-Purpose") == "prefetch" }

func TestInvalidOptionsSendNothing(t *testing.T) {
	t.Parallel()
	site := startSite(t, func(_ http.ResponseWriter, r *http.Request) { t.Errorf("the site received %s", r.URL) })
	for want, change := range map[string]func(*Options){
		"0 URLs":                 func(o *Options) { o.URLs = nil },
		"101 URLs":               func(o *Options) { o.URLs = slices.Repeat(o.URLs, 101) },
		`"/buy/": want`:          func(o *Options) { o.URLs = append(o.URLs, "/buy/") },
		`"ftp://`:                func(o *Options) { o.URLs[0] = "ftp" + site[4:] },
		"contains credentials":   func(o *Options) { o.URLs[0] = "http://me:secret@" + site[7:] },
		"--visitors 0":           func(o *Options) { o.Visitors = 0 },
		"--visitors 1000001":     func(o *Options) { o.Visitors = visitorsMax + 1 },
		"--connections 1:":       func(o *Options) { o.Connections = 1 },
		"--connections 10001":    func(o *Options) { o.Connections = connectionsMax + 1 },
		"--max-rate 0":           func(o *Options) { o.MaxRate = 0 },
		"--duration 0s":          func(o *Options) { o.Duration = 0 },
		"--duration 5h":          func(o *Options) { o.Duration = 5 * time.Hour },
		"--think -1s":            func(o *Options) { o.Think = -time.Second },
		"--timeout 0s":           func(o *Options) { o.Timeout = 0 },
		"longer than --duration": func(o *Options) { o.Arrive = time.Hour },
		"--header number 1":      func(o *Options) { o.Header = []string{"A: secret\r\nB: c"} },
		"--header host":          func(o *Options) { o.Header = []string{"host: secret"} },
		"PEM certificates":       func(o *Options) { o.CA = "doc.go" },
		"name the HTML file":     func(o *Options) { o.Report += ".json" },
		"no such file":           func(o *Options) { o.Report += "/missing/report.html" },
		"file exists":            func(o *Options) { o.Report = filepath.Dir(o.Report) },
	} {
		o, dir := unprotectedCrowd(1, site), t.TempDir()
		o.Report = filepath.Join(dir, "report.html")
		change(&o)
		err := Run(t.Context(), o, io.Discard)
		if exitCode(err) < failure.Misused || !strings.Contains(err.Error(), want) ||
			strings.Contains(err.Error(), "secret") {
			t.Errorf("got %v, want an error with %q", err, want)
		}
		if files, _ := os.ReadDir(dir); len(files) > 0 {
			t.Errorf("%s: %s was written", want, files[0].Name())
		}
	}
}

func TestCrowdDoesNotStartWithoutARoom(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	o := smallCrowd(100, startSite(t, func(http.ResponseWriter, *http.Request) { requests.Add(1) }))
	o.Report = filepath.Join(t.TempDir(), "report.html")
	err := Run(t.Context(), o, io.Discard)
	if exitCode(err) != failure.Misused || !strings.Contains(err.Error(), "--allow-unprotected") || requests.Load() != 1 {
		t.Errorf("got %v after %d requests", err, requests.Load())
	}
}

func TestRedirectsReachOnlyNamedOrigins(t *testing.T) {
	t.Parallel()
	var atNamed atomic.Int32
	unnamed := startSite(t, func(_ http.ResponseWriter, r *http.Request) { t.Errorf("followed to %s", r.URL) })
	named := startSite(t, func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/moved" {
			atNamed.Add(1)
		}
	})
	site := startSite(t, func(w http.ResponseWriter, r *http.Request) {
		to := map[string]string{"/away": unnamed, "/named": named + "/moved", "/loop": "/loop"}[r.URL.Path]
		if !isProbe(r) || r.URL.RawQuery == "always" {
			http.Redirect(w, r, to, http.StatusFound)
		}
	})
	r := rehearse(t.Context(), t, unprotectedCrowd(2, site+"/away", site+"/named", site+"/loop", named))
	want := []ErrorCount{
		{site + "/away", "redirect to " + unnamed + ", which is not among the URLs", 2},
		{site + "/loop", "too many redirects", 2},
	}
	if !slices.Equal(r.Errors, want) || atNamed.Load() != 2 || !r.warns("without a pass") {
		t.Errorf("errors %+v, want %+v; %d redirects to the named origin", r.Errors, want, atNamed.Load())
	}

	o := unprotectedCrowd(2, site+"/away?always")
	o.Report = filepath.Join(t.TempDir(), "report.html")
	if err := Run(t.Context(), o, io.Discard); exitCode(err) != failure.Misused {
		t.Errorf("a redirect of the first request: %v", err)
	}
}

func TestRateAndConnectionsAreBounded(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	peers := map[string]bool{}
	site := startSite(t, func(w http.ResponseWriter, r *http.Request) {
		if isProbe(r) {
			return
		}
		mu.Lock()
		peers[r.RemoteAddr] = true
		mu.Unlock()
		if delay(r, 20*time.Millisecond); r.URL.Path == "/" {
			http.Redirect(w, r, "/second", http.StatusFound)
		}
	})
	for _, c := range []struct {
		rate, connections int
		tookS             float64 // the minimum for 60 requests
		limit             string
	}{{50, 64, 1.1, "--max-rate"}, {10_000, 4, 0.6, "--connections"}} {
		o := unprotectedCrowd(30, site)
		o.MaxRate, o.Connections = c.rate, c.connections
		mu.Lock()
		clear(peers)
		mu.Unlock()
		r := rehearse(t.Context(), t, o)
		mu.Lock()
		if r.Totals.Requests != 60 || r.TookS < c.tookS || len(peers) > c.connections || !r.warns("fell behind") {
			t.Errorf("%s: %d requests in %.2f s on %d connections; warnings %q", c.limit, r.Totals.Requests, r.TookS,
				len(peers), r.Warnings)
		}
		mu.Unlock()
	}
}

func TestLatencyCountsFromTheDueTime(t *testing.T) {
	t.Parallel()
	site := startSite(t, func(_ http.ResponseWriter, r *http.Request) { delay(r, 50*time.Millisecond) })
	o := unprotectedCrowd(20, site)
	o.Connections = 2 // arrivals may use one of them
	r := rehearse(t.Context(), t, o)
	if r.SiteLatency.P50 < 500 || r.SiteLatency.Max < 1000 || !r.Generator.Behind || r.Generator.ConnectionsBusyS == 0 {
		t.Errorf("latency %+v, generator %+v", r.SiteLatency, r.Generator)
	}
}

func TestHangingSiteCountsTowardsTheLatency(t *testing.T) {
	t.Parallel()
	site := startSite(t, func(_ http.ResponseWriter, r *http.Request) {
		if !isProbe(r) {
			<-r.Context().Done()
		}
	})
	o := unprotectedCrowd(3, site)
	o.Duration = 2 * time.Second
	r := rehearse(t.Context(), t, o)
	if r.Totals.UnfinishedPages != 3 || r.SiteLatency.P50 < 1900 || !r.warns("without a response") {
		t.Errorf("totals %+v, latency %+v", r.Totals, r.SiteLatency)
	}
}

func TestVisitorReloadsAfterRetryAfter(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	site := startSite(t, func(w http.ResponseWriter, r *http.Request) {
		if !isProbe(r) && requests.Add(1) == 1 {
			w.Header().Set("Retry-After", "3") // longer than the first backoff
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	r := rehearse(t.Context(), t, unprotectedCrowd(1, site))
	if r.TookS < 3 || requests.Load() != 2 || r.Totals.SiteErrors != 1 || r.Totals.Completed != 1 {
		t.Errorf("%d requests in %.1f s, totals %+v", requests.Load(), r.TookS, r.Totals)
	}
}

func TestPrivateCertificateAndHeaders(t *testing.T) {
	t.Parallel()
	site := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ProtoMajor != 2 || r.Header.Get("Authorization") != "Basic secret" {
			w.WriteHeader(http.StatusForbidden)
		}
	}))
	site.EnableHTTP2 = true
	site.StartTLS()
	t.Cleanup(site.Close)
	o := unprotectedCrowd(3, site.URL)
	o.Header, o.Report = []string{"Authorization: Basic secret"}, filepath.Join(t.TempDir(), "report.html")
	if err := Run(t.Context(), o, io.Discard); exitCode(err) != failure.Missing {
		t.Errorf("an unknown authority: %v", err)
	}
	o.CA = filepath.Join(t.TempDir(), "ca.pem")
	os.WriteFile(o.CA, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: site.Certificate().Raw}), 0o600)
	if r := rehearse(t.Context(), t, o); r.code != failure.Done || strings.Contains(r.text+r.html+r.json, "secret") {
		t.Errorf("exit code %d; errors %+v; the outputs must not contain the header", r.code, r.Errors)
	}
}

func TestURLsAndServerTextStayText(t *testing.T) {
	t.Parallel()
	site := startSite(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Wr-State", "paused")
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprint(w, `{"title":"<img src=x>\u001b[2J`+strings.Repeat("a", 5000)+`"}`)
	})
	r := rehearse(t.Context(), t, smallCrowd(1, site+"/?q=<script>alert(1)</script>"))
	for _, markup := range []string{"<script", "<img", "<link", "href=", strings.Repeat("a", 201)} {
		if strings.Contains(r.html, markup) {
			t.Errorf("the report contains %s", markup)
		}
	}
	for _, text := range []string{"&lt;script&gt;alert(1)", "403 &lt;img src=x&gt;?[2J"} {
		if !strings.Contains(r.html, text) {
			t.Errorf("the report lacks %s", text)
		}
	}
	if strings.Contains(r.text, "\x1b") {
		t.Error("the summary contains an escape character")
	}
}
