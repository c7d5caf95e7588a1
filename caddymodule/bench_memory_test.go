package caddymodule

import (
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"

	"ticketrush/internal/bound"
)

const (
	joinsAtAll   = 1_000_000
	memoryMaxMiB = 32
)

// BenchmarkMemoryOfJoins reports how much resident memory grows when a million new visitors join. Two warm-up rounds
// fill the pools and caches first.
func BenchmarkMemoryOfJoins(b *testing.B) {
	r := findCase(startBenchCases(b), "join")
	c := newChain(b, r.edge, &r)
	for range 2 {
		c.run()
	}
	before, joinedBefore := residentMiB(b), waitForJoins(b, r.edge, 2*chainBatch)
	for b.Loop() {
		for range joinsAtAll/chainBatch + 1 {
			c.run()
		}
	}
	grown := residentMiB(b) - before
	waitForJoins(b, r.edge, joinedBefore+joinsAtAll)
	b.ReportMetric(before, "before-MiB")
	b.ReportMetric(grown, "grown-MiB")
	bound.AtMost(b, "MiB of memory for a million joins", grown, memoryMaxMiB)
}

// waitForJoins waits until the room has counted at least the given number of places, and returns the count.
func waitForJoins(b *testing.B, url string, minimum float64) (n float64) {
	f := (&edge{t: b, http: url}).fan()
	f.until("the owner knows of all joins", func() bool {
		n = f.get("/.wr/v1/demo/frontier").json(b)["joined"].(float64)
		return n >= minimum
	})
	return n
}

// residentMiB returns the resident memory of this process, after releasing free memory to the operating system.
func residentMiB(b *testing.B) float64 {
	b.Helper()
	runtime.GC()
	debug.FreeOSMemory()
	return residentBytes(b, os.Getpid()) / (1 << 20)
}

// residentBytes returns the resident memory of a process.
func residentBytes(b *testing.B, pid int) float64 {
	b.Helper()
	_, rest, _ := strings.Cut(read(b, "/proc/"+strconv.Itoa(pid)+"/status"), "VmRSS:")
	kib, err := strconv.ParseFloat(strings.Fields(rest)[0], 64)
	if err != nil {
		b.Fatal(err)
	}
	return kib * 1024
}
