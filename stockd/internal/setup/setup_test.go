package setup

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"ticketrush/pass"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/config"
)

// example returns the flags of the installation guide, with a new output directory.
func example(t *testing.T) *Command {
	t.Helper()
	return &Command{Out: filepath.Join(t.TempDir(), "cluster"), Nodes: []string{"10.0.0.11", "10.0.0.12", "10.0.0.13"},
		Postgres: []string{"10.0.0.10"}, Site: "tickets.example.com", Event: "spring-tour", Sandbox: true,
		Database: "ticketrush", SSLMode: "require"}
}

func execute(t *testing.T, c *Command) (out, warnings string) {
	t.Helper()
	var stdout, stderr strings.Builder
	check(t, c.Execute(&stdout, &stderr))
	return stdout.String(), stderr.String()
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// snapshot returns the content of all files under root, by relative name.
func snapshot(t *testing.T, root string) map[string]string {
	t.Helper()
	files := map[string]string{}
	check(t, fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := os.ReadFile(filepath.Join(root, name))
		files[name] = string(text)
		return err
	}))
	return files
}

// checkConsistent checks that a node accepts the files in root, and that they match those of the edge and of Postgres.
func checkConsistent(t *testing.T, root string) {
	t.Helper()
	files := snapshot(t, root)
	path := filepath.Join(t.TempDir(), "stockd.toml")
	check(t, os.WriteFile(path, []byte(strings.ReplaceAll(files[nodeConfig], "/etc/ticketrush", root+"/node")), 0o600))
	c, err := config.Load(t.Context(), path, []string{"STOCKD_NODE_IP=10.0.0.12"})
	check(t, err)
	secrets, err := c.Secrets(nil)
	check(t, err)
	if len(files) != 16 || c.InternalAdvertise != "10.0.0.12:7301" || files[edgeRoomKeys] != files[nodeRoomKeys] ||
		files[edgeKey] != pass.EdgeKey(secrets.Internal)+"\n" || files[secretsKeys] == files[nodeRoomKeys] {
		t.Errorf("inconsistent files: %q", files)
	}
	for _, u := range users {
		password := dsnPassword.FindStringSubmatch(files[u.file])[1]
		if !strings.Contains(files[usersSQL], u.suffix+`" LOGIN PASSWORD '`+password+"'") ||
			strings.Count(files[usersSQL], password) != 1 {
			t.Errorf("%s does not have its own password in the SQL", u.file)
		}
	}
}

func TestSecretsArePrivate(t *testing.T) {
	t.Parallel()
	c := example(t)
	if _, warnings := execute(t, c); warnings != "" {
		t.Errorf("warnings: %s", warnings)
	}
	checkConsistent(t, c.Out)
	for _, name := range append(slices.Collect(maps.Keys(snapshot(t, c.Out))), ".", "node", "edge", "operator") {
		info, err := os.Stat(filepath.Join(c.Out, name))
		check(t, err)
		public := slices.Contains([]string{nodeConfig, caddyfile, shopUnit, serverSQL}, name)
		if public != (info.Mode().Perm()&0o077 != 0) {
			t.Errorf("%s has mode %v", name, info.Mode())
		}
	}
}

func TestShopUsesAllNodes(t *testing.T) {
	t.Parallel()
	c := example(t)
	execute(t, c)
	want := " --api http://10.0.0.11:7101,http://10.0.0.12:7101,http://10.0.0.13:7101\n"
	if unit := snapshot(t, c.Out)[shopUnit]; !strings.Contains(unit, want) {
		t.Errorf("the unit lacks %q:\n%s", want, unit)
	}
}

func TestGuideMatchesOutput(t *testing.T) {
	t.Parallel()
	c := example(t)
	out, _ := execute(t, c)
	text, err := os.ReadFile("../../../docs/operate/install.md")
	check(t, err)
	if !strings.Contains(string(text), "```caddyfile\n"+snapshot(t, c.Out)[caddyfile]+"```") {
		t.Error("the guide shows a different Caddyfile")
	}
	guide := strings.ReplaceAll(string(text), "\\\n  ", "")
	out = strings.NewReplacer(c.Out, "cluster", "EDGE", "10.0.0.21", "NETWORK", "10.0.0.0/24").Replace(out)
	commands := 0
	for line := range strings.Lines(out) {
		if strings.HasPrefix(line, "   ") {
			commands++
			if !strings.Contains(guide, strings.TrimSpace(line)) {
				t.Errorf("the guide lacks the printed step %s", line)
			}
		}
	}
	if commands == 0 {
		t.Errorf("no steps were printed:\n%s", out)
	}
}

