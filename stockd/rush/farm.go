package rush

import (
	"fmt"
	"math/rand/v2"
	"time"

	"ticketrush/client/shop"
)

// Farm summarizes the results of the simulated bot farm in a load test.
type Farm struct {
	Places, Networks int // queue places taken, and networks used
	Worked, Waited   int // places that required a proof of work, or a wait
	Work, Wait       time.Duration
	Admitted         int
	Tickets          int
}

const (
	// farmNetworks is the number of networks that the farm uses. It is small because networks cost a farm money.
	farmNetworks = 20
	// farmHosts is the number of addresses per network, enough to avoid the per-address limit.
	farmHosts = 8
	// fanNetworks is the number of networks for fans in a load test with bots. Without bots, all fans share one network.
	fanNetworks = 512
	// Connections per fan network, and per address of the farm.
	fanConnections, farmConnections = 2, 2
)

// networks returns the connection pools of the fans and the bots.
func networks(c Config) (fans, bots []network) {
	if c.Bots == 0 {
		return []network{newNetwork(newTransport(c.Connections))}, nil
	}
	for n := range fanNetworks {
		fans = append(fans, newNetwork(shop.Network(n, max(fanConnections, c.Connections/fanNetworks))))
	}
	for i := range farmNetworks * farmHosts {
		bots = append(bots, newNetwork(shop.Host(fanNetworks+i%farmNetworks, i/farmNetworks, farmConnections)))
	}
	return fans, bots
}

// newBot returns the profile and random source of the n-th bot. Bots arrive early and buy the largest party size.
func newBot(c Config, n int) (person, *rand.Rand) {
	rng := rand.New(rand.NewPCG(c.Seed, 1<<61+uint64(n)))
	return person{arrival: time.Duration(rng.Float64() * float64(c.Arrive) / 4), party: c.PartyMax}, rng
}

// recordBot records whether a bot's queue place required a proof of work or a wait, and whether the bot was admitted.
func (t *tally) recordBot(cost shop.Cost, inside bool) {
	t.update(time.Now(), func(c *Counts, _ *Row) {
		c.Farm.Places++
		if inside {
			c.Farm.Admitted++
		}
		c.Farm.Work += cost.Worked
		c.Farm.Wait += cost.Waited
		if cost.Worked > 0 {
			c.Farm.Worked++
		} else if cost.Waited > 0 {
			c.Farm.Waited++
		}
	})
}

// String returns a one-line summary.
func (f Farm) String() string {
	return fmt.Sprintf("%s places from %d networks; %s cost a calculation (%s in all), %s a wait (%s in the mean); "+
		"%s were let in, with %s tickets", formatInt(f.Places), f.Networks, formatInt(f.Worked), round(f.Work),
		formatInt(f.Waited), round(f.Wait/time.Duration(max(1, f.Waited))), formatInt(f.Admitted), formatInt(f.Tickets))
}
