package ledger_test

import (
	"flag"
	"os"
	"testing"
)

// TestMain lowers rapid's default number of checks unless it is set on the command line, because 100 take minutes on a
// real server.
func TestMain(m *testing.M) {
	flag.Parse()
	if f := flag.Lookup("rapid.checks"); f.Value.String() == f.DefValue {
		_ = f.Value.Set("20")
	}
	os.Exit(m.Run())
}
