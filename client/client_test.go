package client

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/testkit"
	"ticketrush/stockd/stock"
	"ticketrush/test/freeport"
)

// cluster is a set of fake nodes. The first also serves the routes.
type cluster struct {
	client *Client
	doc    RoutesDocument
	calls  []atomic.Int64
}

// newCluster starts one node per handler. All partitions belong to the node with index owner.
func newCluster(t *testing.T, owner int, cfg Config, handlers ...http.HandlerFunc) *cluster {
	t.Helper()
	c := &cluster{calls: make([]atomic.Int64, len(handlers))}
	for i, h := range handlers {
		addr := freeport.Addr()
		if h != nil {
			srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				c.calls[i].Add(1)
				h(w, r)
			}))
			t.Cleanup(srv.Close)
			addr = srv.Listener.Addr().String()
		}
		c.doc.Nodes = append(c.doc.Nodes, Node{ID: fmt.Sprint(i), API: addr})
	}
	for p := range stock.Partitions {
		c.doc.Routes = append(c.doc.Routes, Route{Part: stock.PartitionID(p), Epoch: 1, Node: owner})
	}
	c.doc.Version = "a.1"
	internal := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get(KeyHeader) != "secret" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		_ = json.NewEncoder(w).Encode(c.doc)
	}))
	t.Cleanup(internal.Close)
	cfg.Seeds, cfg.InternalKey = []string{freeport.Addr(), internal.Listener.Addr().String()}, "secret"
	client, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	c.client = client
	return c
}

func respondWith(status int, text string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Stockd-Epoch", "7")
		w.WriteHeader(status)
		fmt.Fprint(w, text)
	}
}

var holdPath = "/v1/holds/hold_" + stock.NewCoordinatedID(77, uuid.UUID{1}, uuid.UUID{2}, "hold").String()

func (c *cluster) do(t *testing.T, method, path, body string, header ...string) (int, string, http.Header) {
	t.Helper()
	req := httptest.NewRequest(method, "http://site.example"+path, strings.NewReader(body))
	for i := 0; i < len(header); i += 2 {
		req.Header.Set(header[i], header[i+1])
	}
	resp, err := c.client.RoundTrip(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(text), resp.Header
}

func TestRequestIsRoutedToOwner(t *testing.T) {
	t.Parallel()
	var seen http.Header
	c := newCluster(t, 1, Config{}, respondWith(200, "wrong"), func(w http.ResponseWriter, r *http.Request) {
		seen = r.Header.Clone()
		body, _ := io.ReadAll(r.Body)
		w.Header().Set("X-Stockd-Owner", "x")
		fmt.Fprintf(w, "%s %s %s", r.Method, r.URL.Path, body)
	})
	status, text, header := c.do(t, "PATCH", holdPath, `{"a":1}`, "X-Stockd-Hop", "9", "Connection", "X-Drop",
		"X-Drop", "1", "X-Keep", "1")
	if status != 200 || text != "PATCH "+holdPath+` {"a":1}` {
		t.Errorf("%d %s", status, text)
	}
	if seen.Get("X-Stockd-Hop") != "" || seen.Get("X-Drop") != "" || seen.Get("X-Keep") != "1" ||
		seen.Get("X-Stockd-Direct") != "1" {
		t.Errorf("the node received the headers %v", seen)
	}
	if header.Get("X-Stockd-Owner") != "" {
		t.Error("an internal header leaked into the response")
	}
}

func TestMisdirectedResponseIsFollowed(t *testing.T) {
	t.Parallel()
	var c *cluster
	wrong := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Stockd-Owner", c.doc.Nodes[1].API)
		w.Header().Set("X-Stockd-Epoch", "5")
		w.WriteHeader(http.StatusMisdirectedRequest)
	}
	c = newCluster(t, 0, Config{}, wrong, respondWith(200, "right"))
	for range 3 {
		if status, text, _ := c.do(t, "DELETE", holdPath, ""); status != 200 || text != "right" {
			t.Errorf("%d %s", status, text)
		}
	}
	if n := c.calls[0].Load(); n != 1 {
		t.Errorf("the former owner got %d requests, want 1", n)
	}
	// Late routes with an older epoch change nothing.
	c.client.routes.Merge(&c.doc)
	if addr, epoch, _ := c.client.Owner(77); addr != c.doc.Nodes[1].API || epoch != 5 {
		t.Errorf("owner %s at epoch %d", addr, epoch)
	}
	lost := newCluster(t, 0, Config{Budget: 200 * time.Millisecond}, respondWith(http.StatusMisdirectedRequest, ""))
	if status, text, header := lost.do(t, "GET", holdPath, ""); status != 503 ||
		header.Get("Content-Type") != "application/problem+json" || !strings.Contains(text, "segment-moving") {
		t.Errorf("%d %s", status, text)
	}
}

