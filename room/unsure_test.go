package room

import (
	"errors"
	"testing"
	"time"
)

// enter joins and admits a visitor, and returns the time and the session.
func (a *testRoom) enter(now time.Time, id Tid) (time.Time, Session) {
	a.t.Helper()
	rank := a.join(now, id, ClassArrival)
	for range 40 {
		now = now.Add(TickEvery)
		a.Tick(now)
		a.store(now)
		if s, ok, _, err := a.Claim(now, Claim{Tid: id, Rank: rank, Until: now.Add(time.Second)}); ok || err != nil {
			a.store(now)
			return now, s
		}
	}
	a.t.Fatalf("%v was not admitted", id)
	return now, Session{}
}

// A visitor leaves and the slot is reused. Then both the owner and an edge restart, so neither has the void. The edge
// must not accept the old pass, which no longer has a slot.
func TestRestartedEdgeIsUnsureOfOlderPasses(t *testing.T) {
	t.Parallel()
	a := newTestRoom(t, Settings{Rate: 1000, MaxActive: 2, Grace: time.Second})
	base, err := a.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	a.log = nil
	now, left := a.enter(start, tid(1))
	now, stays := a.enter(now, tid(2))
	if err := a.Leave(now, tid(1)); err != nil {
		t.Fatal(err)
	}
	for range 3 { // the edge receives the void, acknowledges it, and the grace period ends
		a.sync(now)
		now = now.Add(2 * time.Second)
		a.Tick(now)
		a.store(now)
	}
	now, third := a.enter(now, tid(3))
	if third.Expires == 0 || !errors.Is(a.checkPass(now, tid(1), left), ErrOldPass) {
		t.Fatalf("want the slot reused and the old pass rejected; new session %+v", third)
	}

	again, err := Restore(a.set, base, a.log, now)
	if err != nil {
		t.Fatal(err)
	}
	a.Room = again
	a.store(now)
	oldEdge := a.edge
	a.sync(now)
	if err := a.checkPass(now, tid(1), left); !errors.Is(err, ErrOldPass) {
		t.Errorf("surviving edge, pass of the departed visitor: %v", err)
	}
	if err := a.checkPass(now, tid(2), stays); err != nil {
		t.Errorf("surviving edge, valid pass: %v", err)
	}
	now = now.Add(edgeReplaceAfter * time.Millisecond)
	a.edge = NewEdge(oldEdge.name, oldEdge.incarnation+1, now)
	a.sync(now)
	for id, s := range map[int]Session{1: left, 2: stays} {
		if err := a.checkPass(now, tid(id), s); !errors.Is(err, ErrUnsure) {
			t.Errorf("restarted edge, older pass %d: %v", id, err)
		}
	}
	if _, err := a.Renew(now, tid(1), Renewal{}); !errors.Is(err, ErrNotInside) {
		t.Errorf("renewing the departed visitor's pass: %v", err)
	}
	s, err := a.Renew(now, tid(2), Renewal{})
	if err != nil {
		t.Fatal(err)
	}
	a.store(now)
	if err := a.checkPass(now, tid(2), s); err != nil {
		t.Errorf("a pass that was renewed since: %v", err)
	}
}

// An edge that needs several syncs to fetch all voids accepts no pass until it has them all.
func TestEdgeRejectsPassesUntilVoidsAreComplete(t *testing.T) {
	t.Parallel()
	a := newTestRoom(t, Settings{Rate: 1000})
	now, s := a.enter(start, tid(1))
	for i := range voidsPerAnswer + 1 {
		a.voids.add(Void{Tid: tid(100 + i), Hard: now.UnixMilli(), Until: now.Add(time.Hour).UnixMilli()})
	}
	now = now.Add(edgeReplaceAfter * time.Millisecond)
	newEdge := NewEdge("b", 1, now)
	alive := func() error {
		return newEdge.Alive(now, tid(1), time.UnixMilli(s.Issued), time.UnixMilli(s.Expires))
	}
	a.syncEdge(newEdge, now, now)
	if err := alive(); !errors.Is(err, ErrAway) {
		t.Errorf("after the first part of the voids: %v", err)
	}
	a.syncEdge(newEdge, now, now)
	if err := alive(); err != nil {
		t.Errorf("after all voids: %v", err)
	}
	// The edge's lease expires, so the owner reuses slots without it.
	for i := range voidsPerAnswer + 1 {
		a.voids.add(Void{Tid: tid(20_000 + i), Hard: now.UnixMilli(), Until: now.Add(time.Hour).UnixMilli()})
	}
	now = now.Add((edgeLease + 1000) * time.Millisecond)
	a.syncEdge(newEdge, now, now)
	if err := alive(); !errors.Is(err, ErrAway) {
		t.Errorf("after the lease expired, with voids outstanding: got %v, want ErrAway", err)
	}
	a.syncEdge(newEdge, now, now)
	if err := alive(); err != nil {
		t.Errorf("after the lease expired and all voids arrived: %v", err)
	}
}

// After a draw the frontier is a random lobby rank. An edge must not read it as a time, which would push the ranks of
// later arrivals decades ahead.
func TestArrivalsAfterADrawKeepTheirTime(t *testing.T) {
	t.Parallel()
	for _, frontier := range []uint64{uint64(ClassPriority)<<classShift | 77,
		uint64(ClassLobby)<<classShift | 1<<60, slowFloor} {
		a := rankClock{}
		a.advancePast(frontier)
		if rank := a.next(ClassArrival, 1234, 1); rankMs(rank) != 1234 {
			t.Errorf("after frontier %x, an arrival is ranked at %d ms", frontier, rankMs(rank))
		}
	}
	for class, next := range map[Class]int64{ClassArrival: 5001, ClassSlow: 5001} {
		a := rankClock{}
		b := rankClock{}
		a.advancePast(b.next(class, 5000, 9))
		if rank := a.next(class, 1234, 1); rankMs(rank) != next {
			t.Errorf("after a frontier of class %d at 5000 ms, an arrival is ranked at %d ms", class, rankMs(rank))
		}
	}
}
