package command

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"runtime"
	"runtime/pprof"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/testkit"
	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/ledger"
	"ticketrush/pass"
	"ticketrush/stockd/config"
	"ticketrush/stockd/serve"
	"ticketrush/test/freeport"
)

// inProcessNode is a complete node that runs in the test process.
type inProcessNode struct {
	t    *testing.T
	api  string
	peer string
	http *http.Client
}

const leakKey = "leak-key"

func startInProcess(t *testing.T) *inProcessNode {
	t.Helper()
	dsn := ledgertest.Durable(t).DSN
	db, err := ledger.Open(t.Context(), dsn, ledger.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if err := db.APIKeyInsert(t.Context(), ledger.APIKey{ID: uuid.New(), Name: "test", Person: "Ada",
		Scopes: []string{"ops", "sell"}}, leakKey); err != nil {
		t.Fatal(err)
	}
	text, err := pass.NewKeysFile()
	if err != nil {
		t.Fatal(err)
	}
	keys, err := pass.ParseKeyring(text)
	if err != nil {
		t.Fatal(err)
	}
	addr := freeport.Addrs(3)
	c := config.Config{APIAddr: addr[0], InternalAddr: addr[1], GossipAddr: addr[2], Postgres: dsn, ReadsPerSecond: -1,
		WritesPerSecond: -1, WorkMax: 16, SessionTTL: config.Duration(10 * time.Second)}.WithDefaults("n1")
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() {
		ended <- serve.Run(ctx, c, config.Secrets{DSN: dsn, Tokens: keys}, slog.New(slog.DiscardHandler))
	}()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	p := &inProcessNode{t: t, api: addr[0], peer: addr[1],
		http: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 100}}}
	wait(t, "the node is ready", func() bool { return p.status("GET", "/readyz", "") == http.StatusOK })
	return p
}

// wait polls until ok returns true. On timeout it fails the test with a goroutine dump.
func wait(t *testing.T, what string, ok func() bool) {
	t.Helper()
	stacks := func() string {
		var b bytes.Buffer
		_ = pprof.Lookup("goroutine").WriteTo(&b, 1)
		return b.String()
	}
	testkit.Poller{Interval: 20 * time.Millisecond, Details: stacks}.Until(t, what, ok)
}

func (p *inProcessNode) send(ctx context.Context, method, path, body string) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, method, "http://"+p.api+path, strings.NewReader(body))
	if err != nil {
		p.t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+leakKey)
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Idempotency-Key", uuid.NewString())
	return p.http.Do(r)
}

// status sends a request and returns its status code, or 0 if there was no response.
func (p *inProcessNode) status(method, path, body string) int {
	a, err := p.send(p.t.Context(), method, path, body)
	if err != nil {
		return 0
	}
	defer a.Body.Close()
	_, _ = io.Copy(io.Discard, a.Body)
	return a.StatusCode
}

// putOnSale creates an event with 400 seats.
func (p *inProcessNode) putOnSale() {
	p.t.Helper()
	var csv strings.Builder
	csv.WriteString("section,row,seat,category,x,y,flags\n")
	for i := range 400 {
		fmt.Fprintf(&csv, "S,%d,%d,A,%d,%d,\n", i/20+1, i%20+1, 10*(i%20), 10*(i/20))
	}
	r, err := http.NewRequestWithContext(p.t.Context(), "POST", "http://"+p.api+"/v1/charts?name=hall",
		strings.NewReader(csv.String()))
	if err != nil {
		p.t.Fatal(err)
	}
	r.Header = http.Header{"Authorization": {"Bearer " + leakKey}, "Content-Type": {"text/csv"},
		"Idempotency-Key": {uuid.NewString()}}
	a, err := p.http.Do(r)
	if err != nil {
		p.t.Fatal(err)
	}
	defer a.Body.Close()
	text, _ := io.ReadAll(a.Body)
	_, rest, _ := strings.Cut(string(text), `"id":"`)
	chart, _, _ := strings.Cut(rest, `"`)
	event := fmt.Sprintf(`{"slug":"night","name":"Night","chart":%q,"starts_at":"2030-12-24T19:00:00Z","currency":"EUR","types":["adult"],
		"prices":[{"category":"A","type":"adult","face":1000}],"open":true}`, chart)
	if status := p.status("POST", "/v1/events", event); status != http.StatusCreated {
		p.t.Fatalf("event: %d; chart: %s", status, text)
	}
	wait(p.t, "the first hold succeeds", func() bool { return p.hold(p.t.Context()) == http.StatusCreated })
}

func (p *inProcessNode) hold(ctx context.Context) int {
	a, err := p.send(ctx, "POST", "/v1/events/night/holds", `{"best_available":{"quantity":1},"ttl_s":5}`)
	if err != nil {
		return 0
	}
	defer a.Body.Close()
	_, _ = io.Copy(io.Discard, a.Body)
	return a.StatusCode
}

// sendAndDisconnect opens a connection, sends text and disconnects: after the first response bytes if waits is set,
// otherwise immediately.
func (p *inProcessNode) sendAndDisconnect(addr, text string, waits bool) {
	c, err := net.Dial("tcp", addr)
	if err != nil {
		p.t.Error(err)
		return
	}
	defer c.Close()
	fmt.Fprint(c, text)
	if waits {
		_, _ = io.ReadFull(c, make([]byte, 12))
	}
}

// TestOverloadLeaksNoGoroutines overloads a node with clients that complete, time out, abandon a stream or long poll,
// or never finish their request. Afterwards the goroutine count must return to its baseline.
func TestOverloadLeaksNoGoroutines(t *testing.T) {
	p := startInProcess(t)
	p.putOnSale()
	flood := func(clients int) {
		var all sync.WaitGroup
		for i := range clients {
			all.Go(func() {
				switch i % 6 {
				case 0, 1:
					for range 4 {
						p.hold(t.Context())
					}
				case 2: // cancels before or while the request is queued
					ctx, cancel := context.WithTimeout(t.Context(), time.Duration(i)*100*time.Microsecond)
					defer cancel()
					p.hold(ctx)
				case 3:
					p.sendAndDisconnect(p.api, "GET /v1/events/night/availability/stream HTTP/1.1\r\nHost: x\r\n\r\n", true)
				case 4:
					p.sendAndDisconnect(p.peer, "GET /internal/v1/routes?since=x.1&wait_ms=20000 HTTP/1.1\r\nHost: x\r\n\r\n",
						i%12 == 4)
				case 5:
					p.sendAndDisconnect(p.api, "POST /v1/events/night/holds HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\n{",
						false)
				}
			})
		}
		all.Wait()
		p.http.CloseIdleConnections()
	}
	p.http.CloseIdleConnections()
	before, samples := runtime.NumGoroutine(), 0
	wait(t, "a baseline from fifty samples", func() bool { // the minimum excludes short-lived background goroutines
		before, samples = min(before, runtime.NumGoroutine()), samples+1
		return samples > 50
	})
	flood(600)
	wait(t, fmt.Sprintf("the goroutine count is back at %d", before),
		func() bool { return runtime.NumGoroutine() <= before+2 })
	if p.hold(t.Context()) == 0 {
		t.Error("the node no longer responds")
	}
}
