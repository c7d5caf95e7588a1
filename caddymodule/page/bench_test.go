package page

import (
	"io"
	"testing"
)

func BenchmarkRender(b *testing.B) {
	p := newPage(b)
	d := queued()
	b.ReportAllocs()
	for b.Loop() {
		if err := p.Render(io.Discard, d); err != nil {
			b.Fatal(err)
		}
	}
}
