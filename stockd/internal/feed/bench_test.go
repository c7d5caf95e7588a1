package feed

import (
	"net/http"
	"testing"
	"time"
)

// BenchmarkBacklog reports the rate at which a receiver that takes 20 ms per request gets its backlog.
func BenchmarkBacklog(b *testing.B) {
	r := newReceiver(b, func(http.ResponseWriter, *http.Request, Entry) int {
		<-time.After(20 * time.Millisecond)
		return http.StatusOK
	})
	f := newFixture(b, r.Endpoint)
	for b.Loop() {
		f.add(2000)
		f.drain()
	}
	b.ReportMetric(float64(r.count(1))/b.Elapsed().Seconds(), "entries/s")
}
