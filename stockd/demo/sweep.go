package demo

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// sweeper is a child process that cleans up after the demo. It waits for EOF on its standard input, which the kernel
// closes when the demo exits.
type sweeper struct {
	cmd   *exec.Cmd
	stdin io.Closer
}

// startSweeper runs `stockd sweep DIR`.
func startSweeper(executable string, f workDir) (*sweeper, error) {
	cmd := exec.Command(executable, "sweep", string(f)) //nolint:noctx // it must outlive us
	cmd.SysProcAttr, cmd.Env, cmd.Dir = sessionAttributes(), childEnv(), os.TempDir()
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start the sweeper: %w", err)
	}
	return &sweeper{cmd: cmd, stdin: stdin}, nil
}

// stop triggers the cleanup and waits for the sweeper to exit.
func (s *sweeper) stop() error {
	return errors.Join(s.stdin.Close(), s.cmd.Wait())
}

// sweepTimeout is the sweeper's grace period between SIGTERM and SIGKILL.
const sweepTimeout = 20 * time.Second

// Sweep implements `stockd sweep`. It waits for EOF on stdin, terminates the processes recorded in a demo's directory,
// and removes the directory.
func Sweep(dir string, stdin io.Reader) error {
	if !strings.HasPrefix(filepath.Base(dir), workDirPrefix) {
		return fmt.Errorf("%s is not a demo directory", dir)
	}
	_, _ = io.Copy(io.Discard, stdin) // a read error counts as EOF
	f := workDir(dir)
	if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	deadline := time.Now().Add(sweepTimeout)
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	const probe = syscall.Signal(0) // only checks that the process exists
	for sig := syscall.SIGTERM; f.signal(sig) > 0 && time.Now().Before(deadline); sig = probe {
		<-tick.C
	}
	for f.signal(syscall.SIGKILL) > 0 {
		<-tick.C
	}
	return f.remove()
}

// signal sends sig to the demo's running processes and returns their number. Postgres gets SIGINT instead of SIGTERM,
// so that it does not wait for clients to disconnect.
func (f workDir) signal(sig syscall.Signal) (alive int) {
	send := func(file string, sig syscall.Signal) {
		text, err := os.ReadFile(file)
		if err != nil {
			return
		}
		line, _, _ := bytes.Cut(text, []byte("\n"))
		pid, err := strconv.Atoi(string(bytes.TrimSpace(line)))
		if err != nil || pid <= 1 || !f.owns(pid) {
			return
		}
		if syscall.Kill(pid, sig) == nil {
			alive++
		}
	}
	files, _ := filepath.Glob(f.path("pids", "*")) // the only error is a bad pattern
	for _, file := range files {
		send(file, sig)
	}
	if sig == syscall.SIGTERM {
		sig = syscall.SIGINT
	}
	send(f.path("pg", "data", "postmaster.pid"), sig)
	return alive
}

// owns reports whether pid still belongs to one of the demo's processes; PIDs can be reused. It checks the process's
// command line, which contains the work directory's path for every child.
func (f workDir) owns(pid int) bool {
	line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	if errors.Is(err, os.ErrNotExist) {
		_, err := os.Stat("/proc/self") // without /proc, trust the PID
		return err != nil
	}
	return bytes.Contains(line, []byte(f))
}
