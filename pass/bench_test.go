package pass

import "testing"

func BenchmarkVerify(b *testing.B) {
	k := testKeys(b)
	tok := sample()
	text := mustSign(b, k, tok)
	var out Token
	b.ReportAllocs()
	for b.Loop() {
		if err := k.Verify(text, Pass, tok.Room, now, &out); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkSign(b *testing.B) {
	k := testKeys(b)
	tok := sample()
	b.ReportAllocs()
	for b.Loop() {
		if _, err := k.Sign(&tok); err != nil {
			b.Fatal(err)
		}
	}
}
