package order_test

import (
	"flag"
	"os"
	"testing"
)

// TestMain lowers rapid's default number of checks, because each history runs against a real Postgres and is then
// reconciled. The command line can override it.
func TestMain(m *testing.M) {
	flag.Parse()
	if f := flag.Lookup("rapid.checks"); f.Value.String() == f.DefValue {
		_ = f.Value.Set("40")
	}
	os.Exit(m.Run())
}
