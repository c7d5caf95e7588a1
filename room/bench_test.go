package room

import (
	"testing"
	"time"
)

func BenchmarkJoinAndLook(b *testing.B) {
	r := newTestRoom(b, Settings{})
	now := start
	n := 0
	b.ReportAllocs()
	for b.Loop() {
		n++
		now = now.Add(time.Millisecond)
		rank, _ := r.edge.Join(now, tid(n), ClassArrival)
		r.edge.Look(now, rank)
	}
}
