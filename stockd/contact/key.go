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

// Key makes what the ledger has instead of buyers and of the accounts that own tickets. The same person has the same
// pseudonym; without the key a pseudonym says nothing.
type Key []byte

// Buyer is the pseudonym of an e-mail address, or of a name where there is no address; "" without either.
func (k Key) Buyer(email, name string) string {
	who := strings.ToLower(strings.TrimSpace(email))
	if who == "" {
		who = strings.TrimSpace(name)
	}
	return k.pseudonym("b_", "", who)
}

// Buyers are the pseudonyms to look for: Buyer for each spelling of an international domain. Browsers send
// ada@bücher.example as ada@xn--bcher-kva.example.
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

// IsPseudonym reports whether a text has the form of what Buyer and Owner return.
func IsPseudonym(text string) bool { return pseudonymForm.MatchString(text) }

// Owner is the pseudonym of an account; "" without one.
func (k Key) Owner(account string) string { return k.pseudonym("a_", "account\x00", account) }

func (k Key) pseudonym(prefix, domain, who string) string {
	if who == "" {
		return ""
	}
	mac := hmac.New(sha256.New, k)
	mac.Write([]byte(domain + who))
	return prefix + hex.EncodeToString(mac.Sum(nil)[:16])
}

func (k Key) derive(use string) []byte {
	return must(hkdf.Key(sha256.New, k, nil, "ticketrush/contact/v1/"+use, sha256.Size))
}

// cipher is AES-256-GCM with a key for this order alone, so a contact opens for no other order.
func (k Key) cipher(order uuid.UUID) cipher.AEAD {
	return must(cipher.NewGCMWithRandomNonce(must(aes.NewCipher(k.derive("seal/" + order.String())))))
}

// padTo hides the length of an address and a name.
const padTo = 64

func (k Key) seal(order uuid.UUID, c Contact) []byte {
	plain := must(json.Marshal(c))
	plain = append(plain, bytes.Repeat([]byte{' '}, padTo-len(plain)%padTo)...)
	return k.cipher(order).Seal(nil, nil, plain, nil)
}

func (k Key) open(order uuid.UUID, sealed []byte) (c Contact, ok bool) {
	plain, err := k.cipher(order).Open(nil, nil, sealed, nil)
	ok = err == nil && json.Unmarshal(plain, &c) == nil
	return c, ok
}

func (k Key) hashes(words []string) []int64 {
	mac, hashes := hmac.New(sha256.New, k.derive("words")), make([]int64, len(words))
	for i, word := range words {
		mac.Reset()
		mac.Write([]byte(word))
		hashes[i] = int64(binary.BigEndian.Uint64(mac.Sum(nil)))
	}
	return hashes
}

// must is for calls that fail only for a wrong size or type.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
