package shop

import (
	"testing"
	"time"

	"ticketrush/caddymodule/botfilter"
)

func TestSolveSatisfiesTheEdge(t *testing.T) {
	t.Parallel()
	key, tid, now := []byte("key"), [16]byte{1}, time.Date(2026, 12, 1, 10, 0, 0, 0, time.UTC)
	payload, err := Solve(botfilter.NewWork(key, tid, 7, 1, "demo", now, 50))
	if err != nil || !botfilter.CheckWork(key, tid, 7, 1, "demo", now, 50, payload) {
		t.Errorf("Solve = %q, %v, which CheckWork rejects", payload, err)
	}
	if botfilter.CheckWork(key, tid, 8, 1, "demo", now, 50, payload) {
		t.Error("the solution is also valid for another place")
	}
	for _, bad := range []string{`{`, `{}`, `{"parameters":{"algorithm":"SHA-256","nonce":"00","salt":"00"}}`} {
		if _, err := Solve([]byte(bad)); err == nil {
			t.Errorf("Solve(%s) succeeded, want an error", bad)
		}
	}
}
