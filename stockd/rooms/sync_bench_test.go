package rooms_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"ticketrush/internal/bound"
	"ticketrush/room"
)

const (
	edgesEnv = "ROOMS_BENCH_EDGES" // node address for the edge subprocess
	joinsEnv = "ROOMS_BENCH_JOINS" // joins per second across all edges
	edges    = 50
)

// BenchmarkSync measures the owner's CPU time for 50 edges that run in a subprocess and each sync every 250 ms. It
// reports CPU seconds per second above the idle baseline. The bounds are relative to peer=http, which sends the same
// number of plain HTTP requests.
//
// With joins=0 the room is idle. With joins=500, 500 visitors join per second, so every response carries a new document
// of several kilobytes.
func BenchmarkSync(b *testing.B) {
	_, dsn := ownServer(b)
	g := newGang(b, dsn, 1)
	g.enter(g.client(), "rush", room.Settings{Rate: 50, MaxActive: 1_000_000})
	bare := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		_, _ = w.Write(make([]byte, 400))
	}))
	b.Cleanup(bare.Close)
	idle := cpuOf(func() { <-time.After(sampleTime) }) / sampleTime.Seconds()
	http := 0.0
	for _, c := range []struct {
		name, seed string
		joins      int
		ratioMax   float64
	}{
		{"peer=http", bare.URL, -1, 0},
		{"joins=0", g.nodes[0].InternalAddr, 0, 2.5},
		{"joins=500", g.nodes[0].InternalAddr, 500, 4},
	} {
		b.Run(c.name, func(b *testing.B) {
			defer startEdges(b, c.seed, c.joins)()
			<-time.After(2 * time.Second) // the edges join the room
			before := g.syncs()
			var cpu, seconds float64
			for b.Loop() {
				began := time.Now()
				cpu += cpuOf(func() { <-time.After(sampleTime) })
				seconds += time.Since(began).Seconds()
			}
			perSecond, want := (g.syncs()-before)/seconds, edges/room.SyncEvery.Seconds()
			if c.joins >= 0 && perSecond < 0.9*want {
				b.Errorf("%.0f syncs a second, want %.0f", perSecond, want)
			}
			cost := cpu/seconds - idle
			if c.joins < 0 {
				http = cost
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(cost, "cpu-s/s")
			b.ReportMetric(1e6*cost/want, "cpu-µs/sync")
			if c.joins >= 0 && http != 0 { // unless -bench left out the peer
				bound.AtMost(b, "CPU time of a sync over a plain request, "+c.name, cost/http, c.ratioMax)
			}
		})
	}
}

// sampleTime is the duration of one benchmark iteration.
const sampleTime = 5 * time.Second

// cpuOf returns the CPU seconds that this process uses while f runs.
func cpuOf(f func()) float64 {
	used := func() float64 {
		var u syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
			panic(err)
		}
		return time.Duration(u.Utime.Nano() + u.Stime.Nano()).Seconds()
	}
	before := used()
	f()
	return used() - before
}

// syncs returns the number of syncs that the nodes have served.
func (g *gang) syncs() (n float64) {
	g.t.Helper()
	for _, m := range g.alive() {
		families, err := m.Registry.Gather()
		if err != nil {
			g.t.Fatal(err)
		}
		for _, family := range families {
			if family.GetName() != "ticketrush_room_syncs_total" {
				continue
			}
			for _, metric := range family.GetMetric() {
				n += metric.GetCounter().GetValue()
			}
		}
	}
	return n
}

// startEdges starts the edge subprocess.
func startEdges(b *testing.B, seed string, joins int) (stop func()) {
	b.Helper()
	cmd := exec.CommandContext(context.Background(), os.Args[0])
	cmd.Env = append(os.Environ(), edgesEnv+"="+seed, fmt.Sprintf("%s=%d", joinsEnv, joins))
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe() // the subprocess exits when this pipe closes, even if this process crashes
	if err != nil {
		b.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		b.Fatal(err)
	}
	return func() {
		in.Close()
		if err := cmd.Wait(); err != nil {
			b.Error(err)
		}
	}
}
