package room

import (
	"crypto/ed25519"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"ticketrush/room/draw"
)

var start = time.Date(2026, 12, 1, 9, 0, 0, 0, time.UTC)

func tid(n int) (t Tid) {
	binary.BigEndian.PutUint64(t[:], uint64(n)+1)
	return t
}

var testKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

func TestFirstVisitorsEnterAtOnce(t *testing.T) {
	t.Parallel()
	r := newTestRoom(t, Settings{Rate: 10, MaxActive: 5})
	now := start.Add(time.Second)
	r.Tick(now)
	r.sync(now)
	rank, err := r.edge.Join(now, tid(1), ClassArrival)
	if err != nil {
		t.Fatal(err)
	}
	if again, _ := r.edge.Join(now, tid(1), ClassArrival); again != rank {
		t.Fatal("a second join gave another rank")
	}
	if v := r.edge.Look(now, rank); v.Standing != StandingQueued || v.Position != 1 || !r.edge.Urgent() {
		t.Errorf("view before the sync = %+v, want queued at position 1", v)
	}
	r.sync(now)
	if v := r.edge.Look(now, rank); v.Standing != StandingEligible || v.Position != 0 {
		t.Errorf("after: %+v", v)
	}
	if _, ok, waits, err := r.Claim(now, Claim{Tid: tid(1), Rank: rank, Until: now.Add(time.Second)}); ok || !waits ||
		err != nil {
		t.Fatalf("claim: %v %v %v", ok, waits, err)
	}
	d := r.Tick(now.Add(TickEvery))
	if len(d) != 1 || !d[0].Granted || d[0].Tid != tid(1) {
		t.Fatalf("decisions %+v", d)
	}
	s, ok, _, err := r.Claim(now.Add(time.Second), Claim{Tid: tid(1), Rank: rank})
	if !ok || err != nil || s != d[0].Session {
		t.Errorf("the second claim gave %+v, the first %+v", s, d[0].Session)
	}
	if err := r.checkPass(now.Add(time.Second), tid(1), s); err != nil {
		t.Errorf("the pass: %v", err)
	}
}

func TestFullRoomHasUnknownWait(t *testing.T) {
	t.Parallel()
	r := newTestRoom(t, Settings{Rate: 10, MaxActive: 1})
	now := start.Add(time.Second)
	r.Tick(now)
	first, second := r.join(now, tid(1), ClassArrival), r.join(now, tid(2), ClassArrival)
	if v := r.edge.Look(now, second); v.Standing != StandingQueued || v.Wait != 0 {
		t.Errorf("view with the only slot reserved = %+v, want queued with an unknown wait", v)
	}
	if _, _, waits, err := r.Claim(now, Claim{Tid: tid(1), Rank: first, Until: now.Add(time.Second)}); !waits ||
		err != nil {
		t.Fatalf("claim: %v %v", waits, err)
	}
	now = now.Add(TickEvery)
	r.Tick(now)
	r.sync(now)
	if v := r.edge.Look(now, second); v.Standing != StandingQueued || v.Position != 1 || v.Wait != 0 {
		t.Errorf("want an unknown wait while the room is full: %+v", v)
	}
}

func TestPassesRenewAndEnd(t *testing.T) {
	t.Parallel()
	set := Settings{Rate: 1000, MaxActive: 1, PassLife: time.Minute, Grace: 5 * time.Second, Overlap: 10 * time.Second,
		StayMax: 140 * time.Second}
	r := newTestRoom(t, set)
	now := start.Add(time.Second)
	enter := func(n int) bool {
		rank := r.join(now, tid(n), ClassArrival)
		r.Tick(now)
		r.Claim(now, Claim{Tid: tid(n), Rank: rank, Until: now})
		d := r.Tick(now)
		r.sync(now)
		return slices.ContainsFunc(d, func(d Decision) bool { return d.Granted && d.Tid == tid(n) })
	}
	if !enter(1) || enter(2) {
		t.Fatal("with one slot, want only the first visitor admitted")
	}
	first := r.state.Inside[tid(1)]
	now = now.Add(30 * time.Second)
	s, err := r.Renew(now, tid(1), Renewal{})
	if err != nil || s.Renewal != 1 || s.Expires != now.Add(time.Minute).UnixMilli() {
		t.Fatalf("renewed: %+v %v", s, err)
	}
	r.sync(now)
	if err := r.checkPass(now.Add(9*time.Second), tid(1), first); err != nil {
		t.Errorf("the old pass within the overlap: %v", err)
	}
	if err := r.checkPass(now.Add(10*time.Second), tid(1), first); !errors.Is(err, ErrOldPass) {
		t.Errorf("the old pass after the overlap: %v", err)
	}
	if err := r.checkPass(now.Add(10*time.Second), tid(1), s); err != nil {
		t.Errorf("the new pass: %v", err)
	}
	now = now.Add(59 * time.Second)
	if s, err = r.Renew(now, tid(1), Renewal{Renewal: 1}); err != nil ||
		s.Expires != start.Add(141*time.Second).UnixMilli() {
		t.Fatalf("renewal = %+v, %v, want it capped at StayMax", s, err)
	}
	now = now.Add(30 * time.Second)
	if _, err = r.Renew(now, tid(1), Renewal{Renewal: 2}); !errors.Is(err, ErrStay) {
		t.Errorf("renewal beyond StayMax = %v, want ErrStay", err)
	}
	now = start.Add(141 * time.Second)
	if err := r.checkPass(now, tid(1), s); !errors.Is(err, ErrNotInside) {
		t.Errorf("ended: %v", err)
	}
	if enter(2) {
		t.Error("the slot was reused during the grace period")
	}
	now = now.Add(5*time.Second + clockBound*time.Millisecond)
	if !enter(2) {
		t.Error("the slot was not reused after the grace period")
	}
}

