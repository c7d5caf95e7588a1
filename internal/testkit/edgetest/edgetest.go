// Package edgetest runs a real edge for the tests of packages outside caddymodule. The edge is a second process of the
// test program, so it needs no separate build.
package edgetest

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"ticketrush/caddymodule/program"
	"ticketrush/internal/testkit"
	"ticketrush/test/freeport"
)

// RunIfEdge runs Caddy and exits if Start has started this process. TestMain must call it first.
func RunIfEdge() {
	if len(os.Args) > 1 && os.Args[1] == "run" {
		program.Main()
		os.Exit(0)
	}
}

// Edge has the base URLs of a running edge.
type Edge struct {
	URL, Admin string
}

// Start runs an edge on the loopback interface until the test ends. The directives are the body of its only site.
func Start(t testing.TB, directives string) Edge {
	t.Helper()
	testkit.SkipIfShort(t, "starts an edge")
	dir, addrs := t.TempDir(), freeport.Addrs(2)
	host, _, _ := net.SplitHostPort(addrs[0])
	config := fmt.Sprintf("{\nadmin %s\ngrace_period 1s\n}\nhttp://%s {\nbind %s\n%s\n}\n",
		addrs[1], addrs[0], host, directives)
	path := filepath.Join(dir, "Caddyfile")
	if err := os.WriteFile(path, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	edge := exec.CommandContext(t.Context(), os.Args[0], "run", "--config", path)
	edge.Env = append(os.Environ(), "XDG_DATA_HOME="+dir, "XDG_CONFIG_HOME="+dir)
	Serve(t, edge, addrs[0])
	return Edge{URL: "http://" + addrs[0], Admin: "http://" + addrs[1]}
}

// Serve starts a server and waits until it listens on addr. The command must have been created with the test's context.
func Serve(t testing.TB, server *exec.Cmd, addr string) {
	t.Helper()
	var log bytes.Buffer
	server.Stderr = &log
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	var waiter sync.WaitGroup
	exited := make(chan error, 1)
	waiter.Go(func() { exited <- server.Wait() })
	t.Cleanup(waiter.Wait)
	testkit.Until(t, "a listener on "+addr, func() bool {
		select {
		case err := <-exited:
			t.Fatalf("%s exited: %v\n%s", server.Path, err, &log)
		default:
		}
		conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", addr)
		if err == nil {
			conn.Close()
		}
		return err == nil
	})
}
