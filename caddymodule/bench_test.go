package caddymodule

import (
	"fmt"
	"math"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp"

	"ticketrush/internal/bound"
)

// benchCase is a request to the edge. Its baseline is a plain Caddy that serves a `respond` of the same size.
type benchCase struct {
	name      string
	head      string // request line and headers, without Host
	body      string
	status    int
	rateMin   float64 // minimum fraction of the baseline's throughput
	allocsMax float64 // maximum allocations per request beyond the baseline's
	edge      string  // URL of the server with the room
	bare      string  // URL of the baseline server
}

const browserHead = "User-Agent: Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0\r\n" +
	"Accept: %s\r\nAccept-Language: en-GB,en;q=0.7\r\nSec-Fetch-Dest: %s\r\nSec-Fetch-Site: same-origin\r\n"

// startBenchCases starts a Caddy with a room, an admitted visitor, and a baseline server for each case.
func startBenchCases(b *testing.B) []benchCase {
	b.Helper()
	e := newEdge(b)
	shop := strings.Repeat("the shop has what you want. ", 36)
	site := "waiting_room demo {\nprotect /buy/*\nrate 1000\nmax_active 1000\n}\nrespond \"" + shop + "\""
	e.mustLoad("", site)
	inside, waits := e.fan(), e.fan()
	inside.enter()
	waits.join()
	document, fetch := fmt.Sprintf(browserHead, "text/html,application/xhtml+xml,*/*;q=0.8", "document"),
		fmt.Sprintf(browserHead, "application/json", "empty")
	cookies := func(f *fan, names ...string) string {
		var all []string
		for _, name := range names {
			all = append(all, name+"="+f.cookie(name))
		}
		return "Cookie: theme=dark; " + strings.Join(all, "; ") + "\r\n"
	}
	list := []benchCase{
		{name: "pass", head: "GET /buy/seats?event=7 HTTP/1.1\r\n" + document +
			cookies(inside, "wr_demo_place", "wr_demo_pub", "wr_demo_pass"), status: 200, rateMin: 0.85, allocsMax: 13},
		{name: "frontier", head: "GET /.wr/v1/demo/frontier HTTP/1.1\r\n" + fetch, status: 200, rateMin: 0.9,
			allocsMax: 7},
		{name: "page", head: "GET /.wr/v1/demo/page HTTP/1.1\r\n" + document + cookies(waits, "wr_demo_place", "wr_demo_pub"),
			status: 202, rateMin: 0.77, allocsMax: 11},
		{name: "join", head: "POST /.wr/v1/demo/join HTTP/1.1\r\n" + fetch +
			"Content-Type: application/json\r\nContent-Length: 2\r\n", body: "{}", status: 200,
			rateMin: 0.55, allocsMax: 34},
	}
	for i := range list {
		r := &list[i]
		r.edge = e.http
		r.bare = fmt.Sprintf("http://127.0.0.1:%d", freePort(b))
		status, size := dial(b, r.edge, r).roundTrip()
		if status != r.status {
			b.Fatalf("%s: status %d, want %d", r.name, status, r.status)
		}
		site += fmt.Sprintf("\n}\n%s {\nrespond %q %d", r.bare, strings.Repeat("x", size), r.status)
	}
	e.mustLoad("", site)
	// The baseline does not compress, so it sends this browser the uncompressed size too.
	zipped := findCase(list, "page")
	zipped.name, zipped.head = "page-gzip", zipped.head+"Accept-Encoding: gzip, deflate, br, zstd\r\n"
	return append(list, zipped)
}

func findCase(list []benchCase, name string) benchCase {
	return list[slices.IndexFunc(list, func(r benchCase) bool { return r.name == name })]
}

// edgeTurns is the number of turns in one iteration, which must be enough for a median.
const edgeTurns = 100

