package bots

import (
	"context"
	"fmt"
)

// In the crowd scenarios, fans (legitimate visitors) queue from home networks, three mobile carriers and a campus. A
// bot farm joins with them. Each farm client tries to take 100 places, and keeps those that need no proof of work or
// delay.
//
// The metric is the median fan's position, relative to a queue in which each farm client takes one place. At a fixed
// admission rate, the wait is proportional to the position. For a room without accounts the metric has no bound: this
// farm has one network per 16 fans, so its free quota of places outnumbers the fans. `make sim-room` measures a farm
// among a million visitors.
var (
	crowd     = newCrowd("crowd", "in an open room", bound{none: true}, false)
	clubCrowd = newCrowd("crowd-accounts", "where accounts are required", atMost(1.1), true)
)

const (
	crowdFans = 400
	farmWants = 100 // places per client
)

func newCrowd(name, where string, limit bound, accounts bool) adversary {
	a := adversary{
		name: name, about: "the median fan's position beside a farm, over that beside ordinary visitors, " + where,
		bound: limit, large: true, relative: true,
		run: func(ctx context.Context, s *scenario) (float64, error) { return s.medianPosition(ctx, accounts) },
	}
	if accounts {
		a.variantOptions = map[variant]string{filtered: accountsOption(""), control: accountsOption("")}
	}
	return a
}

// medianPosition queues fans and bots, and returns the median fan's position. Only confirmed bot places count.
func (s *scenario) medianPosition(ctx context.Context, accounts bool) (float64, error) {
	const clients = crowdFans / 4
	c := cohort{fans: crowdFans, homes: s.fanNetworks(crowdFans), farm: s.subnets(crowdFans / 16), bots: clients}
	if s.variant != control {
		c.bots *= farmWants
	}
	if accounts {
		c.fanAccount = func(i int) string { return accountToken(fmt.Sprintf("fan-%d", i), "2020-01-01") }
		c.botAccount = func(i int) string { return accountToken(fmt.Sprintf("bot-%d", i*clients/c.bots), "2020-01-01") }
	}
	l, err := s.joinAll(ctx, c)
	if err != nil {
		return 0, err
	}
	median := l.fanRanks()[crowdFans/2]
	farmed, ahead := map[string]bool{}, map[string]bool{} // keyed by tid, since an account has one place across browsers
	for _, bot := range l.bots {
		if bot.settled {
			farmed[bot.tid] = true
		}
		if bot.settled && bot.rank < median {
			ahead[bot.tid] = true
		}
	}
	unsettled := 0
	for _, fan := range l.fans {
		if !fan.settled {
			unsettled++ // the fan still keeps its rank
		}
	}
	if s.variant == filtered {
		fmt.Fprintf(s.options.Out, "  %s: %d of %d fans have to solve or wait; %.1f places for a client of the farm\n",
			s.room, unsettled, crowdFans, float64(len(farmed))/clients)
	}
	return float64(crowdFans/2 + len(ahead)), nil
}

// fanNetworks returns a network for each fan: 60% have their own, 30% share three carriers, and 10% share a campus.
func (s *scenario) fanNetworks(fans int) (list []network) {
	shared := [][]network{s.subnets(1), s.subnets(1), s.subnets(1), s.subnets(1)}
	for i := range fans {
		if i%10 < 6 {
			list = append(list, s.network())
		} else {
			list = append(list, shared[i%10-6][i/10%subnetHosts])
		}
	}
	return list
}
