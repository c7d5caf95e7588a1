package bots

import (
	"context"
	"time"

	"ticketrush/client/shop"
)

// scraper requests the availability as fast as possible over eight connections. The unfiltered variant bypasses the
// edges' cache and calls a node directly.
//
// The metric is the number of requests per second that reach the nodes.
var scraper = adversary{
	name: "scraper", about: "questions about an event that reach the nodes per second, while 8 connections ask",
	bound: atMost(1), capacity: 60, sequential: true,
	run: func(ctx context.Context, s *scenario) (float64, error) {
		before, err := s.availabilityRequests(ctx)
		if err != nil {
			return 0, err
		}
		begin := time.Now()
		asking, cancel := context.WithTimeout(ctx, time.Duration(s.size(20, 8))*time.Second)
		defer cancel()
		farm := s.network()
		spread(asking, 8, time.Second/10, func(i int) {
			v := s.visitor(farm, i)
			if s.variant == unfiltered {
				v = shop.New(shop.Options{URL: s.demo.Ready().API[0], Transport: farm})
			}
			for asking.Err() == nil {
				_, _ = v.Availability(asking, s.room)
			}
		})
		after, err := s.availabilityRequests(ctx)
		if err != nil {
			return 0, err
		}
		// Nodes forward these requests to the event's node, so the highest count is the total.
		highest := 0.0
		for i := range after {
			highest = max(highest, after[i]-before[i])
		}
		firsts := float64(len(s.edges)) // each edge's first request is a cache miss
		return max(0, highest-firsts) / time.Since(begin).Seconds(), nil
	},
}

// availabilityRequests returns the number of availability requests that each node has served.
func (b *bench) availabilityRequests(ctx context.Context) (counts []float64, err error) {
	const counter = `stockd_api_seconds_count{route="GET /v1/events/{ev}/availability"`
	for _, node := range b.demo.Ready().API {
		n, err := metric(ctx, shop.New(shop.Options{URL: node}), counter)
		if err != nil {
			return nil, err
		}
		counts = append(counts, n)
	}
	return counts, nil
}
