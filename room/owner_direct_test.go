package room

import (
	"errors"
	"math/rand/v2"
	"testing"
	"time"
)

// clockedRoom is a room with one edge and a simulated clock.
type clockedRoom struct {
	*testRoom
	now  time.Time
	base State
}

func newClockedRoom(t *testing.T, set Settings) *clockedRoom {
	t.Helper()
	c := &clockedRoom{testRoom: newTestRoom(t, set), now: start}
	var err error
	if c.base, err = c.Snapshot(); err != nil {
		t.Fatal(err)
	}
	c.run(time.Second)
	return c
}

// run advances the clock, with ticks and syncs.
func (c *clockedRoom) run(d time.Duration) (decided []Decision) {
	for end := c.now.Add(d); c.now.Before(end); {
		c.now = c.now.Add(min(SyncEvery, end.Sub(c.now)))
		decided = append(decided, c.Tick(c.now)...)
		c.sync(c.now)
	}
	return decided
}

// restart replaces the owner with one that is restored from the journal.
func (c *clockedRoom) restart() {
	c.store(c.now)
	r, err := Restore(c.set, throughJSON(c.t, c.base), throughJSON(c.t, c.log), c.now)
	if err != nil {
		c.t.Fatal(err)
	}
	c.Room = r
	c.sync(c.now)
}

func (c *clockedRoom) admit(e Entry, want Outcome) Entered {
	c.t.Helper()
	got, err := c.Admit(c.now, e)
	if err != nil || got.Outcome != want {
		c.t.Fatalf("Admit(%+v) = %+v, %v; want %s", e, got, err, want)
	}
	return got
}

// enter admits visitor n with a normal pass.
func (c *clockedRoom) enter(n int) Session {
	c.t.Helper()
	return c.admit(Entry{Tid: tid(n), Presented: true}, OutcomeAdmitted).Session
}

// claim returns the session of a claim that is granted within a second, or its error.
func (c *clockedRoom) claim(n int, rank uint64) (Session, error) {
	if _, _, _, err := c.Claim(c.now, Claim{Tid: tid(n), Rank: rank, Until: c.now.Add(time.Second)}); err != nil {
		return Session{}, err
	}
	for _, d := range c.run(time.Second) {
		if d.Granted && d.Tid == tid(n) {
			return d.Session, nil
		}
	}
	return Session{}, ErrNotInside
}

// calledWithoutSlot returns the rank of a visitor who is called although the room is full.
func (c *clockedRoom) calledWithoutSlot(n int) uint64 {
	rank := c.join(c.now, tid(n), ClassArrival)
	c.OpenPlaces(c.now, 1, "test")
	return rank
}

func TestDirectAdmissionConditions(t *testing.T) {
	t.Parallel()
	for name, block := range map[string]func(*clockedRoom){
		"paused": func(c *clockedRoom) { c.Pause(c.now, "test") },
		"ended":  func(c *clockedRoom) { c.End(c.now, "test") },
		"lobby":  func(c *clockedRoom) { c.Configure(Settings{OpensAt: c.now.Add(time.Hour)}) },
		"full":   func(c *clockedRoom) { c.enter(1); c.enter(2) },
		"sold out": func(c *clockedRoom) {
			c.Supply(&Supply{SoldOut: true})
		},
		"a visitor waits": func(c *clockedRoom) {
			c.Pause(c.now, "test")
			c.join(c.now, tid(1), ClassArrival)
			c.Resume(c.now, "test")
		},
		"a visitor waits in the slow lane": func(c *clockedRoom) {
			c.Pause(c.now, "test")
			c.join(c.now, tid(1), ClassSlow)
			c.Resume(c.now, "test")
		},
		"a called visitor is between two claims": func(c *clockedRoom) {
			c.enter(1)
			c.enter(2)
			rank := c.calledWithoutSlot(3)
			for range 8 {
				c.claim(3, rank)
				c.run(time.Second)
			}
			c.SetLimits(c.now, Limits{MaxActive: 3}, "test")
		},
		"the last slot is reserved for a called visitor": func(c *clockedRoom) {
			c.enter(1)
			c.join(c.now, tid(2), ClassArrival)
			c.run(time.Second)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newClockedRoom(t, Settings{Rate: 100, MaxActive: 2})
			block(c)
			c.admit(Entry{Tid: tid(9), Presented: true}, OutcomeQueue)
			c.admit(Entry{Tid: tid(9)}, OutcomeQueue)
		})
	}
}

