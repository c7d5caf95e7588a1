package stock

import (
	"flag"
	"os"
	"testing"
)

// TestMain raises rapid's default numbers of checks and steps, unless they are set on the command line.
func TestMain(m *testing.M) {
	flag.Parse()
	defaults := map[string]string{"rapid.checks": "300", "rapid.steps": "120"}
	if testing.Short() {
		// rapid then runs a fifth of the checks and half the steps, too few to reach all cases that the tests require.
		defaults = map[string]string{"rapid.checks": "1500", "rapid.steps": "240"}
	}
	for name, value := range defaults {
		if f := flag.Lookup(name); f.Value.String() == f.DefValue {
			_ = f.Value.Set(value)
		}
	}
	os.Exit(m.Run())
}
