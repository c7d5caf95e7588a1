package bots

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"ticketrush/client/shop"
)

// The crowd is a whole sale: fans at home, behind the addresses of three carriers, and on a campus. A farm joins with
// them, whose clients want a hundred places each.
//
// The measure is the median fan's time to a ticket, over that in a sale where each client of the farm is an ordinary
// visitor. There is no guaranteed limit for an open room: this farm has a network for every sixteen fans, and its free
// places outnumber the fans. make sim-room shows a farm among a million people.
var (
	crowd     = crowdWith("crowd", "in an open room", bound{none: true}, false)
	clubCrowd = crowdWith("crowd-accounts", "where accounts are required", atMost(1.1), true)
)

const (
	crowdFans = 400
	crowdRate = 40
	farmWants = 100 // places for each client
)

func crowdWith(name, where string, most bound, accounts bool) adversary {
	a := adversary{
		name: name, about: "the median fan's time to a ticket beside a farm, over that beside ordinary visitors, " + where,
		bound: most, timed: true, compared: true, places: 20_000, options: "rate " + strconv.Itoa(crowdRate),
		run: func(ctx context.Context, s *scene) (float64, error) { return s.sell(ctx, accounts) },
	}
	if accounts {
		a.apart = true
		a.more = map[variant]string{filtered: accountsOption(""), calm: accountsOption("")}
	}
	return a
}

// sell sells a ticket to everybody, and returns the median fan's time in seconds.
func (s *scene) sell(ctx context.Context, accounts bool) (float64, error) {
	const clients = crowdFans / 4
	c := company{fans: crowdFans, homes: s.neighbourhoods(crowdFans), farm: s.networksOf(crowdFans / 16), bots: clients}
	if s.variant != calm {
		c.bots *= farmWants
	}
	if accounts {
		if s.variant == filtered {
			c.browsers = farmWants // with one account they have one place
		}
		c.fanAccount = func(i int) string { return accountToken(fmt.Sprintf("fan-%d", i), "2020-01-01") }
		c.botAccount = func(i int) string { return accountToken(fmt.Sprintf("bot-%d", i*clients/c.bots), "2020-01-01") }
	}
	buy := func(ctx context.Context, v *shop.Client) bool {
		if s.enter(ctx, v) != nil {
			return false
		}
		_, err := v.Hold(ctx, s.room, oneTicket)
		_ = v.Leave(ctx, s.room)
		return err == nil
	}
	var farmed atomic.Int64
	c.bot = func(ctx context.Context, v *shop.Client, _ time.Time) {
		if buy(ctx, v) {
			farmed.Add(1)
		}
	}
	var lock sync.Mutex // guards what follows
	var times []time.Duration
	asked := 0
	c.fan = func(ctx context.Context, v *shop.Client, began time.Time) {
		buy(ctx, v)
		lock.Lock()
		defer lock.Unlock()
		times = append(times, time.Since(began))
		if v.Cost() != (shop.Cost{}) {
			asked++
		}
	}
	err := s.letIn(ctx, c, 4*crowdFans*time.Second/crowdRate)
	slices.Sort(times)
	if s.variant != open {
		fmt.Fprintf(s.options.Out,
			"  %s: %d of %d fans were asked to calculate or to wait; %.2f tickets for a client of the farm\n",
			s.room, asked, crowdFans, float64(farmed.Load())/clients)
	}
	return times[len(times)/2].Seconds(), err
}

// neighbourhoods returns the fans' networks: six in ten live at home, three behind one of three carriers, one on the
// campus.
func (s *scene) neighbourhoods(fans int) (list []network) {
	carriers, campus := s.networksOf(3), s.network()
	for i := range fans {
		switch {
		case i%10 < 6:
			list = append(list, s.network())
		case i%10 < 9:
			list = append(list, carriers[i%10-6])
		default:
			list = append(list, campus)
		}
	}
	return list
}