func TestMovingPartitionIsRetried(t *testing.T) {
	t.Parallel()
	var n atomic.Int64
	moving := func(w http.ResponseWriter, _ *http.Request) {
		if n.Add(1)%4 != 0 {
			w.Header().Set("X-Stockd-Retry-After-Ms", "5")
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		fmt.Fprint(w, "ok")
	}
	c := newCluster(t, 0, Config{}, moving)
	if status, text, _ := c.do(t, "POST", holdPath+"/order", "{}", "Idempotency-Key", "k"); status != 200 ||
		text != "ok" || n.Load() != 4 {
		t.Errorf("%d %s after %d tries", status, text, n.Load())
	}
	if status, _, header := c.do(t, "POST", holdPath+"/order", "{}"); status != 503 || n.Load() != 5 ||
		header.Get("X-Stockd-Retry-After-Ms") != "" {
		t.Errorf("without a key: %d after %d tries", status, n.Load())
	}
}

func TestUnreachableNodeIsEjected(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 0, Config{EjectFor: time.Minute}, nil, respondWith(200, "other"))
	for range 5 {
		// The request was never sent, so it is retried elsewhere even without an idempotency key.
		if status, text, _ := c.do(t, "POST", holdPath, "{}"); status != 200 || text != "other" {
			t.Errorf("%d %s", status, text)
		}
	}
	alone := newCluster(t, 0, Config{EjectFor: time.Minute, Budget: 300 * time.Millisecond}, nil)
	for range 2 { // the only node is tried even while it is ejected
		if status, _, header := alone.do(t, "GET", holdPath, ""); status != 503 || header.Get("Retry-After") == "" {
			t.Errorf("with all nodes down: status %d, want 503 with Retry-After", status)
		}
	}
}

func TestSlowRequestIsRetriedOnlyIfIdempotent(t *testing.T) {
	t.Parallel()
	release := make(chan struct{})
	t.Cleanup(func() { close(release) })
	c := newCluster(t, 0, Config{WriteWait: 50 * time.Millisecond, ReadWait: 50 * time.Millisecond,
		Budget: 2 * time.Second}, func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		select {
		case <-release:
		case <-r.Context().Done():
		}
	})
	if status, _, _ := c.do(t, "POST", holdPath, "{}"); status != 503 || c.calls[0].Load() != 1 {
		t.Errorf("a write without a key: %d after %d tries", status, c.calls[0].Load())
	}
	if status, _, _ := c.do(t, "POST", holdPath, "{}", "Idempotency-Key", "k"); status != 503 || c.calls[0].Load() < 3 {
		t.Errorf("a write with a key: %d after %d tries", status, c.calls[0].Load())
	}
	if c.client.nodes.isEjected(c.doc.Nodes[0].API, time.Now()) {
		t.Error("a slow node was ejected")
	}
}

func TestLargeBodyIsRejected(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 0, Config{}, respondWith(200, ""))
	if status, text, _ := c.do(t, "POST", holdPath, strings.Repeat("x", BodyMax+1)); status != 413 ||
		!strings.Contains(text, "64 KiB") || c.calls[0].Load() != 0 {
		t.Errorf("%d %s", status, text)
	}
	if status, _, _ := c.do(t, "POST", holdPath, strings.Repeat("x", BodyMax)); status != 200 {
		t.Errorf("body of BodyMax bytes: status %d, want 200", status)
	}
}

func TestUploadsAreStreamedWithoutRetry(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 0, Config{}, func(w http.ResponseWriter, r *http.Request) {
		n, _ := io.Copy(io.Discard, r.Body)
		w.Header().Set("X-Stockd-Retry-After-Ms", "1")
		w.WriteHeader(503)
		fmt.Fprint(w, n)
	})
	file := strings.Repeat("x", 3_000_000)
	for _, path := range []string{"/v1/charts", "/v1/events/gala/guests"} {
		if _, got, _ := c.do(t, "POST", path, file, "Authorization", "Bearer k", "Idempotency-Key", "k"); got != "3000000" {
			t.Errorf("%s: the node received %s bytes, want 3000000", path, got)
		}
		if status, _, _ := c.do(t, "POST", path, file); status != 413 {
			t.Errorf("%s without an API key: %d", path, status)
		}
	}
	if status, _, _ := c.do(t, "POST", "/v1/events/gala/holds", file, "Authorization", "Bearer k"); status != 413 {
		t.Errorf("oversized hold request: status %d, want 413", status)
	}
	if n := c.calls[0].Load(); n != 2 {
		t.Errorf("got %d requests, want 2", n)
	}
}

