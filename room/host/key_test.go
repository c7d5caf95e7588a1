package host_test

import (
	"strings"
	"testing"

	"ticketrush/pass"
	"ticketrush/room"
	"ticketrush/room/host"
)

// TestAdjacentRotationStepsAreCompatible rotates a key as described in docs/operate/keys.md. At each step an edge must
// trust a node, regardless of which has the new keys file first.
func TestAdjacentRotationStepsAreCompatible(t *testing.T) {
	t.Parallel()
	first, err := pass.NewKeysFile()
	if err != nil {
		t.Fatal(err)
	}
	files := []string{string(first)}
	for range 2 {
		next, err := pass.RotateKeysFile(files[len(files)-1])
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, next)
	}
	var left []string
	for line := range strings.Lines(files[2]) {
		if !strings.HasPrefix(line, "previous") {
			left = append(left, line)
		}
	}
	files = append(files, strings.Join(left, ""))
	rings := make([]*pass.Keyring, len(files))
	for i, file := range files {
		if rings[i], err = pass.ParseKeyring([]byte(file)); err != nil {
			t.Fatal(err)
		}
	}
	for i := 1; i < len(rings); i++ {
		for _, at := range []struct{ node, edge int }{{i, i - 1}, {i - 1, i}, {i, i}} {
			document, _, err := (&room.Document{}).Encode(host.FrontierKey(rings[at.node]))
			if err != nil {
				t.Fatal(err)
			}
			if host.FrontierSigner(rings[at.edge], document) == nil {
				t.Errorf("a node at rotation step %d is not trusted by an edge at step %d", at.node, at.edge)
			}
		}
	}
}
