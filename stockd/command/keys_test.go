package command

import (
	"io"
	"os"
	"path/filepath"
	"testing"
)

func TestKeysForceRestrictsMode(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "gossip.key")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(path, 0o644); err != nil {
		t.Fatal(err)
	}
	code := run(t.Context(), []string{"keys", "gossip", "--force", "--out", path}, console{io.Discard, io.Discard})
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	if code != 0 || info.Mode().Perm() != 0o600 || info.Size() == 0 {
		t.Errorf("exit code %d, mode %v, %d bytes", code, info.Mode(), info.Size())
	}
}
