package host_test

import (
	"strings"
	"testing"

	"ticketrush/pass"
	"ticketrush/room"
	"ticketrush/room/host"
)

// TestNeighbouringKeysFilesAgree changes a key as docs/operate/keys.md says. At each step some nodes and edges still have
// the file of the step before: an edge believes a node all the same, whichever of them has the new file first.
func TestNeighbouringKeysFilesAgree(t *testing.T) {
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
				t.Errorf("a node with the file of step %d is foreign to an edge with that of step %d", at.node, at.edge)
			}
		}
	}
}
