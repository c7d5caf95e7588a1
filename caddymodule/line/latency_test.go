package line

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

var epoch = time.Date(2026, 12, 1, 9, 0, 0, 0, time.UTC)

func TestP99MatchesSortedSamples(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		var l latency
		now := epoch
		var took []time.Duration
		for range rapid.IntRange(latencyMinSamples, 400).Draw(t, "n") {
			d := time.Duration(rapid.Int64Range(1, 20_000).Draw(t, "ms")) * time.Millisecond
			l.end(l.begin(now), d, now)
			took = append(took, d)
			now = now.Add(time.Duration(rapid.IntRange(0, 9).Draw(t, "then")) * time.Millisecond)
		}
		slices.Sort(took)
		want := took[len(took)-1-len(took)/100]
		if got := l.p99(now); got < want || float64(got) > 1.1*float64(want) {
			t.Fatalf("p99 = %v for %d samples, want %v", got, len(took), want)
		}
		if got := l.p99(now.Add(6 * time.Second)); got != 0 {
			t.Fatalf("p99 after six seconds = %v, want 0", got)
		}
	})
}

// Pending requests count with their age, even when they are older than the tracked slots.
func TestP99CountsPendingRequests(t *testing.T) {
	t.Parallel()
	var l latency
	var slots []int64
	for range 30 {
		slots = append(slots, l.begin(epoch))
	}
	for age, least := range map[time.Duration]time.Duration{10 * time.Second: 9 * time.Second,
		59 * time.Second: 55 * time.Second} {
		if got := l.p99(epoch.Add(age)); got < least || got > age+age/5 {
			t.Errorf("after %v: %v", age, got)
		}
	}
	later := epoch.Add(5 * time.Minute)
	for range 2 * latencyPendingSlots { // long enough to reuse every slot
		later = later.Add(latencySlot)
		l.end(l.begin(later), time.Millisecond, later)
	}
	if got := l.p99(later); got < 55*time.Second {
		t.Errorf("after %v: %v", later.Sub(epoch), got)
	}
	for _, slot := range slots {
		l.end(slot, later.Sub(epoch), later)
	}
	if got := l.p99(later.Add(6 * time.Second)); got != 0 || l.old != 0 {
		t.Errorf("after all responses: p99 = %v, old = %d, want 0 and 0", got, l.old)
	}
}