func TestStreamOutlastsTimeouts(t *testing.T) {
	t.Parallel()
	next := make(chan struct{})
	ended := make(chan struct{})
	end := sync.OnceFunc(func() { close(ended) })
	c := newCluster(t, 0, Config{ReadWait: 500 * time.Millisecond, Budget: time.Second},
		func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "text/event-stream")
			w.(http.Flusher).Flush()
			<-next
			fmt.Fprint(w, "data: late\n\n")
			w.(http.Flusher).Flush()
			<-r.Context().Done()
			end()
		})
	// The short timeouts rightly apply until the header has arrived, so a busy machine may need several attempts.
	var resp *http.Response
	testkit.Until(t, "an open stream", func() bool {
		var err error
		request := httptest.NewRequest("GET", "http://site.example/v1/events/e/availability/stream", nil)
		resp, err = c.client.RoundTrip(request)
		if err != nil {
			t.Fatal(err)
		}
		return resp.StatusCode == http.StatusOK
	})
	time.AfterFunc(1200*time.Millisecond, func() { close(next) }) // later than every header timeout
	line, err := bufio.NewReader(resp.Body).ReadString('\n')
	if err != nil || line != "data: late\n" {
		t.Fatalf("%q %v", line, err)
	}
	resp.Body.Close()
	<-ended // closing the body cancels the request at the node
}

func TestCancellationReachesNode(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(context.Background())
	c := newCluster(t, 0, Config{}, func(_ http.ResponseWriter, r *http.Request) {
		cancel()
		<-r.Context().Done()
	})
	req := httptest.NewRequest("GET", "http://site.example"+holdPath, nil).WithContext(ctx)
	if resp, err := c.client.RoundTrip(req); err == nil {
		resp.Body.Close()
		t.Error("RoundTrip succeeded after cancellation")
	}
}

func TestRoutesAreFollowed(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 0, Config{}, respondWith(200, ""))
	c.client.Start()
	deadline := time.Now().Add(5 * time.Second)
	for len(c.client.Routes().Nodes()) == 0 {
		if time.Now().After(deadline) {
			t.Fatal("timed out waiting for routes")
		}
	}
	if addr, epoch, ok := c.client.Owner(4095); !ok || epoch != 1 || addr != c.doc.Nodes[0].API {
		t.Errorf("%s %d %v", addr, epoch, ok)
	}
}

func TestPartitionOf(t *testing.T) {
	t.Parallel()
	order := stock.NewCoordinatedID(4095, uuid.UUID{1}, uuid.UUID{2}, "order").String()
	for _, c := range []struct {
		target string
		part   int
	}{
		{holdPath, 77}, {holdPath + "/order?x=1", 77}, {"/v1/orders/ord_" + order + "/payments", 4095},
		{"/v1/events/demo/holds", -1},
		{"/v1/orders/hold_" + order, -1}, {"/v1/holds/hold_junk", -1}, {"/v1/holds/hold_" + uuid.Nil.String(), -1},
		{"/v1/events/demo/holds?partition=12", 12},
		{"/v1/events/demo/holds?partition=4096", -1}, {"/", -1}, {"/v1/holds", -1},
	} {
		part, ok := PartitionOf(httptest.NewRequest("GET", c.target, nil))
		if ok != (c.part >= 0) || ok && int(part) != c.part {
			t.Errorf("%s: %d %v, want %d", c.target, part, ok, c.part)
		}
	}
}

func TestConfigIsChecked(t *testing.T) {
	t.Parallel()
	for _, cfg := range []Config{{}, {Seeds: []string{"nonsense"}}, {Seeds: []string{"a:1"}, Budget: -1}} {
		if _, err := New(cfg); err == nil {
			t.Errorf("%+v was accepted", cfg)
		}
	}
}

