package line

import (
	"context"
	"testing"
	"time"

	"github.com/caddyserver/certmagic"

	"ticketrush/internal/testkit"
)

// The lock of a dead process is taken over immediately, and that of a running process is not.
func TestLockOfDeadProcessIsTakenOver(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	first, second := NewJournal(&certmagic.FileStorage{Path: dir}, "demo"),
		NewJournal(&certmagic.FileStorage{Path: dir}, "demo")
	if err := first.lock(t.Context(), func() {}); err != nil {
		t.Fatal(err)
	}
	soon, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	if err := second.lock(soon, func() {}); err == nil {
		t.Fatal("the lock of a running process was taken over")
	}
	first.ownerFile.Close() // simulates a kill: the flock is released, while the storage lock still looks fresh
	later, cancel := context.WithTimeout(t.Context(), testkit.Timeout)
	defer cancel()
	if err := second.lock(later, func() {}); err != nil {
		t.Fatalf("the lock of a dead process: %v", err)
	}
	if err := second.unlock(); err != nil {
		t.Error(err)
	}
}
