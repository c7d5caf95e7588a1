package pass

import (
	"bytes"
	"testing"
)

// TestChecksumRejectsMostTypos checks that few codes with one wrong character would reach the owner.
func TestChecksumRejectsMostTypos(t *testing.T) {
	t.Parallel()
	codes := testKeys(t).HandoverCodes("demo", 1)
	tried, read := 0, 0
	for range 20 {
		code := codes.New().String()
		for i := range code {
			for _, letter := range crockford {
				if code[i] == '-' || rune(code[i]) == letter {
					continue
				}
				tried++
				if _, err := codes.Read(code[:i] + string(letter) + code[i+1:]); err == nil {
					read++
				}
			}
		}
	}
	if share := float64(read) / float64(tried); share > 2.0/32 {
		t.Errorf("%d of %d mistyped codes were accepted, want about 1 in 32", read, tried)
	}
}

// FuzzHandoverCode checks that Read accepts only valid codes, and that they round-trip.
func FuzzHandoverCode(f *testing.F) {
	keys := testKeys(f)
	f.Add(keys.HandoverCodes("fuzz", 1).New().String(), uint16(1))
	f.Add("00000-00000", uint16(2))
	f.Fuzz(func(t *testing.T, text string, edition uint16) {
		codes := keys.HandoverCodes("fuzz", edition)
		c := codes.New()
		if again, err := codes.Read(c.String()); err != nil || again != c || uint64(c)>>(5*handoverLetters) != 0 {
			t.Fatalf("%v is read as %v, %v", c, again, err)
		}
		next, other := keys.HandoverCodes("fuzz", edition+1), keys.HandoverCodes("fuzz2", edition)
		if digest := codes.Digest(c); bytes.Equal(digest, next.Digest(c)) || bytes.Equal(digest, other.Digest(c)) {
			t.Fatal("the code is not specific to its room and edition")
		}
		if c, err := codes.Read(text); err == nil && normalizeCode(c.String()) != normalizeCode(text) {
			t.Fatalf("%q is read as %q", text, c)
		}
	})
}
