package returns

import "testing"

func BenchmarkAsk(b *testing.B) {
	l := newTestWaitlist()
	for i := range uint64(2000) {
		l.send(0, i, Refused, Request{Categories: 1, Quantity: 2, Together: true})
	}
	l.setFree(1, 2)
	b.ReportAllocs()
	for b.Loop() {
		l.send(0, 1999, Asks, Request{Categories: 1, Quantity: 2, Together: true})
	}
}
