//go:build load

package api

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/bound"
)

// tally collects the outcomes of requests.
type tally struct {
	mu       sync.Mutex
	took     []time.Duration // latencies of granted holds
	rejected []time.Duration // latencies of 503 responses
	lost     int             // no response within clientTimeout
	other    map[string]int
}

// clientTimeout is the request timeout of a loadClient.
const clientTimeout = 3 * time.Second

func (t *tally) add(status int, took time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case status == http.StatusCreated && took <= clientTimeout:
		t.took = append(t.took, took)
	case status == http.StatusServiceUnavailable:
		t.rejected = append(t.rejected, took)
	case status == 0, status == http.StatusCreated:
		t.lost++
	default:
		if t.other == nil {
			t.other = map[string]int{}
		}
		t.other[fmt.Sprint(status)]++
	}
}

func percentile(list []time.Duration, q float64) time.Duration {
	if len(list) == 0 {
		return 0
	}
	slices.Sort(list)
	return list[int(q*float64(len(list)-1))].Round(time.Millisecond)
}

func (t *tally) line(what string, over time.Duration) string {
	return fmt.Sprintf("%-34s %6.0f seats/s in time, p50 %6v p99 %6v; %6.0f/s shed, p99 %6v; %6.0f/s timed out; "+
		"other %v",
		what, float64(len(t.took))/over.Seconds(), percentile(t.took, .5), percentile(t.took, .99),
		float64(len(t.rejected))/over.Seconds(),
		percentile(t.rejected, .99), float64(t.lost)/over.Seconds(), t.other)
}

// flood requests seats from one node in a closed loop, with one connection per client. Clients honour the retry delay,
// and reconnect after a timeout.
func (c *cluster) flood(clients int, over time.Duration, passes []string) *tally {
	into, end := &tally{}, time.Now().Add(over)
	var all sync.WaitGroup
	for i := range clients {
		all.Go(func() {
			f := &loadClient{addr: c.nodes[0].Host}
			defer f.hangUp()
			for turn := 0; time.Now().Before(end); turn++ {
				begin := time.Now()
				status, again := f.requestSeat(passes[(i+turn*clients)%len(passes)])
				if now := time.Now(); now.Before(end) {
					into.add(status, now.Sub(begin))
				}
				if again > 0 {
					<-time.After(min(again, time.Until(end)))
				}
			}
		})
	}
	all.Wait()
	return into
}

// loadClient is a minimal HTTP client, because it shares the machine's CPUs with the node.
type loadClient struct {
	addr string
	conn net.Conn
	read *bufio.Reader
}

func (f *loadClient) hangUp() {
	if f.conn != nil {
		f.conn.Close()
		f.conn = nil
	}
}

// requestSeat requests one seat. It returns the status, which is 0 without a response, and the retry delay, if any.
func (f *loadClient) requestSeat(pass string) (status int, again time.Duration) {
	if f.conn == nil {
		conn, err := net.DialTimeout("tcp", f.addr, clientTimeout)
		if err != nil {
			return 0, 100 * time.Millisecond
		}
		f.conn, f.read = conn, bufio.NewReader(conn)
	}
	const body = `{"best_available":{"quantity":1},"ttl_s":2}`
	f.conn.SetDeadline(time.Now().Add(clientTimeout))
	fmt.Fprintf(f.conn, "POST /v1/events/flood/holds HTTP/1.1\r\nHost: x\r\nContent-Type: "+
		"application/json\r\nIdempotency-Key: %s\r\nAuthorization: %s\r\nContent-Length: %d\r\n\r\n%s", uuid.NewString(),
		pass, len(body), body)
	r, err := http.ReadResponse(f.read, nil)
	if err != nil {
		f.hangUp()
		return 0, time.Millisecond
	}
	_, err = io.Copy(io.Discard, r.Body)
	r.Body.Close()
	if err != nil || r.Close {
		f.hangUp()
	}
	ms, _ := strconv.Atoi(r.Header.Get("X-Stockd-Retry-After-Ms"))
	return r.StatusCode, time.Duration(ms) * time.Millisecond
}

// TestLoadFlood overloads one node, first with default load shedding and then without it. With load shedding, the
// node must keep selling, and respond to nearly all requests in time.
func TestLoadFlood(t *testing.T) {
	// The clients are proportional to the node's capacity, so that a slow machine is overloaded no more than a fast one.
	const over, backlogSeconds, clientsMax = 10 * time.Second, 3.6, 8000
	var served [2]float64
	capacity, clients := 0.0, 0
	for i, open := range []bool{false, true} {
		environ := []string{"STOCKD_DRAIN_TIMEOUT=1m"}
		name := "default load shedding"
		if open {
			environ, name = []string{"STOCKD_DRAIN_TIMEOUT=1m", "STOCKD_WORK_MAX=100000", "STOCKD_SHED_TARGET=1s",
				"STOCKD_QUEUE_MAX=100000"}, "no load shedding"
		}
		c := newCluster(t, 1, environ...)
		var csv strings.Builder
		csv.WriteString("section,row,seat,category,x,y,flags\n")
		for s := range 40 {
			for n := range 500 {
				fmt.Fprintf(&csv, "S%d,%d,%d,A,%d,%d,\n", s, n/25+1, n%25+1, 10*(n%25)+400*(s%8), 10*(n/25)+400*(s/8))
			}
		}
		c.event("flood", csv.String(), "text/csv", `"adult"`, `{"category":"A","type":"adult","face":1000}`)
		var passes []string
		for i := range 60_000 {
			r, _ := http.NewRequest("GET", "/", nil)
			c.visitor(i)(r)
			passes = append(passes, r.Header.Get("Authorization"))
		}
		c.flood(64, 3*time.Second, passes) // warm up
		if capacity == 0 {
			calm := c.flood(64, 5*time.Second, passes)
			capacity = float64(len(calm.took)) / 5
			clients = min(int(backlogSeconds*capacity), clientsMax)
			t.Log(calm.line("64 clients", 5*time.Second))
		}
		c.flood(clients, 3*time.Second, passes) // ramp up
		rush := c.flood(clients, over, passes)
		served[i] = float64(len(rush.took)) / over.Seconds()
		t.Log(rush.line(fmt.Sprintf("%d clients, %s", clients, name), over))
		if !open {
			bound.AtLeast(t, "seats sold in time under overload over those with 64 clients", served[i]/capacity, 0.25)
			bound.AtMost(t, "share of requests without a response in time",
				float64(rush.lost)/float64(len(rush.took)+len(rush.rejected)+rush.lost), 0.05)
		}
		c.until("the node has drained its backlog", func() bool { return c.raw(0, "/readyz") == http.StatusOK })
		c.reconcile()
	}
	t.Logf("relative to its goodput with 64 clients (%.0f/s, on the same machine) the node achieves %.2f for %d "+
		"with load shedding and %.2f without: a factor of %.1f",
		capacity, served[0]/capacity, clients, served[1]/capacity, served[0]/max(served[1], 1))
}
