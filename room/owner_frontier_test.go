package room

import (
	"testing"
	"time"
)

// pollingVisitors simulates visitors who poll and claim as the waiting page does.
type pollingVisitors struct {
	*testRoom
	now      time.Time
	ranks    []uint64
	next     []time.Time
	admitted int
}

// joinAmong adds n visitors, each followed by the given number of abandoned places.
func (f *pollingVisitors) joinAmong(n, abandoned int) {
	f.t.Helper()
	for range n {
		for i := range 1 + abandoned {
			rank, err := f.edge.Join(f.now, tid(1_000_000*i+len(f.ranks)), ClassArrival)
			if err != nil {
				f.t.Fatal(err)
			}
			if i == 0 {
				f.ranks = append(f.ranks, rank)
				f.next = append(f.next, f.now.Add(time.Duration(len(f.ranks)*7919%1000)*time.Millisecond))
			}
		}
	}
	f.sync(f.now)
}

// run advances the clock by d, and returns the number of visitors admitted.
func (f *pollingVisitors) run(d time.Duration) int {
	before := f.admitted
	for end := f.now.Add(d); f.now.Before(end); {
		f.now = f.now.Add(TickEvery)
		if f.now.UnixMilli()%openEvery == 0 {
			f.sync(f.now)
		}
		for i, rank := range f.ranks {
			if rank == 0 || f.now.Before(f.next[i]) {
				continue
			}
			f.next[i] = f.now.Add(2 * time.Second)
			claim := Claim{Tid: tid(i), Rank: rank, Until: f.now.Add(1500 * time.Millisecond)}
			if v := f.edge.Look(f.now, rank); v.Standing != StandingEligible {
				f.next[i] = f.now.Add(v.NextPoll)
			} else if _, in, _, err := f.Claim(f.now, claim); err != nil {
				f.t.Fatal(err)
			} else if in {
				f.ranks[i] = 0
			}
		}
		for _, d := range f.Tick(f.now) {
			if d.Granted {
				f.admitted++
			}
		}
		f.store(f.now)
	}
	return f.admitted - before
}

// Any number of abandoned places slows the queue for at most the longest poll interval. After the last of them,
// admissions continue at the rate immediately.
func TestAbandonedPlacesDoNotStallQueue(t *testing.T) {
	t.Parallel()
	const rate = 10
	f := &pollingVisitors{testRoom: newTestRoom(t, Settings{Rate: rate, MaxActive: 100_000, PassLife: time.Hour}),
		now: start}
	f.joinAmong(300, 0)
	f.joinAmong(1200, 100)
	f.joinAmong(900, 0)
	for _, part := range []struct {
		name    string
		seconds int
		share   float64 // minimum fraction of the rate
	}{
		{"no abandoned places", 30, 0.9},
		{"first abandoned places", 60, 0.5},
		{"among abandoned places", 60, 0.95},
		{"after the abandoned places", 60, 0.95},
	} {
		n := f.run(time.Duration(part.seconds) * time.Second)
		t.Logf("%s: %d in %d s", part.name, n, part.seconds)
		if float64(n) < part.share*rate*float64(part.seconds) {
			t.Errorf("%s: %d admitted in %d s, too few for rate %d", part.name, n, part.seconds, rate)
		}
	}
}

// A new owner must estimate the speed from only a few seconds of history, because visitors schedule their polls by it.
func TestNewOwnerEstimatesSpeed(t *testing.T) {
	t.Parallel()
	const rate = 60
	set := Settings{Rate: rate, MaxActive: 100_000, PassLife: time.Hour}
	f := &pollingVisitors{testRoom: newTestRoom(t, set), now: start}
	f.joinAmong(3000, 0)
	f.run(25 * time.Second)
	snapshot, err := f.Snapshot()
	if err == nil {
		f.Room, err = Restore(set, snapshot, nil, f.now)
	}
	if err != nil {
		t.Fatal(err)
	}
	for range 5 {
		f.run(time.Second)
		if speed := f.Document(f.now).Speed[GroupMain]; speed < rate/2 || speed > rate*2 {
			t.Errorf("at %v: speed = %.1f places per second, want about %d", f.now.Sub(start), speed, rate)
		}
	}
}

// Visitors who were given a long estimate still poll in time if most places turn out to be abandoned.
func TestVisitorsPollInTimeAmongAbandonedPlaces(t *testing.T) {
	t.Parallel()
	const rate, n = 10, 300
	f := &pollingVisitors{testRoom: newTestRoom(t, Settings{Rate: rate, MaxActive: 100_000, PassLife: time.Hour}),
		now: start}
	f.joinAmong(n, 30)
	if in := f.run((n/rate + 10) * time.Second); in < n {
		t.Errorf("only %d of %d visitors admitted in %d s at rate %d", in, n, n/rate+10, rate)
	}
}

// In a full room the wait is unknown, so only visitors near the front poll frequently.
func TestStalledQueueIsPolledLessOften(t *testing.T) {
	t.Parallel()
	f := &pollingVisitors{testRoom: newTestRoom(t, Settings{Rate: 10, MaxActive: 1, PassLife: time.Hour}), now: start}
	f.joinAmong(1000, 0)
	f.run(2 * time.Minute)
	for at, want := range map[int]time.Duration{10: pollSoon, 100: 10 * time.Second, 900: pollFar} {
		if v := f.edge.Look(f.now, f.ranks[at]); v.Wait != 0 || v.NextPoll != want {
			t.Errorf("position %d has wait %v and poll interval %v, want %v", v.Position, v.Wait, v.NextPoll, want)
		}
	}
}
