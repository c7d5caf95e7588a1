package rehearse

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"ticketrush/internal/bound"
	"ticketrush/internal/testkit"
)

// BenchmarkLargeCrowd runs stockd against an edge in front of nginx, with over 100,000 visitors waiting at once. It
// takes four minutes. Linux reports the peak resident memory in kB.
func BenchmarkLargeCrowd(b *testing.B) {
	stockd := testkit.Stockd(b)
	site, _ := startNginx(b)
	edge := startRoom(b, "rate 5\nmax_active 1000", site)
	dir := b.TempDir()
	crowd := exec.CommandContext(b.Context(), stockd, "rehearse", "--visitors=102000", "--arrive=1m", "--duration=230s",
		"--max-rate=10000", "--report", filepath.Join(dir, "report.html"), edge.URL+"/buy/", edge.URL+"/buy/cart")
	crowd.Stdout, crowd.Stderr = os.Stdout, os.Stderr
	exited := make(chan error, 1)
	go func() { exited <- crowd.Run() }()
	waiting := 0
	for running := true; running; {
		select {
		case err := <-exited:
			if running = false; err != nil {
				b.Fatal(err)
			}
		case <-time.After(time.Second):
			waiting = max(waiting, readRoom(b, edge).Waiting)
		}
	}
	var report Report
	data, _ := os.ReadFile(filepath.Join(dir, "report.json"))
	if err := json.Unmarshal(data, &report); err != nil {
		b.Fatal(err)
	}
	usage := crowd.ProcessState.SysUsage().(*syscall.Rusage)
	b.ReportMetric(float64(usage.Utime.Nano()+usage.Stime.Nano())/1e3/float64(report.Totals.Requests), "cpu-µs/request")
	bound.AtLeast(b, "most visitors waiting, by the edge", float64(waiting), 100_000)
	bound.AtLeast(b, "most visitors waiting, by the generator", float64(report.Totals.PeakWaiting), 100_000)
	bound.AtMost(b, "MB of memory of the generator", float64(usage.Maxrss)*1024/1e6, 1000)
	if report.End != endDuration {
		b.Errorf("the rehearsal ended with %q, want %q", report.End, endDuration)
	}
}
