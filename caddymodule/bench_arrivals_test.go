package caddymodule

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"ticketrush/internal/bound"
	"ticketrush/test/freeport"
)

const (
	// arrivalWorkers is the number of concurrent visitors.
	arrivalWorkers = 16
	// arrivalsPerTurn is the number of arrivals at one server before the other has its turn.
	arrivalsPerTurn = 400
	// arrivalTurns is the number of turns in one iteration, which must be enough for a median.
	arrivalTurns = 30
	// waitingVisitors is the number of connections that stay open and poll.
	waitingVisitors = 5000
)

// tlsServer is a Caddy process that serves one site over TLS.
type tlsServer struct {
	*process
	host string
	traffic
}

func startTLSServer(b *testing.B, site string) *tlsServer {
	s := &tlsServer{process: newProcess(b), host: freeport.Addr()}
	const globals = "skip_install_trust\nauto_https disable_redirects\n" +
		"servers {\nprotocols h1 h2\ntrusted_proxies static 127.0.0.0/8\n}"
	site = "bind 127.0.0.1\n" + site
	s.start(globals, site+"\n}\nhttps://"+s.host+" {\ntls internal\n"+site)
	s.until("the server has its certificate", func() bool {
		c, err := dialBrowser(s.host, &s.traffic)
		if err != nil {
			return false
		}
		defer c.Close()
		return c.out.Flush() == nil
	})
	return s
}

// startFullRoom starts an edge whose only slot is taken, so that all arrivals queue.
func startFullRoom(b *testing.B) *tlsServer {
	s := startTLSServer(b, "waiting_room demo {\nprotect /buy/*\nrate 100\nmax_active 1\npass 1h\n"+
		"places 32 {\nprivate\n}\n}\nrespond shop")
	s.ready()
	s.fan().enter()
	return s
}

// inspectPage returns the compressed size of the waiting page, and the files that a browser loads for it.
func (s *tlsServer) inspectPage() (size int, files []string) {
	var html []byte
	size = math.MaxInt
	for range 10 { // the smallest counts, because the edge compresses a whole page only for its second visitor
		s.run(1, s.withConnection(func(c *browserConn) error {
			if err := c.loadPage(); err != nil {
				return err
			}
			r, err := gzip.NewReader(bytes.NewReader(c.body))
			if size = min(size, len(c.body)); err == nil {
				html, err = io.ReadAll(r)
			}
			return err
		}))
	}
	html = regexp.MustCompile(`(?s)<noscript>.*?</noscript>`).ReplaceAll(html, nil)
	for _, m := range regexp.MustCompile(`(?:src|href)="(/[^"]*)"`).FindAllSubmatch(html, -1) {
		files = append(files, string(m[1]))
	}
	return size, slices.Compact(slices.Sorted(slices.Values(files)))
}

// arrive sends the requests of Chromium's first visit, which TestFirstVisitMakesThreeRequests in test/browser records.
func arrive(c *browserConn, files []string) error {
	if err := c.loadPage(); err != nil {
		return err
	}
	for _, file := range files {
		if err := c.loadScript(file); err != nil {
			return err
		}
	}
	return c.join()
}

// withConnection returns an operation that runs visit on a new connection, and closes that.
func (s *tlsServer) withConnection(visit func(*browserConn) error) func(int) error {
	return func(int) error {
		c, err := dialBrowser(s.host, &s.traffic)
		if err != nil {
			return err
		}
		defer c.Close()
		return visit(c)
	}
}

// run calls operation with 0 to n-1 on arrivalWorkers goroutines, and returns the operations per second.
func (s *tlsServer) run(n int, operation func(int) error) float64 {
	var workers errgroup.Group
	var next atomic.Int64
	began := time.Now()
	for range arrivalWorkers {
		workers.Go(func() (err error) {
			for i := int(next.Add(1)); i <= n && err == nil; i = int(next.Add(1)) {
				err = operation(i - 1)
			}
			return err
		})
	}
	if err := workers.Wait(); err != nil {
		s.t.Fatal(err)
	}
	return float64(n) / time.Since(began).Seconds()
}

// cpuTime returns the time for which the server's threads have run, in user and kernel mode.
func (s *tlsServer) cpuTime() (sum time.Duration) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", s.cmd.Process.Pid))
	for _, file := range threads {
		ns, _ := strconv.ParseInt(strings.Fields(read(s.t, file))[0], 10, 64)
		sum += time.Duration(ns)
	}
	return sum
}

// startMeter returns a function that reports the server's CPU time and bytes per operation since this call, and
// returns the bytes sent per operation.
func (s *tlsServer) startMeter(b *testing.B, prefix string) (report func(operations int) float64) {
	cpu, sent, received := s.cpuTime(), s.sent.Load(), s.received.Load()
	return func(operations int) float64 {
		n := float64(operations)
		b.ReportMetric(0, "ns/op") // an iteration has many operations
		b.ReportMetric(float64((s.cpuTime()-cpu).Microseconds())/n, prefix+"cpu-µs")
		b.ReportMetric(float64(s.sent.Load()-sent)/n, prefix+"sent-B")
		b.ReportMetric(float64(s.received.Load()-received)/n, prefix+"received-B")
		return float64(s.sent.Load()-sent) / n
	}
}

