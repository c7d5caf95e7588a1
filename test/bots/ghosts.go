package bots

import (
	"context"
	"time"
)

// Ghosts are no-shows: they take 100 places per fan and never claim a pass. The room must call enough visitors to admit
// fans at its configured rate regardless.
//
// The metric is the fans' admission rate, relative to the same room without ghosts. It excludes the first third of the
// fans, during which the room estimates the show rate. `make sim-room` measures the whole sale.
var (
	ghosts = adversary{
		name: "ghosts", about: "fans let in per second beside 100 first requests per fan that nobody comes back for",
		bound: atLeast(0.95), relative: true, needsBaseline: true, timed: true, options: ghostRoom,
		run: func(ctx context.Context, s *scenario) (float64, error) { return s.measureGhosts(ctx, true) },
	}
	returningGhosts = adversary{
		name: "ghosts-back", about: "the same, when each of them comes back once, and never again",
		bound: atLeast(0.95), relative: true, needsBaseline: true, timed: true, options: ghostRoom,
		run: func(ctx context.Context, s *scenario) (float64, error) { return s.measureGhosts(ctx, false) },
	}
)

const (
	ghostRoom     = "rate 10"
	ghostRate     = 10
	ghostsPerFan  = 100
	ghostNetworks = 50
)

// measureGhosts returns the fans' admissions per second while no-show bots (ghosts) fill the queue. If the unconfirmed
// parameter is true, the bots only load the page and never join.
func (s *scenario) measureGhosts(ctx context.Context, unconfirmed bool) (float64, error) {
	c := cohort{fans: s.size(300, 120), ghosts: unconfirmed}
	if s.variant != control {
		c.bots, c.farm = ghostsPerFan*c.fans, s.subnets(ghostNetworks)
	}
	timeout := 2 * time.Duration(c.fans) * time.Second / ghostRate
	times, err := s.admissionTimes(ctx, c, timeout)
	third := c.fans / 3
	if len(times) <= third {
		return 0, err
	}
	if len(times) == c.fans {
		timeout = times[c.fans-1]
	}
	return float64(len(times)-third) / (timeout - times[third]).Seconds(), err
}
