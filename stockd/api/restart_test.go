//go:build fault

package api

import (
	"encoding/json"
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

	"github.com/google/uuid"

	"ticketrush/client"
	"ticketrush/client/transit"
	"ticketrush/pass"
	"ticketrush/stockd/internal/feed"
)

func TestWebhookSurvivesKilledNode(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	received, stalled := map[string]int{}, make(chan struct{})
	up := false
	stall := sync.OnceFunc(func() { close(stalled) })
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		accept := up
		if accept {
			received[string(body)]++
		}
		mu.Unlock()
		if !accept {
			stall()
			<-r.Context().Done()
			w.WriteHeader(http.StatusGatewayTimeout)
		}
	}))
	t.Cleanup(receiver.Close)
	cluster := newOwnShopCluster(t, 2, "STOCKD_SESSION_TTL=3s")
	c := newOwnShopTest(t, cluster, "hooks")
	c.do(0, "GET", "/v1/feed", "", c.shop).want(t, 409, "feed-disabled")
	// Only the second node sends at first, so it has the lease when it is killed.
	settings := []string{"STOCKD_WEBHOOKS=shop=" + receiver.URL, "STOCKD_WEBHOOK_SECRETS=shop=" + feed.NewSecret()}
	restart := func(node int) {
		c.restart(node, settings...)
		c.until("the node is ready", func() bool { return c.raw(node, "/readyz") == http.StatusOK })
	}
	restart(1)
	const sales = 5
	for i := range sales {
		c.await(c.record(c.hold(`{"area":"floor"}`, ""), fmt.Sprint(i), isPaid).want(t, 201, ""), "issued")
	}
	<-stalled
	c.runs[1].killed.Store(true)
	if err := c.runs[1].cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	c.checks = c.checks[:1]
	mu.Lock()
	up = true
	mu.Unlock()
	restart(0)
	entries := c.wantFeed("order.issued", slices.Repeat([]string{"order.issued"}, sales)...)
	await := func(times int, entries []feed.Entry) {
		c.until("the receiver has the entries", func() bool {
			mu.Lock()
			defer mu.Unlock()
			return !slices.ContainsFunc(entries, func(e feed.Entry) bool {
				text, _ := json.Marshal(e)
				return received[string(text)] < times
			})
		})
	}
	await(1, c.readFeed("", c.shop))
	c.ledgerCommand(t, true, "feed", "replay", "shop", "--after", entries[0].Cursor)
	await(2, entries[1:])
	c.ledgerCommand(t, true, "feed", "replay", "shop", "--since", "2020-01-01T00:00:00Z")
	await(2, entries)
	c.until("nothing is pending", func() bool {
		status := strings.Fields(c.ledgerCommand(t, true, "feed", "status"))
		return strings.Contains(strings.Join(status, " "), "shop 0 0 0 0s")
	})
	c.do(0, "GET", "/metrics", "").shows(t, `stockd_feed_webhook_requests_total{result="delivered",webhook="shop"}`)
	for _, args := range [][]string{{"replay", "shop"}, {"replay", "shop", "--after", "7"}, {"disable"},
		{"replay", "other", "--after", entries[0].Cursor}, {"forget", "other"}} {
		t.Log(c.ledgerCommand(t, false, append([]string{"feed"}, args...)...))
	}
	c.ledgerCommand(t, true, "feed", "forget", "shop")
	if out := c.ledgerCommand(t, true, "feed", "status", "--json"); strings.Contains(out, "shop") {
		t.Errorf("the status has a forgotten webhook: %s", out)
	}
}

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
