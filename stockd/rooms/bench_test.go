package rooms_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"ticketrush/client"
	"ticketrush/room"
)

// Performance target: committed claims and renewals per second, and their p99 latency.
const (
	callsLimit   = 1000
	latencyLimit = 50 * time.Millisecond
)

// unlimitedRoom has a rate and slots that never limit admission, so that the benchmark measures only the owner's work.
var unlimitedRoom = room.Settings{Rate: 100_000, MaxActive: 1_000_000, PassLife: time.Hour}

// benchRoom is a room on three nodes with a durable Postgres and one edge, all on this machine.
type benchRoom struct {
	*gang
	room *client.Room
	edge *edge
	next int
}

type place struct {
	tid  room.Tid
	rank uint64
}

func newBenchRoom(b *testing.B) *benchRoom {
	b.Helper()
	_, dsn := ownServer(b)
	g := newGang(b, dsn, 3)
	h := &benchRoom{gang: g, room: g.enter(g.client(), "rush", unlimitedRoom)}
	h.edge = newEdge(b, "a", h.room)
	return h
}

// enqueue adds n visitors to the queue, and waits until all of them may claim.
func (h *benchRoom) enqueue(n int) []place {
	places := make([]place, n)
	for i := range places {
		h.next++
		places[i].tid, places[i].rank = h.edge.join(h.next)
	}
	if !h.edge.waitForFrontier(context.Background(), places[n-1].rank) {
		h.t.Fatal("the frontier did not reach the visitor")
	}
	return places
}

// claimAndRenew claims a pass and renews it, and returns both latencies. from is the scheduled start.
func (h *benchRoom) claimAndRenew(p place, from time.Time) (took [2]time.Duration) {
	claimed, err := h.room.Claim(context.Background(), room.Claim{Tid: p.tid, Rank: p.rank,
		Until: time.Now().Add(5 * time.Second)})
	if err != nil || !claimed.Granted {
		h.t.Errorf("claim: %+v, %v", claimed, err)
	}
	took[0] = time.Since(from)
	from = time.Now()
	if s, err := h.room.Renew(context.Background(), p.tid, 0, 0); err != nil || s.Renewal != 1 {
		h.t.Errorf("renew: %+v, %v", s, err)
	}
	took[1] = time.Since(from)
	return took
}

// BenchmarkClaims applies an open-loop load of claims and renewals with random arrivals, averaging 1,000 calls per
// second. Latency is measured from each claim's scheduled start. x/limit is the p99 divided by its target of 50 ms, and
// must be below 1.
//
//	go test ./stockd/rooms -run '^$' -bench Claims -benchtime 5000x
func BenchmarkClaims(b *testing.B) {
	h := newBenchRoom(b)
	places := h.enqueue(b.N)
	rng := rand.New(rand.NewPCG(1, 2))
	claims, renewals := make([]time.Duration, b.N), make([]time.Duration, b.N)
	var all sync.WaitGroup
	b.ResetTimer()
	began := time.Now()
	at := began
	for i, p := range places {
		at = at.Add(time.Duration(rng.ExpFloat64() * 2 / callsLimit * float64(time.Second)))
		<-time.After(time.Until(at))
		all.Go(func() {
			took := h.claimAndRenew(p, at)
			claims[i], renewals[i] = took[0], took[1]
		})
	}
	all.Wait()
	perSecond := 2 * float64(b.N) / time.Since(began).Seconds()
	b.StopTimer()
	worst := max(h.report(b, claims, "claim"), h.report(b, renewals, "renew"))
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(perSecond, "calls/s")
	b.ReportMetric(worst/float64(latencyLimit.Milliseconds()), "x/limit")
}

// BenchmarkClaimsFlatOut has 256 visitors claim and renew without pausing. of-limit is the rate divided by the target
// of 1,000 calls per second, and must be above 1.
func BenchmarkClaimsFlatOut(b *testing.B) {
	h := newBenchRoom(b)
	places := h.enqueue(b.N)
	took := make([][2]time.Duration, b.N)
	var next atomic.Int64
	var all sync.WaitGroup
	b.ResetTimer()
	began := time.Now()
	for range 256 {
		all.Go(func() {
			for i := next.Add(1) - 1; i < int64(b.N); i = next.Add(1) - 1 {
				took[i] = h.claimAndRenew(places[i], time.Now())
			}
		})
	}
	all.Wait()
	perSecond := 2 * float64(b.N) / time.Since(began).Seconds()
	b.StopTimer()
	claims, renewals := make([]time.Duration, 0, b.N), make([]time.Duration, 0, b.N)
	for _, t := range took {
		claims, renewals = append(claims, t[0]), append(renewals, t[1])
	}
	h.report(b, claims, "claim")
	h.report(b, renewals, "renew")
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(perSecond, "calls/s")
	b.ReportMetric(perSecond/callsLimit, "of-limit")
}

// report reports the latency percentiles, and returns the p99 in milliseconds.
func (h *benchRoom) report(b *testing.B, took []time.Duration, what string) float64 {
	slices.Sort(took)
	at := func(percent int) float64 { return float64(took[len(took)*percent/100].Microseconds()) / 1000 }
	b.ReportMetric(at(50), fmt.Sprintf("%s-p50-ms", what))
	b.ReportMetric(at(99), fmt.Sprintf("%s-p99-ms", what))
	return at(99)
}
