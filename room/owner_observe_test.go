package room

import (
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"ticketrush/room/draw"
)

// observed records the calls of an Observer.
type observed struct {
	admitted          [ViaReturn + 1]int
	waits             [groups][]time.Duration
	left, expired     []time.Duration
	called, abandoned uint64
}

func (o *observed) Admitted(via Via)        { o.admitted[via]++ }
func (o *observed) Called(places uint64)    { o.called += places }
func (o *observed) Abandoned(places uint64) { o.abandoned += places }

func (o *observed) Waited(g Group, wait time.Duration) {
	o.waits[g] = append(o.waits[g], wait.Round(10*time.Millisecond)) // a rank may borrow the next millisecond
}

func (o *observed) Stayed(stay time.Duration, left bool) {
	if left {
		o.left = append(o.left, stay)
	} else {
		o.expired = append(o.expired, stay)
	}
}

// observedRoom is a room with an observer and a simulated clock.
type observedRoom struct {
	*testRoom
	got observed
	now time.Time
}

func newObservedRoom(t *testing.T, set Settings) *observedRoom {
	t.Helper()
	r := &observedRoom{testRoom: newTestRoom(t, set), now: start}
	r.Observer = &r.got
	r.run(time.Second)
	return r
}

// run advances the clock, with a tick and a sync at each move of the frontier.
func (r *observedRoom) run(d time.Duration) {
	for end := r.now.Add(d); r.now.Before(end); {
		r.now = r.now.Add(openEvery * time.Millisecond)
		r.Tick(r.now)
		r.sync(r.now)
	}
}

// enter claims a pass, which the room must grant immediately.
func (r *observedRoom) enter(n int, rank uint64) {
	r.t.Helper()
	_, _, _, err := r.Claim(r.now, Claim{Tid: tid(n), Rank: rank, Until: r.now.Add(time.Second)})
	if d := r.Tick(r.now); err != nil || len(d) != 1 || !d[0].Granted {
		r.t.Fatalf("claim of visitor %d: decisions %+v, error %v", n, d, err)
	}
}

func (r *observedRoom) expect(want observed) {
	r.t.Helper()
	if !reflect.DeepEqual(r.got, want) {
		r.t.Fatalf("observed %+v, want %+v", r.got, want)
	}
}

func seconds(list ...time.Duration) []time.Duration {
	for i := range list {
		list[i] *= time.Second
	}
	return list
}

func TestObserverFollowsVisits(t *testing.T) {
	t.Parallel()
	r := newObservedRoom(t, Settings{Rate: 100, MaxActive: 10, PassLife: time.Minute, Grace: time.Second})
	first, slow := r.join(r.now, tid(1), ClassArrival), r.join(r.now, tid(2), ClassSlow)
	r.join(r.now, tid(3), ClassArrival) // never claims
	r.run(4 * time.Second)
	r.enter(1, first)
	r.run(3 * time.Second)
	r.enter(2, slow)
	if _, err := r.Renew(r.now, tid(1), Renewal{}); err != nil {
		t.Fatal(err)
	}
	r.run(10 * time.Second)
	if err := r.Leave(r.now, tid(2)); err != nil {
		t.Fatal(err)
	}
	r.run(10 * time.Second)
	want := observed{called: 3, left: seconds(10), waits: [groups][]time.Duration{seconds(4), seconds(7)}}
	want.admitted[ViaQueue] = 2
	r.expect(want)

	r.run(2 * time.Minute)
	r.enter(1, first) // a return adds no wait
	want.abandoned, want.expired, want.admitted[ViaReturn] = 1, seconds(63), 1
	r.expect(want)
}

func TestObserverCountsLobbyWaitFromOpening(t *testing.T) {
	t.Parallel()
	opens := start.Add(time.Minute)
	r := newObservedRoom(t, Settings{Rate: 100, OpensAt: opens})
	r.Commit(draw.Secret{1})
	r.join(r.now, tid(1), ClassArrival)
	r.run(opens.Sub(r.now))
	drawn, ok := r.runDraw(r.now)
	if !ok {
		t.Fatal("the draw did not start")
	}
	r.run(5 * time.Second)
	r.enter(1, draw.NewRanker(drawn.Seed()).Rank(tid(1)))
	r.expect(observed{called: 1, admitted: [...]int{ViaQueue: 1, ViaReturn: 0},
		waits: [groups][]time.Duration{seconds(5)}})
}

