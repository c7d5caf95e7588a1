//go:build !race

// The race detector makes sync.Pool drop items at random, so this test is excluded from race builds.

package draw

import "testing"

func TestRankDoesNotAllocate(t *testing.T) {
	r := NewRanker(Hash(sequentialBytes(9)))
	if n := testing.AllocsPerRun(1000, func() { r.Rank(Tid{}) }); n > 0 {
		t.Errorf("Rank made %v allocations, want 0", n)
	}
}
