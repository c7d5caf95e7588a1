package command

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// BenchmarkCodes creates 10,000 sale codes through the command, on a node with a durable ledger.
func BenchmarkCodes(b *testing.B) {
	_, event := startGala(b)
	for i := 0; b.Loop(); i++ {
		out, _ := event(0, "codes", "create", "gala", fmt.Sprint("batch-", i), "--count", "10000", "--discount", "10%")
		if n := strings.Count(out, "\n"); n != 10_000 {
			b.Fatalf("%d codes", n)
		}
	}
	if each := b.Elapsed() / time.Duration(b.N); each > 2*time.Second {
		b.Errorf("10,000 codes took %v, want at most 2s", each)
	}
}
