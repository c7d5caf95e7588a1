//go:build browser

package browser

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"ticketrush/internal/testkit"
	"ticketrush/test/freeport"
)

// The TestAnySite tests run the configurations of the manual, read from its pages, with third-party programs.

// docExample returns the first code block in the given language on a page of the manual.
func docExample(t *testing.T, page, language string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", "docs", "waiting-room", page))
	if err != nil {
		t.Fatal(err)
	}
	block := regexp.MustCompile("(?s)\n( *)```" + language + "(\n.*?\n) *```").FindStringSubmatch(string(text))
	if block == nil {
		t.Fatalf("docs/waiting-room/%s has no %s block", page, language)
	}
	return strings.ReplaceAll(block[2], "\n"+block[1], "\n")[1:]
}

// substitute replaces pairs of old and new strings. It fails the test if an old string is missing, so that a change to
// the manual cannot leave a port or a limit at its documented value.
func substitute(t *testing.T, text string, pairs ...string) string {
	t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		if !strings.Contains(text, pairs[i]) {
			t.Fatalf("%q is not in the example:\n%s", pairs[i], text)
		}
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// writeFile writes a file, creates its directory if necessary, and returns its path.
func writeFile(t *testing.T, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// pollUntil polls done until it returns true. It fails the test after stepTimeout.
func pollUntil(t *testing.T, what string, done func() bool) {
	t.Helper()
	testkit.Poller{Timeout: stepTimeout, Interval: 100 * time.Millisecond}.Until(t, what, done)
}

// runServer runs a program in dir until the test ends, and waits until it listens on addr. It returns a function that
// reads the program's output, which is also logged if the test fails.
func runServer(t *testing.T, dir, addr, program string, args ...string) (output func() string) {
	t.Helper()
	log, err := os.Create(filepath.Join(dir, "output.log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	output = func() string {
		text, _ := os.ReadFile(log.Name())
		return string(text)
	}
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, log, log
	cmd.Env = append(os.Environ(), "XDG_DATA_HOME="+dir, "XDG_CONFIG_HOME="+dir)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = 20 * time.Second
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v: run `make browser`, which gets the programs for this test", err)
	}
	t.Cleanup(func() {
		_ = cmd.Wait() // it was terminated
		if text := output(); t.Failed() {
			t.Logf("output of %s:\n%s", filepath.Base(program), text[max(0, len(text)-4000):])
		}
	})
	pollUntil(t, program+" listens", func() bool {
		conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", addr)
		return err == nil && conn.Close() == nil
	})
	return output
}

// awaitOK waits until a GET of url returns 200.
func awaitOK(t *testing.T, url string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), stepTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	pollUntil(t, url+" returns 200", func() bool {
		response, err := http.DefaultClient.Do(r)
		return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
	})
}

// runCaddy runs bin/caddy with a Caddyfile that listens on addr, and waits until the room is healthy. It adds the
// global options that keep Caddy on loopback and in a temporary directory.
func runCaddy(t *testing.T, caddyfile, addr, room string) (output func() string) {
	t.Helper()
	caddy, err := filepath.Abs(filepath.Join("..", "..", "bin", "caddy"))
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(caddyfile, "{\n") {
		caddyfile = "{\n}\n" + caddyfile
	}
	dir := t.TempDir()
	file := writeFile(t, dir, "Caddyfile", "{\nadmin off\ndefault_bind 127.0.0.1\ngrace_period 1s"+caddyfile[1:])
	output = runServer(t, dir, addr, caddy, "run", "--config", file)
	awaitOK(t, fmt.Sprintf("http://%s/.wr/v1/%s/health", addr, room))
	return output
}

// startGuideEdge runs the guide's first Caddyfile, with lower limits, in front of a site. It returns the edge's URL.
func startGuideEdge(t *testing.T, siteAddr string, maxActive int, pass time.Duration) string {
	t.Helper()
	addr := freeport.Addr()
	runCaddy(t, substitute(t, docExample(t, "quick-start.md", "caddyfile"),
		"tickets.example.com", "http://"+addr, "127.0.0.1:9000", siteAddr,
		"max_active 3000", fmt.Sprint("max_active ", maxActive), "pass 5m", "pass "+pass.String(),
	), addr, "spring-tour")
	return "http://" + addr
}
