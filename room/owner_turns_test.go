package room

import (
	"errors"
	"reflect"
	"testing"
	"time"
)

// fullRoom is a room whose slots are all held by visitors who renew for as long as they can.
type fullRoom struct {
	*testRoom
	now        time.Time
	base       State
	set        Settings
	sessions   map[Tid]Session
	rejectedAt map[Tid]time.Time // when a renewal was rejected
}

const slots = 4

func newFullRoom(t *testing.T, set Settings) *fullRoom {
	t.Helper()
	set.Rate, set.MaxActive = 100, slots
	f := &fullRoom{testRoom: newTestRoom(t, set), now: start, set: set, sessions: map[Tid]Session{},
		rejectedAt: map[Tid]time.Time{}}
	var err error
	if f.base, err = f.Snapshot(); err != nil {
		t.Fatal(err)
	}
	f.log = nil
	ranks := [slots]uint64{}
	for i := range ranks {
		ranks[i] = f.join(f.now, tid(i), ClassArrival)
	}
	f.run(time.Second)
	for i, rank := range ranks {
		if err := f.claim(tid(i), rank); err != nil {
			t.Fatal(err)
		}
	}
	if f.run(time.Second); len(f.sessions) != slots {
		t.Fatalf("only %d visitors were admitted", len(f.sessions))
	}
	return f
}

func (f *fullRoom) claim(id Tid, rank uint64) error {
	f.t.Helper()
	s, ok, _, err := f.Claim(f.now, Claim{Tid: id, Rank: rank, Until: f.now.Add(time.Second)})
	if ok {
		f.sessions[id] = s
	}
	f.store(f.now)
	return err
}

// run advances the clock by d. Admitted visitors renew at two thirds of the pass TTL.
func (f *fullRoom) run(d time.Duration) {
	f.t.Helper()
	step := openEvery * time.Millisecond
	if d > time.Minute {
		step = 5 * time.Second
	}
	for end := f.now.Add(d); f.now.Before(end); {
		f.now = f.now.Add(step)
		f.sync(f.now)
		for _, d := range f.Tick(f.now) {
			if d.Granted {
				f.sessions[d.Tid] = d.Session
			}
		}
		for id, s := range f.sessions {
			switch at := f.now.UnixMilli(); {
			case at >= s.Expires:
				delete(f.sessions, id)
			case at >= s.Issued+(s.Expires-s.Issued)*2/3 && f.rejectedAt[id].IsZero():
				next, err := f.Renew(f.now, id, Renewal{Renewal: s.Renewal})
				if errors.Is(err, ErrStay) {
					f.rejectedAt[id] = f.now
				} else if err != nil {
					f.t.Fatal(err)
				} else {
					f.sessions[id] = next
				}
			}
		}
		f.store(f.now)
	}
}

func (f *fullRoom) restart() {
	f.t.Helper()
	var err error
	if f.Room, err = Restore(f.set, throughJSON(f.t, f.base), throughJSON(f.t, f.log), f.now); err != nil {
		f.t.Fatal(err)
	}
	f.store(f.now)
}

func requeuedRank(t *testing.T, err error) uint64 {
	t.Helper()
	var to *MovedError
	if !errors.As(err, &to) {
		t.Fatalf("got %v, want a MovedError", err)
	}
	return to.Rank
}

