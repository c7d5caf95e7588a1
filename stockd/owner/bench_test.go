package owner

import "testing"

func BenchmarkPropose(b *testing.B) {
	members := nodeNames(10)
	for b.Loop() {
		Propose(members)
	}
}
