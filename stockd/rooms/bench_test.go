package rooms_test

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"ticketrush/client"
	"ticketrush/internal/bound"
	"ticketrush/room"
)

// The owner must commit callsLimit claims and renewals per second. After latencyLimit, an edge stops waiting for a
// renewal.
const (
	callsLimit   = 1000
	latencyLimit = 250 * time.Millisecond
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
// second. Latency is measured from each claim's scheduled start.
func BenchmarkClaims(b *testing.B) {
	h, rng := newBenchRoom(b), rand.New(rand.NewPCG(1, 2))
	var p99s []float64
	for b.Loop() {
		for range 5 {
			places := h.enqueue(callsLimit / 2)
			took, at := make([][2]time.Duration, len(places)), time.Now()
			var all sync.WaitGroup
			for i, p := range places {
				at = at.Add(time.Duration(rng.ExpFloat64() * 2 / callsLimit * float64(time.Second)))
				<-time.After(time.Until(at))
				due := at
				all.Go(func() { took[i] = h.claimAndRenew(p, due) })
			}
			all.Wait()
			p99s = append(p99s, reportLatencies(b, took))
		}
	}
	bound.AtMost(b, "ms for a claim or renewal at 1,000 a second, p99", bound.Median(p99s),
		float64(latencyLimit.Milliseconds()))
}

// BenchmarkClaimsFlatOut has 256 visitors claim and renew without pausing.
func BenchmarkClaimsFlatOut(b *testing.B) {
	h := newBenchRoom(b)
	var rates []float64
	for b.Loop() {
		places := h.enqueue(10_000)
		took, began := make([][2]time.Duration, len(places)), time.Now()
		var next atomic.Int64
		var all sync.WaitGroup
		for range 256 {
			all.Go(func() {
				for i := int(next.Add(1)) - 1; i < len(places); i = int(next.Add(1)) - 1 {
					took[i] = h.claimAndRenew(places[i], time.Now())
				}
			})
		}
		all.Wait()
		rates = append(rates, 2*float64(len(places))/time.Since(began).Seconds())
		reportLatencies(b, took)
	}
	bound.AtLeast(b, "claims and renewals a second", bound.Median(rates), callsLimit)
}

// reportLatencies reports the percentiles of claims and of renewals, and returns the higher p99 in milliseconds.
func reportLatencies(b *testing.B, took [][2]time.Duration) (worst float64) {
	b.ReportMetric(0, "ns/op")
	for call, name := range []string{"claim", "renew"} {
		slices.SortFunc(took, func(x, y [2]time.Duration) int { return int(x[call] - y[call]) })
		at := func(percent int) float64 { return took[len(took)*percent/100][call].Seconds() * 1000 }
		b.ReportMetric(at(50), name+"-p50-ms")
		b.ReportMetric(at(99), name+"-p99-ms")
		worst = max(worst, at(99))
	}
	return worst
}