func TestATurnEndsWhileOthersWait(t *testing.T) {
	t.Parallel()
	f := newFullRoom(t, Settings{})
	f.run(10 * time.Minute)
	first := f.sessions[tid(0)]
	if first.TurnEnds != 0 {
		t.Errorf("TurnEnds = %d with an empty queue, want 0", first.TurnEnds)
	}
	waits := map[Tid]uint64{}
	for i := range slots {
		waits[tid(10+i)] = f.join(f.now, tid(10+i), ClassArrival)
	}
	f.run(time.Second)
	s, ok, _, _ := f.Claim(f.now, Claim{Tid: tid(0), Rank: first.Rank})
	if lasts := s.TurnEnds - first.Admitted; !ok || lasts != defaultTurn.Milliseconds() {
		t.Errorf("turn lasts %d ms while others wait, want defaultTurn", lasts)
	}
	f.run(20*time.Minute + 2*time.Second)
	if len(f.rejectedAt) != slots || len(f.sessions) != 0 {
		t.Fatalf("after 30 minutes: %d renewals rejected and %d admitted, want 4 and 0", len(f.rejectedAt), len(f.sessions))
	}
	// The visitor is requeued exactly once, regardless of the token presented and of owner restarts.
	rank := requeuedRank(t, f.claim(tid(0), first.Rank))
	if rank <= waits[tid(10+slots-1)] {
		t.Errorf("new rank %d is not behind the waiting visitors", rank)
	}
	f.restart()
	if again := requeuedRank(t, f.claim(tid(0), first.Rank)); again != rank || f.turnsEnded != 0 {
		t.Errorf("a second claim gives rank %d after %d", again, rank)
	}
	if err := f.claim(tid(0), rank); err != nil || f.sessions[tid(0)].Rank == rank {
		t.Errorf("claim before the new rank is called: error %v, session %+v, want no pass", err, f.sessions[tid(0)])
	}
	f.run(time.Second)
	for id, rank := range waits {
		if err := f.claim(id, rank); err != nil {
			t.Error(err)
		}
	}
	f.run(time.Second)
	if len(f.sessions) != slots {
		t.Fatalf("only %d of the waiting visitors were admitted", len(f.sessions))
	}
	// The next turn begins with the new rank, also for an app that keeps its first token.
	for id := range waits {
		if err := f.Leave(f.now, id); err != nil {
			t.Error(err)
		}
		delete(f.sessions, id)
	}
	f.run(10 * time.Second)
	if err := f.claim(tid(0), first.Rank); err != nil {
		t.Errorf("claim with the old token after the new rank is called: %v", err)
	}
	f.run(time.Second)
	if s := f.sessions[tid(0)]; s.Rank != rank || s.Before != 0 {
		t.Errorf("the second turn: %+v", s)
	}
}

// A long-staying visitor still has one PassLife left when a queue forms.
func TestTurnLastsOnePassAfterQueueForms(t *testing.T) {
	t.Parallel()
	f := newFullRoom(t, Settings{})
	f.run(2 * time.Hour)
	f.join(f.now, tid(10), ClassArrival)
	queuedAt := f.now
	f.run(9 * time.Minute)
	if len(f.sessions) != slots {
		t.Errorf("%v after the queue formed: unexpected number of admitted visitors: %d",
			f.now.Sub(queuedAt), len(f.sessions))
	}
	f.run(2 * time.Minute)
	if len(f.sessions) != 0 {
		t.Errorf("%v after the queue formed: unexpected number of admitted visitors: %d",
			f.now.Sub(queuedAt), len(f.sessions))
	}
}

func TestTurnLengthBySettings(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name   string
		set    Settings
		alone  bool
		inside time.Duration // at least
		out    time.Duration // by then; 0: never
	}{
		{"empty queue", Settings{}, true, 3 * time.Hour, 0},
		{"StayNever", Settings{StayNever: true}, false, 3 * time.Hour, 0},
		{"StayMax, empty queue", Settings{StayMax: time.Hour}, true, 59 * time.Minute, 61 * time.Minute},
		{"StayMax", Settings{StayMax: time.Hour}, false, 59 * time.Minute, 61 * time.Minute},
		{"a long pass", Settings{PassLife: time.Hour}, false, 59 * time.Minute, 61 * time.Minute},
		{"a short pass", Settings{PassLife: time.Minute}, false, 29 * time.Minute, 31 * time.Minute},
	} {
		f := newFullRoom(t, c.set)
		if !c.alone {
			f.join(f.now, tid(10), ClassArrival)
		}
		f.run(c.inside)
		if len(f.sessions) != slots {
			t.Errorf("%s: after %v %d are inside", c.name, c.inside, len(f.sessions))
		}
		if c.out == 0 {
			continue
		}
		if f.run(c.out - c.inside); len(f.sessions) != 0 {
			t.Errorf("%s: after %v %d are inside", c.name, c.out, len(f.sessions))
		}
	}
}

