package room

import (
	"testing"
	"time"
)

// A stamped place counts only after its visitor returns to settle it. It then counts once, at the stamped rank,
// regardless of the order and the number of retries.
func TestUnsettledPlacesAreNotCounted(t *testing.T) {
	t.Parallel()
	r := newTestRoom(t, Settings{Rate: 1, MaxActive: 1})
	now := start
	stamped := map[Tid]uint64{}
	for i := range 1000 {
		now = now.Add(time.Millisecond)
		rank, settled, err := r.edge.Stamp(now, tid(i), ClassArrival)
		if err != nil || settled {
			t.Fatalf("place %d: settled %v, %v", i, settled, err)
		}
		stamped[tid(i)] = rank
	}
	r.sync(now)
	if n := r.waiting(GroupMain); n != 0 {
		t.Fatalf("%d are waiting although no place was settled", n)
	}
	for _, i := range []int{700, 3, 500, 3, 3, 700} { // out of order, with duplicates
		rank, err := r.edge.Settle(now, tid(i), stamped[tid(i)], false)
		if err != nil || rank != stamped[tid(i)] {
			t.Fatalf("place %d: Settle = %d, want %d; error %v", i, rank, stamped[tid(i)], err)
		}
		if again, settled, err := r.edge.Stamp(now, tid(i), ClassArrival); again != rank || !settled || err != nil {
			t.Fatalf("place %d joins again: %d, settled %v, %v", i, again, settled, err)
		}
	}
	r.sync(now)
	if n := r.allLines().total(GroupMain); n != 3 {
		t.Errorf("%d places are counted, want the 3 that settled", n)
	}
	// All of them are called, regardless of the order in which they settled.
	frontier := r.allLines().rankOf(GroupMain, 3)
	for _, i := range []int{3, 500, 700} {
		if stamped[tid(i)] > frontier {
			t.Errorf("place %d ranks after the frontier for three places", i)
		}
	}
}

// TestGivenUpPlaceIsNotCountedAgain checks that the old token does not settle twice, and that rejoining gives a later
// rank.
func TestGivenUpPlaceIsNotCountedAgain(t *testing.T) {
	t.Parallel()
	r := newTestRoom(t, Settings{Rate: 1, MaxActive: 1})
	now := start
	first, err := r.edge.Join(now, tid(1), ClassArrival)
	if err != nil {
		t.Fatal(err)
	}
	r.edge.Forget(tid(1))
	if rank, err := r.edge.Settle(now, tid(1), first, false); rank != first || err != nil {
		t.Errorf("the old place: %d, %v", rank, err)
	}
	r.sync(now)
	if n := r.allLines().total(GroupMain); n != 1 {
		t.Errorf("%d places are counted, want 1", n)
	}
	if second, err := r.edge.Join(now.Add(time.Second), tid(1), ClassArrival); second <= first || err != nil {
		t.Errorf("rank after rejoining = %d, want more than %d; error %v", second, first, err)
	}
}

// TestQuietRoomSettlesUpToTheRate checks that, while the queue is empty, one second's worth of places settle on their
// first request.
func TestQuietRoomSettlesUpToTheRate(t *testing.T) {
	t.Parallel()
	r := newTestRoom(t, Settings{Rate: 5, MaxActive: 1})
	now := start
	r.sync(now)
	quiet := func() (n int) {
		for range 20 {
			if r.edge.Quiet(now) {
				n++
			}
		}
		return n
	}
	if n := quiet(); n != 5 {
		t.Errorf("%d places settle immediately, want 5", n)
	}
	now = now.Add(time.Second)
	if n := quiet(); n != 5 {
		t.Errorf("%d places settle immediately a second later, want 5", n)
	}
	for i := range 100 {
		if _, err := r.edge.Join(now, tid(i), ClassArrival); err != nil {
			t.Fatal(err)
		}
	}
	now = now.Add(time.Second)
	r.sync(now)
	if n := quiet(); n != 0 {
		t.Errorf("%d places settle immediately while visitors wait, want 0", n)
	}
}

func TestSlowLaneReranksOnce(t *testing.T) {
	t.Parallel()
	r := newTestRoom(t, Settings{Rate: 1, MaxActive: 1})
	rank, _, err := r.edge.Stamp(start, tid(1), ClassArrival)
	if err != nil {
		t.Fatal(err)
	}
	slow, err := r.edge.Settle(start, tid(1), rank, true)
	if err != nil || RankClass(slow) != ClassSlow {
		t.Fatalf("class %d, %v", RankClass(slow), err)
	}
	if again, err := r.edge.Settle(start, tid(1), rank, true); again != slow || err != nil {
		t.Errorf("second Settle = %d, want %d; error %v", again, slow, err)
	}
	r.sync(start)
	if n := r.waiting(GroupSlow); n != 1 {
		t.Errorf("%d visitors wait in the slow lane, want 1", n)
	}
}

func TestLateSettlersCountAtTheirOwnRank(t *testing.T) {
	t.Parallel()
	s := newQueueSim(t, 1, Settings{Rate: 1, MaxActive: 1})
	s.arrive(10, 0, 0)
	s.arrive(100, 0, 45*time.Second)
	s.run(2 * time.Second)
	s.arrive(50, 0, 0)
	s.run(time.Minute)
	before := s.edge.Look(s.now, s.visitors[9].rank).Position
	for _, i := range []int{10, 60, 109, 110, 159} {
		if got, want := s.edge.Look(s.now, s.visitors[i].rank).Position, before+int64(i-9); got != want {
			t.Errorf("visitor %d has position %d, want %d", i, got, want)
		}
	}
}
