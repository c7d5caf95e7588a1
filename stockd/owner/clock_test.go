package owner

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

// TestClockErrorIsBounded uses readings with random round-trip times. Regardless of local time, the clock must never go
// backwards, and its error must stay within half the best recent round trip plus drift.
func TestClockErrorIsBounded(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		zero := time.Unix(1_700_000_000, 0) // ledger time at monotonic time 0
		c := Clock{base: zero.Add(time.Duration(rapid.Int64Range(-1e12, 1e12).Draw(t, "local clock offset")))}
		var mono time.Duration
		var last time.Time
		for range rapid.IntRange(1, 30).Draw(t, "readings") {
			trip := time.Duration(rapid.Int64Range(1e5, 3e9).Draw(t, "round trip"))
			readAfter := time.Duration(rapid.Int64Range(0, int64(trip)).Draw(t, "request latency"))
			c.Reading(mono, mono+trip, zero.Add(mono+readAfter))
			mono += trip
			got := c.At(mono)
			if off := got.Sub(zero.Add(mono)); off.Abs() > c.Error(mono) && !got.Equal(last) {
				t.Fatalf("clock error = %v, want at most %v", off, c.Error(mono))
			}
			if got.Before(last) {
				t.Fatalf("the clock went back by %v", last.Sub(got))
			}
			last = got
			mono += time.Duration(rapid.Int64Range(0, 2e9).Draw(t, "pause"))
		}
	})
}

// TestClockFollowsAStep checks that less precise readings are ignored unless the ledger's clock was stepped.
func TestClockFollowsAStep(t *testing.T) {
	t.Parallel()
	zero := time.Unix(1_700_000_000, 0)
	c := Clock{base: zero.Add(-time.Hour)}
	if moved := c.Reading(time.Second, time.Second+2*time.Millisecond,
		zero.Add(time.Second+time.Millisecond)); moved != time.Hour {
		t.Errorf("the first reading moved the clock by %v, want 1h", moved)
	}
	if moved := c.Reading(2*time.Second, 2*time.Second+400*time.Millisecond,
		zero.Add(2*time.Second+10*time.Millisecond)); moved != 0 {
		t.Errorf("a slow reading moved the clock by %v", moved)
	}
	if got := c.At(3 * time.Second); got.Sub(zero.Add(3*time.Second)).Abs() > time.Millisecond {
		t.Errorf("At = %v after a slow reading, want it unaffected", got)
	}
	ahead := zero.Add(30 * time.Second)
	c.Reading(3*time.Second, 3*time.Second+400*time.Millisecond, ahead.Add(3*time.Second+200*time.Millisecond))
	if got := c.At(4 * time.Second); got.Sub(ahead.Add(4*time.Second)).Abs() > time.Millisecond {
		t.Errorf("At = %v after a step of the ledger's clock, want %v", got, ahead.Add(4*time.Second))
	}
}