// MoreTime is granted once per turn, even at its very end or from a second tab. Renewals that the site requests are not
// limited.
func TestMoreTime(t *testing.T) {
	t.Parallel()
	f := newFullRoom(t, Settings{})
	f.join(f.now, tid(10), ClassArrival)
	f.run(29 * time.Minute)
	old := f.sessions[tid(0)]
	s, err := f.Renew(f.now, tid(0), Renewal{Renewal: old.Renewal, More: true})
	turn, pass := s.TurnEnds-old.Admitted, s.Expires-f.now.UnixMilli()
	if err != nil || turn != (defaultTurn+MoreTime).Milliseconds() || pass != (10*time.Minute).Milliseconds() {
		t.Fatalf("more time: a turn of %d ms, a pass of %d ms, %v", turn, pass, err)
	}
	f.sessions[tid(0)] = s
	delete(f.rejectedAt, tid(0))
	f.run(10 * time.Minute)
	again, err := f.Renew(f.now, tid(0), Renewal{Renewal: f.sessions[tid(0)].Renewal, More: true})
	if err != nil && !errors.Is(err, ErrStay) || again.TurnEnds > s.TurnEnds {
		t.Errorf("more time again: %+v, %v", again, err)
	}
	if len(f.sessions) != 1 {
		t.Errorf("%d admitted, want only the visitor who requested more time", len(f.sessions))
	}
	s, err = f.Renew(f.now, tid(0), Renewal{Renewal: f.state.Inside[tid(0)].Renewal, Life: time.Hour})
	if err != nil || s.Expires != f.now.Add(time.Hour).UnixMilli() {
		t.Errorf("one-hour renewal by the site = %+v, %v", s, err)
	}
}

// Admitted time accumulates over all passes of a turn. Rejoining after the last pass has ended starts a full turn.
func TestTimeCountsOverAllPasses(t *testing.T) {
	t.Parallel()
	f := newFullRoom(t, Settings{})
	first := f.sessions[tid(0)]
	f.run(20 * time.Minute)
	if err := f.Leave(f.now, tid(0)); err != nil {
		t.Fatal(err)
	}
	delete(f.sessions, tid(0))
	f.run(7 * time.Second)
	if err := f.claim(tid(0), first.Rank); err != nil {
		t.Fatal(err)
	}
	f.run(time.Second)
	spent := 20*time.Minute + time.Second
	if s := f.sessions[tid(0)]; time.Duration(s.Before)*time.Millisecond > spent || s.Before < 20*60_000-1000 {
		t.Errorf("the second pass: %+v", s)
	}
	if err := f.Leave(f.now, tid(0)); err != nil {
		t.Fatal(err)
	}
	delete(f.sessions, tid(0))
	f.run(7 * time.Second)
	f.edge.Forget(tid(0))
	if err := f.claim(tid(0), f.join(f.now, tid(0), ClassArrival)); err != nil {
		t.Fatal(err)
	}
	f.run(time.Second)
	if s := f.sessions[tid(0)]; s.Rank == first.Rank || s.Before != 0 {
		t.Errorf("the pass of a new place: %+v", s)
	}
}

// Visitors who claim, give up and claim again with the same token get only one pass ahead of the others.
func TestGivenUpPlaceIsRequeued(t *testing.T) {
	t.Parallel()
	const rate, leavers, visitors = 10, 20, 220
	set := Settings{Rate: rate, MaxActive: 1000, Grace: time.Millisecond}
	f := &fullRoom{testRoom: newTestRoom(t, set), now: start, set: set, sessions: map[Tid]Session{},
		rejectedAt: map[Tid]time.Time{}}
	ranks := make([]uint64, visitors)
	for i := range ranks {
		ranks[i] = f.join(f.now, tid(i), ClassArrival)
	}
	passes := 0
	for end := start.Add((visitors/rate + 2) * time.Second); f.now.Before(end); f.run(200 * time.Millisecond) {
		for i, rank := range ranks {
			switch _, inside := f.sessions[tid(i)]; {
			case !inside:
				_ = f.claim(tid(i), rank)
			case i < leavers:
				if err := f.GiveUp(f.now, tid(i)); err != nil {
					t.Fatal(err)
				}
				passes++
				delete(f.sessions, tid(i))
			}
		}
	}
	if fans := len(f.sessions); fans < visitors-leavers || passes > 2*leavers {
		t.Errorf("%d of %d other visitors admitted, %d passes given up", fans, visitors-leavers, passes)
	}
}

