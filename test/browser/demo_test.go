//go:build browser

package browser

import (
	"bufio"
	"context"
	"encoding/json"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// demoInfo holds a running demo's addresses and API key, parsed from its ready line.
type demoInfo struct {
	Ready    bool   `json:"ready"`
	Site     string `json:"site"`
	Admin    string `json:"admin"`
	Mailbox  string `json:"mailbox"`
	APIKey   string `json:"api_key"`
	Postgres string `json:"postgres"`

	CaddyAdmin string   `json:"caddy_admin"`
	API        []string `json:"api"`
}

// readyTimeout limits the demo's start-up, with a margin for busy machines.
const readyTimeout = 2 * time.Minute

// startDemo runs `bin/stockd demo` on random ports, waits until it is ready, and stops it when the test ends.
func startDemo(t testing.TB, flags ...string) demoInfo {
	t.Helper()
	stockd, err := filepath.Abs(filepath.Join("..", "..", "bin", "stockd"))
	if err != nil {
		t.Fatal(err)
	}
	first := freePort(t)
	args := []string{"demo"}
	for i, name := range []string{"http", "https", "api", "gossip", "internal", "site"} {
		args = append(args, "--"+name+"-port", strconv.Itoa(first+10*i)) // the demo skips ports in use
	}
	ctx, cancel := context.WithCancel(context.Background())
	cmd := exec.CommandContext(ctx, stockd, append(args, flags...)...)
	cmd.Dir = "../.."
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = 30 * time.Second
	cmd.Stderr = os.Stderr
	// Use a separate process group, so that only the test stops the demo.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v: run `make browser`, which builds what this test runs", err)
	}
	ready := make(chan demoInfo, 1)
	read := make(chan struct{})
	go func() {
		defer close(read)
		defer close(ready)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			var p demoInfo
			if json.Unmarshal(lines.Bytes(), &p) == nil && p.Ready {
				ready <- p
			}
		}
	}()
	t.Cleanup(func() {
		cancel()
		<-read
		_ = cmd.Wait() // returns the cancellation error
		if code := cmd.ProcessState.ExitCode(); code != 0 {
			t.Errorf("the demo exited with status %d", code)
		}
	})
	select {
	case p, ok := <-ready:
		if !ok {
			t.Fatal("the demo exited before it was ready")
		}
		p.Site = strings.TrimSuffix(p.Site, "/")
		return p
	case <-time.After(readyTimeout):
		t.Fatal("timed out waiting for the demo")
	}
	return demoInfo{}
}

// freePort returns a random port below the ephemeral range, where outgoing connections cannot occupy it.
func freePort(t testing.TB) int {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return 10_000 + l.Addr().(*net.TCPAddr).Port%10_000
}

// fetchHeader requests a page like a browser without cookies, and returns the response headers.
func fetchHeader(t testing.TB, url string) http.Header {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Accept", "text/html")
	r.Header.Set("Sec-Fetch-Dest", "document")
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	return resp.Header
}
