package upstream

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A random key can start with a slash, and must not be opened as a file.
func TestPlaceholderValueIsNotReadAsPath(t *testing.T) {
	path := filepath.Join(t.TempDir(), "key")
	const key = "/HgoaKo5xAdeAMjy301f/xH+7hFXkRUsoDucVTxtLeE="
	if err := os.WriteFile(path, []byte("\xef\xbb\xbf"+key+"\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("SOME_KEY", key)
	t.Setenv("SOME_DIR", filepath.Dir(path))
	for _, value := range []string{path, "{file." + path + "}", "{env.SOME_KEY}", "{env.SOME_DIR}/key"} {
		if text, err := Secret(value); err != nil || strings.TrimSpace(text) != key {
			t.Errorf("%s: %q, %v", value, text, err)
		}
	}
	for _, value := range []string{"{file." + path + ".not}", path + ".not", "{env.NO_SUCH_KEY}", ""} {
		if text, err := Secret(value); err == nil {
			t.Errorf("Secret(%s) = %q, want an error", value, text)
		}
	}
}