// TestSlotIsFreedAfterAllEdgesAcknowledge uses a second edge that receives the void late.
func TestSlotIsFreedAfterAllEdgesAcknowledge(t *testing.T) {
	t.Parallel()
	r := newTestRoom(t, Settings{Rate: 1000, MaxActive: 1, PassLife: time.Hour, Grace: 5 * time.Second})
	now := start.Add(time.Second)
	other := NewEdge("b", 1, now)
	r.syncEdge(other, now, now)
	enter := func(n int) bool {
		rank := r.join(now, tid(n), ClassArrival)
		r.Tick(now)
		r.Claim(now, Claim{Tid: tid(n), Rank: rank, Until: now})
		d := r.Tick(now)
		r.sync(now)
		return slices.ContainsFunc(d, func(d Decision) bool { return d.Granted && d.Tid == tid(n) })
	}
	if !enter(1) {
		t.Fatal("the first visitor was not admitted")
	}
	s := r.state.Inside[tid(1)]
	r.syncEdge(other, now, now)
	if err := r.Leave(now, tid(1)); err != nil {
		t.Fatal(err)
	}
	r.sync(now)
	r.sync(now) // acknowledges the void
	now = now.Add(time.Minute)
	if other.Alive(now, tid(1), time.UnixMilli(s.Issued), time.UnixMilli(s.Expires)) != nil {
		t.Fatal("the other edge rejects the pass before it has received the void")
	}
	if enter(2) {
		t.Fatal("the slot was reused while an edge still accepts the old pass")
	}
	r.syncEdge(other, now, now)
	if err := other.Alive(now, tid(1), time.UnixMilli(s.Issued), time.UnixMilli(s.Expires)); !errors.Is(err, ErrOldPass) {
		t.Errorf("pass at the other edge after the void = %v, want ErrOldPass", err)
	}
	r.syncEdge(other, now, now)
	now = now.Add(5 * time.Second)
	if !enter(2) {
		t.Error("the slot was not reused after Leave and the grace period")
	}
	// An edge whose lease has expired accepts no passes, and no longer delays the release of slots.
	if err := r.Leave(now, tid(2)); err != nil {
		t.Fatal(err)
	}
	r.sync(now)
	r.sync(now)
	now = now.Add(edgeLease*time.Millisecond + time.Millisecond)
	if err := other.Alive(now, tid(2), now, now.Add(time.Hour)); !errors.Is(err, ErrAway) {
		t.Errorf("Alive on an edge with an expired lease = %v, want ErrAway", err)
	}
	r.sync(now)
	now = now.Add(5 * time.Second)
	if !enter(3) {
		t.Error("an edge with an expired lease blocks a slot")
	}
	r.Ban(now, now.Add(time.Hour), tid(3))
	if _, _, _, err := r.Claim(now.Add(time.Minute), Claim{Tid: tid(3), Rank: 1}); !errors.Is(err, ErrBanned) {
		t.Errorf("revoked: %v", err)
	}
	if _, _, _, err := r.Claim(now.Add(time.Hour), Claim{Tid: tid(3), Rank: 1}); err != nil {
		t.Errorf("after the ban: %v", err)
	}
}

