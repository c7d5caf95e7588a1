package pass

import (
	"bufio"
	"bytes"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"ticketrush/stockd/textfile"
)

// Limits of a keys file.
const (
	keysFileMax = 64 << 10
	keysMax     = 16
	rootLen     = 32
)

// ErrKeys is wrapped by every error for an invalid or unreadable keys file.
var ErrKeys = errors.New("keys file")

// Keyring holds the root keys from which token keys are derived. It is immutable and safe for concurrent use.
type Keyring struct {
	roots     map[byte][]byte
	withdrawn map[byte][]byte
	current   byte
	lowest    byte // lowest ID in roots
	macs      macPools
}

// ParseKeyring parses a keys file. '#' starts a comment, and each key is one line:
//
//	next|current|previous|withdrawn <id 1..255> <base64 of 32 bytes>
//
// Exactly one key is current, and only it signs. Next and previous keys also verify. A withdrawn key is considered
// leaked, and is never sufficient for verification.
//
// To rotate keys, add the new key as next everywhere. Then make it current and the old key previous. Remove the old key
// after the longest token TTL has passed.
func ParseKeyring(text []byte) (*Keyring, error) {
	if len(text) > keysFileMax {
		return nil, fmt.Errorf("%w is larger than %d bytes", ErrKeys, keysFileMax)
	}
	k := &Keyring{roots: map[byte][]byte{}, withdrawn: map[byte][]byte{}}
	lines := bufio.NewScanner(bytes.NewReader(text))
	lines.Buffer(nil, keysFileMax+1)
	for n := 1; lines.Scan(); n++ {
		line, _, _ := strings.Cut(lines.Text(), "#")
		if fields := strings.Fields(line); len(fields) > 0 {
			if err := k.add(fields); err != nil {
				return nil, fmt.Errorf("%w, line %d: %w", ErrKeys, n, err)
			}
		}
	}
	if k.current == 0 {
		return nil, fmt.Errorf("%w has no current key: a line `current <id> <base64 of %d bytes>` is needed", ErrKeys,
			rootLen)
	}
	k.lowest = slices.Min(slices.Collect(maps.Keys(k.roots)))
	return k, nil
}

func (k *Keyring) add(fields []string) error {
	if len(fields) != 3 {
		return errors.New("want `next|current|previous|withdrawn <id> <base64>`")
	}
	id, err := strconv.ParseUint(fields[1], 10, 8)
	if err != nil || id == 0 {
		return errors.New("the id is a number from 1 to 255")
	}
	if len(k.roots)+len(k.withdrawn) == keysMax {
		return fmt.Errorf("more than %d keys", keysMax)
	}
	// Errors are logged, so they must not contain the key.
	root, err := base64.StdEncoding.DecodeString(fields[2])
	if err != nil || len(root) != rootLen {
		return fmt.Errorf("key %d is not the base64 of %d bytes", id, rootLen)
	}
	if k.roots[byte(id)] != nil || k.withdrawn[byte(id)] != nil {
		return fmt.Errorf("duplicate key %d", id)
	}
	switch fields[0] {
	case "current":
		if k.current != 0 {
			return fmt.Errorf("keys %d and %d are both current", k.current, id)
		}
		k.current = byte(id)
	case "next", "previous":
	case "withdrawn":
		k.withdrawn[byte(id)] = root
		return nil
	default:
		return errors.New("a key is next, current, previous or withdrawn")
	}
	k.roots[byte(id)] = root
	return nil
}

// LoadKeyring reads a keys file.
func LoadKeyring(path string) (*Keyring, error) {
	text, err := textfile.Read(path)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrKeys, err)
	}
	k, err := ParseKeyring(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return k, nil
}

// NewKeysFile returns the contents of a keys file with one random key. Store it with owner-only permissions.
func NewKeysFile() ([]byte, error) {
	root := make([]byte, rootLen)
	if _, err := rand.Read(root); err != nil {
		return nil, fmt.Errorf("generate a key: %w", err)
	}
	return fmt.Appendf(nil, "# ticketrush keys: next|current|previous|withdrawn <id> <base64 of %d bytes>\ncurrent 1 %s\n",
		rootLen, base64.StdEncoding.EncodeToString(root)), nil
}

// Derive derives n bytes from the current key for the non-token purpose named by info. The result changes when the
// current key does. Derive panics if n exceeds 8,160, the limit of HKDF.
func (k *Keyring) Derive(info string, n int) []byte {
	return derive(k.roots[k.current], "ticketrush/derive/"+info, n)
}

// Lasting is like Derive, but uses the key with the lowest ID. Its result is stable across rotations until that key is
// removed or withdrawn.
func (k *Keyring) Lasting(info string, n int) []byte {
	return derive(k.roots[k.lowest], "ticketrush/derive/"+info, n)
}

// DeriveAll is like Derive, but returns a result for each verifying key: the current one first, then the others by ID.
// Use it to verify data that was signed before a rotation.
func (k *Keyring) DeriveAll(info string, n int) [][]byte {
	all := [][]byte{k.Derive(info, n)}
	for _, id := range slices.Sorted(maps.Keys(k.roots)) {
		if id != k.current {
			all = append(all, derive(k.roots[id], "ticketrush/derive/"+info, n))
		}
	}
	return all
}

// DeriveWithdrawn is like DeriveAll for the withdrawn keys. They may have leaked, so a match needs additional
// authentication.
func (k *Keyring) DeriveWithdrawn(info string, n int) (all [][]byte) {
	for _, id := range slices.Sorted(maps.Keys(k.withdrawn)) {
		all = append(all, derive(k.withdrawn[id], "ticketrush/derive/"+info, n))
	}
	return all
}

// Marks returns a short, non-secret fingerprint of each verifying key.
func (k *Keyring) Marks() []string {
	var marks []string
	for _, mark := range k.DeriveAll("mark", 9) {
		marks = append(marks, base64.StdEncoding.EncodeToString(mark))
	}
	return marks
}

// Shares reports whether k has a verifying key in common with another keyring. The argument holds that keyring's key
// fingerprints, as returned by Marks.
func (k *Keyring) Shares(marks []string) bool {
	return slices.ContainsFunc(k.Marks(), func(mark string) bool { return slices.Contains(marks, mark) })
}

func derive(root []byte, info string, n int) []byte {
	out, err := hkdf.Key(sha256.New, root, nil, info, n)
	if err != nil {
		panic("pass: " + err.Error())
	}
	return out
}
