package botfilter

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"testing"
	"time"
)

// simLobbyLength is a lobby of two minutes, which closes five seconds before the opening.
const simLobbyLength = 115 * time.Second

// filterSim applies the filter as the edges of one room do, on a simulated clock.
type filterSim struct {
	edges       []*Networks
	now, closes time.Time
	tids        uint64
	drawn       map[[16]byte]bool
}

// storedToken is the token that a client stores for a place. Presenting a copy of it is a replay.
type storedToken struct {
	tid     [16]byte
	pending Pending
}

func newFilterSim(edges int) *filterSim {
	l := &filterSim{now: opening, closes: opening.Add(simLobbyLength), drawn: map[[16]byte]bool{}}
	for range edges {
		l.edges = append(l.edges, NewNetworks([]byte("key")))
	}
	return l
}

func (l *filterSim) newToken() storedToken {
	l.tids++
	t := storedToken{pending: Pending{Since: l.now}}
	binary.BigEndian.PutUint64(t.tid[:], l.tids)
	return t
}

// present sends a token to an edge, and updates it from the response.
func (l *filterSim) present(t *storedToken, addr netip.Addr, edge int, solved bool) Verdict {
	n := l.edges[edge%len(l.edges)]
	f := Facts{Used: n.Used(l.now, addr), Solved: solved}
	b := Booking{Address: addr, Tid: t.tid, Free: FreePlaces, Edges: len(l.edges), Deadline: l.closes}
	n.Schedule(l.now, b, &t.pending, &f)
	v := Decide(f, Limits{Free: FreePlaces})
	if !v.Open {
		n.Add(l.now, addr)
		l.drawn[t.tid] = true
	}
	return v
}

// run calls step for each second until the lobby closes.
func (l *filterSim) run(step func(second int)) {
	for second := 0; l.now.Before(l.closes); second++ {
		step(second)
		l.now = l.now.Add(time.Second)
	}
}

// stuffingPlan is one client's strategy for getting many places. Its solver takes no time.
type stuffingPlan struct {
	burst, perSecond int  // new places in the first second, and in each later one
	solves           bool // presents a solution with each request
	replays          bool // presents stale copies of tokens, and nonces without tokens, at every edge
	primes           bool // has taken a place almost an hour before the lobby
	moves            bool // presents its tokens from a second address
	ipv6             bool // uses another address of its /64 for each request
}

// run executes the plan and returns the number of places that it gets into the draw.
func (s stuffingPlan) run(edges int) int {
	l := newFilterSim(edges)
	requests := 0
	from := func(second bool) netip.Addr {
		switch requests++; {
		case second:
			return netip.MustParseAddr("198.51.100.9")
		case s.ipv6:
			return netip.MustParseAddr(fmt.Sprintf("2001:db8:1:2::%x:%x", requests>>16, requests&0xffff))
		}
		return netip.MustParseAddr("203.0.113.7")
	}
	if s.primes {
		l.now = opening.Add(-time.Hour + 50*time.Second)
		for edge := range edges {
			l.present(new(l.newToken()), from(false), edge, false)
		}
		l.now, l.drawn = opening, map[[16]byte]bool{}
	}
	var tokens []storedToken
	l.run(func(second int) {
		joins := s.perSecond
		if second == 0 {
			joins = s.burst
		}
		for range joins {
			t := l.newToken()
			l.present(&t, from(false), len(tokens), false)
			tokens = append(tokens, t)
		}
		for i := range tokens {
			if l.drawn[tokens[i].tid] {
				continue
			}
			if s.replays {
				l.present(new(tokens[i]), from(false), i+second, s.solves)
				l.present(&storedToken{tid: tokens[i].tid, pending: Pending{Since: l.now}}, from(false), i+second+1, s.solves)
			}
			l.present(&tokens[i], from(s.moves), i, s.solves)
		}
	})
	return len(l.drawn)
}

func TestOneAddressGetsAtMost150OfTheFirst1000Places(t *testing.T) {
	t.Parallel()
	for name, s := range map[string]stuffingPlan{
		"waits in parallel":  {burst: 400},
		"waits in a stream":  {burst: 5, perSecond: 5},
		"solves in parallel": {burst: 400, solves: true},
		"solves in a stream": {burst: 5, perSecond: 5, solves: true},
		"replays":            {burst: 300, perSecond: 1, solves: true, replays: true},
		"starts early":       {burst: 200, perSecond: 3, solves: true, primes: true},
		"rotates in a /64":   {burst: 400, solves: true, ipv6: true},
		"settles elsewhere":  {burst: 400, solves: true, moves: true},
	} {
		for _, edges := range []int{1, 2, 3, 8} {
			if s.moves && edges > 3 {
				continue // two addresses have two allowances
			}
			places := s.run(edges)
			first := 0
			for _, lot := range rand.New(rand.NewPCG(1, 2)).Perm(1000 + places)[:1000] {
				if lot < places {
					first++
				}
			}
			t.Logf("%s, %d edges: %d places, %d of the first 1,000", name, edges, places, first)
			if first > 150 || places < FreePlaces {
				t.Errorf("%s, %d edges: %d places, %d of the first 1,000", name, edges, places, first)
			}
		}
	}
}

