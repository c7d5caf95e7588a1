package node

import "testing"

// BenchmarkAwaited measures the overhead that the waitlist check adds to a hold while the waitlist is empty.
func BenchmarkAwaited(b *testing.B) {
	g := newStableGang(b, database(b), 1)
	e := g.putOnSale("bench", 1, 1, 6)
	b.ReportAllocs()
	for b.Loop() {
		if g.nodes[0].Awaited(e.Number) != 0 {
			b.Fatal("Awaited != 0 with an empty waitlist")
		}
	}
}