func TestDirectAdmissionRejectsBannedAndHandedOver(t *testing.T) {
	t.Parallel()
	c := newClockedRoom(t, Settings{})
	c.Ban(c.now, c.now.Add(time.Hour), tid(1))
	if _, err := c.Admit(c.now, Entry{Tid: tid(1), Presented: true}); !errors.Is(err, ErrBanned) {
		t.Errorf("a banned visitor: %v", err)
	}
	c.admit(Entry{Tid: tid(2), Handed: 1, Presented: true}, OutcomeAdmitted)
	if _, err := c.Admit(c.now, Entry{Tid: tid(2), Presented: true}); !errors.Is(err, ErrHandedOver) {
		t.Errorf("the previous device of a place: %v", err)
	}
}

func TestDirectAdmissionCanBeRetried(t *testing.T) {
	t.Parallel()
	c := newClockedRoom(t, Settings{})
	first := c.enter(1)
	again := c.admit(Entry{Tid: tid(1), Presented: true}, OutcomeAdmitted)
	if again.Session != first || again.Confirmed || c.state.Granted != 1 {
		t.Errorf("a retry got %+v after %+v", again, first)
	}
	c.admit(Entry{Tid: tid(1), Presented: true, ByOldPass: true}, OutcomeAdmitted)
	c.run(concurrentEntries * time.Millisecond)
	c.admit(Entry{Tid: tid(1), Presented: true, ByOldPass: true}, OutcomeQueue)
}

func TestExpiredVisitorReusesOwnSlot(t *testing.T) {
	t.Parallel()
	c := newClockedRoom(t, Settings{MaxActive: 1, PassLife: time.Minute})
	c.enter(1)
	c.run(time.Minute + time.Second) // within the grace period
	c.admit(Entry{Tid: tid(2), Presented: true}, OutcomeQueue)
	if s := c.enter(1); c.checkPass(c.now, tid(1), s) != nil {
		t.Errorf("the new pass %+v is not valid", s)
	}
}

func TestProvisionalPassesTakeHalfOfTheSlots(t *testing.T) {
	t.Parallel()
	c := newClockedRoom(t, Settings{Rate: 100, MaxActive: 6})
	var first Session
	for n := range 3 {
		first = c.admit(Entry{Tid: tid(2 - n)}, OutcomeAdmitted).Session
	}
	if !first.Provisional || first.Expires != c.now.Add(30*time.Second).UnixMilli() || !c.state.Turns.IsZero() {
		t.Errorf("session %+v, turns %+v", first, c.state.Turns)
	}
	c.restart()
	c.run(time.Second)
	c.admit(Entry{Tid: tid(3)}, OutcomeCookie)
	c.enter(3)
	if g := c.refresh(0, first, PurposePresented); !g.Confirmed || g.Session.Provisional ||
		g.Session.Expires != c.now.Add(10*time.Minute).UnixMilli() {
		t.Errorf("the confirmed pass: %+v", g)
	}
	if g := c.refresh(0, first, PurposePresented); g.Confirmed {
		t.Error("the pass was confirmed twice")
	}
	c.admit(Entry{Tid: tid(4)}, OutcomeCookie) // two provisional passes have half of the four other slots
	c.refresh(1, first, PurposePresented)
	c.refresh(2, first, PurposePresented)
	c.admit(Entry{Tid: tid(4)}, OutcomeAdmitted)
	c.admit(Entry{Tid: tid(5)}, OutcomeCookie)
	c.run(40 * time.Second)
	c.admit(Entry{Tid: tid(5)}, OutcomeAdmitted)
}

func TestProvisionalPassesDoNotFillTheRoom(t *testing.T) {
	t.Parallel()
	c := newClockedRoom(t, Settings{Rate: 100, MaxActive: 10})
	for n := range 6 {
		c.enter(n)
	}
	c.admit(Entry{Tid: tid(6)}, OutcomeAdmitted)
	c.admit(Entry{Tid: tid(7)}, OutcomeAdmitted)
	c.admit(Entry{Tid: tid(8)}, OutcomeCookie)
	c.enter(8)
	c.enter(9)
}

func TestProvisionalPassesLeaveTokensForClaims(t *testing.T) {
	t.Parallel()
	c := newClockedRoom(t, Settings{Rate: 100}) // the bucket holds 18 tokens, and claims keep 12.5
	claim := Claim{Tid: tid(100), Rank: c.join(c.now, tid(100), ClassArrival), Until: c.now.Add(time.Second)}
	if _, _, waits, err := c.Claim(c.now, claim); err != nil || !waits {
		t.Fatalf("the claim is not pending: %v", err)
	}
	for n := range 5 {
		c.admit(Entry{Tid: tid(n)}, OutcomeAdmitted)
	}
	c.admit(Entry{Tid: tid(5)}, OutcomeCookie)
	c.enter(5)
}

