package room

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

// newCrowdedRoom returns a room whose queue is too long to drain during a test.
func newCrowdedRoom(t testing.TB, set Settings, visitors int) *testRoom {
	t.Helper()
	r := newTestRoom(t, set)
	for i := range visitors {
		if _, err := r.edge.Join(start, tid(i), ClassArrival); err != nil {
			t.Fatal(err)
		}
	}
	r.sync(start)
	return r
}

func TestAutomaticRate(t *testing.T) {
	t.Parallel()
	r := newCrowdedRoom(t, Settings{Auto: true, RateMin: 10, RateMax: 70, MaxActive: 3}, 5000)
	now := start
	run := func(seconds int, pressure float64) float64 {
		for range 4 * seconds {
			now = now.Add(openEvery * time.Millisecond)
			r.edge.Feel(pressure)
			r.sync(now)
			r.Tick(now)
		}
		return r.rate()
	}
	if got := run(120, 0.2); got != 70 {
		t.Errorf("rate without pressure = %v, want 70", got)
	}
	if got := run(3, 0.95); got >= 70 {
		t.Errorf("rate under pressure = %v, want less than 70", got)
	}
	if got := run(60, 0.95); got != 10 {
		t.Errorf("rate under sustained pressure = %v, want 10", got)
	}
}

// TestAutoRateFollowsLatency checks, for random reports and arrivals, that the rate falls whenever latency exceeds the
// target, rises only while visitors wait, and stays within its bounds.
func TestAutoRateFollowsLatency(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		const low, high = 5, 50
		target := time.Duration(rapid.IntRange(1, 2000).Draw(t, "target")) * time.Millisecond
		room, err := New(Settings{Auto: true, RateMin: low, RateMax: high, Latency: target, MaxActive: 2}, start)
		if err != nil {
			t.Fatal(err)
		}
		r := &testRoom{Room: room, edge: NewEdge("a", 1, start), t: t}
		r.sync(start)
		now, joined := start, 0
		for range rapid.IntRange(1, 40).Draw(t, "steps") {
			if rapid.Bool().Draw(t, "join") {
				r.join(now, tid(joined), ClassArrival)
				joined++
			}
			p99 := time.Duration(rapid.IntRange(0, 4000).Draw(t, "p99")) * time.Millisecond
			r.edge.Answered(p99)
			r.sync(now)
			r.edge.Answered(0)
			before, due, demand := r.rate(), r.auto.rate > 0 && now.UnixMilli() >= r.auto.next, r.hasDemand()
			r.Tick(now)
			r.store(now)
			after := r.rate()
			switch slow := p99 > target; {
			case after < low || after > high:
				t.Fatalf("rate = %v, want %d to %d", after, low, high)
			case !due:
			case slow && !(after < before || before == low):
				t.Fatalf("latency %v, target %v: the rate went from %v to %v", p99, target, before, after)
			case !slow && after < before, after > before && !demand:
				t.Fatalf("latency %v, target %v, demand %v: the rate went from %v to %v", p99,
					target, demand, before, after)
			case !slow && demand && after <= before && before < high:
				t.Fatalf("visitors are waiting, but the rate stays at %v", before)
			}
			now = now.Add(time.Duration(rapid.SampledFrom([]int{1000, 2000}).Draw(t, "ms")) * time.Millisecond)
			if r.auto.next > now.UnixMilli() {
				now = time.UnixMilli(r.auto.next)
			}
		}
	})
}

func TestInvalidLatencyReportIsRejected(t *testing.T) {
	t.Parallel()
	r := newTestRoom(t, Settings{})
	for _, ms := range []float64{-1, p99Max + 1} {
		p := r.edge.Report(start)
		p.P99Ms = ms
		if err := r.Sync(start, &p); err == nil {
			t.Errorf("a latency of %v ms was accepted", ms)
		}
	}
}

// Tickets must sell out promptly even if buyers keep their passes, as in a shop that never releases them.
func TestUnsoldTicketsCallMoreVisitors(t *testing.T) {
	t.Parallel()
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newQueueSim(t, seed, Settings{Rate: 5})
		s.tickets, s.party = 300, func() int64 { return 2 }
		s.arrive(250, 0, 0)
		for s.tickets > 0 && s.now.Sub(start) < 11*time.Minute {
			s.run(time.Second)
		}
		took := s.now.Sub(start)
		t.Logf("sold out after %v", took)
		if took > 80*time.Second {
			t.Error("want at most 80 s: 30 s of sales, 30 s without a sale, and the poll intervals")
		}
		s.run(10 * time.Second)
		waiting := s.waiting(GroupMain)
		if s.run(2 * time.Minute); waiting == 0 || s.waiting(GroupMain) != waiting {
			t.Errorf("%d waited when it sold out, and %d two minutes later", waiting, s.waiting(GroupMain))
		}
	})
}

func TestUnwantedTicketDoesNotEmptyTheQueue(t *testing.T) {
	t.Parallel()
	s := newQueueSim(t, 1, Settings{Rate: 5})
	s.tickets, s.party = 1, func() int64 { return 0 }
	s.arrive(200, 0, 0)
	s.run(2 * time.Minute)
	if n := s.state.Granted; n <= demandPerTicket || n > 5*demandPerTicket {
		t.Errorf("admitted %d in two minutes, want about %d every 30 s", n, demandPerTicket)
	}
}

func TestShortageWarningComesEarly(t *testing.T) {
	t.Parallel()
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newQueueSim(t, seed, Settings{Rate: 1})
		s.tickets, s.party = 300, func() int64 { return 1 + s.rng.Int64N(4) }
		s.arrive(400, 0.3, 0)
		s.run(start.Add(30 * time.Second).Sub(s.now))
		warned, d := map[*simVisitor]bool{}, s.edge.Document()
		for _, v := range s.visitors {
			warned[v] = float64(s.edge.position(v.rank)-1)*max(1, d.TicketsPerPlace) > float64(d.Stock.Left)
		}
		s.run(4 * time.Minute)
		var empty, early, buyers, falseAlarms int
		for _, v := range s.visitors {
			switch {
			case v.bought > 0:
				if buyers++; warned[v] {
					falseAlarms++
				}
			case !v.noShow:
				if empty++; warned[v] {
					early++
				}
			}
		}
		t.Logf("warned after 30 s: %d of %d who got nothing, %d of %d buyers", early, empty, falseAlarms, buyers)
		if s.tickets > 0 || early < empty*8/10 || falseAlarms > buyers/5 {
			t.Error("want a sellout, at least 80 % of those who got nothing, and at most 20 % of the buyers")
		}
	})
}
