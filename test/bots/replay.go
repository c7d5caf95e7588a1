package bots

import (
	"context"
	"errors"
	"time"

	"ticketrush/client/shop"
)

// replayer is a replay attack. It obtains confirmed places and one proof-of-work solution, and replays them thousands
// of times at every edge. It resends the cookies unchanged, and submits the solution for new places from a network with
// no free quota left.
//
// The metric is the number of places that the replays add to the queue.
var replayer = adversary{
	name: "replay", about: "places that the line grows by when cookies and solutions are sent again thousands of times",
	bound: atMost(2), options: "rate 1\n\t\tmax_active 1",
	run: func(ctx context.Context, s *scenario) (float64, error) {
		if err := s.startQueue(ctx); err != nil {
			return 0, err
		}
		farm, solution := s.hosts(250), "" // many addresses, so the per-address limit cannot mask a replay
		var owners []*shop.Client
		for i := range len(s.edges)*freePlaces + 1 { // the last place exceeds the quota and needs a proof of work
			v := s.visitor(farm[i], i)
			owners = append(owners, v)
			_, err := v.Join(ctx, s.room)
			at, errAgain := v.Join(ctx, s.room)
			if err = errors.Join(err, errAgain); err == nil && at.Settle != nil {
				if solution, err = shop.Solve(at.Settle.Work); err == nil {
					_, err = v.Prove(ctx, s.room, solution)
				}
			}
			if err != nil {
				return 0, err
			}
		}
		before, err := s.joinedCount(ctx)
		if err != nil {
			return 0, err
		}
		const thieves = 8
		spread(ctx, thieves, time.Second/10, func(i int) {
			for n := range s.size(10_000, 2_000) / thieves / 2 {
				_, _ = owners[i%thieves].Join(ctx, s.room)
				v := s.visitor(farm[n/2%len(farm)], n)
				_, _ = v.Join(ctx, s.room)
				_, _ = v.Prove(ctx, s.room, solution)
			}
		})
		after, err := s.joinedCount(ctx)
		return float64(after - before), err
	},
}

// joinedCount waits for the edges to sync with the room's owner, and returns the total number of joins.
func (s *scenario) joinedCount(ctx context.Context) (int, error) {
	if err := shop.Sleep(ctx, 3*time.Second); err != nil {
		return 0, err
	}
	f, err := s.visitor(s.network(), 0).Frontier(ctx, s.room)
	return f.Joined, err
}
