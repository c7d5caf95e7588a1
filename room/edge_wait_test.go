package room

import (
	"testing"
	"time"
)

func TestWaitAtEnd(t *testing.T) {
	t.Parallel()
	const rate, visitors = 10, 1200
	f := &pollingVisitors{testRoom: newTestRoom(t, Settings{Rate: rate, MaxActive: 100_000, PassLife: time.Hour}),
		now: start}
	f.run(2 * time.Second)
	if wait, known := f.edge.WaitAtEnd(f.now); wait != 0 || !known {
		t.Errorf("an empty queue: %v, %t", wait, known)
	}
	f.joinAmong(visitors, 0)
	want := time.Duration(visitors-f.run(time.Minute)) * time.Second / rate
	if wait, known := f.edge.WaitAtEnd(f.now); !known || (wait-want).Abs() > want/5 {
		t.Errorf("a moving queue: %v, %t; want about %v", wait, known, want)
	}
	f.Pause(f.now, "a test")
	f.run(2 * time.Second)
	if wait, known := f.edge.WaitAtEnd(f.now); known {
		t.Errorf("a paused room: %v", wait)
	}
}
