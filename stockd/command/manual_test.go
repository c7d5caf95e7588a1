package command

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"ticketrush/internal/testkit"
	"ticketrush/ledger/pgdev"
	"ticketrush/test/freeport"
)

// manual executes the code blocks of a manual page in a temporary directory.
type manual struct {
	t       *testing.T
	text    string
	dir     string
	changes *strings.Replacer // adapts addresses and paths to the test environment
}

// block returns the first code block that contains words.
func (m *manual) block(words string) string {
	m.t.Helper()
	for _, part := range strings.Split(m.text, "\n```\n") {
		if at := strings.LastIndex(part, "\n```"); at >= 0 {
			if _, code, _ := strings.Cut(part[at+1:], "\n"); strings.Contains(code, words) {
				return m.changes.Replace(code) + "\n"
			}
		}
	}
	m.t.Fatalf("the manual page has no code block that contains %q", words)
	return ""
}

// shell runs commands with bash and returns their output.
func (m *manual) shell(commands string) string {
	m.t.Helper()
	cmd := exec.CommandContext(m.t.Context(), "bash", "-ec", commands)
	cmd.Dir = m.dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		m.t.Fatalf("%v\n%s\n%s", err, commands, out)
	}
	return string(out)
}

// TestManual sets up a ledger and a node as docs/operate/install.md describes, and puts an event on sale.
func TestManual(t *testing.T) {
	server := testkit.StartPostgres(t, pgdev.Options{Durable: true})
	text, err := os.ReadFile("../../docs/operate/install.md")
	if err != nil {
		t.Fatal(err)
	}
	psql, err := pgdev.Tool("psql")
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", filepath.Dir(psql)+":"+os.Getenv("PATH"))
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	m := &manual{t: t, text: string(text), dir: t.TempDir()}
	if err := os.Mkdir(filepath.Join(m.dir, "bin"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(program, filepath.Join(m.dir, "bin/stockd")); err != nil { // TestMain recognises this name
		t.Fatal(err)
	}
	n := &testNode{t: t, dir: m.dir, config: filepath.Join(m.dir, "stockd.toml"), addr: [3]string(freeport.Addrs(3))}
	m.changes = strings.NewReplacer("host=10.0.0.10 dbname=ticketrush sslmode=require",
		fmt.Sprintf("host=%s dbname=ticketrush sslmode=disable", server.Dir()), "/etc/ticketrush", m.dir,
		"10.0.0.11:7101", n.addr[0], "10.0.0.11:7301", n.addr[1], "10.0.0.11:7201", n.addr[2], "10.0.0.1", "127.0.0.1",
		"charts/", mustAbs(t, "../../charts")+"/")

	m.shell("psql '" + server.DSN("postgres") + "' <<'SQL'\n" + m.block("CREATE ROLE ticketrush_owner") + "SQL")
	m.shell(m.block("bin/stockd migrate\n"))
	m.shell(m.block("bin/stockd keys new"))
	if err := os.WriteFile(n.config, []byte(m.block(`node = "n1"`)), 0o600); err != nil {
		t.Fatal(err)
	}
	n.start()
	if err := os.WriteFile(filepath.Join(m.dir, "spring-tour.json"), []byte(m.block(`{"slug": "spring-tour"`)),
		0o600); err != nil {
		t.Fatal(err)
	}
	sale := m.block("bin/stockd event import")
	first, rest, _ := strings.Cut(sale, "bin/stockd event create")
	chart, _, _ := strings.Cut(m.shell(first), " ")
	out := m.shell(strings.Split(first, "\n")[0] + "\nbin/stockd event create" + strings.Replace(rest, "cht_…", chart, 1))
	if !strings.Contains(out, "spring-tour is on_sale") {
		t.Errorf("output:\n%s", out)
	}
	n.shutdown()
}

func mustAbs(t *testing.T, path string) string {
	t.Helper()
	abs, err := filepath.Abs(path)
	if err != nil {
		t.Fatal(err)
	}
	return abs
}
