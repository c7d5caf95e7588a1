package caddymodule

import (
	"encoding/json"
	"errors"
	"flag"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// child is the state of an edge that runs in a child process.
type child struct {
	cmd   *exec.Cmd // nil unless the edge is running
	stdin io.Closer
	clock testClock
}

// newChildEdge prepares a Caddy in a child process, so the test can run in parallel. Call load to start it.
func newChildEdge(t testing.TB) *edge {
	t.Helper()
	e := prepareEdge(t)
	e.child = new(child)
	t.Cleanup(func() {
		e.stop()
		if log, err := os.ReadFile(e.stderrPath()); err == nil && t.Failed() {
			t.Logf("the end of the log of %s:\n%s", e.http, log[max(0, len(log)-8<<10):])
		}
	})
	return e
}

func (e *edge) stderrPath() string { return filepath.Join(e.dir, "stderr.log") }

// launch starts the child process, and waits until its admin API listens.
func (e *edge) launch() {
	e.t.Helper()
	stderr, err := os.OpenFile(e.stderrPath(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		e.t.Fatal(err)
	}
	defer stderr.Close()
	cmd := exec.Command(os.Args[0])
	cmd.Stderr = stderr
	// A data race ends the child at once, so that it is also reported for an edge that the test kills.
	cmd.Env = append(os.Environ(), childAdmin+"="+e.admin, "HOME="+e.dir, "XDG_DATA_HOME="+e.dir,
		"XDG_CONFIG_HOME="+e.dir, "GORACE=halt_on_error=1 atexit_sleep_ms=0")
	if _, benchmark := e.t.(*testing.B); !benchmark {
		cmd.Env = append(cmd.Env, "GOGC=400") // makes the start a fifth cheaper
	}
	if dir := flag.Lookup("test.gocoverdir").Value.String(); dir != "" {
		cmd.Env = append(cmd.Env, "GOCOVERDIR="+dir)
	}
	stdin, inErr := cmd.StdinPipe()
	stdout, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		e.t.Fatal(err)
	}
	e.cmd, e.stdin = cmd, stdin
	if _, err := stdout.Read(make([]byte, 1)); err != nil {
		e.t.Fatalf("the edge did not start: %v", err)
	}
	if e.clock != (testClock{}) {
		e.setClock(e.clock)
	}
}

// loadInChild starts or reloads the child process with a JSON configuration.
func (e *edge) loadInChild(text []byte) error {
	e.t.Helper()
	if e.cmd == nil {
		e.launch()
	}
	if a := e.callAdmin("POST", "/test/load", string(text)); a.StatusCode != http.StatusOK {
		return errors.New(a.json(e.t)["error"].(string))
	}
	return nil
}

// wait waits until the child process has exited, and returns its error.
func (c *child) wait() error {
	defer func() { c.cmd = nil }()
	return c.cmd.Wait()
}

// kill simulates a crash of the child process.
func (e *edge) kill() {
	e.t.Helper()
	if err := e.cmd.Process.Kill(); err != nil {
		e.t.Fatal(err)
	}
	var exit *exec.ExitError
	if err := e.wait(); !errors.As(err, &exit) || exit.Sys().(syscall.WaitStatus).Signal() != syscall.SIGKILL {
		e.t.Errorf("the edge had exited before it was killed: %v", err)
	}
}

// setClock sets the clock of the rooms that a child edge owns, and waits until they have caught up. The clock of a
// running edge must not go back.
func (e *edge) setClock(clock testClock) {
	e.t.Helper()
	if e.clock = clock; e.cmd == nil {
		return
	}
	text, err := json.Marshal(clock)
	if err != nil {
		e.t.Fatal(err)
	}
	if a := e.callAdmin("POST", "/test/clock", string(text)); a.StatusCode != http.StatusOK {
		e.t.Fatalf("set the clock: %s", a.text)
	}
}

// advance moves the clock forward, whether it is running or frozen.
func (e *edge) advance(d time.Duration) {
	e.t.Helper()
	if e.clock.Frozen.IsZero() {
		e.setClock(testClock{Offset: e.clock.Offset + d})
	} else {
		e.setClock(testClock{Frozen: e.clock.Frozen.Add(d)})
	}
}

// logged returns the number of warnings and errors in a child edge's log that contain all of texts.
func (e *edge) logged(texts ...string) (n int) {
	e.t.Helper()
lines:
	for line := range strings.Lines(read(e.t, e.stderrPath())) {
		for _, want := range texts {
			if !strings.Contains(line, want) {
				continue lines
			}
		}
		n++
	}
	return n
}

// process is a child edge.
type process struct{ *edge }

// newProcess prepares a child edge. Call start to run it.
func newProcess(t testing.TB) *process {
	t.Helper()
	return &process{newChildEdge(t)}
}

// start is like mustLoad, but does not wait for the rooms.
func (e *edge) start(global, site string) {
	e.t.Helper()
	if err := e.load(global, site); err != nil {
		e.t.Fatal(err)
	}
}

// ready waits until the edge has synced with the room's owner.
func (p *process) ready() { p.t.Helper(); p.waitForRoom() }
