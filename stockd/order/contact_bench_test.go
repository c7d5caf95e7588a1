package order_test

import (
	"testing"
	"time"

	"ticketrush/stockd/contact"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// BenchmarkOpen opens 128 orders concurrently, with and without a buyer's contact.
//
// go test ./stockd/order -run '^$' -bench Open -benchtime 4000x
func BenchmarkOpen(b *testing.B) {
	for name, buyer := range map[string]contact.Contact{"anonymous": {}, "contact": emmy} {
		b.Run(name, func(b *testing.B) {
			segments := b.N/testSeats + 2
			w, holds := newWorldOf(b, segments), make([]stock.HoldView, b.N)
			w.mustSucceed(order.EachGuest(b.Context(), b.N, func(i int) error {
				holds[i] = w.newHold(stock.SegmentNo(i%segments+1), 1, time.Hour)
				return nil
			}))
			b.ResetTimer()
			w.mustSucceed(order.EachGuest(b.Context(), b.N, func(i int) error {
				_, _, err := w.service.Open(b.Context(), openFor(holds[i], buyer))
				return err
			}))
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "orders/s")
			b.ReportMetric(float64(w.count("SELECT count(DISTINCT xmin::text) FROM ledger.contacts")), "commits")
			b.ReportMetric(float64(w.count("SELECT pg_total_relation_size('ledger.contacts')")/b.N), "stored-B/op")
		})
	}
}
