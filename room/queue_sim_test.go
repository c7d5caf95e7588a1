package room

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"ticketrush/internal/testkit"
)

// queueSim drives a Room and its Edge in simulated time with visitors who poll, claim and back off as the page does.
type queueSim struct {
	*testRoom
	rng      *rand.Rand
	now      time.Time
	visitors []*simVisitor
	offline  bool                 // no request reaches the edge
	stay     func() time.Duration // nil: passes are never released
	party    func() int64         // tickets that a visitor wants; nil: stock is unknown
	tickets  int64
}

type simVisitor struct {
	tid                     Tid
	rank                    uint64
	noShow, unsettled, done bool // unsettled: stamped but not counted yet
	failures                int
	next, entered           time.Time
	polls                   []simPoll
	bought                  int64
	claiming, leaving       bool
}

type simPoll struct {
	at time.Time
	View
}

func newQueueSim(t *testing.T, seed uint64, set Settings) *queueSim {
	t.Helper()
	testkit.SkipIfShort(t, "simulates minutes of a queue")
	return &queueSim{testRoom: newTestRoom(t, set), rng: rand.New(rand.NewPCG(seed, 1)), now: start}
}

// eachSeed runs a scenario with several seeds.
func eachSeed(t *testing.T, run func(t *testing.T, seed uint64)) {
	t.Helper()
	for seed := range uint64(5) {
		t.Run(string(rune('1'+seed)), func(t *testing.T) {
			t.Parallel()
			run(t, seed+1)
		})
	}
}

func (s *queueSim) between(low, high time.Duration) time.Duration {
	return low + time.Duration(s.rng.Int64N(int64(high-low)))
}

// arrive adds n visitors, 100 a second. With a settle time, their places count only after it.
func (s *queueSim) arrive(n int, noShows float64, settle time.Duration) {
	for i := range n {
		v := &simVisitor{tid: tid(len(s.visitors)), noShow: s.rng.Float64() < noShows, unsettled: settle > 0}
		var err error
		if v.unsettled {
			v.rank, _, err = s.edge.Stamp(s.now, v.tid, ClassArrival)
		} else {
			v.rank, err = s.edge.Join(s.now, v.tid, ClassArrival)
		}
		if err != nil {
			s.t.Fatal(err)
		}
		v.next = s.now.Add(settle + s.between(0, time.Second))
		s.visitors = append(s.visitors, v)
		if i%5 == 4 {
			s.run(50 * time.Millisecond)
		}
	}
}

func (s *queueSim) run(d time.Duration) {
	for end := s.now.Add(d); s.now.Before(end); {
		s.now = s.now.Add(TickEvery)
		if s.party != nil {
			s.Supply(&Supply{Left: s.tickets, SoldOut: s.tickets == 0})
		}
		if s.now.UnixMilli()%openEvery == 0 {
			s.sync(s.now)
		}
		for _, v := range s.visitors {
			if !v.noShow && !v.done && !v.claiming && !s.now.Before(v.next) {
				s.act(v)
			}
		}
		for _, d := range s.Tick(s.now) {
			s.decide(s.visitors[slices.IndexFunc(s.visitors, func(v *simVisitor) bool { return v.tid == d.Tid })], d)
		}
		store(s.Room, s.now)
	}
}

func (s *queueSim) act(v *simVisitor) {
	var err error
	switch {
	case v.leaving:
		v.done, err = true, s.Leave(s.now, v.tid)
	case s.offline:
		v.failures++
		s.pollAfter(v, time.Second<<v.failures)
	case v.unsettled:
		v.unsettled = false
		_, err = s.edge.Settle(s.now, v.tid, v.rank, false)
	default:
		view := s.edge.Look(s.now, v.rank)
		v.polls = append(v.polls, simPoll{s.now, view})
		s.pollAfter(v, view.NextPoll)
		if view.Standing == StandingEligible {
			claim := Claim{Tid: v.tid, Rank: v.rank, Until: s.now.Add(1500 * time.Millisecond)}
			_, _, v.claiming, err = s.Claim(s.now, claim)
		}
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *queueSim) pollAfter(v *simVisitor, d time.Duration) {
	v.next = s.now.Add(s.between(d*3/4, d*5/4))
}

func (s *queueSim) decide(v *simVisitor, d Decision) {
	if v.claiming = false; !d.Granted {
		s.pollAfter(v, pollEligible)
		return
	}
	v.entered, v.done = s.now, s.stay == nil
	if s.stay != nil {
		v.leaving, v.next = true, s.now.Add(s.stay())
	}
	if s.party != nil {
		v.bought = min(s.tickets, s.party())
		s.tickets -= v.bought
	}
}

func median(values []float64) float64 {
	slices.Sort(values)
	return values[len(values)/2]
}
