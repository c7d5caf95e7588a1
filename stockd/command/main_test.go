package command

import (
	"bytes"
	"context"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/pass"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/serve"
)

// TestMain makes the test binary act as stockd when it is invoked under that name, or as a child process for serve,
// sweep or gate.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && (filepath.Base(os.Args[0]) == "stockd" || os.Args[1] == "serve" ||
		os.Args[1] == "sweep" || os.Args[1] == "gate") {
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		code := run(ctx, os.Args[1:], console{out: os.Stdout, err: os.Stderr})
		stop()
		os.Exit(code)
	}
	os.Exit(m.Run())
}

// stockd runs a command line and returns its exit code, standard output and standard error.
func stockd(t testing.TB, args ...string) (code int, out, errs string) {
	t.Helper()
	var o, e bytes.Buffer
	code = runInTest(t.Context(), t, args, console{out: &o, err: &e})
	return code, o.String(), e.String()
}

func write(t testing.TB, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// nodeConfig writes a valid configuration, followed by more, whose Postgres is unreachable. It returns the path.
func nodeConfig(t *testing.T, more string) string {
	t.Helper()
	keys := filepath.Join(t.TempDir(), "secrets.keys")
	if code, _, errs := stockd(t, "keys", "new", "--out", keys); code != 0 {
		t.Fatal(errs)
	}
	return write(t, "stockd.toml", `node = "n1"
api_addr = "127.0.0.1:17101"
internal_addr = "127.0.0.1:17301"
gossip_addr = "127.0.0.1:17201"
postgres = "host=/nowhere user=x dbname=x sslmode=disable"
secrets_file = "`+keys+`"
`+more)
}

func TestErrorsNameCauseAndRemedy(t *testing.T) {
	t.Parallel()
	tests := map[string]struct {
		args []string
		code int
		want []string
	}{
		"unknown command": {[]string{"sell"}, 2, []string{"sell", "stockd --help"}},
		"unknown flag":    {[]string{"rush", "--fanz", "3"}, 2, []string{"--fanz"}},
		"no such config": {[]string{"serve", "--config", "/nowhere/stockd.toml"}, 2,
			[]string{"/nowhere/stockd.toml", "--config"}},
		"unknown setting": {[]string{"serve", "--config", nodeConfig(t, "apiaddr = \"x\"\n")}, 2,
			[]string{":7: ", "apiaddr", "did you mean api_addr?"}},
		"not TOML": {[]string{"serve", "--config", write(t, "bad.toml", "node = \"a\"\nlanes = = 2\n")},
			2, []string{"bad.toml:2"}},
		"wrong type": {[]string{"serve", "--config", nodeConfig(t, "lanes = \"two\"\n")}, 2, []string{"lanes"}},
		"bad duration": {[]string{"serve", "--config", nodeConfig(t, "session_ttl = \"soon\"\n")},
			2, []string{"session_ttl"}},
		"many invalid settings": {[]string{"serve", "--config", write(t, "wrong.toml",
			"api_addr = \"here\"\ninternal_addr = \"0.0.0.0:7301\"\ngossip_addr = \"0.0.0.0:7201\"\nlanes = 99\nlog_level = "+
				"\"loud\"\ntrusted_proxies = [\"me\"]\ninternal_advertise = \"0.0.0.0:7301\"\n")}, 2,
			[]string{"STOCKD_API_ADDR", "internal_key_file", "gossip_key_file", "lanes", "log_level", "trusted_proxies",
				"postgres (STOCKD_POSTGRES)", "secrets_file", "stockd keys new", "internal_advertise"}},
		"public profiles": {[]string{"serve", "--config", nodeConfig(t, "pprof_addr = \"0.0.0.0:6060\"\n")}, 2,
			[]string{"STOCKD_PPROF_ADDR", "loopback", "SSH tunnel"}},
		"missing key file": {[]string{"serve", "--config", nodeConfig(t, "room_keys_file = \"/nowhere/room.keys\"\n")}, 3,
			[]string{"/nowhere/room.keys", "stockd keys", "STOCKD_ROOM_KEYS_FILE"}},
		"event not UTF-8": {[]string{"event", "create", write(t, "event.json", "{\n\"name\": \"Fr\xfchling\"}"),
			"--api-key-file", write(t, "key", "trk_x\n")}, 2, []string{"event.json: line 2", "save the file as UTF-8"}},
		"issuer not UTF-8": {[]string{"invoice", "issuer", "house", "--file", write(t, "issuer", "M\xfcller GmbH")}, 2,
			[]string{"issuer: line 1", "save the file as UTF-8"}},
		"broken key file": {[]string{"serve", "--config",
			nodeConfig(t, "room_keys_file = \""+write(t, "room.keys", "current 1 short\n")+"\"\n")}, 2,
			[]string{"room_keys_file", "restore the file", "void all tickets"}},
		"short internal key": {[]string{"serve", "--check", "--config",
			nodeConfig(t, "internal_key_file = \""+write(t, "internal.key", "x")+"\"\n")}, 2,
			[]string{"the internal key has 1 characters"}},
		"private account key": {[]string{"serve", "--config", nodeConfig(t,
			"account_keys_file = \""+write(t, "account.jwks",
				`{"keys":[{"kty":"OKP","crv":"Ed25519","d":"AAAA","x":"AAAA"}]}`)+"\"\n")}, 2,
			[]string{"account_keys_file", "private key", "public key"}},
		"no account keys": {[]string{"serve", "--config", nodeConfig(t, "account_required = true\n")}, 2,
			[]string{"account_required (STOCKD_ACCOUNT_REQUIRED)", "account_keys_file"}},
		"short gossip key": {[]string{"serve", "--config", nodeConfig(t,
			"gossip_key_file = \""+write(t, "gossip.key", "c2hvcnQ=\n")+"\"\n")}, 2, []string{"gossip_key_file", "32 bytes"}},
		"no Postgres": {[]string{"serve", "--config", nodeConfig(t, "postgres_wait = \"1ms\"\n")}, 3,
			[]string{"postgres", "start Postgres", "STOCKD_POSTGRES"}},
		"no font": {[]string{"serve", "--check", "--config", nodeConfig(t, `fonts = ["/none.ttf"]`)}, 3,
			[]string{"/none.ttf", "STOCKD_FONTS"}},
		"no Postgres, check": {[]string{"serve", "--check", "--config", nodeConfig(t, "")}, 3,
			[]string{"start Postgres"}},
		"migrate, no DSN":        {[]string{"migrate"}, 2, []string{"STOCKD_POSTGRES"}},
		"reconcile, no Postgres": {[]string{"reconcile", "--config", nodeConfig(t, "")}, 3, []string{"start Postgres"}},
		"tickets, no file": {[]string{"reconcile", "--tickets", "/nowhere/codes", "--config", nodeConfig(t, "")}, 2,
			[]string{"--tickets", "/nowhere/codes"}},
		"tickets, no key":    {[]string{"reconcile", "--tickets", write(t, "codes", "x\n")}, 2, []string{"STOCKD_POSTGRES"}},
		"restored, no --why": {[]string{"restored", "--config", nodeConfig(t, "")}, 2, []string{"--why"}},
		"restored, no Postgres": {[]string{"restored", "--why", "a test", "--config", nodeConfig(t, "")}, 3,
			[]string{"start Postgres"}},
		"retention too long": {[]string{"serve", "--config", nodeConfig(t, "keep_names = \"40000d\"\n")}, 2,
			[]string{":7: ", "keep_names", "40000d is not within 1h to 3650d"}},
		"retention zero": {[]string{"serve", "--config", nodeConfig(t, "keep_webhooks = \"0d\"\n")}, 2,
			[]string{":7: ", "keep_webhooks", "0d is not within 1h to 3650d"}},
		"retention unparsable": {[]string{"serve", "--config", nodeConfig(t, "keep_client_ip = \"a month\"\n")}, 2,
			[]string{":7: ", "keep_client_ip", "a month"}},
		"retention without unit": {[]string{"serve", "--config", nodeConfig(t, "keep_messages = 30\n")}, 2,
			[]string{":7: ", "keep_messages"}},
		"retention fractional": {[]string{"serve", "--config", nodeConfig(t, "keep_messages = \"1.5d\"\n")}, 2,
			[]string{":7: ", "keep_messages", "\"1.5d\" is not a whole number of days, such as 30d"}},
		"invoices too often": {[]string{"serve", "--config", nodeConfig(t, "invoice_every = \"5s\"\n")}, 2,
			[]string{"invoice_every (STOCKD_INVOICE_EVERY)", "5s is not within 1m0s to 168h0m0s"}},
		"erase, no target": {[]string{"erase"}, 2, []string{"--order", "--buyer", "--ticket", "--account"}},
		"erase, two targets": {[]string{"erase", "--ticket", "tkt_01890a5d-ac96-7774-bcce-b302099a8057", "--buyer",
			"a@example.org"}, 2, []string{"specify exactly", "one of"}},
		"erase, bad ticket ID": {[]string{"erase", "--ticket", "42", "--config", nodeConfig(t, "")}, 2,
			[]string{"--ticket", "\"42\"", "tkt_"}},
		"erase account, no key": {[]string{"erase", "--account", "u_812", "--config",
			write(t, "keyless.toml", "postgres = \"host=/nowhere sslmode=disable\"\n")}, 2,
			[]string{"--account", "secrets_file"}},
		"erase, bad order ID": {[]string{"erase", "--order", "42", "--config", nodeConfig(t, "")}, 2,
			[]string{"--order", "42", "ord_"}},
		"erase buyer, no key": {[]string{"erase", "--buyer", "ada@example.org", "--config",
			write(t, "keyless.toml", "postgres = \"host=/nowhere sslmode=disable\"\n")}, 2, []string{"--buyer", "secrets_file"}},
		"erase, no Postgres": {[]string{"erase", "--order", "01890a5d-ac96-8774-bcce-b302099a8057", "--config",
			nodeConfig(t, "")}, 3, []string{"start Postgres"}},
		"migrate, no Postgres": {[]string{"migrate", "--dry-run", "--config", nodeConfig(t, "")}, 3,
			[]string{"start Postgres"}},
		"no API key": {[]string{"event", "show", "demo"}, 2, []string{"STOCKD_API_KEY", "stockd apikey create"}},
		"connection refused": {[]string{"event", "show", "demo", "--url", "http://127.0.0.1:1", "--api-key-file",
			write(t, "key", "trk_x\n")}, 3, []string{"127.0.0.1:1", "--url"}},
		"event not JSON": {[]string{"event", "create", write(t, "event.json", "{"), "--api-key-file",
			write(t, "key", "trk_x\n")}, 2, []string{"event.json", "JSON"}},
		"rush misconfigured": {[]string{"rush", "--fans", "0", "--late", "7", "--url", "here"}, 2,
			[]string{"--url", "--late"}},
		"bad parties": {[]string{"rush", "--parties", "some"}, 2, []string{"--parties"}},
		"no Caddy":    {[]string{"demo", "--caddy", "/nowhere/caddy"}, 3, []string{"/nowhere/caddy", "./xcaddy.sh"}},
		"no nodes":    {[]string{"demo", "--nodes", "0"}, 2, []string{"--nodes"}},
	}
	for name, c := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			code, _, errs := stockd(t, c.args...)
			if code != c.code {
				t.Errorf("exit code %d, want %d", code, c.code)
			}
			for _, want := range c.want {
				if !strings.Contains(errs, want) {
					t.Errorf("the error lacks %q:\n%s", want, errs)
				}
			}
			if strings.Contains(errs, "goroutine ") {
				t.Errorf("the command panicked:\n%s", errs)
			}
		})
	}
}

