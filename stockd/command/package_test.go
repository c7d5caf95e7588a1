package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"ticketrush/stockd/internal/demosetup"
)

// TestPackagedConfigIsValid checks that the packaged stockd.toml, with freshly created keys, fails only because
// Postgres is unreachable.
func TestPackagedConfigIsValid(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../deploy/etc/stockd.toml")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for name, kind := range map[string]string{"room.keys": "new", "secrets.keys": "new",
		"internal.key": "internal", "gossip.key": "gossip"} {
		if code, _, errs := stockd(t, "keys", kind, "--out", filepath.Join(dir, name)); code != 0 {
			t.Fatal(errs)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, "postgres.dsn"), []byte("host=/nowhere dbname=x sslmode=disable"),
		0o600); err != nil {
		t.Fatal(err)
	}
	config := write(t, "stockd.toml", strings.ReplaceAll(string(text), "/etc/ticketrush", dir))
	if code, _, errs := stockd(t, "serve", "--check", "--config", config); code != 3 ||
		!strings.Contains(errs, "start Postgres") {
		t.Errorf("exit code %d: %s", code, errs)
	}
}

func TestDemoIgnoresUnrelatedCaddyfile(t *testing.T) {
	t.Parallel()
	foreign, own := write(t, "Caddyfile", "example.org\n"), write(t, "Caddyfile", ":{$HTTP_PORT:8080}\n")
	for _, c := range []struct{ named, want string }{{"", own}, {"other", "other"}} {
		if got := demosetup.FindCaddyfile(c.named, "/nowhere/Caddyfile", foreign, own); got != c.want {
			t.Errorf("FindCaddyfile(%q) = %q, want %q", c.named, got, c.want)
		}
	}
	if got := demosetup.FindCaddyfile("", foreign); got != "" {
		t.Errorf("FindCaddyfile = %s, want the embedded Caddyfile", got)
	}
}

func TestVersionFlag(t *testing.T) {
	t.Parallel()
	_, want, _ := stockd(t, "version")
	if code, got, errs := stockd(t, "--version"); code != 0 || got != want || !strings.HasPrefix(got, "stockd ") {
		t.Errorf("exit code %d, %q, want %q: %s", code, got, want, errs)
	}
}
