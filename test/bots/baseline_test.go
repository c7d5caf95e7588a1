package bots

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestBaselineChangesMatchSource(t *testing.T) {
	t.Parallel()
	for _, c := range baselineChanges {
		source, err := os.ReadFile(filepath.Join("..", "..", c.File))
		if err != nil {
			t.Fatal(err)
		}
		if n := strings.Count(string(source), c.Old); n != 1 {
			t.Errorf("%s contains %q %d times, want once: update baselineChanges", c.File, c.Old, n)
		}
	}
}
