package stock

import (
	"flag"
	"os"
	"testing"
)

// TestMain raises rapid's default numbers of checks and steps, unless they are set on the command line.
func TestMain(m *testing.M) {
	flag.Parse()
	for name, value := range map[string]string{"rapid.checks": "300", "rapid.steps": "120"} {
		if f := flag.Lookup(name); f.Value.String() == f.DefValue {
			_ = f.Value.Set(value)
		}
	}
	os.Exit(m.Run())
}
