//go:build !race

// The race detector makes sync.Pool drop items at random, so this test is excluded from race builds.

package pass

import (
	"testing"
)

func TestNoAllocations(t *testing.T) {
	k := testKeys(t)
	tok := sample()
	text := mustSign(t, k, tok)
	var out Token
	if n := testing.AllocsPerRun(1000, func() { _ = k.Verify(text, Pass, tok.Room, now, &out) }); n > 0 {
		t.Errorf("Verify made %v allocations, want 0", n)
	}
}