func TestRushWithoutServerNamesURL(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { // the command retries for 20 seconds
		expectOutput(t, failure.Missing, []string{"rush", "--url", "http://127.0.0.1:1"}, "127.0.0.1:1", "--url")
	})
}

func TestPortInUseErrorNamesSetting(t *testing.T) {
	t.Parallel()
	// A node opens its ports only after the ledger, so the test needs a real one.
	dsn := ledgertest.Durable(t).DSN
	for _, setting := range []string{"api_addr", "internal_addr", "gossip_addr"} {
		path := nodeConfig(t, "")
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		config := strings.Replace(string(text), "host=/nowhere user=x dbname=x sslmode=disable", dsn, 1)
		taken := ""
		for _, s := range []struct{ name, addr string }{{"api_addr", "127.0.0.1:17101"}, {"internal_addr", "127.0.0.1:17301"},
			{"gossip_addr", "127.0.0.1:17201"}} {
			l, err := serve.Listen(t.Context(), "127.0.0.1:0", "test")
			if err != nil {
				t.Fatal(err)
			}
			config = strings.Replace(config, s.addr, l.Addr().String(), 1)
			if s.name == setting {
				taken = l.Addr().String()
				defer l.Close()
			} else if err := l.Close(); err != nil {
				t.Fatal(err)
			}
		}
		code, _, errs := stockd(t, "serve", "--config", write(t, "stockd.toml", config))
		if code != failure.Missing || !strings.Contains(errs, taken) || !strings.Contains(errs, "change "+setting) {
			t.Errorf("%s: exit code %d:\n%s", setting, code, errs)
		}
	}
}