// An ejected node that reclaims its partitions with a newer epoch is used again immediately, so that a restart does not
// cost a whole ejection period.
func TestNewEpochEndsEjection(t *testing.T) {
	t.Parallel()
	var c *cluster
	c = newCluster(t, 0, Config{EjectFor: time.Minute}, respondWith(200, "owner"),
		func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("X-Stockd-Owner", c.doc.Nodes[0].API)
			w.Header().Set("X-Stockd-Epoch", "2")
			w.WriteHeader(http.StatusMisdirectedRequest)
		})
	c.do(t, "GET", holdPath, "")
	owner := c.doc.Nodes[0].API
	c.client.nodes.eject(owner, time.Now())
	if status, text, _ := c.do(t, "PATCH", holdPath, "{}"); status != 200 || text != "owner" || c.calls[1].Load() != 1 {
		t.Errorf("%d %s after %d hints", status, text, c.calls[1].Load())
	}
	c.client.nodes.eject(owner, time.Now())
	c.client.routes.Merge(&c.doc) // ignored, because the epoch is older
	if !c.client.nodes.isEjected(owner, time.Now()) {
		t.Error("stale routes ended the ejection")
	}
	for i := range c.doc.Routes {
		c.doc.Routes[i].Epoch = 3
	}
	if err := c.client.fetch(t.Context(), c.client.cfg.Seeds[1], "", 0); err != nil {
		t.Fatal(err)
	}
	if c.client.nodes.isEjected(owner, time.Now()) {
		t.Error("the node is still ejected after claiming a newer epoch")
	}
}

// A request to a frozen node is retried as soon as its partition has a new owner or the node leaves the cluster.
func TestRequestMovesToNewOwner(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		path, method string
		change       func(d *RoutesDocument)
	}{
		"another owner": {holdPath, "PATCH", func(d *RoutesDocument) { d.Routes = []Route{{77, 2, 1}} }},
		"node left the cluster": {"/v1/events/demo/holds", "POST",
			func(d *RoutesDocument) { d.Nodes, d.Routes = d.Nodes[1:], nil }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			frozen := make(chan struct{}, 1)
			g := newCluster(t, 0, Config{WriteWait: time.Minute, Budget: 2 * time.Minute},
				func(_ http.ResponseWriter, r *http.Request) {
					_, _ = io.Copy(io.Discard, r.Body)
					frozen <- struct{}{}
					<-r.Context().Done()
				}, respondWith(200, "other"))
			g.client.routes.Merge(&g.doc)
			g.client.nodes.eject(g.doc.Nodes[1].API, time.Now()) // makes the client try the frozen node first
			go func() {
				<-frozen
				g.client.nodes.restore(g.doc.Nodes[1].API)
				next := g.doc
				c.change(&next)
				g.client.routes.Merge(&next)
			}()
			if status, text, _ := g.do(t, c.method, c.path, "{}", "Idempotency-Key", "k"); status != 200 || text != "other" {
				t.Errorf("%d %s", status, text)
			}
			if g.client.nodes.isEjected(g.doc.Nodes[0].API, time.Now()) {
				t.Error("the former owner was ejected although it may be healthy")
			}
		})
	}
}

// A node that has left the cluster may be frozen, or only partitioned from its peers. It is tried with a short timeout.
func TestNonMemberGetsShortTimeout(t *testing.T) {
	t.Parallel()
	for _, frozen := range []bool{true, false} {
		out := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
			if frozen {
				<-r.Context().Done()
				return
			}
			fmt.Fprint(w, "sold")
		}))
		t.Cleanup(out.Close)
		var n atomic.Int64
		c := newCluster(t, 0, Config{WriteWait: time.Minute}, func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
			if n.Add(1) < 3 {
				w.Header().Set("X-Stockd-Owner", out.Listener.Addr().String())
				w.WriteHeader(http.StatusMisdirectedRequest)
				return
			}
			fmt.Fprint(w, "taken over")
		})
		want := map[bool]string{true: "taken over", false: "sold"}[frozen]
		if status, text, _ := c.do(t, "POST", "/v1/events/demo/holds", "{}", "Idempotency-Key", "k"); status != 200 ||
			text != want {
			t.Errorf("frozen %v: %d %s", frozen, status, text)
		}
	}
}

func TestTakeAccounts(t *testing.T) {
	t.Parallel()
	c, err := New(Config{Seeds: []string{freeport.Addr()}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	old, keyed := Node{ID: "a", API: "a:1"}, Node{ID: "b", API: "b:1", Accounts: true}
	for _, tc := range []struct {
		nodes []Node
		want  bool
	}{{nil, true}, {[]Node{old}, false}, {[]Node{keyed}, true}, {[]Node{old, keyed}, false}} {
		c.routes.Merge(&RoutesDocument{Nodes: tc.nodes})
		if got := c.TakeAccounts(t.Context()); got != tc.want {
			t.Errorf("%v: got %v", tc.nodes, got)
		}
	}
}
