package testkit

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// recorder is a T that records the failure message.
type recorder struct{ failure string }

func (*recorder) Helper() {}

func (r *recorder) Fatalf(format string, args ...any) { r.failure = fmt.Sprintf(format, args...) }

func TestUntilReturnsWhenConditionHolds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		start, calls := time.Now(), 0
		Until(t, "the third call", func() bool { calls++; return calls == 3 })
		if elapsed := time.Since(start); elapsed != 20*time.Millisecond {
			t.Errorf("returned after %v, want two intervals", elapsed)
		}
	})
}

func TestUntilFailsOnTimeout(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var r recorder
		p := Poller{Timeout: time.Second, Details: func() string { return "the log" }}
		p.Until(&r, "the impossible", func() bool { return false })
		if want := "timed out after 1s waiting for: the impossible\nthe log"; r.failure != want {
			t.Errorf("failure is %q, want %q", r.failure, want)
		}
	})
}