func TestTurnsAreBoundedAndStored(t *testing.T) {
	t.Parallel()
	var all turns
	for i := range turnsMax + 10 {
		all.set(tid(i), turn{spent: int64(i), end: waitsForTurn - int64(i), rank: uint64(i) << 40, more: i%2 == 0})
	}
	if len(all.byTid) != turnsMax || len(all.order) != turnsMax {
		t.Errorf("%d turns", len(all.byTid))
	}
	if _, known := all.byTid[tid(9)]; known {
		t.Error("the oldest turns were not evicted")
	}
	if stored := throughJSON(t, all); !reflect.DeepEqual(stored, all) {
		t.Error("the turns changed in a round trip")
	}
	text, err := all.MarshalText()
	t.Logf("%d turns take %.1f MB in the snapshot", turnsMax, float64(len(text))/1e6)
	if err != nil || new(turns).UnmarshalText(text[:40]) == nil {
		t.Errorf("want MarshalText to succeed and truncated text to be rejected; MarshalText error: %v", err)
	}
}

// Visitors admitted more than one PassLife ago do not count against the remaining tickets.
func TestLongStaysDoNotBlockStock(t *testing.T) {
	t.Parallel()
	f := newFullRoom(t, Settings{StayNever: true})
	if err := f.SetLimits(f.now, Limits{MaxActive: 100}, "test"); err != nil {
		t.Fatal(err)
	}
	f.Supply(&Supply{Returning: 1})
	rank := f.join(f.now, tid(10), ClassArrival)
	f.run(9 * time.Minute)
	if rank <= f.state.Frontier[GroupMain] {
		t.Error("a visitor was called although recent admissions already cover the stock")
	}
	f.run(2 * time.Minute)
	if len(f.sessions) != slots || rank > f.state.Frontier[GroupMain] {
		t.Errorf("%d admitted, want 4 and the waiting visitor called", len(f.sessions))
	}
}

// A pending claim is rejected when its place is requeued.
func TestRequeueRejectsPendingClaim(t *testing.T) {
	t.Parallel()
	f := newFullRoom(t, Settings{})
	f.join(f.now, tid(10), ClassArrival)
	rank := f.sessions[tid(0)].Rank
	f.run(30 * time.Minute)
	f.blockedAt = 0
	_, _, waits, err := f.Claim(f.now, Claim{Tid: tid(0), Rank: rank, Until: f.now.Add(time.Minute)})
	if err != nil || !waits {
		t.Fatalf("claim with no blocked visitors: error %v, want it pending", err)
	}
	f.noteBlocked(f.now.UnixMilli())
	requeuedRank(t, f.claim(tid(0), rank))
	f.run(10 * time.Second)
	if s, inside := f.sessions[tid(0)]; inside {
		t.Errorf("the pending claim was granted %+v", s)
	}
}

// A visitor who reaches StayMax is requeued, even if only the rate keeps the others waiting.
func TestStayMaxRequeuesWhenRateLimited(t *testing.T) {
	t.Parallel()
	f := newFullRoom(t, Settings{StayMax: time.Hour})
	rank := f.sessions[tid(0)].Rank
	if err := f.SetLimits(f.now, Limits{Rate: 0.01, MaxActive: 1000}, "test"); err != nil {
		t.Fatal(err)
	}
	f.run(time.Hour)
	for i := range 20 {
		f.join(f.now, tid(10+i), ClassArrival)
	}
	f.run(time.Second)
	if len(f.sessions) != 0 || f.blocked(f.now.UnixMilli()) {
		t.Fatalf("%d admitted, want 0 and a queue that is not blocked by slots", len(f.sessions))
	}
	if to := requeuedRank(t, f.claim(tid(0), rank)); to <= f.state.Frontier[GroupMain] {
		t.Errorf("new rank %d is within the frontier", to)
	}
}
