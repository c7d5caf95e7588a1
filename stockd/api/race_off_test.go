//go:build !race

package api

import "testing"

// buildFlags holds the flags for building a test cluster's nodes.
var buildFlags []string

// Reading the body twice, or repeating reflection on each request, would add about 50% more allocations. The race
// detector makes sync.Pool drop items, so it would change the count.
func TestHoldsAllocateLittle(t *testing.T) {
	if n := testing.AllocsPerRun(200, holdSender(t, oneOfArea)); n > 130 {
		t.Errorf("%v allocations", n)
	}
}