func TestObserverCountsDirectAdmissions(t *testing.T) {
	t.Parallel()
	r := newObservedRoom(t, Settings{Rate: 100, MaxActive: 10, PassLife: time.Minute, Grace: 10 * time.Second})
	admit := func(e Entry) {
		if got, err := r.Admit(r.now, e); err != nil || got.Outcome != OutcomeAdmitted {
			t.Fatalf("Admit = %+v, %v", got, err)
		}
	}
	admit(Entry{Tid: tid(1), Presented: true})
	admit(Entry{Tid: tid(1), Presented: true}) // the same session
	admit(Entry{Tid: tid(2)})                  // provisional, so its stay does not count
	r.run(65 * time.Second)
	admit(Entry{Tid: tid(1), Presented: true}) // reuses the slot of the expired pass
	r.run(2 * time.Minute)
	r.expect(observed{admitted: [...]int{ViaDirect: 3, ViaReturn: 0}, expired: seconds(60, 60)})
}

func TestObserverCountsPlacesThatAreReportedLate(t *testing.T) {
	t.Parallel()
	r := newObservedRoom(t, Settings{Rate: 100, MaxActive: 10})
	other := NewEdge("b", 1, start)
	r.syncEdge(other, r.now, r.now)
	r.syncEdge(other, r.now, r.now)
	if _, err := other.Join(r.now, tid(1), ClassArrival); err != nil {
		t.Fatal(err)
	}
	r.run(time.Second)
	r.join(r.now, tid(2), ClassArrival) // moves the frontier past the other edge's place
	for range 2 {
		r.syncEdge(other, r.now, r.now)
		r.expect(observed{called: 2})
	}
	r.run(time.Minute)
	r.expect(observed{called: 2, abandoned: 2})
}

func TestRequeuedVisitorHasNotAbandoned(t *testing.T) {
	t.Parallel()
	r := newObservedRoom(t, Settings{Rate: 100, MaxActive: 10, PassLife: time.Minute})
	for range 2 {
		rank := r.join(r.now, tid(1), ClassArrival)
		r.run(2 * time.Second)
		r.enter(1, rank)
		r.run(2 * time.Minute)
		r.edge.joins = newFIFOCache[recentJoin](1) // the next join gets a new rank
	}
	r.expect(observed{called: 2, admitted: [...]int{ViaQueue: 2, ViaReturn: 0}, expired: seconds(60, 60),
		waits: [groups][]time.Duration{seconds(2, 2)}})
}

// TestAbandonmentOfACrowd has bursts of arrivals, and too many of them for an exact rank histogram.
func TestAbandonmentOfACrowd(t *testing.T) {
	t.Parallel()
	r := newObservedRoom(t, Settings{Rate: 20, MaxActive: 10_000})
	const places, abandoned = 3000, 150
	ranks := make([]uint64, places)
	r.Pause(r.now, "")
	random := rand.New(rand.NewPCG(1, 2))
	for i := range ranks {
		r.now = r.now.Add(time.Duration(random.ExpFloat64() * random.ExpFloat64() * float64(20*time.Millisecond)))
		ranks[i], _ = r.edge.Join(r.now, tid(i), ClassArrival)
	}
	r.run(time.Second)
	r.Resume(r.now, "")
	for next := 0; next < places; {
		r.run(time.Second)
		for ; next < places && ranks[next] <= r.state.Frontier[GroupMain]; next++ {
			if next%(places/abandoned) != 1 {
				r.Claim(r.now, Claim{Tid: tid(next), Rank: ranks[next], Until: r.now.Add(time.Minute)})
			}
		}
	}
	r.run(time.Minute)
	if got := r.got; got.called != places || got.admitted[ViaQueue] != places-abandoned ||
		got.abandoned < abandoned || got.abandoned > abandoned+2 {
		t.Errorf("observed %d called, %d admitted and %d abandoned, want %d places with %d abandoned",
			got.called, got.admitted[ViaQueue], got.abandoned, places, abandoned)
	}
}

func TestNewOwnerDoesNotRepeatObservations(t *testing.T) {
	t.Parallel()
	set := Settings{Rate: 100, MaxActive: 10, PassLife: time.Minute}
	r := newObservedRoom(t, set)
	for n := range 2 {
		rank := r.join(r.now, tid(n), ClassArrival)
		r.run(time.Second)
		r.enter(n, rank)
		r.run(50 * time.Second)
	}
	next, err := Restore(set, newState(start.UnixMilli()), r.log, r.now)
	if err != nil {
		t.Fatal(err)
	}
	r.Room, next.Observer = next, &r.got
	r.run(time.Minute)
	r.expect(observed{called: 2, admitted: [...]int{ViaQueue: 2, ViaReturn: 0}, expired: seconds(60, 60),
		waits: [groups][]time.Duration{seconds(1, 1)}})
}
