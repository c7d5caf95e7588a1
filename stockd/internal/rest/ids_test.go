package rest

import "testing"

func FuzzIdempotencyKeyAndIDs(f *testing.F) {
	f.Add("hold_0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a11")
	f.Add("0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a11")
	f.Fuzz(func(t *testing.T, text string) {
		if id, ok := ParseID(text, PrefixHold); ok && PrefixHold+id.String() != text {
			t.Fatalf("non-canonical %q was parsed as hold %s", text, id)
		}
	})
}
