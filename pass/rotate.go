package pass

import (
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// keyLine matches the state and ID at the start of a key's line, and captures the whitespace before each.
var keyLine = regexp.MustCompile(`(?m)^([ \t]*)(next|current|previous|withdrawn)([ \t]+)([0-9]+)`)

// RotateKeysFile performs one step of a key rotation and returns the new file contents. If there is no next key, it
// adds one, which must reach all nodes and edges before the second step. Otherwise it makes the next key current, and
// the current key previous.
func RotateKeysFile(text string) (string, error) {
	k, err := ParseKeyring([]byte(text))
	if err != nil {
		return "", err
	}
	next := firstKeyInState(text, "next")
	if next == 0 {
		return k.appendNewKey(text, "next")
	}
	return setStates(text, map[byte]string{k.current: "previous", next: "current"}), nil
}

// WithdrawKey marks a leaked key as withdrawn and returns the new file contents. If the key is current, the next key or
// a new one replaces it immediately.
func WithdrawKey(text string, id byte) (string, error) {
	k, err := ParseKeyring([]byte(text))
	if err != nil {
		return "", err
	}
	if k.roots[id] == nil {
		return "", fmt.Errorf("%w has no key %d that could be withdrawn", ErrKeys, id)
	}
	states := map[byte]string{id: "withdrawn"}
	if next := firstKeyInState(text, "next"); id == k.current && next != 0 {
		states[next] = "current"
	} else if id == k.current {
		return k.appendNewKey(setStates(text, states), "current")
	}
	return setStates(text, states), nil
}

// FirstKeyRemoved reports whether key 1 is no longer in the keys file. Every new file begins with key 1, so its absence
// shows that the keys have been rotated.
func (k *Keyring) FirstKeyRemoved() bool { return k.roots[1] == nil && k.withdrawn[1] == nil }

// appendNewKey adds a random key in the given state, with an ID above all others.
func (k *Keyring) appendNewKey(text, state string) (string, error) {
	id := int(slices.Max(slices.Concat(slices.Collect(maps.Keys(k.roots)), slices.Collect(maps.Keys(k.withdrawn))))) + 1
	if id > 255 || len(k.roots)+len(k.withdrawn) == keysMax {
		return "", fmt.Errorf("%w has no room for another key: remove keys that are no longer needed", ErrKeys)
	}
	root := make([]byte, rootLen)
	_, _ = rand.Read(root) // never fails
	return strings.TrimRight(text, "\n") + "\n" + fmt.Sprintln(state, id, base64.StdEncoding.EncodeToString(root)), nil
}

// firstKeyInState returns the ID of the first key in the given state, or 0 if there is none.
func firstKeyInState(text, state string) byte {
	for _, line := range keyLine.FindAllStringSubmatch(text, -1) {
		if line[2] == state {
			return keyID(line[4])
		}
	}
	return 0
}

func keyID(text string) byte {
	id, _ := strconv.ParseUint(text, 10, 8) // already validated by ParseKeyring
	return byte(id)
}

func setStates(text string, states map[byte]string) string {
	return keyLine.ReplaceAllStringFunc(text, func(found string) string {
		line := keyLine.FindStringSubmatch(found)
		if state, ok := states[keyID(line[4])]; ok {
			line[2] = state
		}
		return strings.Join(line[1:], "")
	})
}
