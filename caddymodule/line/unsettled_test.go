package line

import (
	"testing"
	"time"
)

func TestUnsettledPlacesExpire(t *testing.T) {
	t.Parallel()
	var o unsettledCounter
	now := time.Date(2026, 12, 1, 10, 0, 30, 0, time.UTC)
	for i := range 5 {
		o.add(now.Add(time.Duration(i)*time.Minute), 2)
	}
	o.add(now, -1)
	o.add(now.Add(-time.Hour), -1) // ignored, because that minute has expired
	for after, want := range map[time.Duration]int64{4 * time.Minute: 9, 11 * time.Minute: 8,
		12 * time.Minute: 6, time.Hour: 0} {
		if n := o.count(now.Add(after)); n != want {
			t.Errorf("after %v: count = %d, want %d", after, n, want)
		}
	}
	o.add(now.Add(11*time.Minute), 3) // reuses the first minute's slot
	if n := o.count(now.Add(11 * time.Minute)); n != 11 {
		t.Errorf("count = %d, want 11", n)
	}
}
