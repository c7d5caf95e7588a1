package testkit

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
)

var builds sync.Map // file name → func() (string, error)

// Stockd returns the path of this checkout's stockd, built with the given flags of `go build`. The program is kept in
// bin/test, so all test packages share one build, and the linker runs again only after a source change.
func Stockd(t testing.TB, flags ...string) string {
	t.Helper()
	SkipIfShort(t, "builds stockd")
	name := "stockd" + strings.Join(flags, "")
	build, _ := builds.LoadOrStore(name, sync.OnceValues(func() (string, error) { return buildStockd(name, flags) }))
	path, err := build.(func() (string, error))()
	if err != nil {
		t.Fatalf("build stockd: %v", err)
	}
	return path
}

func buildStockd(name string, flags []string) (string, error) {
	ctx := context.Background() // the build outlives the test that starts it
	goMod, err := exec.CommandContext(ctx, "go", "env", "GOMOD").Output()
	if err != nil {
		return "", err
	}
	path := filepath.Join(filepath.Dir(strings.TrimSpace(string(goMod))), "bin", "test", name)
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		return "", err
	}
	// Test packages run concurrently. Without the lock, one could rewrite the program while another starts it.
	lock, err := os.OpenFile(path+".lock", os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return "", err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return "", err
	}
	args := slices.Concat([]string{"build", "-buildvcs=false", "-o", path}, flags, []string{"ticketrush/stockd"})
	if out, err := exec.CommandContext(ctx, "go", args...).CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w\n%s", err, out)
	}
	return path, nil
}
