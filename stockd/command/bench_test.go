package command

import (
	"fmt"
	"strings"
	"testing"

	"ticketrush/internal/bound"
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
	bound.AtMost(b, "seconds for 10,000 sale codes", b.Elapsed().Seconds()/float64(b.N), 2)
}
