package bots

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"ticketrush/caddymodule/botfilter"
	"ticketrush/client/shop"
)

// farm is an attack by 200 clients in 50 networks. Each client tries to take 100 places in an open room. It joins twice
// to confirm each place, and solves the proof of work for half of the places that remain unconfirmed.
//
// The metric is the number of places confirmed beyond the networks' free quota without a proof of work or a delay.
var farm = adversary{
	name: "farm", about: "places that a farm has in an open room beyond the free ones, without work or patience",
	bound: atMost(0), options: "rate 1\n\t\tmax_active 1",
	run: func(ctx context.Context, s *scenario) (float64, error) {
		if err := s.startQueue(ctx); err != nil {
			return 0, err
		}
		networks := s.size(50, 10)
		hosts := s.subnets(networks)
		wanted := s.size(20_000, 2_000)
		var free, worked, waited, waiting atomic.Int64
		var work atomic.Int64 // nanoseconds
		spread(ctx, wanted, time.Duration(s.size(15, 4))*time.Second, func(i int) {
			v := s.visitor(hosts[i%len(hosts)], i/len(hosts))
			came := time.Now()
			if _, err := v.Join(ctx, s.room); err != nil {
				return
			}
			at, err := v.Join(ctx, s.room)
			switch {
			case err != nil:
			case at.Settle == nil && time.Since(came) >= botfilter.Patience: // on a slow machine
				waited.Add(1)
			case at.Settle == nil:
				free.Add(1)
			case i%2 == 0:
				begin := time.Now()
				solution, err := shop.Solve(at.Settle.Work)
				work.Add(int64(time.Since(begin)))
				if err == nil {
					at, err = v.Prove(ctx, s.room, solution)
				}
				if err == nil && at.Settle == nil {
					worked.Add(1)
				}
			default:
				waiting.Add(1)
			}
		})
		if s.variant == filtered {
			fmt.Fprintf(s.options.Out, "  the farm wanted %d places: %d were free, %d cost a calculation (%v each), "+
				"%d a wait, %d wait still\n",
				wanted, free.Load(), worked.Load(), time.Duration(work.Load()/max(1, worked.Load())).Round(time.Microsecond),
				waited.Load(), waiting.Load())
		}
		return max(0, float64(free.Load())-float64(networks*freePlaces*len(s.edges))), nil
	},
}