// TestRateIsEnforced checks that, under continuous claims, admissions per second stay close to the rate and never
// exceed it by more than the burst.
func TestRateIsEnforced(t *testing.T) {
	t.Parallel()
	const rate, visitors = 40.0, 2000
	r := newTestRoom(t, Settings{Rate: rate, MaxActive: 10_000})
	now := start
	ranks := make([]uint64, visitors)
	for i := range ranks {
		ranks[i], _ = r.edge.Join(now, tid(i), ClassArrival)
	}
	r.sync(now)
	inside, granted := map[Tid]bool{}, []time.Time{}
	for range 4 * 30 {
		now = now.Add(openEvery * time.Millisecond)
		for i, rank := range ranks {
			if i%4 != 0 && !inside[tid(i)] { // every fourth visitor has abandoned the queue
				r.Claim(now, Claim{Tid: tid(i), Rank: rank, Until: now.Add(time.Second)})
			}
		}
		for _, d := range r.Tick(now) {
			if d.Granted {
				inside[d.Tid] = true
				granted = append(granted, now)
			}
		}
		r.store(now)
	}
	for i, from := range granted {
		n := 0
		for _, at := range granted[i:] {
			if at.Sub(from) < time.Second {
				n++
			}
		}
		if float64(n) > rate+rate/2 {
			t.Fatalf("%d passes within a second", n)
		}
	}
	if n := len(granted); float64(n) < 0.85*rate*30 || float64(n) > rate*30+rate/2 {
		t.Errorf("%d passes in 30 s at %v a second", n, rate)
	}
}

// TestSlowLaneIsNotStarved checks the slow lane's share while both groups have waiting visitors.
func TestSlowLaneIsNotStarved(t *testing.T) {
	t.Parallel()
	r := newTestRoom(t, Settings{Rate: 40, MaxActive: 100_000, SlowShare: 0.1})
	now := start
	got := [groups]int{}
	ranks := map[int]uint64{}
	for i := range 4 * 20 {
		now = now.Add(openEvery * time.Millisecond)
		for j := range 20 {
			n := i*20 + j
			class := ClassArrival
			if j%2 == 0 {
				class = ClassSlow
			}
			ranks[n], _ = r.edge.Join(now, tid(n), class)
		}
		r.sync(now)
		for n := range (i + 1) * 20 {
			r.Claim(now, Claim{Tid: tid(n), Rank: ranks[n], Until: now.Add(time.Second)})
		}
		for _, d := range r.Tick(now) {
			if d.Granted {
				got[groupOf(d.Session.Rank)]++
			}
		}
	}
	share := float64(got[GroupSlow]) / float64(got[GroupMain]+got[GroupSlow])
	if math.Abs(share-0.1) > 0.03 {
		t.Errorf("the slow lane had %.3f of the passes (%v)", share, got)
	}
}

func TestLimitOverridesSurviveUnchangedReload(t *testing.T) {
	t.Parallel()
	r := newTestRoom(t, Settings{Rate: 10, MaxActive: 100})
	if err := r.SetLimits(start, Limits{Rate: 25}, "ops"); err != nil {
		t.Fatal(err)
	}
	r.Configure(Settings{Rate: 10, MaxActive: 200})
	if got := r.state.Limits; got != (Limits{25, 200}) {
		t.Errorf("after a reload that changed max_active: %+v", got)
	}
	r.Configure(Settings{Rate: 11, MaxActive: 200})
	if got := r.state.Limits; got != (Limits{11, 200}) {
		t.Errorf("after a reload that changed the rate: %+v", got)
	}
	if err := r.SetLimits(start, Limits{Rate: -1}, "ops"); err == nil {
		t.Error("SetLimits accepted a negative rate")
	}
}

