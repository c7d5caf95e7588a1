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
	now  time.Time
	base State
	set  Settings
	pass map[Tid]Session
	last map[Tid]time.Time // when a renewal was rejected
}

const slots = 4

func newFullRoom(t *testing.T, set Settings) *fullRoom {
	t.Helper()
	set.Rate, set.MaxActive = 100, slots
	f := &fullRoom{testRoom: newTestRoom(t, set), now: start, set: set, pass: map[Tid]Session{}, last: map[Tid]time.Time{}}
	var err error
	if f.base, err = f.Snapshot(); err != nil {
		t.Fatal(err)
	}
	f.log = nil
	ranks := [slots]uint64{}
	for i := range ranks {
		ranks[i] = f.join(f.now, tid(i), ClassArrival)
	}
	f.play(time.Second)
	for i, rank := range ranks {
		if err := f.claim(tid(i), rank); err != nil {
			t.Fatal(err)
		}
	}
	if f.play(time.Second); len(f.pass) != slots {
		t.Fatalf("%d are inside", len(f.pass))
	}
	return f
}

func (f *fullRoom) claim(who Tid, rank uint64) error {
	f.t.Helper()
	s, ok, _, err := f.Claim(f.now, Claim{Tid: who, Rank: rank, Until: f.now.Add(time.Second)})
	if ok {
		f.pass[who] = s
	}
	f.store(f.now)
	return err
}

