package rooms_test

import (
	"os"
	"testing"
)

// TestMain also runs the edges of BenchmarkSync in a process of their own, so that the benchmark does not count
// their CPU time.
func TestMain(m *testing.M) {
	if seed := os.Getenv(edgesEnv); seed != "" {
		runEdges(seed)
		return
	}
	os.Exit(m.Run())
}