func TestSecondRunChangesNothing(t *testing.T) {
	t.Parallel()
	c := example(t)
	execute(t, c)
	before := snapshot(t, c.Out)
	if out, warnings := execute(t, c); warnings != "" || strings.Contains(out, "wrote") {
		t.Errorf("%s%s", out, warnings)
	}
	c.Site, c.Postgres = "other.example.com", []string{"db"}
	check(t, os.Chmod(filepath.Join(c.Out, gossipKey), 0o644))
	_, warnings := execute(t, c)
	for _, want := range []string{"Caddyfile differs", "postgres.dsn differs", "gossip.key is accessible"} {
		if !strings.Contains(warnings, want) {
			t.Errorf("the warnings lack %q:\n%s", want, warnings)
		}
	}
	if !maps.Equal(before, snapshot(t, c.Out)) {
		t.Error("a file changed")
	}
}

func TestCompletesInterruptedRun(t *testing.T) {
	t.Parallel()
	c := example(t)
	out, _ := execute(t, c)
	var written []string
	for line := range strings.Lines(out) {
		if path, ok := strings.CutPrefix(strings.TrimSpace(line), "wrote "); ok {
			written = append(written, path)
		}
	}
	for done := range written {
		for _, path := range written[done:] {
			check(t, os.Remove(path))
		}
		before := snapshot(t, c.Out)
		if _, warnings := execute(t, c); warnings != "" {
			t.Errorf("after %d files: %s", done, warnings)
		}
		checkConsistent(t, c.Out)
		after := snapshot(t, c.Out)
		for name, text := range before {
			if after[name] != text {
				t.Errorf("after %d files: %s changed", done, name)
			}
		}
	}
}

func TestRestoresDeletedFiles(t *testing.T) {
	t.Parallel()
	c := example(t)
	execute(t, c)
	before := snapshot(t, c.Out)
	for _, name := range []string{nodeRoomKeys, edgeRoomKeys, edgeKey, usersSQL, "node/postgres.dsn"} {
		check(t, os.Remove(filepath.Join(c.Out, name)))
		if execute(t, c); !maps.Equal(before, snapshot(t, c.Out)) {
			t.Errorf("%s was not restored", name)
		}
	}
	check(t, os.Remove(filepath.Join(c.Out, secretsKeys)))
	if _, warnings := execute(t, c); !strings.Contains(warnings, "secrets.keys was missing and has a new key") {
		t.Errorf("warnings: %s", warnings)
	}
}

func TestConcurrentRunsAgree(t *testing.T) {
	t.Parallel()
	c := example(t)
	var runs sync.WaitGroup
	for range 4 {
		runs.Go(func() { _ = c.Execute(new(strings.Builder), new(strings.Builder)) }) // may lose a race and fail
	}
	runs.Wait()
	execute(t, c)
	checkConsistent(t, c.Out)
}

// wantMisuse checks that c fails with exit code 2 and a message that contains want.
func wantMisuse(t *testing.T, c *Command, want string) {
	t.Helper()
	err := c.Execute(new(strings.Builder), new(strings.Builder))
	f, ok := errors.AsType[*failure.Error](err)
	if !ok || f.Code != failure.Misused || !strings.Contains(err.Error(), want) ||
		strings.Contains(err.Error(), "s3cret") {
		t.Errorf("%+v: got %v, want misuse with %q", c, err, want)
	}
}

func TestRejectsDamagedFiles(t *testing.T) {
	t.Parallel()
	other, err := pass.NewKeysFile()
	check(t, err)
	for _, tc := range []struct{ name, text, want string }{
		{secretsKeys, "", "secrets.keys is not a valid key file"},
		{gossipKey, "c2hvcnQ=\n", "gossip.key is not a valid key file"},
		{edgeRoomKeys, string(other), "differ; delete the outdated one"},
		{internalKey, strings.Repeat("k", 32), "edge.key was derived from a key that is not in"},
		{"operator/owner.dsn", "password=s3cret';--", "owner.dsn has no password"},
	} {
		c := example(t)
		execute(t, c)
		check(t, os.Remove(filepath.Join(c.Out, usersSQL)))
		check(t, os.WriteFile(filepath.Join(c.Out, tc.name), []byte(tc.text), 0o600))
		before := snapshot(t, c.Out)
		if wantMisuse(t, c, tc.want); !maps.Equal(before, snapshot(t, c.Out)) {
			t.Errorf("%s: files were written", tc.name)
		}
	}
}

