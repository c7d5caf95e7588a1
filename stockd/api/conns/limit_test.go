package conns

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
)

// limitedServer is a real HTTP server with a Limit and a fake clock.
type limitedServer struct {
	t      *testing.T
	limit  *Limit
	addr   string
	mu     sync.Mutex
	now    time.Time
	states chan http.ConnState // state changes that the Limit has processed
	block  chan struct{}       // /wait responds once it is closed
}

func newLimitedServer(t *testing.T, maxOpen int) *limitedServer {
	t.Helper()
	h := &limitedServer{t: t, now: time.Unix(1_800_000_000, 0), states: make(chan http.ConnState, 1000),
		block: make(chan struct{})}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/wait" {
			<-h.block
		}
		fmt.Fprint(w, "hello")
	})}
	h.limit = New(maxOpen, server, "test", prometheus.NewRegistry())
	h.limit.now = func() time.Time {
		h.mu.Lock()
		defer h.mu.Unlock()
		return h.now
	}
	follow := server.ConnState
	server.ConnState = func(c net.Conn, s http.ConnState) {
		follow(c, s)
		h.states <- s
	}
	inner, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	h.addr = inner.Addr().String()
	go func() { _ = server.Serve(h.limit.Listen(inner)) }()
	t.Cleanup(func() { server.Close() })
	return h
}

func (h *limitedServer) advance(d time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.now = h.now.Add(d)
}

// await waits until the server reports a state.
func (h *limitedServer) await(want http.ConnState) {
	h.t.Helper()
	for {
		select {
		case s := <-h.states:
			if s == want {
				return
			}
		case <-time.After(time.Minute):
			h.t.Fatalf("no connection became %v", want)
		}
	}
}

// client is one connection.
type client struct {
	net.Conn
	read *bufio.Reader
}

func (h *limitedServer) dial() *client {
	h.t.Helper()
	c, err := net.Dial("tcp", h.addr)
	if err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(func() { c.Close() })
	return &client{c, bufio.NewReader(c)}
}

// get sends a request, unless path is empty, and returns the next response's status, or 0 if the connection closes.
func (c *client) get(path string) int {
	if path != "" {
		fmt.Fprintf(c, "GET %s HTTP/1.1\r\nHost: x\r\n\r\n", path)
	}
	r, err := http.ReadResponse(c.read, nil)
	if err != nil {
		return 0
	}
	defer r.Body.Close()
	_, _ = io.Copy(io.Discard, r.Body)
	return r.StatusCode
}

func (h *limitedServer) want(c *client, path string, status int, what string) {
	h.t.Helper()
	if got := c.get(path); got != status {
		h.t.Errorf("%s: status %d, want %d", what, got, status)
	}
}

func (h *limitedServer) open() int {
	h.limit.mu.Lock()
	defer h.limit.mu.Unlock()
	return h.limit.open
}

func count(t *testing.T, c prometheus.Counter) float64 {
	t.Helper()
	var m dto.Metric
	if err := c.Write(&m); err != nil {
		t.Fatal(err)
	}
	return m.GetCounter().GetValue()
}

func TestOldestIdleConnectionIsEvicted(t *testing.T) {
	t.Parallel()
	h := newLimitedServer(t, 3)
	var kept []*client
	for range 3 {
		c := h.dial()
		h.want(c, "/", 200, "first request")
		h.await(http.StateIdle)
		h.advance(time.Second)
		kept = append(kept, c)
	}
	h.want(kept[0], "/", 200, "again") // now the second one is the oldest
	h.await(http.StateIdle)
	h.advance(time.Second)
	h.want(h.dial(), "/", 200, "the fourth")
	h.want(kept[1], "", 0, "the oldest idle connection")
	h.want(kept[0], "/", 200, "a remaining connection")
	h.want(kept[2], "/", 200, "a remaining connection")
	if closed := count(t, h.limit.closed); closed != 1 || h.open() != 3 {
		t.Errorf("%v closed, %d open", closed, h.open())
	}
}

// If all connections are busy, a new one gets 503. It is accepted once one of them is idle.
func TestBusyConnectionsAreNotEvicted(t *testing.T) {
	t.Parallel()
	h := newLimitedServer(t, 2)
	var busy []*client
	for range 2 {
		c := h.dial()
		fmt.Fprint(c, "GET /wait HTTP/1.1\r\nHost: x\r\n\r\n")
		h.await(http.StateActive)
		busy = append(busy, c)
	}
	h.advance(time.Hour)
	third := h.dial()
	fmt.Fprint(third, "GET / HTTP/1.1\r\nHost: x\r\n\r\n")
	r, err := http.ReadResponse(third.read, nil)
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(r.Body)
	if err != nil || r.StatusCode != 503 || r.Header.Get("Retry-After") == "" ||
		r.Header.Get("Content-Type") != "application/problem+json" ||
		!strings.Contains(string(text), "/problems/overloaded") {
		t.Errorf("%d %v %s %v", r.StatusCode, r.Header, text, err)
	}
	if refused := count(t, h.limit.rejected); refused != 1 {
		t.Errorf("%v rejected, want 1", refused)
	}
	close(h.block)
	for _, c := range busy {
		h.want(c, "", 200, "a busy connection")
		h.await(http.StateIdle)
	}
	h.want(h.dial(), "/", 200, "when there is room")
}

// A new connection can be evicted only after a second without a request.
func TestNewConnectionHasGracePeriod(t *testing.T) {
	t.Parallel()
	h := newLimitedServer(t, 1)
	first := h.dial()
	h.await(http.StateNew)
	second := h.dial()
	h.want(second, "/", 503, "the second, at once")
	h.want(first, "/", 200, "the first")
	h.await(http.StateIdle)
	third := h.dial()
	h.await(http.StateNew) // evicts the first
	h.advance(newConnGrace + time.Millisecond)
	h.want(h.dial(), "/", 200, "the fourth, after the third's grace period")
	h.want(third, "", 0, "the third")
}

func TestClosedConnectionsAreUnregistered(t *testing.T) {
	t.Parallel()
	h := newLimitedServer(t, 10)
	for i := range 10 {
		c := h.dial()
		h.await(http.StateNew)
		if i%2 == 0 {
			h.want(c, "/", 200, "request")
			h.await(http.StateIdle)
		}
		c.Close()
		h.await(http.StateClosed)
	}
	if h.open() != 0 || h.limit.idle[kindNew].Len() != 0 || h.limit.idle[kindKeepAlive].Len() != 0 {
		t.Errorf("%d open, %d new and %d keep-alive connections remain",
			h.open(), h.limit.idle[kindNew].Len(), h.limit.idle[kindKeepAlive].Len())
	}
}

func TestWithinRespectsFileLimit(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		wanted int
		files  uint64
		n      int
		warns  bool
	}{{50_000, 200_000, 50_000, false}, {50_000, 0, 50_000, false}, {50_000, 20_000, 17_000, true},
		{50_000, 1024, 512, true}} {
		n, warning := Within(c.wanted, c.files)
		if n != c.n || (warning != "") != c.warns {
			t.Errorf("%d wanted, %d files: %d %q", c.wanted, c.files, n, warning)
		}
		if c.warns && !strings.Contains(warning, "LimitNOFILE") {
			t.Errorf("the warning has no remedy: %s", warning)
		}
	}
}
