package bots

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"runtime"
	"time"

	"ticketrush/caddymodule/botfilter"
	"ticketrush/client/shop"
)

// These scenarios measure the bot filter's overhead without an attack: per admitted request, per join, and in memory.
// passCost uses a real edge. The others call the filter directly, because on a shared machine the noise in a join's
// latency exceeds the overhead that they allow.
var (
	passCost = adversary{
		name: "cost-pass", about: "places that the filter looks at while somebody inside sends a thousand requests",
		bound: atMost(0), noAttack: true, options: "rate 100",
		run: func(ctx context.Context, s *scenario) (float64, error) {
			v := s.visitor(s.network(), 0)
			if err := s.enter(ctx, v); err != nil {
				return 0, err
			}
			before, err := s.filteredPlaces(ctx)
			for range 1000 {
				_, _, missing := v.Do(ctx, shop.Call{Method: http.MethodGet, Path: "/" + s.room + "/"})
				if !shop.Is(missing, "none") { // the request passed the room and got the site's 404
					return 0, fmt.Errorf("an admitted visitor's request failed: %w", missing)
				}
			}
			after, later := s.filteredPlaces(ctx)
			return after - before, errors.Join(err, later)
		},
	}
	joinCost = adversary{
		name: "cost-join", about: "microseconds that the filter adds to a join",
		bound: atMost(2), noAttack: true, timed: true, options: "rate 1",
		run: func(context.Context, *scenario) (float64, error) {
			const joins = 1_000_000
			took, _ := joinFromNetworks(joins)
			return float64(took.Microseconds()) / joins, nil
		},
	}
	memoryCost = adversary{
		name: "cost-memory", about: "megabytes that the filter keeps after joins from ten million networks",
		bound: atMost(16), noAttack: true, options: "rate 1",
		run: func(_ context.Context, s *scenario) (float64, error) {
			_, bytes := joinFromNetworks(s.size(10_000_000, 1_000_000)) // the filter tracks at most 65,536 networks
			return float64(bytes) / (1 << 20), nil
		},
	}
)

// joinFromNetworks passes one join from each of n networks through the filter, as the edge does. It returns the elapsed
// time and the heap growth.
func joinFromNetworks(n int) (took time.Duration, bytes int64) {
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	begin := time.Now()
	known, limits := botfilter.NewNetworks([]byte("key")), botfilter.Limits{Free: freePlaces}
	for i := range n {
		addr := netip.AddrFrom16([16]byte{0x20, 1, byte(i >> 24), byte(i >> 16), byte(i >> 8), byte(i)})
		now := begin.Add(time.Duration(i) * time.Microsecond)
		facts := botfilter.Facts{Used: known.Used(now, addr)}
		known.Schedule(now, botfilter.Booking{Address: addr}, &botfilter.Pending{Since: now}, &facts)
		if v := botfilter.Decide(facts, limits); !v.Open {
			known.Add(now, addr)
		}
	}
	took = time.Since(begin)
	runtime.GC()
	runtime.ReadMemStats(&after)
	runtime.KeepAlive(known)
	return took, int64(after.HeapAlloc) - int64(before.HeapAlloc)
}

// filteredPlaces returns the number of places that the edge's filter has checked for this room.
func (s *scenario) filteredPlaces(ctx context.Context) (float64, error) {
	return metric(ctx, s.demo.Caddy(), "ticketrush_filter_places_total{", `room="`+s.room+`"`)
}
