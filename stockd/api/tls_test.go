package api

import (
	"crypto/tls"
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

	"github.com/google/uuid"

	"ticketrush/client"
	"ticketrush/client/transit"
	"ticketrush/pass"
)

// certificates creates a CA and a node certificate for 127.0.0.1, and returns the paths of their files.
func certificates(t *testing.T) (ca, node string) {
	t.Helper()
	dir := t.TempDir()
	file := func(name string, text []byte, err error) string {
		path := filepath.Join(dir, name)
		if err == nil {
			err = os.WriteFile(path, text, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		return path
	}
	secret, public, _, err := transit.NewAuthority(time.Hour)
	authority := file("ca.key", secret, err)
	text, _, err := transit.Issue(authority, []string{"127.0.0.1"}, time.Hour)
	return file("ca.crt", public, nil), file("node.pem", text, err)
}

// restart stops a node gracefully and starts it with additional environment variables.
func (c *cluster) restart(node int, environ ...string) {
	c.t.Helper()
	old := c.runs[node]
	if err := old.stop(); err != nil {
		c.t.Fatal(err)
	}
	c.runs[node] = c.start(old.cmd.Path, append(slices.Clone(old.cmd.Env), environ...)...)
}

// startBuyers holds units continuously through an edge's client until stop is called. Every hold must succeed.
func (c *cluster) startBuyers(who string, config client.Config) (held *atomic.Int64, stop func()) {
	c.t.Helper()
	config.InternalKey, config.Budget, config.Tries = pass.EdgeKey(internalKey), time.Minute, 10_000
	edge, err := client.New(config)
	if err != nil {
		c.t.Fatal(err)
	}
	edge.Start()
	held = new(atomic.Int64)
	var gone atomic.Bool
	var all sync.WaitGroup
	for range 2 {
		all.Go(func() {
			for key := uuid.NewString(); !gone.Load(); {
				r, _ := http.NewRequest("POST", "http://cluster/v1/events/fest/holds",
					strings.NewReader(`{"items":[{"area":"field","quantity":1}]}`))
				r.Header.Set("Content-Type", "application/json")
				r.Header.Set("Idempotency-Key", key)
				r.Header.Set("Authorization", "Bearer "+opsKey)
				answer, err := edge.RoundTrip(r)
				if err != nil {
					c.t.Errorf("%s: %v", who, err)
					return
				}
				text, _ := io.ReadAll(answer.Body)
				answer.Body.Close()
				switch answer.StatusCode {
				case http.StatusConflict: // the edge has retried while the first attempt is in flight
				case http.StatusCreated, http.StatusOK:
					held.Add(1)
					key = uuid.NewString()
				default:
					c.t.Errorf("%s: %d %s", who, answer.StatusCode, text)
					return
				}
			}
		})
	}
	return held, func() { gone.Store(true); all.Wait(); edge.Close() }
}

const internalKey = "0123456789abcdef"

// TestRollingUpgradeToTLS restarts each node with a certificate, and then one with TLS required, while edges with each
// kind of configuration keep selling.
func TestRollingUpgradeToTLS(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2, "STOCKD_INTERNAL_KEY="+internalKey, "STOCKD_BALANCE_AFTER=200ms", "STOCKD_MOVE_COOLDOWN=200ms")
	c.event("fest", `{"format":"ticketrush-chart/1","name":"field","width":100,"height":100,"focal":{"x":50,"y":0},
		"categories":[{"name":"A","color":"#aa0000"}],
		"areas":[{"id":"field","name":"Field","category":"A","capacity":200000,"polygon":[[0,0],[100,0],[100,100]]}]}`,
		"application/json", `"adult"`, `{"category":"A","type":"adult","face":1000}`)
	ca, certificate := certificates(t)
	transport, err := transit.HTTP(ca)
	if err != nil {
		t.Fatal(err)
	}
	defer transport.CloseIdleConnections()
	encrypted := func(addr, path string) (status int) {
		if answer, err := (&http.Client{Transport: transport}).Get("https://" + addr + path); err == nil {
			answer.Body.Close()
			status = answer.StatusCode
		}
		return status
	}
	plain, https := slices.Clone(c.peers), slices.Clone(c.peers)
	for i, addr := range c.peers {
		plain[i], https[i] = "http://"+addr, "https://"+addr
	}
	change := func(node int, edges map[string]*atomic.Int64, environ ...string) {
		c.restart(node, environ...)
		c.until("the node is ready", func() bool { return encrypted(c.nodes[node].Host, "/readyz") == http.StatusOK })
		for who, held := range edges {
			before := held.Load()
			c.until("the edge sells: "+who, func() bool { return held.Load() > before+8 || t.Failed() })
		}
	}
	old, stopOld := c.startBuyers("an edge without TLS", client.Config{Seeds: plain})
	changing, stopChanging := c.startBuyers("an edge with either", client.Config{Seeds: plain, CAFile: ca})
	for i := range c.nodes {
		change(i, map[string]*atomic.Int64{"without TLS": old, "with either": changing},
			"STOCKD_TLS_CERT_FILE="+certificate, "STOCKD_TLS_CA_FILE="+ca)
	}
	stopOld()
	strict, stopStrict := c.startBuyers("an edge with TLS alone", client.Config{Seeds: https, CAFile: ca})
	change(0, map[string]*atomic.Int64{"with either": changing, "with TLS alone": strict}, "STOCKD_TLS_REQUIRED=true")
	stopChanging()
	stopStrict()
	if status := c.raw(0, "/healthz"); status != http.StatusMisdirectedRequest {
		t.Errorf("a plain request where TLS is required: %d", status)
	}
	if status := encrypted(c.peers[0], "/internal/v1/routes"); status != http.StatusUnauthorized {
		t.Errorf("an encrypted one without a key: %d", status)
	}
	c.reconcile()
}

// For a request from an edge, X-Forwarded-Proto takes precedence over the edge's own connection.
func TestIsSecureReflectsVisitorConnection(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, c := range []struct {
		tls, edge bool
		proto     string
		want      bool
	}{
		{true, true, "https", true}, {true, true, "http", false}, {false, true, "https", true}, {true, true, "", true},
		{true, false, "http", true}, {false, false, "https", false},
	} {
		r := httptest.NewRequest("GET", "/", nil)
		r.RemoteAddr, r.TLS = "203.0.113.9:1", nil
		if c.tls {
			r.TLS = new(tls.ConnectionState)
		}
		if c.proto != "" {
			r.Header.Set("X-Forwarded-Proto", c.proto)
		}
		if c.edge {
			pass.Vouch("the internal key", r.Header, w.now)
		}
		if got := w.server.IsSecure(r); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
