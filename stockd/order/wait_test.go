package order

import (
	"testing"
	"time"

	"github.com/google/uuid"
)

func TestWaitersAreLimited(t *testing.T) {
	t.Parallel()
	var w waiters
	id, now := uuid.New(), time.Now()
	var first *awaitedOrder
	for range orderWaitersMax {
		first = w.add(id, now)
	}
	if first == nil || w.add(id, now) != nil {
		t.Errorf("one order does not get exactly %d waiters", orderWaitersMax)
	}
	for w.add(uuid.New(), now) != nil {
		if w.count > waitersMax {
			t.Fatalf("there are %d waiters", w.count)
		}
	}
	// A client that leaves after the wake-up must not remove the entry of a later one.
	w.wake(id)
	w.remove(id, first)
	later := w.add(id, now)
	for range orderWaitersMax - 1 {
		w.remove(id, first)
	}
	if later == nil || w.orders[id] != later {
		t.Error("the later waiter is not registered")
	}
}

func TestLongWaitsAreCheckedRarely(t *testing.T) {
	t.Parallel()
	var w waiters
	begin := time.Now()
	w.add(uuid.New(), begin)
	checks, last := 0, begin
	for now := begin; now.Sub(begin) < 20*time.Second; now = now.Add(waitTick) {
		if len(w.due(now)) > 0 {
			checks, last = checks+1, now
		}
		if now.Sub(last) > waitCheckMax {
			t.Fatalf("no check for %v", now.Sub(last))
		}
	}
	if checks > 40 {
		t.Errorf("a wait of 20 s is checked %d times", checks)
	}
}
