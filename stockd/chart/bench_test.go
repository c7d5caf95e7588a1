package chart

import (
	"testing"

	"ticketrush/charts"
)

func BenchmarkParseAndCompileArena(b *testing.B) {
	for b.Loop() {
		c, _, err := Parse(charts.Arena)
		if err != nil {
			b.Fatal(err)
		}
		if _, err := c.Compile(); err != nil {
			b.Fatal(err)
		}
	}
}
