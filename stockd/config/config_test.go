package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"ticketrush/ledger"
)

// write creates a temporary file and returns its path.
func write(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestEnvironmentOverridesFile(t *testing.T) {
	t.Parallel()
	path := write(t, "stockd.toml", "node = \"a\"\njoin = [\"127.0.0.1:1\"]\nlinger = \"1ms\"\n")
	c, err := Read(path, []string{
		"STOCKD_NODE=b", "STOCKD_JOIN=127.0.0.1:2, 127.0.0.1:3", "STOCKD_SANDBOX=true", "STOCKD_SESSION_TTL=5s",
		"STOCKD_LANES=4", "STOCKD_READS_PER_SECOND=2.5",
		"STOCKD_SECRETS=not a setting", "HOME=/root",
	})
	if err != nil {
		t.Fatal(err)
	}
	if c.Node != "b" || len(c.Join) != 2 || c.Join[1] != "127.0.0.1:3" || !c.Sandbox.Use ||
		time.Duration(c.SessionTTL) != 5*time.Second || c.Lanes != 4 || c.ReadsPerSecond != 2.5 {
		t.Errorf("%+v", c)
	}
	if time.Duration(c.Linger) != time.Millisecond {
		t.Errorf("linger is %v", time.Duration(c.Linger))
	}
}

func TestReadReportsAllInvalidVariables(t *testing.T) {
	t.Parallel()
	_, err := Read("", []string{"STOCKD_APIADDR=x", "STOCKD_LANES=many",
		"STOCKD_SANDBOX=perhaps", "STOCKD_QUEUE_WAIT=soon"})
	for _, want := range []string{"STOCKD_APIADDR is not a stockd setting",
		"STOCKD_LANES", "STOCKD_SANDBOX", "STOCKD_QUEUE_WAIT"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v lacks %q", err, want)
		}
	}
}

// TestFileErrorsHaveLineNumbers also covers the settings of payment providers.
func TestFileErrorsHaveLineNumbers(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"node = \"a\"\nlanes = \"many\"\n":         "stockd.toml:2: lanes: want a whole number",
		"node = \"a\"\nstripe = \"perhaps\"\n":     "stockd.toml:2: stripe: want true or false",
		"node = \"a\"\nstripe_key = \"sk_x\"\n":    "stockd.toml:2: unknown setting \"stripe_key\"; did you mean",
		"node = \"a\"\nsandbox = true\nnode = 1\n": "stockd.toml:3: ",
	} {
		if _, err := Read(write(t, "stockd.toml", text), nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func TestRetentionSettings(t *testing.T) {
	t.Parallel()
	c, err := Read(write(t, "stockd.toml", "keep_names = \"7d\"\nkeep_webhooks = \"36h\"\n"),
		[]string{"STOCKD_KEEP_MESSAGES=1d"})
	if err != nil {
		t.Fatal(err)
	}
	want := ledger.Retention{ClientIP: 30 * day, Names: 7 * day, Messages: day, Webhooks: 36 * time.Hour}
	if got := c.WithDefaults("host").Retention(); got != want {
		t.Errorf("%+v", got)
	}
	if _, err := Read("", []string{"STOCKD_KEEP_NAMES=59m", "STOCKD_KEEP_CLIENT_IP=-1d"}); err == nil ||
		!strings.Contains(err.Error(), "59m is not within 1h to 3650d") ||
		!strings.Contains(err.Error(), "STOCKD_KEEP_CLIENT_IP") {
		t.Errorf("%v", err)
	}
}

func TestDefaultsAreValidOnLoopback(t *testing.T) {
	t.Parallel()
	c := Config{Postgres: "dbname=x sslmode=disable", SecretsFile: "x"}.WithDefaults("host")
	if err := c.Validate(nil); err != nil {
		t.Error(err)
	}
	if c.Node != "host" || c.Sandbox.URL != "http://127.0.0.1:7101" || c.APIAdvertise != c.APIAddr {
		t.Errorf("%+v", c)
	}
}

// TestReadsBOMAndUTF16Files reads files in the encodings that Notepad and PowerShell write.
func TestReadsBOMAndUTF16Files(t *testing.T) {
	t.Parallel()
	const mark = "\xef\xbb\xbf"
	keys := "current 1 " + strings.Repeat("A", 43) + "=\r\n"
	wide := "\xff\xfe" + strings.Join(strings.Split(keys, ""), "\x00") + "\x00"
	c, err := Read(write(t, "stockd.toml", mark+"node = \"a\"\r\n"), []string{
		"STOCKD_POSTGRES_FILE=" + write(t, "dsn", mark+"host=db\r\n"),
		"STOCKD_SECRETS_FILE=" + write(t, "secrets.keys", mark+keys),
		"STOCKD_ROOM_KEYS_FILE=" + write(t, "room.keys", wide),
		"STOCKD_INTERNAL_KEY_FILE=" + write(t, "internal.key", mark+"secret"),
		"STOCKD_ACCOUNT_KEYS_FILE=" + write(t, "account.jwks",
			mark+`{"keys":[{"kty":"oct","alg":"HS256","k":"`+strings.Repeat("A", 43)+`"}]}`), "STOCKD_ACCOUNT_AUDIENCE=shop",
	})
	if err != nil || c.Node != "a" {
		t.Fatalf("%q %v", c.Node, err)
	}
	s, err := c.Secrets(nil)
	if err != nil || s.DSN != "host=db" || s.Internal != "secret" || s.Tokens == nil ||
		s.Rooms == nil || s.Accounts == nil {
		t.Errorf("%+v %v", s, err)
	}
	c.PostgresFile = write(t, "dsn", "host=db password=f\xfcr")
	if _, err := c.Secrets(nil); err == nil || !strings.Contains(err.Error(), "save the file as UTF-8") ||
		strings.Contains(err.Error(), "password") {
		t.Errorf("%v", err)
	}
}

func FuzzConfig(f *testing.F) {
	f.Add("node = \"a\"\n[x]\ny = 1\n")
	f.Add("join = [1, \"a\"]\n")
	f.Fuzz(func(_ *testing.T, text string) {
		var c Config
		if c.decode("x.toml", []byte(text)) == nil {
			_ = c.WithDefaults("h").Validate(nil)
		}
	})
}