func TestInvalidSettings(t *testing.T) {
	t.Parallel()
	for name, set := range map[string]Settings{
		"rate": {Rate: -1}, "max_active": {MaxActive: -1}, "pass": {PassLife: time.Millisecond},
		"auto": {Auto: true, RateMin: 5, RateMax: 1},
		"ends": {OpensAt: start, EndsAt: start}, "grace": {Grace: -1}, "slow": {SlowShare: 0.9},
		"stay":                 {StayMax: time.Second},
		"latency without auto": {Latency: time.Second}, "latency": {Auto: true, RateMin: 1, RateMax: 2, Latency: time.Hour},
		"beacon": {Beacon: strings.Repeat("x", 201)}, "beacon of drand": {Beacon: draw.QuicknetSource},
		"every alone":         {Every: time.Hour},
		"every without lobby": {Every: time.Hour, OpensAt: start, EndsAt: start.Add(time.Minute)},
		"every without end":   {Every: time.Hour, OpensAt: start, Lobby: time.Minute},
		"every too short": {Every: time.Hour, OpensAt: start, Lobby: 10 * time.Minute,
			EndsAt: start.Add(51 * time.Minute)},
		"every of a second": {Every: time.Second, OpensAt: start, Lobby: time.Minute, EndsAt: start.Add(time.Minute)},
	} {
		if _, err := New(set, start); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

func TestRestoreRejectsCorruptJournal(t *testing.T) {
	t.Parallel()
	r := newTestRoom(t, Settings{})
	r.store(start)
	snap, err := r.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	for name, b := range map[string]Batch{
		"gap": {Seq: snap.Seq + 2}, "unknown kind": {Seq: snap.Seq + 1, Records: []Record{{Kind: "x"}}},
		"no tid":        {Seq: snap.Seq + 1, Records: []Record{{Kind: KindGrant}}},
		"frontier back": {Seq: snap.Seq + 1, Records: []Record{{Kind: KindFrontier, Frontier: &[groups]uint64{}}}},
	} {
		if _, err := Restore(Settings{}, snap, []Batch{b}, start); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

// TestRestoreReplaysFirstBan replays a ban onto a snapshot that has none.
func TestRestoreReplaysFirstBan(t *testing.T) {
	t.Parallel()
	r := newTestRoom(t, Settings{})
	r.store(start)
	snap, err := r.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	r.Ban(start, start.Add(time.Hour), tid(1))
	r.store(start)
	again, err := Restore(Settings{}, throughJSON(t, snap), throughJSON(t, r.log), start)
	if err != nil {
		t.Fatal(err)
	}
	if _, _, _, err := again.Claim(start, Claim{Tid: tid(1), Rank: 1}); !errors.Is(err, ErrBanned) {
		t.Errorf("claim by a banned visitor = %v, want ErrBanned", err)
	}
}

// TestEdgeResendsJoinsLostByOwner restores an owner from before a join. The edge must resend it, and it must count
// once.
func TestEdgeResendsJoinsLostByOwner(t *testing.T) {
	t.Parallel()
	r := newTestRoom(t, Settings{Rate: 100})
	snap, err := r.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	now := start.Add(time.Second)
	rank := r.join(now, tid(1), ClassArrival)
	r.join(now, tid(2), ClassArrival)
	if r.Room, err = Restore(Settings{Rate: 100}, snap, nil, now); err != nil {
		t.Fatal(err)
	}
	if late := r.join(now, tid(3), ClassArrival); late <= rank {
		t.Errorf("rank %d after %d", late, rank)
	}
	r.sync(now)
	if d := r.Document(now); d.Joined != 3 {
		t.Errorf("Joined = %d, want 3", d.Joined)
	}
	now = now.Add(openEvery * time.Millisecond)
	r.Tick(now)
	r.sync(now)
	if v := r.edge.Look(now, rank); v.Standing != StandingEligible {
		t.Errorf("%+v", v)
	}
}

// TestUnreportedPlaceIsAdmittedAfterCrash crashes the edge and the owner together, just after a join.
func TestUnreportedPlaceIsAdmittedAfterCrash(t *testing.T) {
	t.Parallel()
	r := newTestRoom(t, Settings{Rate: 100})
	snap, err := r.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	now := start.Add(time.Second)
	rank := r.join(now, tid(1), ClassArrival)
	if r.Room, err = Restore(Settings{Rate: 100}, snap, nil, now); err != nil {
		t.Fatal(err)
	}
	now = now.Add(edgeReplaceAfter * time.Millisecond)
	r.edge = NewEdge("a", 2, now)
	r.sync(now)
	r.Claim(now, Claim{Tid: tid(1), Rank: rank})
	now = now.Add(openEvery * time.Millisecond)
	r.Tick(now)
	r.sync(now)
	if v := r.edge.Look(now, rank); v.Standing != StandingEligible {
		t.Errorf("%+v", v)
	}
}

func TestNewEditionResetsQueue(t *testing.T) {
	t.Parallel()
	r := newTestRoom(t, Settings{Rate: 100})
	now := start.Add(time.Second)
	rank := r.join(now, tid(1), ClassArrival)
	r.Tick(now)
	r.Claim(now, Claim{Tid: tid(1), Rank: rank, Until: now})
	r.Tick(now)
	r.NewEdition(now, "test")
	if _, err := r.Renew(now, tid(1), Renewal{}); !errors.Is(err, ErrNotInside) {
		t.Errorf("a pass of the old edition: %v", err)
	}
	r.sync(now)
	if d := r.Document(now); d.Edition != 2 || d.Joined != 0 || d.Inside != 0 || d.Frontier[GroupMain] != 0 {
		t.Errorf("%+v", d)
	}
}

func TestRoomMatchesModel(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) { rt.Repeat(newRoomModel(rt).actions()) })
}