// play advances the clock by d. Admitted visitors renew at two thirds of the pass TTL.
func (f *fullRoom) play(d time.Duration) {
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
				f.pass[d.Tid] = d.Session
			}
		}
		for who, s := range f.pass {
			switch at := f.now.UnixMilli(); {
			case at >= s.Expires:
				delete(f.pass, who)
			case at >= s.Issued+(s.Expires-s.Issued)*2/3 && f.last[who].IsZero():
				next, err := f.Renew(f.now, who, Renewal{Renewal: s.Renewal})
				if errors.Is(err, ErrStay) {
					f.last[who] = f.now
				} else if err != nil {
					f.t.Fatal(err)
				} else {
					f.pass[who] = next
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

func moved(t *testing.T, err error) uint64 {
	t.Helper()
	var to *MovedError
	if !errors.As(err, &to) {
		t.Fatalf("no new rank: %v", err)
	}
	return to.Rank
}

func TestATurnEndsWhileOthersWait(t *testing.T) {
	t.Parallel()
	f := newFullRoom(t, Settings{})
	f.play(10 * time.Minute)
	first := f.pass[tid(0)]
	if first.TurnEnds != 0 {
		t.Errorf("nobody waits, and a turn ends at %d", first.TurnEnds)
	}
	waits := map[Tid]uint64{}
	for i := range slots {
		waits[tid(10+i)] = f.join(f.now, tid(10+i), ClassArrival)
	}
	f.play(time.Second)
	s, ok, _, _ := f.Claim(f.now, Claim{Tid: tid(0), Rank: first.Rank})
	if lasts := s.TurnEnds - first.Admitted; !ok || lasts != defaultTurn.Milliseconds() {
		t.Errorf("others wait, and the turn lasts %d ms", lasts)
	}
	f.play(20*time.Minute + 2*time.Second)
	if len(f.last) != slots || len(f.pass) != 0 {
		t.Fatalf("after 30 minutes %d of the first are refused, and %d are inside", len(f.last), len(f.pass))
	}
	// The visitor is requeued exactly once, regardless of the token presented and of owner restarts.
	rank := moved(t, f.claim(tid(0), first.Rank))
	if rank <= waits[tid(10+slots-1)] {
		t.Errorf("the new rank %d is not behind those who wait", rank)
	}
	f.restart()
	if again := moved(t, f.claim(tid(0), first.Rank)); again != rank || f.turnsEnded != 0 {
		t.Errorf("a second claim gives rank %d after %d", again, rank)
	}
	if err := f.claim(tid(0), rank); err != nil || f.pass[tid(0)].Rank == rank {
		t.Errorf("a claim with the new rank, before its turn: %v, %+v", err, f.pass[tid(0)])
	}
	f.play(time.Second)
	for who, rank := range waits {
		if err := f.claim(who, rank); err != nil {
			t.Error(err)
		}
	}
	f.play(time.Second)
	if len(f.pass) != slots {
		t.Fatalf("%d of the others are inside", len(f.pass))
	}
	// The next turn begins with the new rank, also for an app that keeps its first token.
	for who := range waits {
		if err := f.Leave(f.now, who); err != nil {
			t.Error(err)
		}
		delete(f.pass, who)
	}
	f.play(10 * time.Second)
	if err := f.claim(tid(0), first.Rank); err != nil {
		t.Errorf("an old token at the turn of its new rank: %v", err)
	}
	f.play(time.Second)
	if s := f.pass[tid(0)]; s.Rank != rank || s.Before != 0 {
		t.Errorf("the second turn: %+v", s)
	}
}

// A long-staying visitor still has one PassLife left when a queue forms.
func TestTurnLastsOnePassAfterQueueForms(t *testing.T) {
	t.Parallel()
	f := newFullRoom(t, Settings{})
	f.play(2 * time.Hour)
	f.join(f.now, tid(10), ClassArrival)
	came := f.now
	f.play(9 * time.Minute)
	if len(f.pass) != slots {
		t.Errorf("%v after the first others came %d are inside", f.now.Sub(came), len(f.pass))
	}
	f.play(2 * time.Minute)
	if len(f.pass) != 0 {
		t.Errorf("%v after the first others came %d are inside", f.now.Sub(came), len(f.pass))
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
		{"alone", Settings{}, true, 3 * time.Hour, 0},
		{"never", Settings{StayNever: true}, false, 3 * time.Hour, 0},
		{"a bound, alone", Settings{StayMax: time.Hour}, true, 59 * time.Minute, 61 * time.Minute},
		{"a bound", Settings{StayMax: time.Hour}, false, 59 * time.Minute, 61 * time.Minute},
		{"a long pass", Settings{PassLife: time.Hour}, false, 59 * time.Minute, 61 * time.Minute},
		{"a short pass", Settings{PassLife: time.Minute}, false, 29 * time.Minute, 31 * time.Minute},
	} {
		f := newFullRoom(t, c.set)
		if !c.alone {
			f.join(f.now, tid(10), ClassArrival)
		}
		f.play(c.inside)
		if len(f.pass) != slots {
			t.Errorf("%s: after %v %d are inside", c.name, c.inside, len(f.pass))
		}
		if c.out == 0 {
			continue
		}
		if f.play(c.out - c.inside); len(f.pass) != 0 {
			t.Errorf("%s: after %v %d are inside", c.name, c.out, len(f.pass))
		}
	}
}

// MoreTime is granted once per turn, even at its very end or from a second tab. Renewals that the site requests are not
// limited.
func TestMoreTime(t *testing.T) {
	t.Parallel()
	f := newFullRoom(t, Settings{})
	f.join(f.now, tid(10), ClassArrival)
	f.play(29 * time.Minute)
	old := f.pass[tid(0)]
	s, err := f.Renew(f.now, tid(0), Renewal{Renewal: old.Renewal, More: true})
	turn, pass := s.TurnEnds-old.Admitted, s.Expires-f.now.UnixMilli()
	if err != nil || turn != (defaultTurn+MoreTime).Milliseconds() || pass != (10*time.Minute).Milliseconds() {
		t.Fatalf("more time: a turn of %d ms, a pass of %d ms, %v", turn, pass, err)
	}
	f.pass[tid(0)] = s
	delete(f.last, tid(0))
	f.play(10 * time.Minute)
	again, err := f.Renew(f.now, tid(0), Renewal{Renewal: f.pass[tid(0)].Renewal, More: true})
	if err != nil && !errors.Is(err, ErrStay) || again.TurnEnds > s.TurnEnds {
		t.Errorf("more time again: %+v, %v", again, err)
	}
	if len(f.pass) != 1 {
		t.Errorf("%d are inside: the others asked for no more time", len(f.pass))
	}
	s, err = f.Renew(f.now, tid(0), Renewal{Renewal: f.state.Inside[tid(0)].Renewal, Life: time.Hour})
	if err != nil || s.Expires != f.now.Add(time.Hour).UnixMilli() {
		t.Errorf("the site asks for an hour: %+v, %v", s, err)
	}
}

// Admitted time accumulates over all passes of a turn. Rejoining after the last pass has ended starts a full turn.
func TestTimeCountsOverAllPasses(t *testing.T) {
	t.Parallel()
	f := newFullRoom(t, Settings{})
	first := f.pass[tid(0)]
	f.play(20 * time.Minute)
	if err := f.Leave(f.now, tid(0)); err != nil {
		t.Fatal(err)
	}
	delete(f.pass, tid(0))
	f.play(7 * time.Second)
	if err := f.claim(tid(0), first.Rank); err != nil {
		t.Fatal(err)
	}
	f.play(time.Second)
	spent := 20*time.Minute + time.Second
	if s := f.pass[tid(0)]; time.Duration(s.Before)*time.Millisecond > spent || s.Before < 20*60_000-1000 {
		t.Errorf("the second pass: %+v", s)
	}
	if err := f.Leave(f.now, tid(0)); err != nil {
		t.Fatal(err)
	}
	delete(f.pass, tid(0))
	f.play(7 * time.Second)
	f.edge.Forget(tid(0))
	if err := f.claim(tid(0), f.join(f.now, tid(0), ClassArrival)); err != nil {
		t.Fatal(err)
	}
	f.play(time.Second)
	if s := f.pass[tid(0)]; s.Rank == first.Rank || s.Before != 0 {
		t.Errorf("the pass of a new place: %+v", s)
	}
}

// Visitors who claim, give up and claim again with the same token get only one pass ahead of the others.
func TestGivenUpPlaceIsRequeued(t *testing.T) {
	t.Parallel()
	const rate, leavers, people = 10, 20, 220
	set := Settings{Rate: rate, MaxActive: 1000, Grace: time.Millisecond}
	f := &fullRoom{testRoom: newTestRoom(t, set), now: start, set: set, pass: map[Tid]Session{}, last: map[Tid]time.Time{}}
	ranks := make([]uint64, people)
	for i := range ranks {
		ranks[i] = f.join(f.now, tid(i), ClassArrival)
	}
	passes := 0
	for end := start.Add((people/rate + 2) * time.Second); f.now.Before(end); f.play(200 * time.Millisecond) {
		for i, rank := range ranks {
			switch _, inside := f.pass[tid(i)]; {
			case !inside:
				_ = f.claim(tid(i), rank)
			case i < leavers:
				if err := f.GiveUp(f.now, tid(i)); err != nil {
					t.Fatal(err)
				}
				passes++
				delete(f.pass, tid(i))
			}
		}
	}
	if fans := len(f.pass); fans < people-leavers || passes > 2*leavers {
		t.Errorf("%d of %d fans came in beside %d passes that were given up", fans, people-leavers, passes)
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
		t.Error("the first is not forgotten")
	}
	if stored := throughJSON(t, all); !reflect.DeepEqual(stored, all) {
		t.Error("the turns changed in a round trip")
	}
	text, err := all.MarshalText()
	t.Logf("%d turns take %.1f MB in the snapshot", turnsMax, float64(len(text))/1e6)
	if err != nil || new(turns).UnmarshalText(text[:40]) == nil {
		t.Errorf("a part of a list is read, %v", err)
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
	f.play(9 * time.Minute)
	if rank <= f.state.Frontier[GroupMain] {
		t.Error("a visitor was called although recent admissions already cover the stock")
	}
	f.play(2 * time.Minute)
	if len(f.pass) != slots || rank > f.state.Frontier[GroupMain] {
		t.Errorf("%d are inside, and nobody else is called", len(f.pass))
	}
}

// A pending claim is rejected when its place is requeued.
func TestRequeueRejectsPendingClaim(t *testing.T) {
	t.Parallel()
	f := newFullRoom(t, Settings{})
	f.join(f.now, tid(10), ClassArrival)
	rank := f.pass[tid(0)].Rank
	f.play(30 * time.Minute)
	f.blockedAt = 0
	_, _, waits, err := f.Claim(f.now, Claim{Tid: tid(0), Rank: rank, Until: f.now.Add(time.Minute)})
	if err != nil || !waits {
		t.Fatalf("a claim while nobody waits: %v", err)
	}
	f.Room.noteBlocked(f.now.UnixMilli())
	moved(t, f.claim(tid(0), rank))
	f.play(10 * time.Second)
	if s, inside := f.pass[tid(0)]; inside {
		t.Errorf("the first claim brought %+v", s)
	}
}

// A visitor who reaches StayMax is requeued, even if only the rate keeps the others waiting.
func TestStayMaxRequeuesWhenRateLimited(t *testing.T) {
	t.Parallel()
	f := newFullRoom(t, Settings{StayMax: time.Hour})
	rank := f.pass[tid(0)].Rank
	if err := f.SetLimits(f.now, Limits{Rate: 0.01, MaxActive: 1000}, "test"); err != nil {
		t.Fatal(err)
	}
	f.play(time.Hour)
	for i := range 20 {
		f.join(f.now, tid(10+i), ClassArrival)
	}
	f.play(time.Second)
	if len(f.pass) != 0 || f.blocked(f.now.UnixMilli()) {
		t.Fatalf("%d are inside, or slots hold the line back", len(f.pass))
	}
	if to := moved(t, f.claim(tid(0), rank)); to <= f.state.Frontier[GroupMain] {
		t.Errorf("the new rank %d is called already", to)
	}
}