func TestDemoReportsMissingPostgres(t *testing.T) {
	t.Parallel()
	setenv(t, "PGBIN", t.TempDir())
	code, _, errs := stockd(t, "demo", "--no-edge")
	if code == failure.Done || !strings.Contains(errs, "PGBIN") {
		t.Errorf("exit code %d:\n%s", code, errs)
	}
}

func TestKeysOverwriteRequiresForce(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "k")
	for _, kind := range []string{"new", "internal", "gossip"} {
		if code, _, errs := stockd(t, "keys", kind, "--out", path+kind); code != 0 {
			t.Fatal(errs)
		}
		if info, err := os.Stat(path + kind); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v, %v", kind, info.Mode(), err)
		}
		if code, _, errs := stockd(t, "keys", kind, "--out", path+kind); code != failure.Misused ||
			!strings.Contains(errs, "--force") {
			t.Errorf("%s again: exit code %d: %s", kind, code, errs)
		}
		if code, _, _ := stockd(t, "keys", kind, "--force", "--out", path+kind); code != 0 {
			t.Errorf("%s with --force: exit code %d", kind, code)
		}
	}
}

// TestKeysEdge checks that the edge key is derived from the internal key regardless of BOM and line endings, and that
// other files are rejected.
func TestKeysEdge(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	edgeKey := func(from string) (code int, key, errs string) {
		out := filepath.Join(dir, "edge.key")
		code, _, errs = stockd(t, "keys", "edge", from, "--force", "--out", out)
		text, _ := os.ReadFile(out)
		return code, strings.TrimSpace(string(text)), errs
	}
	for _, text := range []string{"0123456789abcdef", "\xef\xbb\xbf0123456789abcdef\r\n"} {
		if code, key, errs := edgeKey(write(t, "internal.key", text)); code != 0 || key != pass.EdgeKey("0123456789abcdef") {
			t.Errorf("%q: %q, exit code %d, %s", text, key, code, errs)
		}
	}
	rooms, err := pass.NewKeysFile()
	if err != nil {
		t.Fatal(err)
	}
	for _, wrong := range []string{string(rooms), pass.EdgeKey("x"), "-----BEGIN X-----\n-----END X-----\n", " \n"} {
		if code, _, errs := edgeKey(write(t, "wrong.key", wrong)); code != 2 ||
			!strings.Contains(errs, "stockd keys internal") {
			t.Errorf("%q: exit code %d, %s", wrong, code, errs)
		}
	}
}

func TestPlainCommands(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{{"--help"}, {"serve", "--help"}, {"version"}, {"openapi"}, {}} {
		if code, out, errs := stockd(t, args...); code != 0 || out == "" || errs != "" {
			t.Errorf("%v: exit code %d, %d bytes, %s", args, code, len(out), errs)
		}
	}
	if _, out, _ := stockd(t, "openapi"); !strings.HasPrefix(out, "openapi: 3.1.0") {
		t.Error("openapi did not print an OpenAPI 3.1.0 document")
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
