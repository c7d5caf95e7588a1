//go:build deploy

package containers

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"go.yaml.in/yaml/v3"
)

// Reserve the main thread, so that it never enters a container's namespaces. It represents the host's.
func init() { runtime.LockOSThread() }

// TestMain restarts the tests in new namespaces. Their networks, mounts and processes then cannot affect the machine,
// and disappear when the tests exit.
func TestMain(m *testing.M) {
	const marker = "TICKETRUSH_TEST_ISOLATED"
	var err error
	switch {
	case os.Geteuid() != 0:
		err = syscall.EPERM
	case os.Getenv(marker) == "":
		var unshare string
		if unshare, err = exec.LookPath("unshare"); err == nil {
			args := []string{unshare, "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"}
			err = syscall.Exec(unshare, append(args, os.Args...), append(os.Environ(), marker+"=1"))
		}
	default:
		if err = ip("link set lo up"); err == nil {
			os.Exit(m.Run())
		}
	}
	fmt.Fprintln(os.Stderr, "these tests create namespaces; run `make test-containers` as root:", err)
	os.Exit(1)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// projectFile returns the absolute path of a file of the project.
func projectFile(name string) string {
	dir, _ := os.Getwd() // if this fails, so does opening the file
	return filepath.Join(dir, "../..", name)
}

// run runs a program on the host and returns its standard output.
func run(t *testing.T, program string, args ...string) string {
	t.Helper()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s%s", program, strings.Join(args, " "), err, out, &stderr)
	}
	return string(out)
}

func stockd(t *testing.T, args ...string) string {
	t.Helper()
	return run(t, projectFile("bin/stockd"), args...)
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	check(t, err)
	return string(text)
}

// writeFile writes a file that all users can read, and returns its path.
func writeFile(t *testing.T, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	check(t, os.MkdirAll(filepath.Dir(path), 0o755))
	check(t, os.WriteFile(path, []byte(text), 0o644))
	return path
}

// decode parses YAML or JSON.
func decode[T any](t *testing.T, text string) (v T) {
	t.Helper()
	check(t, yaml.Unmarshal([]byte(text), &v))
	return v
}
