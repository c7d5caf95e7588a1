//go:build deploy

package packaging

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"ticketrush/internal/testkit"
)

// machine is a Debian system that runs in its own namespaces. It has the packages /new.deb, /released.deb (the last
// release), /0.0.0.deb and, from Debian, /caddy.deb.
type machine struct {
	t   *testing.T
	pid int // of its systemd
}

// built returns the one file of `scripts/package.sh --test` that matches the pattern.
func built(t *testing.T, pattern string) string {
	t.Helper()
	dir, err := filepath.Abs("../../bin/package")
	files, _ := filepath.Glob(filepath.Join(dir, pattern))
	if err != nil || len(files) != 1 {
		t.Fatalf("found %q for %s in %s: run make test-package", files, pattern, dir)
	}
	return files[0]
}

func boot(t *testing.T) *machine {
	t.Helper()
	root, released, first := os.Getenv("DEBIAN_ROOT"), os.Getenv("RELEASED_DEB"), os.Getenv("FIRST_DEB")
	if root == "" || released == "" || first == "" {
		t.Fatal("DEBIAN_ROOT, RELEASED_DEB or FIRST_DEB is not set: run make test-package")
	}
	ids := []syscall.SysProcIDMap{{Size: 65536}}
	cmd := exec.CommandContext(t.Context(), "./boot.sh", root, t.TempDir(), built(t, "*.deb"), released, first)
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS | syscall.CLONE_NEWPID | syscall.CLONE_NEWNET |
			syscall.CLONE_NEWIPC | syscall.CLONE_NEWUTS | syscall.CLONE_NEWCGROUP,
		UidMappings: ids, GidMappings: ids, GidMappingsEnableSetgroups: true,
		UseCgroupFD: true, CgroupFD: int(newCgroup(t).Fd()),
		Setsid: true, Pdeathsig: syscall.SIGKILL,
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test kills process 1, and with it the namespaces
	m := &machine{t, cmd.Process.Pid}
	// Until systemd runs, the process may still see the host's files, so no command may enter its namespaces.
	testkit.Until(t, "systemd to start", func() bool {
		name, _ := os.ReadFile("/proc/" + strconv.Itoa(m.pid) + "/comm")
		return string(name) == "systemd\n"
	})
	m.await("systemctl is-active multi-user.target")
	return m
}

// newCgroup creates a child of the test's own cgroup, for one systemd to manage.
func newCgroup(t *testing.T) *os.File {
	t.Helper()
	mounts, _ := os.ReadFile("/proc/self/mounts")
	groups, _ := os.ReadFile("/proc/self/cgroup")
	mount := regexp.MustCompile(`(?m)^\S+ (\S+) cgroup2 `).FindSubmatch(mounts)
	own := regexp.MustCompile(`(?m)^0::(.*)$`).FindSubmatch(groups)
	if mount == nil || own == nil {
		t.Fatal("the package's tests need a mounted cgroup2 file system")
	}
	dir, err := os.MkdirTemp(string(mount[1])+string(own[1]), "ticketrush-test-")
	if err != nil {
		t.Fatalf("the package's tests need root: %v", err)
	}
	file, err := os.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		var dirs []string
		err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
			if err == nil && entry.IsDir() {
				dirs = append(dirs, path)
			}
			return err
		})
		for _, path := range slices.Backward(dirs) {
			err = errors.Join(err, os.Remove(path))
		}
		if err = errors.Join(err, file.Close()); err != nil {
			t.Error(err)
		}
	})
	return file
}

// try runs a shell script as the machine's root user, and returns its output. It stops at the first failing command.
func (m *machine) try(script string) (string, error) {
	cmd := exec.CommandContext(m.t.Context(), "nsenter", "--target", strconv.Itoa(m.pid), "--all", "--root", "--wd",
		"/bin/sh", "-ec", script)
	cmd.Env = []string{"PATH=/usr/sbin:/usr/bin", "HOME=/root"}
	out, err := cmd.CombinedOutput()
	return string(bytes.TrimSpace(out)), err
}

func (m *machine) run(script string) string {
	m.t.Helper()
	out, err := m.try(script)
	if err != nil {
		log, _ := m.try("tail -n 15 /var/log/services; systemctl --failed --full status")
		m.t.Fatalf("%s\n%v: %s\n\nservices:\n%s", script, err, out, log)
	}
	return out
}

// await repeats a script until it succeeds.
func (m *machine) await(script string) {
	m.t.Helper()
	testkit.Until(m.t, script, func() bool {
		_, err := m.try(script)
		return err == nil
	})
}

func (m *machine) expect(script, want string) {
	m.t.Helper()
	if got := m.run(script); got != want {
		m.t.Errorf("%s\ngot  %q\nwant %q", script, got, want)
	}
}

func (m *machine) expectContains(script, want string) {
	m.t.Helper()
	if got := m.run(script); !strings.Contains(got, want) {
		m.t.Errorf("%s\ngot %q, which lacks %q", script, got, want)
	}
}
