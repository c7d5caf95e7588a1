package contact

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"github.com/google/uuid"
	"golang.org/x/net/idna"
)

// Key is the secret that encrypts contacts and derives the pseudonyms of buyers and ticket owners. Pseudonyms are
// deterministic, and reveal nothing without the key.
type Key []byte

// Buyer returns a buyer's pseudonym, a keyed hash of the e-mail address or, if that is empty, of the name. It returns
// "" if both are empty.
func (k Key) Buyer(email, name string) string {
	identity := strings.ToLower(strings.TrimSpace(email))
	if identity == "" {
		identity = strings.TrimSpace(name)
	}
	return k.pseudonym("b_", "", identity)
}

// Buyers returns the pseudonyms under which a buyer may be stored. An internationalised domain yields one for its
// Unicode form and one for its Punycode form, because browsers send ada@bücher.example as ada@xn--bcher-kva.example.
func (k Key) Buyers(email, name string) []string {
	all := []string{k.Buyer(email, name)}
	if at := strings.LastIndexByte(email, '@') + 1; at > 0 {
		for _, spell := range []func(string) (string, error){idna.Lookup.ToASCII, idna.Lookup.ToUnicode} {
			domain, err := spell(strings.TrimSpace(email[at:]))
			if other := k.Buyer(email[:at]+domain, ""); err == nil && !slices.Contains(all, other) {
				all = append(all, other)
			}
		}
	}
	return all
}

var pseudonymForm = regexp.MustCompile(`^[ab]_[0-9a-f]{32}$`)

// IsPseudonym reports whether text has the format of a pseudonym from Buyer or Owner.
func IsPseudonym(text string) bool { return pseudonymForm.MatchString(text) }

// Owner returns the pseudonym of an account, or "" if account is empty.
func (k Key) Owner(account string) string { return k.pseudonym("a_", "account\x00", account) }

func (k Key) pseudonym(prefix, domain, identity string) string {
	if identity == "" {
		return ""
	}
	mac := hmac.New(sha256.New, k)
	mac.Write([]byte(domain + identity))
	return prefix + hex.EncodeToString(mac.Sum(nil)[:16])
}

func (k Key) derive(use string) []byte {
	return must(hkdf.Key(sha256.New, k, nil, "ticketrush/contact/v1/"+use, sha256.Size))
}

// The kinds of encrypted data, as they appear in the derivation of keys.
const (
	useContact = "seal/"
	useBilling = "billing/"
)

// cipher returns AES-256-GCM with a key for one order and kind of data, so that the data cannot be moved to another.
func (k Key) cipher(use string, order uuid.UUID) cipher.AEAD {
	return must(cipher.NewGCMWithRandomNonce(must(aes.NewCipher(k.derive(use + order.String())))))
}

// padTo is the block size to which contacts are padded, to hide the length of the address and name.
const padTo = 64

func (k Key) seal(order uuid.UUID, c Contact) []byte { return sealJSON(k.cipher(useContact, order), c) }

func (k Key) open(order uuid.UUID, sealed []byte) (Contact, bool) {
	return openJSON[Contact](k.cipher(useContact, order), sealed)
}

func sealJSON(aead cipher.AEAD, value any) []byte {
	plain := must(json.Marshal(value))
	plain = append(plain, bytes.Repeat([]byte{' '}, padTo-len(plain)%padTo)...)
	return aead.Seal(nil, nil, plain, nil)
}

func openJSON[T any](aead cipher.AEAD, sealed []byte) (value T, ok bool) {
	plain, err := aead.Open(nil, nil, sealed, nil)
	ok = err == nil && json.Unmarshal(plain, &value) == nil
	return value, ok
}

func (k Key) hashWords(words []string) []int64 {
	mac, hashes := hmac.New(sha256.New, k.derive("words")), make([]int64, len(words))
	for i, word := range words {
		mac.Reset()
		mac.Write([]byte(word))
		hashes[i] = int64(binary.BigEndian.Uint64(mac.Sum(nil)))
	}
	return hashes
}

// must panics if err is not nil. It wraps calls that can fail only through a programming error.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
