package rooms_test

import (
	"os"
	"testing"
)

// TestMain also serves as the subprocess that runs BenchmarkSync's edges, which keeps their CPU time out of the
// measurement.
func TestMain(m *testing.M) {
	if seed := os.Getenv(edgesEnv); seed != "" {
		runEdges(seed)
		return
	}
	os.Exit(m.Run())
}