// openConnections returns n connections on which visit has run.
func (s *tlsServer) openConnections(n int, visit func(*browserConn) error) []*browserConn {
	conns := make([]*browserConn, n)
	s.t.Cleanup(func() {
		for _, c := range conns {
			if c != nil {
				c.Close()
			}
		}
	})
	s.run(n, func(i int) (err error) {
		if conns[i], err = dialBrowser(s.host, &s.traffic); err != nil {
			return err
		}
		return visit(conns[i])
	})
	return conns
}

// BenchmarkArrivals measures whole first visits over TLS. Each server is a process, so its CPU time excludes the
// client's. All figures are per arrival or per poll, and bytes include TLS but not TCP.
func BenchmarkArrivals(b *testing.B) {
	// The bounds are checked here, because Go omits the figures of a failed benchmark, and operators size edges by them.
	var ratio, direct, cdn float64
	b.Run("direct", func(b *testing.B) { ratio, direct = benchmarkDirectArrivals(b) })
	b.Run("cdn", func(b *testing.B) { cdn = benchmarkArrivalsBehindCDN(b) })
	b.Run("poll", benchmarkPolls)
	if direct > 0 { // unless -bench selected another part
		bound.AtLeast(b, "arrivals a second over plain Caddy", ratio, 0.6)
		bound.AtMost(b, "bytes sent for an arrival", direct, 26_000)
	}
	if cdn > 0 {
		bound.AtMost(b, "bytes sent for an arrival behind a CDN", cdn, 9500)
	}
}

// benchmarkDirectArrivals opens a connection for each visitor. The edge alternates with a plain Caddy that serves one
// response per connection, of the size of the compressed waiting page. It returns the median ratio of their arrivals
// per second, and the bytes that the edge sends per arrival.
func benchmarkDirectArrivals(b *testing.B) (ratio, sent float64) {
	ours := startFullRoom(b)
	size, files := ours.inspectPage()
	bare := startTLSServer(b, fmt.Sprintf("header Content-Type text/html\nrespond %s 202", strings.Repeat("x", size)))
	runOurs := func() float64 {
		return ours.run(arrivalsPerTurn, ours.withConnection(func(c *browserConn) error { return arrive(c, files) }))
	}
	runBare := func() float64 { return bare.run(arrivalsPerTurn, bare.withConnection((*browserConn).loadPage)) }
	runAlternating(0, runOurs, runBare) // warm-up
	reportOurs, reportBare := ours.startMeter(b, ""), bare.startMeter(b, "bare-")
	var oursRates, bareRates, ratios []float64
	for b.Loop() {
		for turn := range arrivalTurns {
			o, p := runAlternating(turn, runOurs, runBare)
			oursRates, bareRates, ratios = append(oursRates, o), append(bareRates, p), append(ratios, o/p)
		}
	}
	sent = reportOurs(len(ratios) * arrivalsPerTurn)
	reportBare(len(ratios) * arrivalsPerTurn)
	b.ReportMetric(float64(len(files)+2), "requests")
	b.ReportMetric(bound.Median(oursRates), "arrivals/s")
	b.ReportMetric(bound.Median(bareRates), "bare-arrivals/s")
	b.ReportMetric(bound.Median(ratios), "of-bare")
	return bound.Median(ratios), sent
}

// benchmarkArrivalsBehindCDN sends only the requests that a CDN cannot cache, over connections that stay open. It
// returns the bytes that the edge sends per arrival.
func benchmarkArrivalsBehindCDN(b *testing.B) (sent float64) {
	s := startFullRoom(b)
	forward := func(c *browserConn) error {
		clear(c.cookies)
		c.extra = []string{"x-forwarded-for", nextVisitorAddress().String()}
		if err := c.loadPage(); err != nil {
			return err
		}
		return c.join()
	}
	conns := s.openConnections(arrivalsPerTurn, forward)
	report, n := s.startMeter(b, ""), 0
	for ; b.Loop(); n += len(conns) {
		s.run(len(conns), func(i int) error { return forward(conns[i]) })
	}
	return report(n)
}

// benchmarkPolls keeps the connections of many visitors open, and polls on each in turn. `resident-B` is the growth of
// the edge's resident memory per connection, including garbage.
func benchmarkPolls(b *testing.B) {
	s := startFullRoom(b)
	_, files := s.inspectPage()
	before := residentBytes(b, s.cmd.Process.Pid)
	conns := s.openConnections(waitingVisitors, func(c *browserConn) error { return arrive(c, files) })
	report, n := s.startMeter(b, ""), 0
	for ; b.Loop(); n += len(conns) {
		s.run(len(conns), func(i int) error { return conns[i].poll() })
	}
	report(n)
	b.ReportMetric((residentBytes(b, s.cmd.Process.Pid)-before)/waitingVisitors, "resident-B")
}
