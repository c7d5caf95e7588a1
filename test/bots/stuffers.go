package bots

import (
	"context"

	"golang.org/x/sync/errgroup"
)

// stuffers is a lottery stuffing attack: bots join a lobby thousands of times from a few networks, to get more entries
// in the draw.
//
// The metric is the number of places in the draw beyond the networks' free quota. The bots solve no proof of work.
var stuffers = adversary{
	name: "stuffers", about: "places in a draw's sealed list, over the free ones of the networks that join all at once",
	bound: atMost(0), parallel: true, options: "opens {opens}",
	run: func(ctx context.Context, s *scenario) (float64, error) {
		const networks = 5
		var farm []network
		for range networks {
			farm = append(farm, s.hosts(s.size(50, 10))...)
		}
		var all errgroup.Group
		all.SetLimit(networks * lobbyConcurrency)
		for i := range s.size(10_000, 2_000) {
			all.Go(func() error {
				_, err := s.visitor(farm[i%len(farm)], i/len(farm)).Join(ctx, s.room)
				return err
			})
		}
		_ = all.Wait() // a failed join adds no place
		sealed, err := s.awaitSealedCount(ctx)
		return max(0, float64(sealed-networks*freePlaces*len(s.edges))), err
	},
}