func TestCrowdedNetworkGetsOnlyTheFirstHalf(t *testing.T) {
	t.Parallel()
	c := newClockedRoom(t, Settings{Rate: 100, MaxActive: 4})
	for n := range 3 {
		c.admit(Entry{Tid: tid(n), Presented: true, Crowded: true}, OutcomeAdmitted)
	}
	c.admit(Entry{Tid: tid(3), Presented: true, Crowded: true}, OutcomeQueue)
	c.enter(3)
}

// Each distinct end of a slot costs the owner a scan of all sessions.
func TestSlotsEndInBatches(t *testing.T) {
	t.Parallel()
	c := newClockedRoom(t, Settings{Rate: 10_000, MaxActive: 2000})
	ends := map[int64]bool{}
	for n := range 1000 {
		c.now = c.now.Add(time.Millisecond)
		c.Tick(c.now)
		first := c.admit(Entry{Tid: tid(n), Presented: n%2 == 0}, OutcomeAdmitted).Session
		s := c.refresh(n, first, PurposePresented).Session
		if ends[s.Free] = true; s.Free < s.Expires+5000+clockBound {
			t.Fatalf("the slot ends before the grace period: %+v", s)
		}
	}
	if len(ends) > 1000/serveEvery+1 {
		t.Errorf("the admissions of one second have %d distinct ends", len(ends))
	}
}

func TestBurstIsDelayedToTheRate(t *testing.T) {
	t.Parallel()
	c := newClockedRoom(t, Settings{Rate: 2})
	var last int64
	for n := range 5 {
		delay := c.admit(Entry{Tid: tid(n), Presented: true}, OutcomeAdmitted).DelayMs
		if n > 1 && delay != last+500 {
			t.Errorf("visitor %d is delayed by %d ms, the previous one by %d", n, delay, last)
		}
		last = delay
	}
	again := c.admit(Entry{Tid: tid(4), Presented: true}, OutcomeAdmitted)
	if _, ok, _, _ := c.Claim(c.now, Claim{Tid: tid(4), Rank: again.Session.Rank}); ok || again.DelayMs != last {
		t.Errorf("a second request is delayed by %d ms, the first by %d; a claim gets the pass: %v", again.DelayMs, last, ok)
	}
	c.admit(Entry{Tid: tid(5), Presented: true}, OutcomeQueue)
	c.restart()
	c.admit(Entry{Tid: tid(5), Presented: true}, OutcomeQueue)
}

func TestRegularFrontierMoveCoversDirectRanks(t *testing.T) {
	t.Parallel()
	c := newClockedRoom(t, Settings{Rate: 50_000, MaxActive: 10_000})
	c.log = nil
	var last uint64
	for n := range 5000 { // more than the sequence numbers of a millisecond
		rank := c.enter(n).Rank
		if rank <= last || !isDirect(rank) {
			t.Fatalf("rank %d after %d", rank, last)
		}
		last = rank
	}
	c.restart()
	c.run(SyncEvery)
	moves := 0
	for _, b := range c.log {
		for _, r := range b.Records {
			if r.Kind == KindFrontier {
				moves++
			}
		}
	}
	if d := c.Document(c.now); moves != 1 || d.Frontier[GroupMain] != last || d.Waiting != 0 {
		t.Errorf("%d moves to %d, want one to %d; %d wait", moves, d.Frontier[GroupMain], last, d.Waiting)
	}
	if rank := c.join(c.now, tid(5000), ClassArrival); rank <= last || isDirect(rank) {
		t.Errorf("a later place has rank %d, the last direct one is %d", rank, last)
	}
}

// A place that its edge reports only after a later direct admission is called by the rate, with a reserved slot.
func TestFrontierDoesNotSkipPlaceReportedLate(t *testing.T) {
	t.Parallel()
	c := newClockedRoom(t, Settings{MaxActive: 1})
	rank, err := c.edge.Join(c.now, tid(1), ClassArrival)
	if err != nil {
		t.Fatal(err)
	}
	c.now = c.now.Add(10 * time.Millisecond)
	c.enter(2)
	c.sync(c.now)
	c.run(time.Second)
	if v := c.edge.Look(c.now, rank); v.Standing != StandingQueued {
		t.Errorf("view in a full room = %+v, want queued", v)
	}
}

