package pass

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/base64"
	"strings"
	"testing"
)

// FuzzDeviceKey checks that only points on the curve parse as keys, and that arbitrary signatures do not verify.
func FuzzDeviceKey(f *testing.F) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		f.Fatal(err)
	}
	raw, err := key.PublicKey.Bytes()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(base64.RawURLEncoding.EncodeToString(raw), "challenge", strings.Repeat("A", 86))
	f.Add("", "", "")
	f.Fuzz(func(t *testing.T, text, challenge, signature string) {
		k, err := ReadDeviceKey(text)
		if err != nil {
			if k.Known() {
				t.Fatal("got both a key and an error")
			}
			return
		}
		if again, err := k.public.Bytes(); err != nil || base64.RawURLEncoding.EncodeToString(again) != text {
			t.Fatalf("%q reads as another key: %v", text, err)
		}
		if k.Signed(challenge, signature) {
			t.Fatalf("arbitrary signature %q verifies for challenge %q", signature, challenge)
		}
	})
}
