package pass

import "testing"

// FuzzCode checks that only codes from Write verify.
func FuzzCode(f *testing.F) {
	keys := testKeys(f)
	f.Add(keys.AccessCodes("fuzz", 1).Write(77, 3), uint16(1))
	f.Fuzz(func(t *testing.T, text string, edition uint16) {
		serial, uses, err := keys.AccessCodes("fuzz", edition).Read(text)
		if err != nil {
			return
		}
		again := keys.AccessCodes("fuzz", edition).Write(serial, uint8(uses))
		if normalizeCode(again) != normalizeCode(text) {
			t.Fatalf("%q verifies as %q", text, again)
		}
	})
}