func TestRejectsInvalidFlags(t *testing.T) {
	t.Parallel()
	syntax := []string{`a"b`, "a'b", "a b", "a\nb", "a\n", "{$HOME}", "a;b", "$(id)", "a#b", `a\b`, "-a", "a%b", "a,b",
		"fe80::1%x y", "é", strings.Repeat("a", 300)}
	for flag, tc := range map[string]struct {
		set    func(*Command, string)
		values []string
	}{
		"--nodes": {func(c *Command, v string) { c.Nodes = append(c.Nodes, v) },
			[]string{"", "10.0.0.11", "10.0.0.14:7201", "0.0.0.0", "10.0.0.256", "10.0.0.0/24"}},
		"--postgres": {func(c *Command, v string) { c.Postgres = []string{v} },
			[]string{"", "db:0", "db:65536", "db:", "host=db password=s3cret", "postgres://u:s3cret@db/x"}},
		"--site":     {func(c *Command, v string) { c.Site = v }, []string{"", "a.com/buy", "ftp://a.com", "https://a:80"}},
		"--shop":     {func(c *Command, v string) { c.Shop = v }, []string{"shop", ":80", "unix//run/x", "http://a/b"}},
		"--event":    {func(c *Command, v string) { c.Event = v }, []string{"", "Tour", strings.Repeat("a", 33)}},
		"--database": {func(c *Command, v string) { c.Database = v }, []string{"", "postgres", "ledger", "pg_x"}},
		"--sslmode":  {func(c *Command, v string) { c.SSLMode = v }, []string{"prefer"}},
	} {
		c := example(t)
		for _, value := range append(tc.values, syntax...) {
			bad := *c
			tc.set(&bad, value)
			wantMisuse(t, &bad, flag)
		}
		if _, err := os.Stat(c.Out); err == nil {
			t.Errorf("%s: the directory was created", flag)
		}
	}
	c := example(t)
	c.Nodes = make([]string, hostsMax+1)
	wantMisuse(t, c, "from 1 to 64")
}

func TestFlagsReachFiles(t *testing.T) {
	t.Parallel()
	c := example(t)
	c.Nodes, c.Postgres = []string{"fd00::1", "stockd"}, []string{"db1", "[fd00::2]:5433"}
	c.Site, c.Shop, c.Database, c.Sandbox = "import", "https://shop.example.com/", "user", false
	execute(t, c)
	files := snapshot(t, c.Out)
	for _, tc := range [][2]string{
		{nodeConfig, `join = ["[fd00::1]:7201", "stockd:7201"]`}, {nodeConfig, "sandbox = false"},
		{caddyfile, "stockd http://[fd00::1]:7301 http://stockd:7301 {"}, {caddyfile, "\nhttps://import {"},
		{caddyfile, "reverse_proxy https://shop.example.com\n"}, {usersSQL, `CREATE DATABASE "user"`},
		{"node/postgres.dsn", "host=db1,fd00::2 port=5432,5433 dbname=user user=user_node "},
	} {
		if !strings.Contains(files[tc[0]], tc[1]) {
			t.Errorf("%s lacks %q:\n%s", tc[0], tc[1], files[tc[0]])
		}
	}
	if files[shopUnit] != "" {
		t.Error("the included shop has a unit although --shop is set")
	}
}

func TestPrintedPathsAreOneShellWord(t *testing.T) {
	t.Parallel()
	for path, want := range map[string]string{"a b": "a b", `it's $(echo x) "y"*`: `it's $(echo x) "y"*`, "-a": "./-a"} {
		out, err := exec.CommandContext(t.Context(), "sh", "-c", "printf '%s|' "+shellPath(path)).Output()
		if err != nil || string(out) != want+"|" {
			t.Errorf("%q: got %q, %v", path, out, err)
		}
	}
}
