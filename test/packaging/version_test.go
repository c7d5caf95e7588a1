package packaging

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func output(t *testing.T, dir string, command ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%q: %v: %s", command, err, out)
	}
	return strings.TrimSpace(string(out))
}

// newProject returns a directory with the version script, and no repository.
func newProject(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	output(t, ".", "install", "-D", "../../scripts/version.sh", filepath.Join(dir, "scripts/version.sh"))
	return dir
}

func writeVersion(t *testing.T, dir, version string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, "VERSION"), []byte(version+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
}

// history is a series of commits, one a day: the content of VERSION, and a pattern for the resulting version.
var history = []struct{ file, want string }{
	{"0.1.0-dev", `v0.1.0-dev.20270101120000.g\w{12}`},
	{"0.1.0-dev", `v0.1.0-dev.20270102120000.g\w{12}`},
	{"0.1.0", `v0.1.0`},
	{"0.1.0", `v0.1.1-dev.20270104120000.g\w{12}`},
	{"0.1.1", `v0.1.1`},
	{"0.10.0-dev", `v0.10.0-dev.20270106120000.g\w{12}`},
}

// replayHistory makes the commits of history, and returns the version script's output after each.
func replayHistory(t *testing.T, dir string, args ...string) (versions []string) {
	t.Helper()
	output(t, dir, "git", "init")
	for day, commit := range history {
		writeVersion(t, dir, commit.file)
		output(t, dir, "git", "add", ".")
		output(t, dir, "env", fmt.Sprintf("GIT_COMMITTER_DATE=2027-01-%02dT13:00:00+01:00", day+1),
			"GIT_CONFIG_GLOBAL=/dev/null", "git", "-c", "user.name=test", "-c", "user.email=test@example.com", "commit",
			"--allow-empty", "-m", "test")
		versions = append(versions, output(t, dir, append([]string{"scripts/version.sh"}, args...)...))
	}
	return versions
}

func TestVersionFollowsHistory(t *testing.T) {
	t.Parallel()
	dir := newProject(t)
	for i, got := range replayHistory(t, dir) {
		if !regexp.MustCompile("^" + history[i].want + "$").MatchString(got) {
			t.Errorf("commit %d has the version %s, want %s", i, got, history[i].want)
		}
	}
	writeVersion(t, dir, "0.10.0")
	if got := output(t, dir, "scripts/version.sh"); got != "v0.10.0+dirty" {
		t.Errorf("an uncommitted release has the version %s", got)
	}
}

func TestVersionWithoutRepository(t *testing.T) {
	t.Parallel()
	dir := newProject(t)
	writeVersion(t, dir, "1.2.3")
	if got := output(t, dir, "scripts/version.sh"); got != "v1.2.3" {
		t.Errorf("got %s, want v1.2.3", got)
	}
}

func TestInvalidVersionIsRejected(t *testing.T) {
	t.Parallel()
	dir := newProject(t)
	for _, version := range []string{"", "1.2", "v1.2.3", "1.02.3", "1.2.3-rc1", "1.2.3\n1.2.4", "1.2.3 x"} {
		writeVersion(t, dir, version)
		out, err := exec.CommandContext(t.Context(), filepath.Join(dir, "scripts/version.sh")).CombinedOutput()
		if err == nil || !strings.Contains(string(out), "Write a release such as") {
			t.Errorf("VERSION %q: %v: %s", version, err, out)
		}
	}
}
