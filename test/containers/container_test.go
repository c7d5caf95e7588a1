//go:build deploy

package containers

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"

	"ticketrush/internal/testkit"
)

type mount struct {
	source, target string
	readOnly       bool
}

// containerSpec holds what Compose or Kubernetes would pass to a container engine.
type containerSpec struct {
	name      string
	image     image
	addr      netip.Addr
	user      string // user:group; the default is the image's
	args, env []string
	mounts    []mount
	grace     time.Duration // between SIGTERM and SIGKILL
}

// container is a process with its own network, host name and read-only root.
type container struct {
	containerSpec
	t         *testing.T
	network   *network
	root, log string
	thread    chan func() // runs functions in the container's namespaces
	main      *exec.Cmd
	exited    chan struct{}
}

func (n *network) start(t *testing.T, spec containerSpec) *container {
	t.Helper()
	dir := t.TempDir()
	c := &container{containerSpec: spec, t: t, network: n, root: filepath.Join(dir, "root"),
		log: filepath.Join(dir, "log"), thread: make(chan func()), exited: make(chan struct{})}
	c.mountRoot()
	go func() {
		runtime.LockOSThread() // never unlocked, so that the thread and its namespaces end with the goroutine
		for f := range c.thread {
			f()
		}
	}()
	t.Cleanup(func() { close(c.thread) })
	check(t, c.inside(func() error {
		if err := syscall.Unshare(syscall.CLONE_NEWNET | syscall.CLONE_NEWUTS); err != nil {
			return err
		}
		return errors.Join(syscall.Sethostname([]byte(c.name)), ip("link set lo up",
			fmt.Sprintf("link add eth0 type veth peer name v%s netns 1", c.addr),
			fmt.Sprintf("addr add %s/24 dev eth0", c.addr), "link set eth0 up"))
	}))
	check(t, ip(fmt.Sprintf("link set v%s master %s up", c.addr, n.bridge)))

	log, err := os.Create(c.log)
	check(t, err)
	defer log.Close()
	if len(c.args) == 0 {
		c.args = c.image.cmd
	}
	c.main = c.command(slices.Concat(c.image.entrypoint, c.args))
	c.main.Stdout, c.main.Stderr = log, log
	c.main.SysProcAttr.Cloneflags = syscall.CLONE_NEWPID // process 1 gets no default signal handlers
	check(t, c.inside(c.main.Start))
	go func() {
		_ = c.main.Wait() // the result is in ProcessState
		close(c.exited)
	}()
	t.Cleanup(func() {
		_ = c.main.Process.Kill() // it may have exited
		<-c.exited
		if t.Failed() {
			text := readFile(t, c.log)
			t.Logf("end of the log of %s at %s:\n%s", c.name, c.addr, text[max(0, len(text)-2000):])
		}
	})
	return c
}

// mountRoot assembles the root file system from the image and the mounts.
func (c *container) mountRoot() {
	t := c.t
	writeFile(t, c.root, "etc/resolv.conf", c.network.resolvConf())
	writeFile(t, c.root, "etc/hosts", fmt.Sprintf("127.0.0.1 localhost\n%s %s\n", c.addr, c.name))
	mounts := slices.Concat([]mount{{c.root, "/", true}}, c.image.files, c.mounts)
	for _, m := range mounts {
		info, err := os.Stat(m.source)
		check(t, err)
		if info.IsDir() {
			check(t, os.MkdirAll(filepath.Join(c.root, m.target), 0o755))
		} else {
			writeFile(t, c.root, m.target, "")
		}
	}
	for _, m := range mounts {
		target := filepath.Join(c.root, m.target)
		check(t, syscall.Mount(m.source, target, "", syscall.MS_BIND, ""))
		t.Cleanup(func() { check(t, syscall.Unmount(target, syscall.MNT_DETACH)) })
		if m.readOnly {
			check(t, syscall.Mount("", target, "", syscall.MS_BIND|syscall.MS_REMOUNT|syscall.MS_RDONLY, ""))
		}
	}
}

func (c *container) inside(f func() error) error {
	result := make(chan error)
	c.thread <- func() { result <- f() }
	return <-result
}

func parseUser(t *testing.T, user string) (uid, gid int) {
	t.Helper()
	_, err := fmt.Sscanf(user, "%d:%d", &uid, &gid)
	check(t, err)
	return uid, gid
}

func (c *container) command(args []string) *exec.Cmd {
	uid, gid := parseUser(c.t, cmp.Or(c.user, c.image.user))
	program := args[0]
	if !path.IsAbs(program) {
		program = "/usr/bin/" + program
	}
	return &exec.Cmd{Path: program, Args: args, Dir: "/",
		Env: slices.Concat([]string{"HOME=/", "HOSTNAME=" + c.name}, c.image.env, c.env),
		SysProcAttr: &syscall.SysProcAttr{Chroot: c.root,
			Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}}}
}

// exec runs another program in the container, and returns its standard output.
func (c *container) exec(args ...string) (string, error) {
	var out []byte
	cmd := c.command(args)
	err := c.inside(func() (err error) {
		out, err = cmd.Output()
		return err
	})
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%q in %s: %w: %s", args, c.name, err, exit.Stderr)
	}
	return string(out), err
}

// await polls a condition, and fails if the container exits first.
func (c *container) await(what string, ok func() bool) {
	c.t.Helper()
	testkit.Poller{Interval: 100 * time.Millisecond}.Until(c.t, c.name+": "+what, func() bool {
		select {
		case <-c.exited:
			c.t.Fatalf("%s exited (%v) before: %s", c.name, c.main.ProcessState, what)
		default:
		}
		return ok()
	})
}

// wait fails unless the container exits with code 0 within the timeout.
func (c *container) wait(timeout time.Duration) {
	c.t.Helper()
	select {
	case <-c.exited:
	case <-time.After(timeout):
		c.t.Fatalf("%s is still running after %v", c.name, timeout)
	}
	c.network.register(c.addr)
	if !c.main.ProcessState.Success() {
		c.t.Fatalf("%s: %v", c.name, c.main.ProcessState)
	}
}

// stop sends SIGTERM, runs the given functions, and expects a clean exit within the grace period.
func (c *container) stop(meanwhile ...func()) {
	c.t.Helper()
	deadline := time.Now().Add(c.grace)
	check(c.t, c.main.Process.Signal(syscall.SIGTERM))
	for _, f := range meanwhile {
		f()
	}
	c.wait(time.Until(deadline))
}