func TestFansSpreadOverANetworkWaitNoLonger(t *testing.T) {
	t.Parallel()
	for _, edges := range []int{1, 2, 8} {
		l, rng := newFilterSim(edges), rand.New(rand.NewPCG(3, 4))
		type fan struct {
			storedToken
			host    byte
			returns time.Time
		}
		var fans []fan
		// The load balancer sends each address to one edge, which is the worst case.
		visit := func(f *fan) Verdict {
			return l.present(&f.storedToken, netip.AddrFrom4([4]byte{192, 0, 2, f.host}), int(f.host), false)
		}
		l.run(func(second int) {
			for i := range fans {
				if f := &fans[i]; !l.drawn[f.tid] && !l.now.Before(f.returns) && visit(f).Open {
					t.Fatalf("%d edges: a place is still unsettled after the announced wait", edges)
				}
			}
			for len(fans) < min(2000, 40*(second+1)) {
				f := fan{storedToken: l.newToken(), host: byte(1 + rng.IntN(254))}
				v := visit(&f)
				if edges <= 2 && v.Wait > Patience {
					t.Fatalf("%d edges: a fan waits %v", edges, v.Wait)
				}
				f.returns = l.now.Add(v.Wait)
				fans = append(fans, f)
			}
		})
		if len(l.drawn) != 2000 {
			t.Errorf("%d edges: %d of 2,000 fans are in the draw", edges, len(l.drawn))
		}
	}
}

func TestEachFurtherPlaceOfAnAddressTakesLonger(t *testing.T) {
	t.Parallel()
	l, addr := newFilterSim(1), netip.MustParseAddr("192.0.2.1")
	l.closes = time.Time{}
	var last Verdict
	var interval time.Duration
	for i := range 100 {
		place := l.newToken()
		v := l.present(&place, addr, 0, false)
		if i < FreePlaces {
			if v.Open {
				t.Fatalf("place %d is not free: %+v", i, v)
			}
			continue
		}
		if v.Delay-last.Delay <= interval || v.Wait != v.Delay+Patience || !v.Work {
			t.Fatalf("place %d: %+v after %+v", i, v, last)
		}
		last, interval = v, v.Delay-last.Delay
		if retry := l.present(&storedToken{tid: place.tid, pending: Pending{Since: l.now}}, addr, 0, false); retry != v {
			t.Fatalf("place %d without its token: %+v, was %+v", i, retry, v)
		}
		for range 2 { // a solution is credited once
			if solved := l.present(&place, addr, 0, true); solved.Wait != v.Delay || solved.Work {
				t.Fatalf("place %d after a solution: %+v, was %+v", i, solved, v)
			}
		}
	}
}

// With several edges, an address can be delayed while its network still has free places.
func TestDelayedFreePlaceWaitsOnlyItsDelay(t *testing.T) {
	v := Decide(Facts{Delay: time.Second}, Limits{Free: FreePlaces})
	if !v.Open || v.Wait != time.Second || v.Work {
		t.Errorf("%+v", v)
	}
}

func TestDelayedPlaceCountsAtAnotherAddress(t *testing.T) {
	t.Parallel()
	l := newFilterSim(1)
	var places []storedToken
	for range 100 {
		places = append(places, l.newToken())
		l.present(&places[len(places)-1], netip.MustParseAddr("192.0.2.1"), 0, false)
	}
	for _, i := range []int{50, 99} { // due within the lobby, and unbooked
		if v := l.present(&places[i], netip.MustParseAddr("198.51.100.1"), 0, false); v.By != "free" {
			t.Errorf("place %d from another network: got %+v, want it free", i, v)
		}
	}
}

func TestAllowanceFollowsTheConfiguration(t *testing.T) {
	t.Parallel()
	for want, b := range map[int]Booking{
		32: {}, 24: {Edges: 2}, 16: {Edges: 5}, 200: {Free: 200}, 3200: {Trusted: true}, 5000: {Preview: true},
	} {
		n, got := NewNetworks(nil), 0
		b.Address = netip.MustParseAddr("192.0.2.1")
		for ; got < 5000; got++ {
			var f Facts
			b.Rank++
			if n.Schedule(opening, b, &Pending{Since: opening}, &f); f.Delay > 0 {
				break
			}
		}
		if got != want {
			t.Errorf("%+v: %d places without a delay, want %d", b, got, want)
		}
	}
}

func TestFloodDelaysAnAddressForAboutAnHour(t *testing.T) {
	t.Parallel()
	l, addr := newFilterSim(1), netip.MustParseAddr("192.0.2.1")
	l.closes = time.Time{}
	var v Verdict
	booked := 0
	for range 10_000 {
		place := l.newToken()
		if v = l.present(&place, addr, 0, false); !place.pending.Due.IsZero() {
			booked++
		}
	}
	t.Logf("%d places are booked", booked)
	if v.Delay > time.Hour+time.Minute || booked > 300 {
		t.Errorf("%d places are booked, and the next one is due in %v", booked, v.Delay)
	}
	n := l.edges[0]
	if n.Forget(opening.Add(2 * time.Hour)); n.addresses.Len()+n.bookings.Len() != 0 {
		t.Errorf("%d addresses and %d bookings are kept after two hours", n.addresses.Len(), n.bookings.Len())
	}
}

func TestQuietPlacesOfAnAddressAreLimited(t *testing.T) {
	t.Parallel()
	n, b := NewNetworks(nil), Booking{Address: netip.MustParseAddr("192.0.2.1")}
	got := 0
	for i := range 1000 { // 50 a second for 20 seconds
		if now := opening.Add(time.Duration(i) * time.Second / 50); n.QuietAllowed(now, b) {
			n.AddQuiet(now, b.Address)
			got++
		}
	}
	if got != FreePlaces+19 {
		t.Errorf("%d places skipped the filter, want FreePlaces+19", got)
	}
	if !n.QuietAllowed(opening, Booking{Address: netip.MustParseAddr("192.0.2.2")}) {
		t.Error("another address of the network is limited")
	}
}