func TestDirectRankLapses(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		presented bool
		away      time.Duration
		lapsed    bool
	}{
		"confirmed, within one pass":   {true, 119 * time.Second, false},
		"confirmed, later":             {true, 120 * time.Second, true},
		"provisional, within one pass": {false, 89 * time.Second, false},
		"provisional, later":           {false, 90 * time.Second, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newClockedRoom(t, Settings{PassLife: time.Minute})
			rank := c.admit(Entry{Tid: tid(1), Presented: tt.presented}, OutcomeAdmitted).Session.Rank
			c.run(tt.away)
			c.restart()
			c.Pause(c.now, "test")
			other := c.join(c.now, tid(2), ClassArrival)
			c.Resume(c.now, "test")
			_, err := c.claim(1, rank)
			moved, _ := errors.AsType[*MovedError](err)
			if tt.lapsed && (moved == nil || !moved.Lapsed || moved.Rank <= other) || !tt.lapsed && err != nil {
				t.Errorf("the claim: %v; the other visitor has rank %d", err, other)
			}
		})
	}
}

func TestEarnedRankSurvivesDirectAdmission(t *testing.T) {
	t.Parallel()
	c := newClockedRoom(t, Settings{PassLife: time.Minute})
	rank := c.join(c.now, tid(1), ClassArrival)
	if _, err := c.claim(1, rank); err != nil {
		t.Fatal(err)
	}
	c.run(5 * time.Minute)
	if s := c.admit(Entry{Tid: tid(1), Rank: rank, Presented: true}, OutcomeAdmitted).Session; s.Rank != rank {
		t.Errorf("rank %d, want %d", s.Rank, rank)
	}
	c.run(5 * time.Minute)
	if s, err := c.claim(1, rank); err != nil || s.Rank != rank {
		t.Errorf("the later claim: %+v, %v", s, err)
	}
}

// Random direct admissions, joins and claims stay within slots and rate, and provisional passes within half of each.
func TestDirectAdmissionKeepsLimits(t *testing.T) {
	t.Parallel()
	for seed := range uint64(20) {
		rng := rand.New(rand.NewPCG(seed, 28))
		set := Settings{Rate: 1 + 20*rng.Float64(), MaxActive: 1 + rng.IntN(60), PassLife: 2 * time.Second,
			Grace: time.Second}
		c := newClockedRoom(t, set)
		var entered, provisional []int64
		for n := range 1500 {
			e := Entry{Tid: tid(n), Presented: rng.IntN(10) == 0}
			if rng.IntN(100) == 0 {
				_, _, _, _ = c.Claim(c.now, Claim{Tid: e.Tid, Rank: c.join(c.now, e.Tid, ClassArrival),
					Until: c.now.Add(time.Second)})
			} else if got, _ := c.Admit(c.now, e); got.Outcome == OutcomeAdmitted {
				if c.waiting(GroupMain) > 0 {
					t.Fatalf("seed %d: a newcomer overtook the queue", seed)
				}
				if entered = append(entered, c.now.UnixMilli()+got.DelayMs); !e.Presented {
					provisional = append(provisional, c.now.UnixMilli())
				}
			}
			c.now = c.now.Add(time.Duration(rng.IntN(25)) * time.Millisecond)
			for _, d := range c.Tick(c.now) {
				if d.Granted {
					entered = append(entered, c.now.UnixMilli())
				}
			}
			if len(c.state.Inside) > set.MaxActive || 2*c.state.provisional > set.MaxActive {
				t.Fatalf("seed %d: %d inside, %d provisional, of %d", seed, len(c.state.Inside), c.state.provisional,
					set.MaxActive)
			}
			if n%10 == 0 {
				c.sync(c.now)
			}
		}
		if len(entered) == 0 || exceeds(entered, set.Rate) || exceeds(provisional, set.Rate/2) {
			t.Errorf("seed %d: rate %v: entered at %v, provisional at %v", seed, set.Rate, entered, provisional)
		}
	}
}

// exceeds reports whether any five seconds have more events than the rate and the burst of a token bucket allow.
func exceeds(times []int64, rate float64) bool {
	for _, from := range times {
		n := 0.0
		for _, at := range times {
			if at >= from && at < from+5000 {
				n++
			}
		}
		if n > rate*(5+bucketSpan)+2 {
			return true
		}
	}
	return false
}
