package api

import (
	"fmt"
	"slices"
	"testing"

	"ticketrush/internal/bound"
	"ticketrush/stockd/internal/rest/boxoffice"
)

// BenchmarkGuests measures the time to issue tickets for a list of 1,000 guests, with 20,000 seats and two nodes.
func BenchmarkGuests(b *testing.B) {
	const guests = 1000
	c := newCluster(b, 2, "STOCKD_INTERNAL_KEY="+clusterKey)
	hall, list := []byte("section,row,seat,category\n"), []byte("name,email\n")
	for i := range 20_000 {
		hall = fmt.Appendf(hall, "S%d,%d,%d,A\n", i/500, i%500/25+1, i%25+1)
	}
	for i := range guests {
		list = fmt.Appendf(list, "Guest %d,guest%d@example.org\n", i, i)
	}
	c.event("gala", string(hall), "text/csv", `"adult"`, `{"category":"A","type":"adult","face":5000}`)
	for b.Loop() {
		doc := decoded[boxoffice.GuestsDoc](b, c.do(0, "POST", "/v1/events/gala/guests?again=true", string(list),
			bearerKey(opsKey),
			header("Content-Type", "text/csv")))
		if len(doc.Guests) != guests ||
			slices.ContainsFunc(doc.Guests, func(g boxoffice.GuestDoc) bool { return len(g.Waiting) != 1 }) {
			b.Fatal("not every guest has a ticket")
		}
	}
	bound.AtMost(b, "seconds for a list of 1,000 guests", b.Elapsed().Seconds()/float64(b.N), 10)
	c.reconcile()
}
