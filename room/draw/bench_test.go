package draw

import (
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"ticketrush/internal/bound"
	"ticketrush/internal/testkit"
)

const (
	lobbySize    = 1_000_000
	drawMax      = 2 * time.Second // to seal and draw a million tids on one core
	drawBytesMax = 32 << 20        // for the list, tree and ranks of a million tids
	receiptBytes = 2 << 10
)

// drawMillion seals and draws a million tids. It returns the CPU time of each step, which is unaffected by machine
// load, and the retained heap size.
func drawMillion(tb testing.TB) (d *Drawn, seal, draw time.Duration, bytes uint64) {
	tb.Helper()
	base := heapAlloc()
	l := numberedList(tb, lobbySize)
	start := cpuTime(tb)
	s := Seal(l)
	sealed := cpuTime(tb)
	d, err := s.Draw("spring-tour", 1, testSecret, testEntered)
	end := cpuTime(tb)
	if err != nil || d.N() != lobbySize {
		tb.Fatal(err)
	}
	return d, sealed - start, end - sealed, heapAlloc() - base
}

// TestAMillionFitsInMemory must not run in parallel, or it would count other tests' allocations.
func TestAMillionFitsInMemory(t *testing.T) {
	testkit.SkipIfShort(t, "is slow")
	d, seal, draw, bytes := drawMillion(t)
	if bytes > drawBytesMax {
		t.Errorf("a draw of a million retains %d bytes, want at most %d", bytes, drawBytesMax)
	}
	_, text := mustReceipt(t, d, testTid(1))
	if len(text) > receiptBytes {
		t.Errorf("receipt size = %d bytes, want at most %d", len(text), receiptBytes)
	}
	t.Logf("seal %v, draw %v, %d bytes", seal, draw, bytes)
	runtime.KeepAlive(d)
}

// BenchmarkSealAndDraw seals and draws a million tids. The lobby waits meanwhile.
func BenchmarkSealAndDraw(b *testing.B) {
	var seal, draw time.Duration
	var bytes uint64
	for b.Loop() {
		d, s, o, n := drawMillion(b)
		seal, draw, bytes = seal+s, draw+o, max(bytes, n)
		runtime.KeepAlive(d)
	}
	n := float64(b.N)
	b.ReportMetric(0, "ns/op") // it would include building the list
	b.ReportMetric(seal.Seconds()*1000/n, "seal-ms")
	b.ReportMetric(draw.Seconds()*1000/n, "draw-ms")
	bound.AtMost(b, "CPU seconds to seal and draw a million", (seal+draw).Seconds()/n, drawMax.Seconds())
	bound.AtMost(b, "MiB for a draw of a million", float64(bytes)/(1<<20), drawBytesMax>>20)
}

// cpuTime returns the CPU time that the process has used.
func cpuTime(tb testing.TB) time.Duration {
	tb.Helper()
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		tb.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

func heapAlloc() uint64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// BenchmarkRank measures an edge's cost per place after the draw.
func BenchmarkRank(b *testing.B) {
	r := NewRanker(Hash(sequentialBytes(9)))
	tid := testTid(1)
	b.ReportAllocs()
	for b.Loop() {
		tid[0]++
		r.Rank(tid)
	}
}

// BenchmarkReceipt builds one receipt in a draw of a million.
func BenchmarkReceipt(b *testing.B) {
	d := mustDraw(b, numberedList(b, lobbySize), round1000)
	_, text := mustReceipt(b, d, testTid(1))
	b.ReportAllocs()
	i := 0
	for b.Loop() {
		i = (i + 1) % lobbySize
		if _, ok := d.Receipt(testTid(i)); !ok {
			b.Fatal(i)
		}
	}
	b.ReportMetric(float64(len(text)), "bytes")
}

// BenchmarkVerifyDraw reads and recomputes a published draw of a million.
func BenchmarkVerifyDraw(b *testing.B) {
	file := encodeFile(b, mustDraw(b, numberedList(b, lobbySize), round1000), nil)
	b.SetBytes(int64(len(file)))
	b.ReportAllocs()
	for b.Loop() {
		if r, err := VerifyDraw(strings.NewReader(file), testTid(1)); err != nil || !r.OK() {
			b.Fatalf("%+v %v", r, err)
		}
	}
}
