package testkit

import (
	"cmp"
	"time"
)

// Timeout is the default timeout of a wait. It detects hangs and does not measure speed.
const Timeout = 4 * time.Minute

// T is the part of [testing.TB] that polling needs. A rapid.T implements it too.
type T interface {
	Helper()
	Fatalf(format string, args ...any)
}

// Poller waits for conditions that have no signal to block on. The zero value is ready to use.
type Poller struct {
	Timeout  time.Duration // default [Timeout]
	Interval time.Duration // default 10 ms
	Details  func() string // optional: returns diagnostics for the failure message
}

// Until polls the ok function until it returns true, and fails the test on timeout. The what parameter describes the
// condition in the failure message.
func (p Poller) Until(t T, what string, ok func() bool) {
	t.Helper()
	timeout := cmp.Or(p.Timeout, Timeout)
	deadline := time.After(timeout)
	tick := time.Tick(cmp.Or(p.Interval, 10*time.Millisecond))
	for !ok() {
		select {
		case <-tick:
		case <-deadline:
			details := ""
			if p.Details != nil {
				details = "\n" + p.Details()
			}
			t.Fatalf("timed out after %v waiting for: %s%s", timeout, what, details)
			return
		}
	}
}

// Until calls [Poller.Until] with the default timeout and interval.
func Until(t T, what string, ok func() bool) {
	t.Helper()
	Poller{}.Until(t, what, ok)
}
