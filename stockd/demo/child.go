package demo

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"
)

// child is a process that the demo has started and supervises.
type child struct {
	name    string
	logPath string // receives stdout and stderr
	process *os.Process
	done    chan struct{} // closed when the process has exited
	waitErr error         // result of Wait; valid once done is closed
	stopped atomic.Bool   // set if the demo stopped or killed the process
}

// childSpec describes how to start a child process.
type childSpec struct {
	name string
	path string
	args []string
	env  []string // the whole environment; nothing is inherited
}

// start starts a child process. It stores the child's log in the work directory, and also its PID, which the sweeper
// needs for cleanup.
func (f workDir) start(s childSpec) (*child, error) {
	log, err := os.OpenFile(f.path("log", s.name+".log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	c := &child{name: s.name, logPath: log.Name(), done: make(chan struct{})}
	started := make(chan error, 1)
	go func() {
		// Linux sends the parent-death signal when the thread that forked exits, so keep this thread alive until the child
		// has exited.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		defer close(c.done)
		defer log.Close()
		cmd := exec.Command(s.path, s.args...) //nolint:noctx // stop terminates it, in shutdown order
		cmd.Env, cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = s.env, string(f), log, log, childAttributes()
		err := cmd.Start()
		c.process = cmd.Process
		started <- err
		if err == nil {
			c.waitErr = cmd.Wait()
		}
	}()
	if err := <-started; err != nil {
		return nil, fmt.Errorf("start %s (%s): %w", s.name, s.path, err)
	}
	pid := strconv.Itoa(c.process.Pid)
	if err := os.WriteFile(f.path("pids", s.name), []byte(pid), 0o600); err != nil {
		return nil, errors.Join(err, c.stop(0))
	}
	return c, nil
}

// exitError describes an unexpected exit, with the last lines of the child's log.
func (c *child) exitError() error {
	how := "with exit code 0"
	if c.waitErr != nil {
		how = c.waitErr.Error()
	}
	return fmt.Errorf("%s exited unexpectedly (%s); last output:\n%s", c.name, how, tail(c.logPath, tailLines))
}

// stop sends SIGTERM and waits for the child to exit. If the grace period elapses first, it kills the child and returns
// an error.
func (c *child) stop(grace time.Duration) error {
	c.stopped.Store(true)
	if err := c.process.Signal(syscall.SIGTERM); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	timer := time.NewTimer(grace)
	defer timer.Stop()
	select {
	case <-c.done:
		return nil
	case <-timer.C:
	}
	_ = c.process.Kill()
	<-c.done
	return fmt.Errorf("%s did not exit within %v and was killed; last output:\n%s",
		c.name, grace, tail(c.logPath, tailLines))
}

// stopAll stops the children concurrently, each with a grace period of stopTimeout.
func stopAll(children []*child) error {
	results := make(chan error, len(children))
	for _, c := range children {
		go func() { results <- c.stop(stopTimeout) }()
	}
	var errs []error
	for range children {
		errs = append(errs, <-results)
	}
	return errors.Join(errs...)
}

const (
	tailLines = 20
	tailBytes = 16 << 10
)

// tail returns the last lines of a file.
func tail(path string, lines int) string {
	f, err := os.Open(path)
	if err != nil {
		return err.Error()
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil && info.Size() > tailBytes {
		_, _ = f.Seek(-tailBytes, io.SeekEnd) // on failure, read from the start
	}
	text, err := io.ReadAll(io.LimitReader(f, tailBytes))
	if err != nil {
		return err.Error()
	}
	text = bytes.TrimRight(text, "\n")
	if len(text) == 0 {
		return "(nothing)"
	}
	all := bytes.Split(text, []byte("\n"))
	return string(bytes.Join(all[max(0, len(all)-lines):], []byte("\n")))
}

// workDir is the temporary directory that contains a demo's files.
type workDir string

// workDirPrefix starts the name of every workDir. The sweeper removes no other directory.
const workDirPrefix = "ticketrush-demo-"

// newWorkDir creates a workDir. Other users may traverse it but not list it, because Postgres may run as another user.
func newWorkDir() (workDir, error) {
	dir, err := os.MkdirTemp("", workDirPrefix)
	if err != nil {
		return "", err
	}
	f := workDir(dir)
	if err := os.Chmod(dir, 0o711); err != nil {
		return "", errors.Join(err, f.remove())
	}
	for _, sub := range []string{"log", "pids", "keys", "caddy"} {
		if err := os.Mkdir(f.path(sub), 0o700); err != nil {
			return "", errors.Join(err, f.remove())
		}
	}
	return f, nil
}

func (f workDir) path(parts ...string) string {
	return filepath.Join(append([]string{string(f)}, parts...)...)
}

func (f workDir) remove() error { return os.RemoveAll(string(f)) }