// BenchmarkEdge compares the edge with plain Caddy. The two alternate every few milliseconds, so that background load
// affects both, and each metric is the median over all rounds.
//
// `of-bare` is the throughput relative to plain Caddy, over keep-alive loopback connections. `ours-ns` and `bare-ns`
// are the CPU time per request in Caddy's handlers, without the network, and `extra-ns` is their difference.
func BenchmarkEdge(b *testing.B) {
	for _, r := range startBenchCases(b) {
		b.Run(r.name, func(b *testing.B) {
			ours, bare := newChain(b, r.edge, &r), newChain(b, r.bare, &r)
			load := newLoadGenerators(b, &r)
			var oursNs, bareNs, extraNs, ratios []float64
			for b.Loop() {
				for turn := range edgeTurns {
					o, p := runAlternating(turn, ours.run, bare.run)
					oursNs, bareNs, extraNs = append(oursNs, o), append(bareNs, p), append(extraNs, o-p)
					o, p = runAlternating(turn, load[0].run, load[1].run)
					ratios = append(ratios, o/p)
				}
			}
			b.ReportMetric(0, "ns/op") // an iteration runs both servers, so ns/op is meaningless
			b.ReportMetric(bound.Median(ratios), "of-bare")
			b.ReportMetric(bound.Median(oursNs), "ours-ns")
			b.ReportMetric(bound.Median(bareNs), "bare-ns")
			b.ReportMetric(bound.Median(extraNs), "extra-ns")
			bound.AtLeast(b, r.name+", throughput over plain Caddy", bound.Median(ratios), r.rateMin)
			bound.AtMost(b, r.name+", allocations beyond plain Caddy", ours.allocations()-bare.allocations(), r.allocsMax)
		})
	}
}

// runAlternating runs both functions, and swaps their order in every round.
func runAlternating(turn int, ours, bare func() float64) (o, p float64) {
	if turn%2 == 0 {
		o = ours()
		return o, bare()
	}
	p = bare()
	return ours(), p
}

// chainBatch is the number of requests that a chain serves per round.
const chainBatch = 300

// chain calls a Caddy server's handler chain directly, without the network.
type chain struct {
	tb      testing.TB
	server  *caddyhttp.Server
	request *http.Request
	want    benchCase
}

func newChain(tb testing.TB, url string, r *benchCase) *chain {
	tb.Helper()
	app, err := caddy.ActiveContext().App("http")
	if err != nil {
		tb.Fatal(err)
	}
	host := strings.TrimPrefix(url, "http://")
	for _, s := range app.(*caddyhttp.App).Servers {
		if strings.HasSuffix(s.Listen[0], host[strings.LastIndex(host, ":"):]) {
			return &chain{tb, s, readRequest(tb, r.text(host)), *r}
		}
	}
	tb.Fatalf("no server listens at %s", url)
	return nil
}

// run serves a batch of requests and returns the CPU time per request in nanoseconds.
func (c *chain) run() float64 {
	w := &discardWriter{header: http.Header{}}
	began := cpuTime(c.tb)
	for range chainBatch {
		r := *c.request // copied because the server modifies it
		r.Header = c.request.Header.Clone()
		u := *c.request.URL
		r.URL = &u
		r.Body = readCloser{strings.NewReader(c.want.body)}
		clear(w.header)
		w.status = 0
		c.server.ServeHTTP(w, &r)
		if w.status != c.want.status {
			c.tb.Fatalf("%s: status %d", c.want.name, w.status)
		}
	}
	return float64(cpuTime(c.tb)-began) / chainBatch
}

// allocations returns the number of allocations per request. It takes the best of several batches, because the count
// includes the room's background work.
func (c *chain) allocations() float64 {
	fewest := math.Inf(1)
	for range 5 {
		fewest = min(fewest, testing.AllocsPerRun(1, func() { c.run() }))
	}
	return math.Round(fewest / chainBatch)
}

// cpuTime returns the CPU time used by all threads of this process.
func cpuTime(tb testing.TB) time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		tb.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// discardWriter is a ResponseWriter that discards the body. A recorder would cost more than the code under test.
type discardWriter struct {
	header http.Header
	status int
}

func (s *discardWriter) Header() http.Header         { return s.header }
func (s *discardWriter) Write(b []byte) (int, error) { return len(b), nil }
func (s *discardWriter) WriteHeader(status int)      { s.status = status }

// loadGenerator sends the same request over several connections in parallel.
type loadGenerator struct{ wires []*rawConn }

func newLoadGenerators(tb testing.TB, r *benchCase) (both [2]loadGenerator) {
	for i, url := range []string{r.edge, r.bare} {
		for range 2 * runtime.GOMAXPROCS(0) {
			both[i].wires = append(both[i].wires, dial(tb, url, r))
		}
	}
	return both
}

// loadBatch is the number of requests per connection and round.
const loadBatch = 150

// run sends a batch and returns the throughput in requests per second.
func (l loadGenerator) run() float64 {
	began := time.Now()
	done := make(chan struct{})
	for _, c := range l.wires {
		go func() {
			for range loadBatch {
				c.roundTrip()
			}
			done <- struct{}{}
		}()
	}
	for range l.wires {
		<-done
	}
	return float64(loadBatch*len(l.wires)) / time.Since(began).Seconds()
}
